/**
 * Logs what a test's script has read since time last advanced, to give a failed assertion a cause: "expected 2 to be 3"
 * is followed by "The test last read: Deployment default/web …". The cluster's queries call the `on…` methods.
 */

import type { Address } from '#actor-model/contract'
import { UsageError } from '#actor-model/options/usage-error'
import { formatObjectId } from '#api/assumptions/assumption'
import { findResourceByName } from '#api/schema/schema'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { ApiObject, Service } from '#protocol/objects'
import { addScriptListener } from '#runtime/actor-system/handles/reads'
import type { Cluster } from '#runtime/cluster/cluster'
import { readTrafficContext } from '#runtime/cluster/traffic/traffic'
import { describeUnmetCondition } from '#runtime/cluster/waits/readiness'
import { type ConditionReads, getReadKey, ReadLog } from '#runtime/cluster-state/queries/read-log'
import {
  type CallRead,
  type EmptyEvery,
  type ExpectedList,
  type FieldRead,
  type ObjectRead,
  type ObjectReadListener,
  type TrafficCounter,
} from '#runtime/cluster-state/queries/reads'
import { type ListFailedRequests, RequestReads } from '#runtime/cluster-state/queries/request-reads'
import { getClusterObservers } from '#runtime/faults/observers'
import { listTrafficGenerators } from '../coverage/traffic.ts'
import type { RunContext } from '../run-context.ts'
import type { DiagnosticInput } from '../verdict.ts'
import { observeActions } from './actions.ts'
import { AssertedLists } from './asserted-lists.ts'
import { AssertedStatuses } from './asserted-statuses.ts'
import { AssertionMarks } from './assertion-marks.ts'
import { Baselines } from './baselines.ts'
import { readAgain } from './read-again.ts'
import { UsedUpTraffic } from './used-up-traffic.ts'

/** A run as those parts see it that also use its script's reads. */
export interface ScriptRunContext extends RunContext {
  /** What the script has read, if the front end logs that. */
  readonly scriptReads: ScriptReads | undefined
}

/** The state just before a command or a fault of the script. */
export interface StateBeforeAction {
  readonly revision: number
  readonly traffic: ReadonlyMap<Address, TrafficContext | undefined>
}

/** The script has received a `value` itself. Of a `source`, it has seen only something derived, such as kubectl's output. */
type Content =
  | { readonly type: 'value' | 'source'; readonly read: ObjectRead }
  | { readonly type: 'counter'; readonly address: Address; readonly counter: TrafficCounter }
  | { readonly type: 'text'; readonly describe: () => string }

/** A read, and how far the script had got when it made the read. */
export type ScriptRead = Content & {
  readonly assertionCount: number
  readonly conditionCount: number
  readonly lastAction: StateBeforeAction | undefined
}

/** Each failing run of a search looks for the last write to a value, so that work is limited. */
const MAX_SEARCHED_REVISIONS = 1_000

export class ScriptReads implements ObjectReadListener {
  lastAction: StateBeforeAction | undefined
  readonly stop: () => void
  readonly marks: AssertionMarks
  readonly baselines: Baselines
  readonly lists: AssertedLists
  readonly statuses: AssertedStatuses
  readonly usedUpTraffic: UsedUpTraffic
  private readonly run: RunContext
  /** The latest read of each value, oldest first. */
  private readonly reads = new Map<string, ScriptRead>()
  /** The requests that were read for the latest assertion. */
  private readonly requestReads = new RequestReads()
  /** The last two times at which the script has read each result. */
  private readonly requestReadTimes = new Map<string, { readonly lastMs: number; readonly previousMs: number }>()
  /** The actor that was read last for the latest assertion. */
  private lastActor: string | undefined
  private lastAssertionCount = 0
  private readAtMs = -Infinity
  /** The number of assertions before the first of `reads`. */
  private firstAssertionCount = 0

  constructor(run: RunContext) {
    const { system, reader } = run.cluster
    this.run = run
    this.marks = new AssertionMarks(run)
    this.baselines = new Baselines(run, this.marks)
    this.lists = new AssertedLists(run, this.marks)
    this.statuses = new AssertedStatuses(run, this.marks)
    this.usedUpTraffic = new UsedUpTraffic(run, this.marks)
    this.stop = addScriptListener(system, this)
    const stopObserving = observeActions(run.cluster, () => {
      const traffic = listTrafficGenerators(system).map((each) => [each, readTrafficContext(system, each)] as const)
      this.lastAction = { revision: reader.revision, traffic: new Map(traffic) }
    })
    run.onFinish(this.stop)
    run.onFinish(stopObserving)
  }

  onObjectRead(read: ObjectRead): void {
    this.run.conditions.checks.onScriptRead('cluster')
    // The script may change the list that it has received.
    this.addObject('value', { ...read, value: Array.isArray(read.value) ? [...read.value] : read.value })
    this.lists.onQuery(read)
    this.statuses.onQuery(read)
    this.baselines.onQuery(read)
  }

  onListedPodStatus(pod: ApiObject, field: string, value: unknown): void {
    this.statuses.onListedPodStatus(pod, field, value)
  }

  onEmptyEvery(call: EmptyEvery): void {
    this.lists.onEmptyEvery(call)
  }

  onEmptyListMeasured(list: ExpectedList): void {
    this.lists.onEmptyListMeasured(list)
  }

  onClockRead(): void {
    this.run.conditions.checks.onScriptRead('clock')
    this.baselines.onClockRead()
  }

  onFieldRead({ target: { resource, namespace, name, sources }, field, value }: FieldRead): void {
    this.onObjectRead({ resource, namespace, name, field, value, sources })
  }

  watchObject(object: ApiObject): ApiObject {
    return this.statuses.watchObject(object)
  }

  onOtherRead(id: string, describe: () => string): void {
    this.add(id, { type: 'text', describe })
  }

  onActorRead(address: string): void {
    this.run.conditions.checks.onScriptRead('cluster')
    this.lastActor = address
  }

  /** Logs a read of a traffic's counter, such as `failed`. If its last request has failed, the Service is logged too. */
  onCounterRead(address: string, counter: TrafficCounter): void {
    this.run.conditions.checks.onScriptRead('traffic')
    const { system } = this.run.cluster
    const traffic = readTrafficContext(system, address as Address)
    const last = traffic?.last
    if (last?.failure !== undefined) this.addService(last.ip)
    // Any later read of the traffic replaces this entry.
    if (traffic !== undefined && this.hasOnlyRequestBeforeAction(traffic))
      getClusterObservers(system).counterReads.set(address as Address, 'too early')
    this.add(`${address}/${counter}`, { type: 'counter', address: address as Address, counter })
    this.baselines.onCounterRead(address as Address, counter)
    this.usedUpTraffic.onCounterRead()
  }

  /** Logs a read of a traffic's results. A failure then lists the requests that have failed since the previous read. */
  onRequestsRead(id: string, list: ListFailedRequests): void {
    const { now } = this.run.cluster.clock
    const known = this.requestReadTimes.get(id)
    const times = known?.lastMs === now ? known : { lastMs: now, previousMs: known?.lastMs ?? -Infinity }
    this.requestReadTimes.set(id, times)
    this.requestReads.add(id, () => list(times.previousMs))
  }

  /** Logs a command or a request whose result the script has seen, and the objects that this result came from. */
  onCall(call: CallRead): void {
    const { startMs, description, targets, showsTargets, failedIp } = call
    this.run.conditions.checks.onScriptRead('cluster')
    // The time that a read itself takes does not count, so a script can make several requests and then compare them.
    if (this.readAtMs === startMs) this.readAtMs = this.run.cluster.clock.now
    if (failedIp !== undefined) this.addService(failedIp)
    // The report names the write behind the last entry. For `kubectl get`, which shows its targets, that must be an
    // object. No write explains an error or the output of a container, so there the call itself comes last.
    if (showsTargets) this.onOtherRead(description, () => description)
    const sources = targets.map((target) => this.addSource(target))
    this.lists.onCall(call, sources)
    if (!showsTargets) this.onOtherRead(description, () => description)
  }

  /** Lists the reads since time last advanced, oldest first. */
  list(): ScriptRead[] {
    return this.readAtMs === this.run.cluster.clock.now ? [...this.reads.values()] : []
  }

  /**
   * Lists the reads of the script's last assertion, from which `warnOfEarlyAssertion` tells whether it came before the
   * last action took effect. The list is empty if no assertion was made, or a wait or a condition has followed it.
   */
  listForFinalAssertion(): ScriptRead[] {
    const assertionCount = this.run.assertions.count
    const conditionCount = this.run.conditions.count
    // `expect` is counted before its matcher runs, and the matcher may read further values.
    const reads = this.list().filter(
      (read) => read.conditionCount === conditionCount && read.assertionCount >= assertionCount - 1,
    )
    return this.firstAssertionCount < assertionCount ? reads : []
  }

  /**
   * Describes the reads for the report of a failed assertion: their values, what keeps their objects from being ready,
   * and the write that set the last value. Returns undefined if nothing was read since time last advanced.
   */
  stopAndDescribe(): Pick<DiagnosticInput, 'details' | 'reads'> | undefined {
    const { cluster } = this.run
    const entries = this.list()
    const last = entries.at(-1)
    this.stop()
    if (last === undefined) return undefined
    const log = new ScriptLog(cluster.reader)
    // The sources of a call follow it, but what the script has seen of it must be shown last.
    const lastSeen = entries.filter(({ type }) => type === 'text' || type === 'value').slice(-1)
    for (const entry of [...entries, ...lastSeen]) {
      if (entry.type === 'text') log.onOtherRead(String(entries.indexOf(entry)), entry.describe)
      if ('read' in entry) log.onObjectRead(entry.read)
    }
    if (this.lastActor !== undefined) log.onActorRead(this.lastActor)
    const { details, reads } = describeUnmetCondition(cluster, log)
    if (reads === undefined) return { details }
    const write = 'read' in last ? findLastWrite(cluster, last.read) : undefined
    return { details, reads: { ...reads, ...this.requestReads.summarize(), ...(write && { write }) } }
  }

  /**
   * Whether traffic has only sent its first request, and the script has only acted since. That request finishes during
   * the few milliseconds of a command, and says nothing about the command's effect.
   */
  private hasOnlyRequestBeforeAction({ input, sent, failed }: TrafficContext): boolean {
    const hasJustBegun = sent === 1 && failed === 0 && input.limit !== 1
    return hasJustBegun && this.run.conditions.checks.hasOnlyActedSince(input.startMs)
  }

  /**
   * Logs the Service with this cluster IP as read, so that the report of a failed request says why it has no endpoints.
   */
  private addService(ip: string): void {
    const { reader } = this.run.cluster
    const service = (reader.list('services') as Service[]).find(({ spec }) => spec.clusterIP === ip)
    if (service !== undefined) this.addSource({ resource: 'services', ...service.metadata })
  }

  /** Logs the present value of an object or a list from which the output of a command was derived. */
  private addSource({ resource, namespace, name }: CallRead['targets'][number]): ObjectRead | undefined {
    const { cluster } = this.run
    const info = findResourceByName(cluster.reader.profile, resource)
    // Metrics are served but not stored, so their lists would look empty.
    if (info === undefined || info.group === 'metrics.k8s.io') return undefined
    const field = name === undefined ? 'items' : 'object'
    const target = { resource, namespace: (info.namespaced && namespace) || undefined, name, field }
    try {
      const read = { ...target, value: readAgain(cluster, target) }
      this.addObject('source', read)
      return read
    } catch (error) {
      // kubectl may ask for a namespace whose name is invalid, which a query refuses.
      if (!(error instanceof UsageError)) throw error
      return undefined
    }
  }

  private addObject(type: 'value' | 'source', read: ObjectRead): void {
    this.add(getReadKey(read), { type, read })
  }

  /** Logs a read as the latest. If time has advanced since the previous read, the older ones are forgotten. */
  private add(key: string, content: Content): void {
    const { cluster } = this.run
    const assertionCount = this.run.assertions.count
    const isForSameAssertion = this.readAtMs === cluster.clock.now && this.lastAssertionCount === assertionCount
    if (!isForSameAssertion) {
      this.requestReads.clear()
      this.lastActor = undefined
    }
    this.marks.onRead()
    this.requestReads.noteOtherRead()
    this.lastAssertionCount = assertionCount
    if (this.readAtMs !== cluster.clock.now) {
      this.reads.clear()
      this.readAtMs = cluster.clock.now
      this.firstAssertionCount = assertionCount
    }
    this.reads.delete(key)
    this.reads.set(key, {
      ...content,
      assertionCount,
      conditionCount: this.run.conditions.count,
      lastAction: this.lastAction,
    })
  }
}

/** Formats the reads. The failed assertion may be about something else, so the heading does not call them its cause. */
class ScriptLog extends ReadLog {
  protected override addHeading(lines: readonly string[]): string[] {
    return ['The test last read:', ...lines.map((line) => `  ${line}`)]
  }
}

/** Finds the write that gave a value its present content, by reading it again at each recent revision. */
function findLastWrite(cluster: Cluster, read: ObjectRead): ConditionReads['write'] {
  const { reader } = cluster
  if (read.field === 'object' && read.value !== undefined) {
    // Which fields of a plain object the script has read is unknown, so any write counts.
    const { kind, metadata } = read.value as ApiObject
    const revision = Number(metadata.resourceVersion)
    return { object: formatObjectId(kind, metadata), afterRevision: 0, revision, madeFalse: false }
  }
  // A ReadLog finds the write that changed what a condition reads, so the read poses as a condition that stays false.
  const log = new ReadLog(reader)
  const evaluate = (): boolean => {
    log.onObjectRead({ ...read, value: readAgain(cluster, read) })
    return false
  }
  reader.readEachRevisionAfter(reader.revision - MAX_SEARCHED_REVISIONS, () => log.record(evaluate))
  return log.summarize().write
}
