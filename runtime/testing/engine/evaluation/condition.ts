/**
 * Evaluates one condition of any kind on each state of the cluster, and decides whether a result violates an `always`.
 * Each revision of etcd is a new state, and so is a change of an actor that the condition reads. Only a real cluster
 * has a `mirror`: a local copy of its objects, kept current by watches.
 */

import { formatSimulatedTime } from '#actor-model/options/duration'
import { UsageError } from '#actor-model/options/usage-error'
import type { ResourceInfo } from '#api/schema/schema'
import { withoutReportingReads } from '#runtime/actor-system/handles/reads'
import type { Cluster } from '#runtime/cluster/cluster'
import type { StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { type Attempt, evaluateClusterPredicate, NoDataError } from '#runtime/cluster-state/condition'
import type { ObjectMirror } from '#runtime/cluster-state/queries/object-mirror'
import { listScheduledFaults } from '#runtime/faults/schedule'
import type { NameTracker } from '../coverage/names.ts'
import { Reads } from '../coverage/reads.ts'
import { describeFailedAssertion, RunEndedError } from '../errors.ts'

/**
 * A condition: a synchronous function that looks at the cluster and returns a boolean. It may return `undefined`, as
 * `?.` does for a missing object, which is treated as not true. To use assertions as a condition, wrap them in
 * `passes`.
 */
export type ClusterPredicate = (cluster: Cluster) => boolean | undefined

/** How long an `always` goes unexamined for a stale status while nothing is written and no fault changes. */
const EXAMINATION_INTERVAL_MS = 5_000

/** A condition of a test, with what it has read and returned so far. */
export class Condition extends Reads {
  /** The simulated time at which the condition was declared. */
  readonly sinceMs: number
  wasTrue = false
  /** Whether the last evaluation has read `Date` or `now`, so that time alone may change the result. */
  readsClock = false
  /** Whether idle time may be skipped even if the condition reads the clock. See `ClockSampler`. */
  isSampled = false
  lastAttempt: Attempt = { value: false }
  /** The state in which an `always` was last examined for a stale status. */
  private examined: { readonly revision: number; readonly faults: object; readonly atMs: number } | undefined
  private readonly predicate: ClusterPredicate
  /** The kind and the name, with which an error begins. */
  private readonly label: string
  private evaluatedRevision = Infinity
  private hasReadHeartbeats = false

  constructor(cluster: Cluster, kind: Condition['kind'], name: string, attempt: (cluster: Cluster) => Attempt) {
    super(cluster, kind, name)
    this.predicate = (target) => {
      this.lastAttempt = attempt(target)
      return this.lastAttempt.value
    }
    this.label = `${kind}: ${name}`
    this.sinceMs = cluster.clock.now
  }

  /** Whether the last result is unknown, as an error rate is before the first response. `lastAttempt` then says false. */
  get lacksData(): boolean {
    return this.lastAttempt.error instanceof NoDataError
  }

  /** Whether the condition has ever read something that may be out of date after a skip, such as a Lease or an actor. */
  get readsHeartbeats(): boolean {
    return this.hasReadHeartbeats || this.actorReads.sightings.size > 0
  }

  override onQuery(resource: ResourceInfo, id: string | undefined, isExistenceTest: boolean): void {
    super.onQuery(resource, id, isExistenceTest)
    this.hasReadHeartbeats ||= resource.name === 'nodes'
  }

  /**
   * Evaluates the predicate on each state since the previous call, oldest first, so that a state that lasted for only
   * one write is seen too. Calls `onResult` for each state. `names` records what the predicate reads.
   */
  evaluate(cluster: Cluster, names: NameTracker, onResult: (result: boolean | undefined) => void): void {
    // A predicate that advances time triggers the observers, which would evaluate it again inside its own call.
    const isReentered = names.reads === this
    if (isReentered)
      throw new UsageError(
        `${this.label}: a condition must not advance time. Read objects with queries such as cluster.get in place of kubectl, and send requests with traffic`,
      )
    const evaluate = () => evaluateClusterPredicate(this.predicate, cluster, this.label)
    const evaluateOnce = (): void => {
      const { idle } = cluster.system
      const { clockReads, timeReads } = idle
      const track = () => names.track(this, cluster, evaluate)
      const value = this.isSampled && this.readsClock ? track() : idle.evaluateCondition(track)
      this.hasReadHeartbeats ||= idle.timeReads - timeReads > idle.clockReads - clockReads
      this.readsClock = idle.clockReads !== clockReads
      // A result that is true only because the object was deleted is retried, since the object may be recreated.
      const result = value && (this.kind === 'always' || !this.isVacuous)
      if (this.kind === 'eventually') this.staleStatus = result ? this.findStaleStatus() : undefined
      else if (this.kind === 'always' && result) this.noteStaleStatus(cluster)
      onResult(result)
      this.wasTrue ||= result === true
    }
    const { evaluatedRevision: revision } = this
    this.evaluatedRevision = cluster.revision
    cluster.reader.readEachRevisionAfter(this.readsObjects ? revision : Infinity, evaluateOnce)
  }

  /** Makes the next evaluation of an `always` look for a stale status in any case. */
  examineAgain(): void {
    this.examined = undefined
  }

  /**
   * An `always` can be evaluated very often between two writes, as it is while the control plane is down. Without a
   * write, a status turns stale only if a fault stops its controller while it lags, or if a container dies.
   */
  private noteStaleStatus({ reader, system, clock }: Cluster): void {
    const faults = listScheduledFaults(system)
    if (faults.length === 0) return
    const { examined } = this
    const revision = reader.readRevision
    const isUnchanged = examined?.revision === revision && examined.faults === faults
    if (isUnchanged && clock.now < examined.atMs + EXAMINATION_INTERVAL_MS) return
    this.examined = { revision, faults, atMs: clock.now }
    this.staleStatus ??= this.findStaleStatus()
  }

  /** The search calls the predicate again, which must not overwrite the last attempt. */
  override findStaleStatus(): string | undefined {
    const { lastAttempt } = this
    const problem = super.findStaleStatus()
    this.lastAttempt = lastAttempt
    return problem
  }

  /**
   * Whether a result violates an `always`. Undefined, for a missing object, is fine until the condition has been true.
   */
  isViolatedBy(result: boolean | undefined): boolean {
    return result === false || (result === undefined && this.wasTrue)
  }

  /**
   * Ensures that the condition has seen every write since it was declared. In a simulation, it always has.
   *
   * @throws {RealClusterError} When the watch of a resource that the condition reads may have missed writes.
   */
  requireEveryWrite(cluster: Cluster): void {
    cluster.reader.mirror?.requireEveryWrite(this.label, this.sinceMs, this.mirroredResources)
  }

  /**
   * Checks a violation on a real cluster against fresh lists. The watches of two resources are not ordered, so together
   * they can show a state that never existed, such as a new Deployment status beside the old pods.
   *
   * @throws {RunEndedError} When `result` is a violation that rests on several resources, and fresh lists show none.
   */
  confirmViolation(cluster: Cluster, result: boolean | undefined): void {
    const { mirror } = cluster.reader
    const resources = this.lastMirroredResources
    if (mirror === undefined || resources.length < 2 || !this.isViolatedBy(result)) return
    if (this.isViolatedByOneResource(cluster, mirror)) return
    const freshResult = mirror.withFreshLists(() => withoutReportingReads(() => this.predicate(cluster)))
    if (this.isViolatedBy(freshResult)) return
    const remark = `false at ${formatSimulatedTime(cluster.now)}, but a fresh list did not confirm that. The watches of ${resources.join(', ')} are not ordered, so that state may never have existed. A condition that reads one kind is exact: for example, use pods({ labelSelector }) in place of a summary's pods`
    throw new RunEndedError('inconclusive', { ...this.describe(remark), details: this.describeReads() })
  }

  /**
   * Whether the condition is false even when it reads only one resource of a real cluster, so that the order of the
   * watches cannot matter. A failed assertion on a view such as `deployment('web')` reads the pods only to print them,
   * so they are hidden for this evaluation.
   */
  private isViolatedByOneResource(cluster: Cluster, mirror: ObjectMirror): boolean {
    mirror.hidesViewPods = true
    try {
      const { result, resources } = mirror.trackReads(() => withoutReportingReads(() => this.predicate(cluster)))
      return result === false && resources.length === 1
    } catch {
      // The condition has copied a view, and does need its pods.
      return false
    } finally {
      mirror.hidesViewPods = false
    }
  }

  /**
   * Makes the next evaluation check only the current state. Earlier states must not count for an `eventually` that
   * starts again, and one that advances time would never catch up with the revisions that pass meanwhile.
   */
  skipHistory(): void {
    this.evaluatedRevision = Infinity
  }

  /** Returns why the object statuses that the condition reads may be out of date, or undefined if they are current. */
  findStaleness(freshness: StatusFreshness): string | undefined {
    if (!this.readsObjects) return undefined
    // A silent controller manager counts only for a status that it maintains. `findProblem(true)` includes that case.
    const problem = freshness.findProblem(this.readsControlledStatus)
    if (problem === undefined) return this.staleStatus
    if (!this.readsViewPods) return problem
    const arePodsStaleToo = freshness.findProblem(false) !== undefined
    return arePodsStaleToo
      ? problem
      : `${problem}; read pods with pods({ labelSelector }), which does not need their workload`
  }
}

/**
 * Fails the run if `result` violates an `always`, with a report of what the condition has read.
 *
 * @param failedAssertion The exception that made the result false, if any. It becomes the error's `cause`.
 * @param remarks Further lines for the report.
 * @throws {RunEndedError} When `result` violates an `always` condition.
 */
export function throwIfViolated(
  condition: Condition,
  result: boolean | undefined,
  nowMs: number,
  failedAssertion: unknown,
  remarks: readonly string[] = [],
): void {
  if (!condition.isViolatedBy(result)) return
  const suffix = result === undefined ? ': the condition became undefined' : ''
  const thrown = failedAssertion === undefined ? [] : [describeFailedAssertion(failedAssertion)]
  const error = new RunEndedError('failed', {
    ...condition.describe(`violated at ${formatSimulatedTime(nowMs)}${suffix}`),
    details: [
      ...thrown,
      ...condition.describeFailure(),
      ...(condition.wasTrue ? [] : ['The condition was never true.']),
      ...remarks,
    ],
    // A violated `always` is explained by the write that broke it, so the objects that it read are left out.
    reads: { ...condition.summarize(), objects: [] },
  })
  error.origin = condition.origin
  if (failedAssertion !== undefined) error.cause = failedAssertion
  throw error
}

/** The handle that `always` returns, with which a test can stop requiring the condition. */
export interface AlwaysHandle {
  /** Evaluates the condition a last time, and stops requiring it. Further calls do nothing. */
  stop(): void
}
