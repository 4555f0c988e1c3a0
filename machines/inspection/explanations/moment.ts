/** The objects, changes and outages of a trace as of one step. */
import type { ApiObject, Event, ObjectTypeByResource } from '#protocol/objects'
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

export const mergeBlockers = (...blockers: readonly (Partial<Blocker> | undefined)[]): Blocker => ({
  changes: blockers.flatMap((blocker) => blocker?.changes ?? []),
  notes: blockers.flatMap((blocker) => blocker?.notes ?? []),
})

/** Within this time, the other replicas of a control plane have noticed a lost one and taken over. */
const FAILOVER_MS = 60_000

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
    const active = new Map<string, { readonly outage: Outage; readonly step: number }>()
    for (const { outage, step } of this.trace.markers) {
      if (outage === undefined || step > this.step) continue
      if (outage.isOver) active.delete(getOutageKey(outage))
      else if (!active.has(getOutageKey(outage))) active.set(getOutageKey(outage), { outage, step })
    }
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
    const steps = new Set([...active.values()].filter(({ outage }) => affects(outage)).map(({ step }) => step))
    return this.changes.filter(({ kind, step }) => kind === 'fault' && steps.has(step))
  }

  /** Explains why a control plane component does nothing, if a fault has taken it or the API down. */
  blameControlPlane(program: string): Blocker | undefined {
    const programs = [program, 'kube-apiserver', 'etcd']
    const changes = this.findOutages(programs)
    if (changes.length === 0) return undefined
    const hosts = new Set(
      this.trace.actors.flatMap(({ process, host }) => (process === `${program}/${host}` ? host : [])),
    )
    const isDown = (host: string, each: readonly string[]): boolean => this.findOutages(each, host).length > 0
    const hasNoReplica = [...hosts].every((host) => isDown(host, [program, 'kube-apiserver']))
    const hasNoQuorum = 2 * [...hosts].filter((host) => isDown(host, ['etcd'])).length >= hosts.size
    const isFailingOver = changes.some(({ atMs }) => this.trace.getTimeMs(this.step) - atMs <= FAILOVER_MS)
    return hasNoReplica || hasNoQuorum || isFailingOver ? { changes, notes: [] } : undefined
  }
}

const isEndpoint = (component: string): boolean => component === 'kube-apiserver' || component === 'load-balancer'
