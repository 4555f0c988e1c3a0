/** The conditions of a run: `always` and `sometimes` as time passes, and the decision on an `eventually`. */
import type { Cluster } from '#cluster/cluster'
import { evaluateClusterPredicate } from '#cluster/condition'
import { computeDefaultWindowMs } from '#cluster/queries/readiness'
import { isFullWindow, MAX_WINDOW_MS, MIN_WINDOW_MS, type ResolvedWait, type StatusFreshness } from '#cluster/waiting'
import { formatMilliseconds } from '#runtime/options/duration'
import { UsageError } from '#runtime/options/usage-error'
import { RunEndedError } from './errors.ts'
import type { NameTracker, Reads } from './names.ts'
import type { DiagnosticInput } from './verdict.ts'

/** A synchronous predicate. Only `true` is true; `undefined` means that its subject does not exist. */
export type ClusterPredicate = (cluster: Cluster) => boolean | undefined

export class Condition implements Reads {
  readsObjects = false
  readsControlledStatus = false
  object: string | null = null
  wasTrue = false
  readonly kind: 'always' | 'eventually' | 'sometimes'
  readonly name: string
  private readonly predicate: ClusterPredicate
  private revision = Infinity

  constructor(kind: Condition['kind'], name: string, predicate: ClusterPredicate) {
    this.kind = kind
    this.name = name
    this.predicate = predicate
  }

  /** Evaluates the predicate on each state since the previous call, oldest first. */
  evaluate(cluster: Cluster, names: NameTracker, onResult: (result: boolean | undefined) => void): void {
    if (names.reads === this) throw new UsageError(`${this.kind}: ${this.name}: a condition must not advance time`)
    const evaluateOnce = (): void => {
      const { reads: outer } = names
      names.reads = this
      try {
        const result = evaluateClusterPredicate(this.predicate, cluster, `${this.kind}: ${this.name}`)
        onResult(result)
        this.wasTrue ||= result === true
      } finally {
        names.reads = outer
      }
    }
    const { revision } = this
    this.revision = cluster.revision
    cluster.reader.readEachRevisionAfter(this.readsObjects ? revision : Infinity, evaluateOnce)
  }

  /** Makes the next evaluation see only the state at that time. */
  skipHistory(): void {
    this.revision = Infinity
  }

  /** Why the status that the condition reads cannot be trusted at present, if so. */
  findStaleness(freshness: StatusFreshness): string | undefined {
    return this.readsObjects ? freshness.findProblem(this.readsControlledStatus) : undefined
  }

  describe(remark: string): DiagnosticInput {
    const { kind, name, object } = this
    return { kind, property: name, object, message: `${kind}: ${name} (${remark})` }
  }
}

export const NEVER_TRUE_REMARK = 'never true, so nothing was checked; look for a missing return'

/** @throws {RunEndedError} When `result` violates an `always` condition. */
export function requireInvariant(condition: Condition, result: boolean | undefined, nowMs: number): void {
  if (result === true || (result === undefined && !condition.wasTrue)) return
  const cause = result === undefined ? ': the condition became undefined' : ''
  throw new RunEndedError('failed', condition.describe(`violated at ${formatMilliseconds(nowMs)}${cause}`))
}

/** The stability window that began when a condition last became true. */
export class StabilityWindow {
  readonly sinceMs: number
  private readonly cluster: Cluster
  private readonly stableForMs: number | undefined
  private defaultMs: number | undefined

  /** @param stableForMs Undefined for the default window. */
  constructor(cluster: Cluster, stableForMs: number | undefined) {
    this.sinceMs = cluster.now
    this.cluster = cluster
    this.stableForMs = stableForMs
    cluster.clock.scheduleObservation(this.sinceMs + (stableForMs ?? MIN_WINDOW_MS))
  }

  /** The default window ends after ten minutes even if the loss of a node is still undetected. */
  hasEnded({ nodeLossPendingUntilMs }: StatusFreshness): boolean {
    const { cluster, sinceMs, stableForMs } = this
    const hasLasted = (durationMs: number): boolean => cluster.now >= sinceMs + durationMs
    if (stableForMs !== undefined) return hasLasted(stableForMs)
    if (!hasLasted(MIN_WINDOW_MS)) return false
    this.defaultMs ??= computeDefaultWindowMs(cluster)
    return hasLasted(MAX_WINDOW_MS) || (hasLasted(this.defaultMs) && cluster.now >= nodeLossPendingUntilMs)
  }
}

/** Gives the object and the details of a failed `eventually`. */
export type ExplainFailure = () => Pick<DiagnosticInput, 'object' | 'details'>

/** An `eventually` condition that is being waited for. */
export class Goal {
  readonly condition: Condition
  readonly wait: ResolvedWait
  private readonly explain: ExplainFailure | undefined
  private window: StabilityWindow | undefined

  constructor(condition: Condition, wait: ResolvedWait, explain?: ExplainFailure) {
    this.condition = condition
    this.wait = wait
    this.explain = explain
  }

  restart(): void {
    this.window = undefined
    this.condition.skipHistory()
  }

  /**
   * Returns whether the condition has held for its window.
   *
   * @param startMs When the limit began to count.
   * @throws {RunEndedError} When the limit has passed.
   */
  update(cluster: Cluster, names: NameTracker, freshness: StatusFreshness, startMs: number): boolean {
    const { condition, wait } = this
    const { now } = cluster
    const deadlineMs = startMs + wait.withinMs
    const isStale = (): boolean => condition.readsObjects && freshness.isStale
    condition.evaluate(cluster, names, (result) => {
      const holds = result === true && !isStale()
      if (holds && now <= deadlineMs) this.window ??= new StabilityWindow(cluster, wait.stableForMs)
      if (!holds && wait.stableForMs !== 0) this.window = undefined
    })
    if (this.window === undefined) {
      if (now < deadlineMs) return false
      throw isStale() ? this.createStaleError(freshness) : this.createTimeoutError()
    }
    if (!this.window.hasEnded(freshness)) return false
    if (!condition.readsObjects || wait.stableForMs === 0) return true
    if (isFullWindow(wait.stableForMs) && condition.findStaleness(freshness)) throw this.createStaleError(freshness)
    return freshness.isConfirmedAfter(startMs)
  }

  private createStaleError(freshness: StatusFreshness): RunEndedError {
    return new RunEndedError('inconclusive', this.condition.describe(this.condition.findStaleness(freshness) ?? ''))
  }

  private createTimeoutError(): RunEndedError {
    const { condition, wait, explain } = this
    const remark = describeTimeout(wait.within, condition.wasTrue)
    return new RunEndedError('failed', { ...condition.describe(remark), ...explain?.() })
  }
}

export const describeTimeout = (within: ResolvedWait['within'], wasTrue: boolean): string =>
  `not within ${within}${wasTrue ? ': it was true, but did not stay true' : ''}`
