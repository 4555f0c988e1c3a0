/** The conditions of a run: their evaluation as time passes, and the stability window. */

import type { Cluster } from '#cluster/cluster'
import { computeDefaultWindowMs } from '#cluster/waits/readiness'
import { MAX_WINDOW_MS, MIN_WINDOW_MS, type StatusFreshness } from '#cluster/waits/waiting'
import { type Attempt, describeLastAttempt, evaluateClusterPredicate, NoDataError } from '#cluster-core/condition'
import type { ObjectMirror } from '#cluster-core/queries/object-mirror'
import { formatVirtualTime } from '#runtime/base/options/duration'
import { UsageError } from '#runtime/base/options/usage-error'
import { withoutReportingReads } from '#runtime/handles/reads'
import type { NameTracker } from '../coverage/names.ts'
import { Reads } from '../coverage/reads.ts'
import { describeAssertion, RunEndedError } from '../errors.ts'
import type { DiagnosticInput } from '../verdict.ts'

/**
 * A synchronous condition. It holds only if it returns `true`; `undefined` means that the object does not exist. Wrap a
 * block of assertions in `passes`.
 */
export type ClusterPredicate = (cluster: Cluster) => boolean | undefined

export class Condition extends Reads {
  wasTrue = false
  lastAttempt: Attempt = { value: false }
  private readonly predicate: ClusterPredicate
  private readonly sinceMs: number
  private evaluatedRevision = Infinity

  constructor(cluster: Cluster, kind: Condition['kind'], name: string, attempt: (cluster: Cluster) => Attempt) {
    super(cluster, kind, name)
    this.predicate = (target) => {
      this.lastAttempt = attempt(target)
      return this.lastAttempt.value
    }
    this.sinceMs = cluster.clock.now
  }

  /** Whether the last result is unknown, because a read had no data. It then counts as false. */
  get lacksData(): boolean {
    return this.lastAttempt.error instanceof NoDataError
  }

  /** Evaluates the predicate on each state since the previous call, oldest first. */
  evaluate(cluster: Cluster, names: NameTracker, onResult: (result: boolean | undefined) => void): void {
    if (names.reads === this)
      throw new UsageError(
        `${this.kind}: ${this.name}: a condition must not advance time. Read objects with queries such as cluster.get in place of kubectl, and send requests with traffic`,
      )
    const evaluate = () => evaluateClusterPredicate(this.predicate, cluster, `${this.kind}: ${this.name}`)
    const evaluateOnce = (): void => {
      const value = cluster.system.idle.evaluateCondition(() => names.track(this, cluster, evaluate))
      // A result that is true only because the object was deleted is retried, since the object may be recreated.
      const result = value && (this.kind === 'always' || !this.isVacuous)
      onResult(result)
      this.wasTrue ||= result === true
    }
    const { evaluatedRevision: revision } = this
    this.evaluatedRevision = cluster.revision
    cluster.reader.readEachRevisionAfter(this.readsObjects ? revision : Infinity, evaluateOnce)
  }

  /** Whether a result violates an `always`. */
  isViolatedBy(result: boolean | undefined): boolean {
    return result === false || (result === undefined && this.wasTrue)
  }

  /** @throws {RealClusterError} When the watch of a resource that the condition reads may have missed writes. */
  requireEveryWrite(cluster: Cluster): void {
    cluster.reader.mirror?.requireEveryWrite(`${this.kind}: ${this.name}`, this.sinceMs, this.mirroredResources)
  }

  /**
   * The watches of a real cluster are not ordered, so several resources together can show a state that never existed.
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
    const remark = `false at ${formatVirtualTime(cluster.now)}, but a fresh list did not confirm that. The watches of ${resources.join(', ')} are not ordered, so that state may never have existed. A condition that reads one kind is exact: for example, filter get('pods') by label in place of a view's pods`
    throw new RunEndedError('inconclusive', { ...this.describe(remark), details: this.describeReads() })
  }

  /** Whether the other resources were read only because a failed assertion has printed a view with its pods. */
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

  /** Makes the next evaluation check only the current state, and skip the revisions since the previous evaluation. */
  skipHistory(): void {
    this.evaluatedRevision = Infinity
  }

  /** Returns why the object statuses that the condition reads may be out of date, or undefined if they are current. */
  findStaleness(freshness: StatusFreshness): string | undefined {
    return this.readsObjects ? freshness.findProblem(this.readsControlledStatus) : undefined
  }
}

export const NEVER_TRUE_REMARK =
  'never true, so nothing was checked; return a boolean, or wrap a block of assertions in passes(…)'

/**
 * @param failedAssertion The exception that made the result false, if any. It becomes the error's `cause`.
 * @throws {RunEndedError} When `result` violates an `always` condition.
 */
export function requireInvariant(
  condition: Condition,
  result: boolean | undefined,
  nowMs: number,
  failedAssertion: unknown,
): void {
  if (!condition.isViolatedBy(result)) return
  const cause = result === undefined ? ': the condition became undefined' : ''
  const thrown = failedAssertion === undefined ? [] : [describeFailedAssertion(failedAssertion)]
  const error = new RunEndedError('failed', {
    ...condition.describe(`violated at ${formatVirtualTime(nowMs)}${cause}`),
    details: [
      ...thrown,
      ...condition.describeFailure(),
      ...(condition.wasTrue ? [] : ['The condition was never true.']),
    ],
    // A violated `always` is explained by the write that broke it, so the objects that it read are left out.
    reads: { ...condition.summarize(), objects: [] },
  })
  error.origin = condition.origin
  if (failedAssertion !== undefined) error.cause = failedAssertion
  throw error
}

export const describeFailedAssertion = (error: unknown): string =>
  `The condition threw: ${describeAssertion(error).message}`

/** Less than the quiet period that precedes a skip of idle time, so that no skip rests on an outdated default window. */
const WINDOW_REVIEW_INTERVAL_MS = 10_000

/** The period for which a condition must stay true. It starts when the condition becomes true. */
export class StabilityWindow {
  readonly sinceMs: number
  readonly sinceRevision: number
  private readonly cluster: Cluster
  private readonly stableForMs: number | undefined
  private defaultMs = MIN_WINDOW_MS
  /** The virtual time as of which `defaultMs` holds. It is final once the shortest window has passed. */
  private reviewedAtMs: number
  private observedEnd: { readonly atMs: number; readonly withdraw: () => void } | undefined

  /** @param stableForMs Undefined for the default window. */
  constructor(cluster: Cluster, stableForMs: number | undefined) {
    this.sinceMs = cluster.now
    this.reviewedAtMs = this.sinceMs
    this.sinceRevision = cluster.reader.revision
    this.cluster = cluster
    this.stableForMs = stableForMs
  }

  /** Whether the window has ended. If not, this schedules a call of the cluster's observers at the expected end. */
  hasEnded(freshness: StatusFreshness): boolean {
    const { now, clock } = this.cluster
    const endMs = this.computeEndMs(freshness)
    if (now >= endMs) return true
    if (endMs === this.observedEnd?.atMs) return false
    this.observedEnd?.withdraw()
    this.observedEnd = { atMs: endMs, withdraw: clock.scheduleObservation(endMs) }
    return false
  }

  /** Returns when the window ends. The default window waits until lost nodes are detected, for ten minutes at most. */
  private computeEndMs({ nodeLossPendingUntilMs }: StatusFreshness): number {
    const { cluster, sinceMs, stableForMs } = this
    if (stableForMs !== undefined) return sinceMs + stableForMs
    if (this.isReviewDue()) {
      this.reviewedAtMs = cluster.now
      this.defaultMs = computeDefaultWindowMs(cluster)
    }
    const decisionMs = sinceMs + MIN_WINDOW_MS
    // No skip has jumped over the decision, so the pods may still change, and must be read at exactly that time.
    if (cluster.now < decisionMs && cluster.now >= decisionMs - WINDOW_REVIEW_INTERVAL_MS) return decisionMs
    return Math.min(sinceMs + MAX_WINDOW_MS, Math.max(sinceMs + this.defaultMs, nodeLossPendingUntilMs))
  }

  /**
   * The pods that run after the shortest window decide the default. It is also estimated before, because an observation
   * after one minute would interrupt the idle time of a longer window.
   */
  private isReviewDue(): boolean {
    const { now, clock } = this.cluster
    const decisionMs = this.sinceMs + MIN_WINDOW_MS
    if (this.reviewedAtMs >= decisionMs) return false
    const maySkipIdleTime = clock.peer === undefined
    return now >= decisionMs || (maySkipIdleTime && now >= this.reviewedAtMs + WINDOW_REVIEW_INTERVAL_MS)
  }
}

/** The handle that `always` returns, with which a test can stop requiring the condition. */
export interface AlwaysHandle {
  /** Evaluates the condition a last time, and stops requiring it. Further calls do nothing. */
  end(): void
}

function describeNeverTrue(condition: Condition): DiagnosticInput {
  const details = describeLastAttempt(condition.lastAttempt)
  if (condition.kind !== 'always') return { ...condition.describe('never true'), details }
  if (condition.lacksData) return { ...condition.describe('it never had data, so nothing was checked'), details }
  return condition.describe(NEVER_TRUE_REMARK)
}

/** Requires each `always` and `sometimes` to have been true at least once. `problem` is set for those never true. */
export function listTruthRequirements(conditions: readonly Condition[]) {
  const counts = new Map<string, number>()
  return conditions
    .filter(({ kind }) => kind !== 'eventually')
    .map((condition) => {
      const { kind, name, wasTrue } = condition
      const vacuous = condition.findVacuousTruth()
      const outcome = kind === 'always' || vacuous ? 'inconclusive' : 'failed'
      // Conditions that share a name are numbered, so that each has its own ID and one cannot satisfy another.
      const label = `${kind}: ${name}`
      counts.set(label, (counts.get(label) ?? 0) + 1)
      const problem = wasTrue ? undefined : (vacuous ?? describeNeverTrue(condition))
      return { id: `${label} #${counts.get(label)}`, problem, outcome } as const
    })
}
