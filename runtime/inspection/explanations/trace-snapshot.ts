/**
 * Reads a trace as of one step: which objects existed then, which changes had happened, and which outages were in
 * effect. The diagnoses in this folder ask their questions through a snapshot, so they work for any moment of a run.
 *
 * ```ts
 * const snapshot = new TraceSnapshot(trace, step)
 * snapshot.get('pods', 'api', 'default') // The pod as it was at that step.
 * snapshot.findDeletion('pods/default/api') // The change that deleted it, if one had by then.
 * snapshot.findOutages(['kubelet'], 'node-2') // For example, the change `node-2 lost power`.
 * ```
 *
 * An object's key is `resource/namespace/name`, with an empty namespace for a cluster-scoped object: `nodes//node-2`.
 */

import { deepEqual } from '#base/collections/equality'
import { getControllerOf } from '#client/controller/owner-references'
import type { FailedConnection, PendingConnection } from '#machines/container/network/types'
import type { ProgramCrashNote } from '#machines/container/node-process/observation'
import { CONTAINER_RUNTIME_NAMES } from '#protocol/container-runtimes'
import type { ApiObject } from '#protocol/objects'
import { type DiagnosisReader, keepIfOverdue, type ObjectOf } from '#runtime/cluster-state/diagnosis/blocker'
import { getRole, isControllerRole } from '#runtime/cluster-state/names/component-name'
import type { AutoscalerState } from '#runtime/cluster-state/queries/autoscaler-state'
import { isReady } from '#runtime/cluster-state/queries/views'
import { assessWorkloadReadiness, WORKLOAD_RESOURCES, type Workload } from '#runtime/cluster-state/queries/workloads'
import { formatObjectKey, listChanges } from '../changes/changes.ts'
import type { Change } from '../changes/types.ts'
import { listEtcdVoters } from '../trace/etcd-voters.ts'
import { parseRevision } from '../trace/objects.ts'
import { getOutageKey, type Outage } from '../trace/outages.ts'
import { type ClusterTrace, findAtStep, findLastAtMost, type TraceStepDetails } from '../trace/trace.ts'

/** Writes that a program must see before an object can make progress. */
export interface AwaitedWrites {
  /** Default: any controller that is not built in. */
  readonly program?: string | undefined
  readonly host?: string | undefined
  readonly writes: readonly (Change | undefined)[]
}

/** How an object came to be held up. */
export interface History {
  /** The changes that blocked the object. An explanation shows them with their causes. */
  readonly changes: readonly (Change | undefined)[]
  /** Sentences about the present state. */
  readonly notes: readonly (string | undefined)[]
  readonly awaited?: readonly AwaitedWrites[]
  /** Whether it follows a request to its server. Its explanation may then be longer, so as to keep the commands. */
  readonly followsRequest?: boolean
}

export interface Diagnosis extends History {
  readonly question: string
  /** Whether the object does what its spec says, as a suspended Job does. */
  readonly isIntended?: boolean
  /** Whether the question is about what holds the object up now, which an old delay does not explain. */
  readonly isAboutPresent?: boolean
}

const LEASES = 'leases.coordination.k8s.io'
export const CONTROLLER_MANAGER = 'kube-controller-manager'
export const SCHEDULER = 'kube-scheduler'
export const BUILT_IN_WATCHERS: ReadonlySet<string> = new Set([CONTROLLER_MANAGER, SCHEDULER, 'kubelet', 'kube-proxy'])

export class TraceSnapshot implements DiagnosisReader {
  readonly trace: ClusterTrace
  readonly step: number
  /** The changes up to `step`. The `id` of a change is its index here. */
  readonly changes: readonly Change[]
  /** The key of each object that `read` has returned. */
  private readonly keys = new WeakMap<ApiObject, string>()

  constructor(trace: ClusterTrace, step: number) {
    const changes = listChanges(trace)
    this.trace = trace
    this.step = Math.min(step, trace.steps.length - 1)
    this.changes = changes.slice(0, findLastAtMost(changes, step, (change) => change.step) + 1)
  }

  get nowMs(): number {
    return this.trace.epochMs + this.trace.getTimeMs(this.step)
  }

  readAutoscaler(): AutoscalerState | undefined {
    return findAtStep(this.trace.topologies, this.step)?.autoscaler
  }

  read(key: string): ApiObject | undefined {
    const revision = findAtStep(this.trace.objects.get(key) ?? [], this.step)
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

  listWorkloads(namespace: string | undefined): readonly Workload[] {
    const objects = WORKLOAD_RESOURCES.flatMap((resource) => this.list(resource, namespace))
    return assessWorkloadReadiness(objects, this.trace.epochMs + this.trace.getTimeMs(this.step))
  }

  /** Returns the key of an object that was read from this snapshot. */
  getKey(object: ApiObject): string {
    return this.keys.get(object) ?? ''
  }

  /** For example `Pod shop/web-1`. */
  getName(object: ApiObject): string {
    return formatObjectKey(this.trace, this.getKey(object))
  }

  /** Finds the latest change of an object, back to its creation. What happened to its watch events does not count. */
  findChange(object: ApiObject | string, matches: (change: Change) => boolean = () => true): Change | undefined {
    const key = typeof object === 'string' ? object : this.getKey(object)
    const change = this.changes.findLast((each) => {
      if (each.key !== key) return false
      const isWanted = !each.isBackground && !isWatchEvent(each) && matches(each)
      // The search stops at the creation, because earlier changes belong to another object of the same name.
      return isWanted || each.topic === 'create'
    })
    return change && matches(change) ? change : undefined
  }

  /** Returns the object as it was before a write and after it. */
  readVersions<T extends ApiObject>({ key, revision }: Change): { before: T | undefined; after: T | undefined } {
    const revisions = this.trace.objects.get(key) ?? []
    const index = revision === undefined ? -1 : revisions.lastIndexOf(revision)
    const [before, after] = [revisions[index - 1], revisions[index]].map((each) => each && parseRevision(each))
    return { before: before as T | undefined, after: after as T | undefined }
  }

  /** Finds the latest write that made a condition true of an object. Later writes that left it true are not its cause. */
  findOnset<T extends ApiObject>(key: string, holds: (object: T) => boolean): Change | undefined {
    return this.findChange(key, (change) => {
      const { before, after } = this.readVersions<T>(change)
      return after !== undefined && holds(after) && (before === undefined || !holds(before))
    })
  }

  /** Finds the write that gave a part of an object its present value. */
  findEdit<T extends ApiObject>(object: T, select: (version: T) => unknown): Change | undefined {
    return this.findOnset<T>(this.getKey(object), (version) => deepEqual(select(version), select(object)))
  }

  /** Lists the writes of the objects and of those that they control or have controlled. */
  listWrites(objects: readonly ApiObject[]): Change[] {
    const uids = new Set(objects.map(({ metadata }) => metadata.uid))
    const dependents = this.changes.filter(({ ownerUid }) => uids.has(ownerUid)).map(({ key }) => key)
    const keys = new Set([...objects.map((object) => this.getKey(object)), ...dependents])
    return this.changes.filter(({ kind, key, isBackground }) => kind === 'write' && !isBackground && keys.has(key))
  }

  /** Finds the request to delete an object, rather than its later removal. */
  findDeletion(object: ApiObject | string): Change | undefined {
    return this.findChange(object, ({ topic }) => topic === 'delete')
  }

  /** Finds the deletion of an object that is gone, or else its removal. */
  findEnd(key: string): Change | undefined {
    return this.findDeletion(key) ?? this.findChange(key, ({ topic }) => topic === 'removal')
  }

  /** Lists the changes that followed from some of the given ones, oldest first. */
  listEffects(causes: readonly Change[]): Change[] {
    const ids = new Set(causes.map(({ id }) => id))
    // A cause comes before its effects, so one pass that adds each effect to `ids` also finds the indirect ones.
    return this.changes.slice(Math.min(...ids)).filter(({ id, cause }) => ids.has(cause) && ids.add(id))
  }

  /** Finds the latest intercepted request about an object or following from the changes, unless a retry overcame it. */
  findInterception(
    key: string,
    changes: readonly Change[],
    matches: (change: Change) => boolean = () => true,
  ): Change | undefined {
    const keys = new Set([key, ...changes.map((change) => change.key)].filter(Boolean))
    const effects = new Set(this.listEffects(changes))
    const latest = this.changes
      .filter((each) => each.topic === 'interception' && !each.isBackground && !isWatchEvent(each))
      .findLast((each) => (keys.has(each.key) || effects.has(each)) && matches(each) && !this.isHarmlessResponse(each))
    if (latest === undefined) return undefined
    const resource = latest.key.split('/')[0]
    const isRetry = (each: Change): boolean => {
      const isApiRequest = each.kind === 'write' || each.topic === 'rejection'
      if (isApiRequest) return each.component === latest.component && each.key.split('/')[0] === resource
      // A call of an external system is about no object, so its key is empty.
      return each.callee !== undefined && latest.key === ''
    }
    const isOvercome =
      this.listEffects([latest]).some(isRetry) ||
      this.changes.slice(latest.id).some((each) => isAboutSameObject(latest, each) && isRetry(each))
    return isOvercome ? undefined : latest
  }

  /** A request whose response was intercepted has been executed, so only what its client does next can be missing. */
  private isHarmlessResponse(change: Change): boolean {
    if (change.receiver === undefined) return false
    // The scheduler has nothing more to do for a pod that it has bound.
    if (change.verb === 'bind' || this.hasLostReceiver(change)) return true
    // A built-in controller ends its sync by reporting on the owner.
    const object = new TraceSnapshot(this.trace, change.step).read(change.key)
    const owner = object && this.findController(object)
    if (owner === undefined || !WORKLOAD_RESOURCES.includes(this.getKey(owner).split('/')[0] ?? '')) return false
    const isLaterReport = ({ id, topic, component, isFailure }: Change): boolean =>
      id > change.id && topic === 'readiness' && !isFailure && component === change.component
    return this.findChange(owner, isLaterReport) !== undefined
  }

  /** Whether an intercepted message was for a built-in process that has ended since. Its successor lists anew. */
  hasLostReceiver({ receiver = -1, step }: Change): boolean {
    const { trace } = this
    const { process = '' } = trace.actors[receiver] ?? {}
    const { stoppedAt = Infinity } = trace.actors[trace.findActor(process, step)] ?? {}
    return BUILT_IN_WATCHERS.has(process.split('/')[0] ?? '') && stoppedAt <= this.step
  }

  /** Finds the fault that limits the rate of the cloud API at a step. */
  findRateLimit(step = this.step): Change | undefined {
    const latest = this.changes.findLast((each) => each.step <= step && each.affected?.part === 'rate-limit')
    return latest?.endsFault ? undefined : latest
  }

  /** Returns undefined for a program that elects no leader. */
  findLeaderHost(program: string): string | undefined {
    return this.get(LEASES, program, 'kube-system')?.spec?.holderIdentity?.split('_')[0]
  }

  isNodeLost(name: string): boolean {
    return this.findNodeOutage(name) !== undefined
  }

  /** Returns undefined for a node that is ready, and that no fault has cut off. */
  findNodeOutage(name: string): History | undefined {
    const node = this.get('nodes', name)
    const outages = this.findOutages(['kubelet', ...CONTAINER_RUNTIME_NAMES], name).slice(0, 1)
    if (node === undefined)
      return { changes: [this.findDeletion(`nodes//${name}`)], notes: [`there is no Node ${name}`] }
    if (isReady(node)) return outages.length === 0 ? undefined : { changes: outages, notes: [] }
    const readiness = this.findChange(node, ({ topic }) => topic === 'readiness')
    // A restart does not explain why a node stays unready.
    const cause = this.changes[readiness?.cause ?? -1]
    const isExplainedByCause = cause !== undefined && !cause.outage?.isOver
    return { changes: isExplainedByCause ? [readiness] : [...outages, readiness], notes: [] }
  }

  /** Finds the latest request for a pod of one of the controllers, if it was rejected. */
  findRejection(controllers: readonly ApiObject[]) {
    const byUid = new Map(controllers.map((each) => [each.metadata.uid ?? '', each]))
    const change = this.changes.findLast(
      ({ topic, ownerUid }) => (topic === 'rejection' || topic === 'create') && byUid.has(ownerUid ?? ''),
    )
    const controller = byUid.get(change?.ownerUid ?? '')
    return controller && change?.topic === 'rejection'
      ? { controller, change, message: change.reason ?? '' }
      : undefined
  }

  findFailedConnection(container: string): FailedConnection | undefined {
    return this.findDetail(container, 'failedConnection')
  }

  findCrash(container: string): ProgramCrashNote | undefined {
    return this.findDetail(container, 'crash')
  }

  findSlowdown(container: string): string | undefined {
    return this.findDetail(container, 'slowdown')
  }

  findPendingConnection(container: string): PendingConnection | undefined {
    const connection = this.findDetail(this.findDetail(container, 'awaitedClient'), 'pendingConnection')
    return keepIfOverdue(connection, this.nowMs)
  }

  /** Finds the latest value of a detail among the steps of an actor. */
  private findDetail<Key extends keyof TraceStepDetails>(actor: string | undefined, key: Key) {
    const { trace } = this
    const { steps = [] } = trace.actors.findLast(({ address }) => address === actor) ?? {}
    const step = steps.findLast((each) => each <= this.step && key in trace.getDetails(each))
    return step === undefined ? undefined : (trace.getDetails(step)[key] ?? undefined)
  }

  /** Finds the start of an announced fault. */
  findFault(id: number | undefined): Change | undefined {
    return id === undefined ? undefined : this.changes.find(({ kind, faultId }) => kind === 'fault' && faultId === id)
  }

  /** For the end of an outage, finds its start. A component can often report the harm only when it is back. */
  findOutageStart({ id, outage }: Change): Change | undefined {
    if (!outage?.isOver) return undefined
    const key = getOutageKey(outage)
    return this.changes.findLast(
      (each) => each.id < id && each.outage?.isOver === false && getOutageKey(each.outage) === key,
    )
  }

  /** Finds the outage of a zone with which a host has lost power. The cloud learns of it last, at the same instant. */
  findZoneOutage({ atMs, step, outage }: Change): Change | undefined {
    if (outage?.kind !== 'power' || outage.isOver || outage.instance !== undefined) return undefined
    const node = new TraceSnapshot(this.trace, step).get('nodes', outage.hosts[0])
    const zone = node?.metadata.labels?.['topology.kubernetes.io/zone']
    return zone === undefined ? undefined : this.changes.find((each) => each.atMs === atMs && each.failedZone === zone)
  }

  /** Finds the partition or the loss of power that keeps one host from reaching another. */
  findLinkOutage(from: string, to: string): Change | undefined {
    return this.listHostOutages(to).find(({ outage }) => outage?.kind !== 'partition' || outage.hosts.includes(from))
  }

  /** Lists the partitions, the loss of power and the scale-down that keep some other host from reaching a host. */
  listHostOutages(host: string): Change[] {
    const outages = this.changes.flatMap((change) => (change.outage ? { ...change.outage, change } : []))
    const latest = new Map(outages.map((outage) => [getOutageKey(outage), outage]))
    const faults = [...latest.values()]
      .filter(({ process, hosts, isOver }) => !isOver && process === undefined && hosts.includes(host))
      .map(({ change }) => change)
    const deletion = this.findInstanceDeletion(host)
    return deletion === undefined ? faults : [...faults, deletion]
  }

  /** Finds the autoscaler's call that has deleted a host. That is no fault, so no change has it as an `outage`. */
  private findInstanceDeletion(host: string): Change | undefined {
    const state = findAtStep(this.trace.topologies, this.step)?.hosts.find(({ name }) => name === host)
    if (!state?.isRemoved) return undefined
    const call = this.changes.findLast(({ cloudCall }) => cloudCall?.instances.includes(host))
    const isRefused = this.changes.some(
      ({ cause, topic, isThrottled }) => cause === call?.id && (topic === 'interception' || isThrottled),
    )
    return isRefused ? undefined : call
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

  /** Finds the faults that keep one of the controllers, such as `job-controller`, down while its manager runs. */
  findControllerStops(controllers: readonly string[], host = this.findLeaderHost(CONTROLLER_MANAGER)): Change[] {
    return [...new Set(controllers)].filter(isControllerRole).flatMap((controller) => {
      const isAboutController = ({ outage }: Change): boolean =>
        getRole(outage?.process ?? '') === controller && (host === undefined || outage?.hosts[0] === host)
      const last = this.changes.findLast(isAboutController)
      return last?.outage?.isOver === false && last.outage.kind === 'stop' ? last : []
    })
  }

  /** Lists the starts and ends of the outages that affect one of the programs. */
  private listOutageChanges(programs: readonly string[], host?: string) {
    // Most runs have no outage, and a large one has tens of thousands of actors to search.
    if (this.changes.every(({ outage }) => outage === undefined)) return []
    const processes = this.trace.actors.filter(
      (actor) => programs.includes(actor.process.split('/')[0] ?? '') && (host ?? actor.host) === actor.host,
    )
    const apiHosts = new Set(this.trace.actors.flatMap((actor) => (servesApi(actor.component) ? actor.host : [])))
    const affects = ({ kind, hosts, process }: Outage): boolean =>
      processes.some((actor) => {
        if (process !== undefined) return process === actor.process
        const [peer = ''] = hosts.filter((other) => other !== actor.host)
        // A partition matters only if it separates the program from the API.
        return hosts.includes(actor.host) && (kind !== 'partition' || apiHosts.has(peer))
      })
    return this.changes.flatMap((change) =>
      change.outage !== undefined && affects(change.outage) ? { outage: change.outage, change } : [],
    )
  }

  /**
   * Explains why a control plane component does nothing: the outages of its leader, of the leader's API server or of
   * etcd's quorum. A leader that works renews its Lease every few seconds, which rules out all outages before that.
   */
  blameControlPlane(program: string): History | undefined {
    const host = this.findLeaderHost(program)
    const renewal = this.changes.findLast(({ revision }) => revision?.key === `${LEASES}/kube-system/${program}`)
    const isSinceRenewal = ({ step }: Change): boolean => step > (renewal?.decisionStep ?? -1)
    const isLocal = ({ outage }: Change): boolean => outage?.kind !== 'partition'
    const programs = [program, 'kube-apiserver']
    const active = this.findOutages(programs, host).filter(isLocal)
    const recent = this.listOutageChanges(programs, host).map(({ change }) => change)
    const alarms = this.changes.filter(({ outage }) => outage?.kind === 'alarm')
    // After an outage has ended, the leader may still have to restart and to wait for its Lease.
    // The first of these lists with a change since the renewal takes the blame.
    const changes = [active, alarms, this.findQuorumLoss(host, isSinceRenewal), recent.filter(isLocal)]
      .map((candidates) => candidates.filter(isSinceRenewal))
      .find(({ length }) => length > 0)
    return changes && { changes, notes: [] }
  }

  /** Lists the active and recent outages that leave an API server without its local etcd member, or without a majority. */
  private findQuorumLoss(host: string | undefined, isRecent: (change: Change) => boolean): Change[] {
    const members = new Set(listEtcdVoters(this.trace, this.step))
    const active = this.findOutages(['etcd'])
    const losses = this.listOutageChanges(['etcd']).flatMap(({ outage: { kind, hosts }, change }) => {
      const peer = hosts.includes(host ?? '') ? hosts.find((each) => each !== host) : undefined
      const member = (kind === 'partition' ? peer : hosts[0]) ?? ''
      return members.has(member) && (active.includes(change) || isRecent(change)) ? { member, change } : []
    })
    const lostCount = new Set(losses.map(({ member }) => member)).size
    const lacksQuorum = lostCount >= members.size / 2
    return losses.filter(({ member }) => lacksQuorum || member === host).map(({ change }) => change)
  }

  /**
   * For a change that a new leader has made on taking over a Lease, finds the write that had been waiting for a leader:
   * the creation of the object, or a new spec of its controller.
   */
  findWaitingWrite({ key, ownerUid, cause }: Change): Change | undefined {
    const takeover = this.changes[cause]
    if (!takeover?.key.startsWith(`${LEASES}/`)) return undefined
    const renewal = this.changes.slice(0, cause).findLast(({ revision }) => revision?.key === takeover.key)
    const intents = this.changes.slice(renewal?.id, cause).filter(isIntent)
    return (
      intents.findLast((each) => each.key === key && each.topic === 'create') ??
      intents.findLast((each) => this.readVersions(each).after?.metadata.uid === ownerUid)
    )
  }

  findController(object: ApiObject): ApiObject | undefined {
    const { kind, name } = getControllerOf(object) ?? {}
    const resource = [...this.trace.resources.values()].find((each) => each.kind === kind)
    return resource && this.get(resource.name, name, object.metadata.namespace)
  }
}

/** Whether a change is the interception of a watch event by a fault. */
export const isWatchEvent = ({ watchedRevisions }: Change): boolean => watchedRevisions !== undefined

/** Whether a change asks for something that a controller must then bring about. */
export const isIntent = ({ topic }: Change): boolean => topic === 'spec' || topic === 'create'

/** Whether two changes are about one object. The key of a request with a `generateName` ends in `*`. */
export const isAboutSameObject = ({ key }: Change, other: Change): boolean =>
  key.endsWith('*') ? other.key.startsWith(key.slice(0, -1)) : other.key === key

export const mergeHistories = (...histories: readonly (Partial<History> | undefined)[]): History => ({
  changes: histories.flatMap((history) => history?.changes ?? []),
  notes: histories.flatMap((history) => history?.notes ?? []),
  awaited: histories.flatMap((history) => history?.awaited ?? []),
  followsRequest: histories.some((history) => history?.followsRequest),
})

export const awaitControllerManager = (writes: AwaitedWrites['writes']): Partial<History> => ({
  awaited: [{ program: CONTROLLER_MANAGER, writes }],
})

const servesApi = (component: string): boolean => component === 'kube-apiserver' || component === 'load-balancer'
