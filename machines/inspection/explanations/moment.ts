/** The objects, changes and outages of a trace as of one step. */
import { getControllerOf } from '#client/controller/owner-references'
import type { ApiObject, Event, ObjectTypeByResource, Pod } from '#protocol/objects'
import { formatObjectKey, listChanges } from '../changes/changes.ts'
import type { Change } from '../changes/types.ts'
import { parseRevision } from '../objects.ts'
import { getOutageKey, type Outage } from '../outages.ts'
import { type ClusterTrace, findLastAtMost } from '../trace.ts'

/** What keeps an object from its goal. */
export interface Blocker {
  /** The changes that led there. An explanation shows them with their causes. */
  readonly changes: readonly (Change | undefined)[]
  /** Sentences about the present state. */
  readonly notes: readonly (string | undefined)[]
}

export interface Diagnosis extends Blocker {
  readonly question: string
  /** Whether the object does what its spec says, as a suspended Job does. */
  readonly isIntended?: boolean
}

export const CONTROLLER_MANAGER = 'kube-controller-manager'
export const isTerminating = ({ metadata }: ApiObject): boolean => metadata.deletionTimestamp !== undefined
export const isIntent = ({ topic }: Change): boolean => topic === 'spec' || topic === 'create'

export const mergeBlockers = (...blockers: readonly (Partial<Blocker> | undefined)[]): Blocker => ({
  changes: blockers.flatMap((blocker) => blocker?.changes ?? []),
  notes: blockers.flatMap((blocker) => blocker?.notes ?? []),
})

type ObjectOf<R> = R extends keyof ObjectTypeByResource ? ObjectTypeByResource[R] : ApiObject

export class TraceMoment {
  readonly trace: ClusterTrace
  readonly step: number
  readonly changes: readonly Change[]
  private readonly keys = new WeakMap<ApiObject, string>()

  constructor(trace: ClusterTrace, step: number) {
    const changes = listChanges(trace)
    this.trace = trace
    this.step = Math.min(step, trace.steps.length - 1)
    this.changes = changes.slice(0, findLastAtMost(changes, step, (change) => change.step) + 1)
  }

  read(key: string): ApiObject | undefined {
    const revisions = this.trace.objects.get(key) ?? []
    const revision = revisions[findLastAtMost(revisions, this.step, ({ step }) => step)]
    const object = revision && parseRevision(revision)
    if (object !== undefined) this.keys.set(object, key)
    return object
  }

  get<R extends string>(resource: R, name: string | undefined, namespace = ''): ObjectOf<R> | undefined {
    return this.read(`${resource}/${namespace}/${name}`) as ObjectOf<R> | undefined
  }

  /** @param namespace Default: all namespaces. */
  list<R extends string>(resource: R, namespace?: string): ObjectOf<R>[] {
    const prefix = `${resource}/${namespace === undefined ? '' : `${namespace}/`}`
    const keys = [...this.trace.objects.keys()].filter((key) => key.startsWith(prefix))
    return keys.flatMap((key) => this.read(key) ?? []) as ObjectOf<R>[]
  }

  /** Lists the objects of every resource except Events. */
  listAll(namespace?: string): ApiObject[] {
    const resources = [...this.trace.resources.keys()].filter((resource) => resource !== 'events')
    return resources.flatMap((resource) => this.list(resource, namespace))
  }

  /** The object must come from this moment. */
  getKey(object: ApiObject): string {
    return this.keys.get(object) ?? ''
  }

  /** For example `Pod shop/web-1`. */
  getName(object: ApiObject): string {
    return formatObjectKey(this.trace, this.getKey(object))
  }

  /** Finds the latest change of an object, back to its creation. */
  findChange(object: ApiObject | string, matches: (change: Change) => boolean = () => true): Change | undefined {
    const key = typeof object === 'string' ? object : this.getKey(object)
    const change = this.changes.findLast(
      (each) => each.key === key && ((!each.isBackground && matches(each)) || each.topic === 'create'),
    )
    return change && matches(change) ? change : undefined
  }

  /** Finds the request to delete an object, rather than its later removal. */
  findDeletion(object: ApiObject | string): Change | undefined {
    return this.findChange(object, ({ topic }) => topic === 'delete')
  }

  /** Lists the changes that followed from some of the given ones, oldest first. */
  listEffects(causes: readonly Change[]): Change[] {
    const ids = new Set(causes.map(({ id }) => id))
    return this.changes.slice(Math.min(...ids)).filter(({ id, cause }) => ids.has(cause) && ids.add(id))
  }

  /** Finds the latest interception that is about an object or that followed from the changes, unless a retry overcame it. */
  findInterception(key: string, changes: readonly Change[]): Change | undefined {
    const keys = new Set([key, ...changes.map((change) => change.key)].filter(Boolean))
    const effects = new Set(this.listEffects(changes))
    const latest = this.changes.findLast(
      (each) => each.topic === 'interception' && !each.isBackground && (keys.has(each.key) || effects.has(each)),
    )
    if (latest === undefined) return undefined
    const resource = latest.key.split('/')[0]
    const isRetry = (each: Change): boolean =>
      each.kind === 'write'
        ? each.component === latest.component && each.key.split('/')[0] === resource
        : each.callee !== undefined && latest.key === ''
    const isOvercome =
      this.listEffects([latest]).some(isRetry) ||
      this.changes.slice(latest.id).some((each) => each.key === latest.key && isRetry(each))
    return isOvercome ? undefined : latest
  }

  /** Describes the latest Event about one of the objects, by default the latest Warning. */
  describeEvent(
    objects: readonly ApiObject[],
    matches = (event: Event): boolean => event.type === 'Warning',
  ): string | undefined {
    const uids = new Set(objects.map(({ metadata }) => metadata.uid))
    const [event] = this.list('events')
      .filter((each) => uids.has(each.involvedObject?.uid) && matches(each))
      .sort((a, b) => Number(b.metadata.resourceVersion) - Number(a.metadata.resourceVersion))
    const object = objects.find(({ metadata }) => metadata.uid === event?.involvedObject.uid)
    return event && object && `${this.getName(object)} has the Event ${event.reason}: ${event.message}`
  }

  /** Finds the faults that keep one of the programs from running or from being reached, on one host or on any. */
  findOutages(programs: readonly string[], host?: string): Change[] {
    const active = new Map<string, Change>()
    for (const { outage, change } of this.listOutageChanges(programs, host)) {
      if (outage.isOver) active.delete(getOutageKey(outage))
      else if (!active.has(getOutageKey(outage))) active.set(getOutageKey(outage), change)
    }
    return [...active.values()]
  }

  /** Lists the starts and ends of the outages that affect one of the programs. */
  private listOutageChanges(programs: readonly string[], host?: string) {
    const processes = this.trace.actors.filter(
      (actor) => programs.includes(actor.process.split('/')[0] ?? '') && (host ?? actor.host) === actor.host,
    )
    const apiHosts = new Set(this.trace.actors.flatMap((actor) => (isEndpoint(actor.component) ? actor.host : [])))
    const affects = ({ kind, hosts, process }: Outage): boolean =>
      processes.some((actor) => {
        if (process !== undefined) return process === actor.process
        const [peer = ''] = hosts.filter((other) => other !== actor.host)
        return hosts.includes(actor.host) && (kind !== 'partition' || apiHosts.has(peer))
      })
    return this.changes.flatMap((change) =>
      change.outage !== undefined && affects(change.outage) ? { outage: change.outage, change } : [],
    )
  }

  /**
   * Explains why a control plane component does nothing: the faults of it or of the API since it last wrote. A leader
   * renews its Lease every few seconds, so this excludes the loss of a standby and includes a restart in progress.
   */
  blameControlPlane(program: string): Blocker | undefined {
    const programs = [program, 'kube-apiserver', 'etcd']
    const lastWrite = this.changes.findLast(({ kind, component }) => kind === 'write' && component === program)
    const isUnanswered = ({ step }: Change): boolean => step > (lastWrite?.decisionStep ?? -1)
    const active = this.findOutages(programs).filter(isUnanswered)
    const latest = this.listOutageChanges(programs)
      .map(({ change }) => change)
      .filter(isUnanswered)
      .slice(-2)
    const changes = active.length > 0 ? active : latest
    return changes.length === 0 ? undefined : { changes, notes: [] }
  }

  /** Finds the change that gave the controller of a pod the template from which it was made. */
  findTemplateChange(pod: Pod): Change | undefined {
    const { namespace } = pod.metadata
    const { kind, name } = getControllerOf(pod) ?? {}
    const resource = [...this.trace.resources.values()].find((each) => each.kind === kind)
    const creation = this.findChange(pod, ({ topic }) => topic === 'create')
    return this.findChange(
      `${resource?.name}/${namespace}/${name}`,
      ({ id, topic, isNewTemplate }) => id < (creation?.id ?? -1) && (topic === 'create' || isNewTemplate === true),
    )
  }
}

const isEndpoint = (component: string): boolean => component === 'kube-apiserver' || component === 'load-balancer'
