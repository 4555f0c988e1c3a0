/**
 * Decides whether one `eventually` condition passes: it must become true before its timeout, and then stay true for its
 * stability window.
 *
 * For example, with `{ within: '2m', stableFor: '1m' }`, a condition that is true from 10s on passes at 70s. If it is
 * false from 30s to 40s, the window starts again, and it passes at 100s. If it is never true, it fails at 120s.
 *
 * Start with `update`, which moves the wait on, and `hasHeld`, which ends it. conjunction.ts calls both.
 *
 * - The cluster's observers call `update` after each change. `clock.scheduleObservation` asks for such a call at a
 *   given time, because the clock would otherwise skip that time if the cluster is idle.
 * - A condition "takes time" if it advances the simulated clock, as one that sends a request does. It is polled.
 * - `StatusFreshness` tells whether the control plane can still update statuses. While etcd is down, a Deployment stays
 *   "available" whatever happens to its pods.
 * - A generated fault is one that a search has injected. Only a real cluster has a `mirror` of its objects.
 */

import { isEvaluatingCondition, withoutReportingReads } from '#runtime/actor-system/handles/reads'
import type { Cluster } from '#runtime/cluster/cluster'
import { POLL_ALLOWANCE_MS, PollTimer } from '#runtime/cluster/waits/poll-timer'
import { describeRestarts, describeUnmetCondition, findRestartedWorkload } from '#runtime/cluster/waits/readiness'
import { type StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { describeTimeout, isFullWindow, type ResolvedWait } from '#runtime/cluster/waits/waiting'
import { type Attempt, describeLastAttempt } from '#runtime/cluster-state/condition'
import { bindDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { describeEtcdProblems } from '#runtime/cluster-state/queries/etcd-status'
import type { Workload } from '#runtime/cluster-state/queries/workloads'
import { type FaultState, listScheduledFaults, type ScheduledFault } from '#runtime/faults/schedule'
import type { NameTracker } from '../coverage/names.ts'
import { RunEndedError } from '../errors.ts'
import { type ClusterPredicate, Condition } from '../evaluation/condition.ts'
import { ConditionInterpreter, type InterpreterContext } from '../evaluation/interpreter.ts'
import { ConditionObserver } from '../evaluation/observer.ts'
import type { DiagnosticInput, WarningInput } from '../verdict.ts'
import { StabilityWindow } from './stability-window.ts'

/** Returns details for the report of a failed `eventually`, and optionally the object that the report should name. */
export type ExplainFailure = () => Pick<DiagnosticInput, 'object' | 'details' | 'harms'>

export interface EventuallyDefinition {
  readonly name: string
  readonly predicate: ClusterPredicate
  /** Is called after each call of `predicate`. @internal */
  readonly onAttempt?: (isTrue: boolean) => void
  /** While this returns true, the condition counts as true, and is not called. @internal */
  readonly isWaived?: () => boolean
  /** The simulated time of the action whose effect the condition checks. @internal */
  readonly actionMs?: number | undefined
  /** Whether the condition may compare a total of some traffic with an earlier value of it. @internal */
  readonly mayHaveBaseline?: boolean
  readonly wait: ResolvedWait
  readonly explain?: ExplainFailure | undefined
  /** The simulated time from which the condition is expected to turn false. Its stability window ends there. */
  readonly stableUntilMs?: number
  /** Returns the error to throw in place of the failure for an expired timeout. @internal */
  readonly replaceFailure?: (error: RunEndedError) => RunEndedError
}

export interface EventuallyContext extends InterpreterContext {
  readonly cluster: Cluster
  readonly names: NameTracker
  warn(warning: WarningInput): void
}

/**
 * A condition that reads objects passes only once the control plane has shown, by a new write, that it can still update
 * their status. This is the interval between checks for that write.
 */
const CONFIRMATION_INTERVAL_MS = 1_000

/** A condition that takes time is polled. The pause between its evaluations is a share of the wait so far, up to a limit. */
const POLL_PAUSE = { share: 0.1, maxMs: 1_000 }

const TRANSIENT_STATE_HINT = '; to wait for a state that does not last, use runUntil'

/**
 * An `eventually` condition that is being waited for. The wait has three stages: active generated faults end, the
 * condition becomes true, and the condition stays true for its stability window. A new fault can restart the wait.
 */
export class EventuallyCondition {
  readonly condition: Condition
  /** Whether the condition became true before its timeout, so that the test script may continue. */
  isReached = false
  /** Whether evaluating the condition advances simulated time, for example because it calls `logs` or `request`. */
  advancesTime = false
  /** Whether the first call of the condition has returned true, so that the script did not have to wait. */
  wasTrueAtFirst = false
  readonly timer: PollTimer
  private readonly run: EventuallyContext
  private readonly definition: EventuallyDefinition
  private readonly interpreter: ConditionInterpreter
  private readonly startedFaults = new Set<number>()
  /** When the timeout began to count. Undefined while a generated fault is still active. */
  private startMs: number | undefined
  /** The period for which the condition must now stay true. Undefined while the condition is false. */
  private window: StabilityWindow | undefined
  private cancelDeadline: (() => void) | undefined
  private nextConfirmationMs = -Infinity
  private nextPollMs = -Infinity
  private isFirstAttempt = true
  private isEvaluating = false
  /** Whether the condition has been true in time for a stability window to begin. */
  private hasBeenInTime = false
  /** The workloads that the previous evaluation has called ready. */
  private readyWorkloads: readonly Workload[] = []
  /** The workload whose restart has ended the last stability window, although the condition stayed true. */
  private restartedWorkload: Workload | undefined
  /** Explains the last stability window that failed only because it was longer than the usual minute. */
  private extendedWindow: readonly string[] = []

  constructor(run: EventuallyContext, definition: EventuallyDefinition) {
    this.run = run
    this.definition = { ...definition, predicate: bindDefaultNamespace(run.cluster.system, definition.predicate) }
    this.timer = new PollTimer(run.cluster.clock)
    const { name } = definition
    this.interpreter = new ConditionInterpreter(run, 'eventually', name)
    this.condition = new Condition(run.cluster, 'eventually', name, (cluster) => this.attempt(cluster))
  }

  /**
   * Moves the wait on: starts the timeout, evaluates the condition, and starts or discards its stability window. No
   * evaluation happens while a generated fault is active, or before the next poll of a condition that takes time.
   *
   * @param isNested Whether another condition is in the middle of a call that takes time.
   * @returns Whether the condition was evaluated, whatever its result.
   * @throws {RunEndedError} When the timeout has expired.
   */
  update(freshness: StatusFreshness, isNested: boolean): boolean {
    if (this.isEvaluating) return false
    const { cluster } = this.run
    const faults = listScheduledFaults(cluster.system)
    this.restartOnNewFault(faults)
    // The condition may have been false in the writes that the watch of a real cluster has missed.
    if (cluster.reader.mirror?.findGap(this.trueSinceMs ?? Infinity, this.condition.mirroredResources))
      this.restartWindow()
    if (faults.some((fault) => isActiveGeneratedFault(fault, cluster.system.now))) return false
    const { withinMs } = this.definition.wait
    const { stableUntilMs = Infinity } = this.definition
    if (this.startMs === undefined) {
      this.startMs = cluster.system.now
      this.cancelDeadline = cluster.clock.scheduleObservation(this.startMs + withinMs)
      if (stableUntilMs > cluster.system.now && stableUntilMs < Infinity)
        cluster.clock.scheduleObservation(stableUntilMs)
    }
    const deadlineMs = this.startMs + withinMs
    if (cluster.system.now < this.nextPollMs) return false
    // A condition that may take time would hold up the one that is in mid-call, so it cuts in only for its last poll.
    const isLastPoll = this.window === undefined && cluster.system.now >= deadlineMs
    const mustWaitForOther = isNested && !this.isInstant && !isLastPoll
    if (mustWaitForOther) return false
    this.updateStabilityWindow(freshness, deadlineMs)
    // A fault can start during a call that takes time.
    if (this.advancesTime) this.restartOnNewFault(listScheduledFaults(cluster.system))
    // If that fault has restarted the wait, the result no longer counts.
    if (this.startMs === undefined) return false
    if (this.advancesTime) this.schedulePoll(this.startMs, this.window === undefined ? deadlineMs : stableUntilMs)
    if (this.window === undefined) {
      if (cluster.system.now < deadlineMs) return true
      const subject = `"${this.definition.name}" cannot be judged`
      cluster.reader.mirror?.requireEveryWrite(subject, this.startMs, this.condition.mirroredResources)
      throw this.readsStaleStatus(freshness)
        ? this.createStaleStatusError(freshness)
        : this.createTimeoutError(this.startMs)
    }
    this.isReached = true
    return true
  }

  /**
   * Whether the condition has stayed true for its whole stability window. Call it after `update`.
   *
   * @throws {RunEndedError} When the status of the objects is out of date.
   */
  hasHeld(freshness: StatusFreshness): boolean {
    const { cluster } = this.run
    const { wait, stableUntilMs = Infinity } = this.definition
    if (this.window === undefined || this.startMs === undefined) return false
    // Another condition may have taken time since this one was polled.
    const isResultOutdated = this.advancesTime && cluster.system.now > this.timer.endMs + POLL_ALLOWANCE_MS
    if (isResultOutdated) return false
    if (wait.stableForMs === 0 || cluster.system.now >= stableUntilMs) return true
    const isFaultStillToCome = listScheduledFaults(cluster.system).some(isScheduledByScript)
    if (isFaultStillToCome || !this.window.hasEnded(freshness)) return false
    return this.isStatusUpToDate(freshness, this.startMs)
  }

  /** When the present stability window began. Undefined while the condition is false. */
  get trueSinceMs(): number | undefined {
    return this.window?.sinceMs
  }

  /** The etcd revision at which the present stability window began. Undefined while the condition is false. */
  get trueSinceRevision(): number | undefined {
    return this.window?.sinceRevision
  }

  /** Whether the simulator chooses the length of the stability window, because the test gives no `stableFor`. */
  get hasDefaultWindow(): boolean {
    return this.definition.wait.stableForMs === undefined
  }

  /** Whether an actor that the condition has read has taken a step since. A condition that takes time is only polled. */
  get hasActorChanged(): boolean {
    return !this.advancesTime && !this.isEvaluating && this.condition.actorReads.hasChanged
  }

  /** Restarts the timeout and the stability window at the next `update`. */
  restart(): void {
    this.unscheduleTimeout()
    this.startMs = undefined
    this.nextPollMs = -Infinity
    this.window = undefined
    this.restartedWorkload = undefined
    this.extendedWindow = []
    this.condition.skipHistory()
  }

  /** Call this when the wait is over. Otherwise a later wait could not skip the idle time around the timeout. */
  unscheduleTimeout(): void {
    this.cancelDeadline?.()
    this.cancelDeadline = undefined
  }

  /** Starts a new stability window now, so that the time for which the condition has already held no longer counts. */
  restartWindow(): void {
    this.window = new StabilityWindow(this.run.cluster, this.definition.wait.stableForMs)
  }

  /** Whether the condition is true now. Unlike `update`, it ignores earlier states, the timeout and the window. */
  holds(): boolean {
    let holds = false
    this.condition.skipHistory()
    this.condition.evaluate(this.run.cluster, this.run.names, (result) => {
      holds = result === true
    })
    return holds
  }

  /**
   * Whether the condition is false now. A systematic search asks this of each `eventually` that has passed. A condition
   * without data, such as an error rate before the first response, is neither true nor false.
   */
  isFalse(): boolean {
    return !this.holds() && !this.condition.lacksData
  }

  /**
   * Like `holds`, for an observer that watches a condition without waiting for it. A condition that takes time is
   * evaluated only after a pause, and never during another evaluation, whose steps call the observers again.
   *
   * @returns Undefined if the condition was not evaluated.
   */
  sample(): boolean | undefined {
    const { clock } = this.run.cluster
    if (clock.now < this.nextPollMs || (isEvaluatingCondition() && !this.isInstant)) return undefined
    const holds = this.holds()
    if (this.advancesTime) {
      this.nextPollMs = Math.ceil(clock.now + POLL_PAUSE.maxMs)
      clock.scheduleObservation(this.nextPollMs)
    }
    return holds
  }

  /** Whether the condition has been called and has never taken time, so that it can be called during another. */
  private get isInstant(): boolean {
    return !this.isFirstAttempt && !this.advancesTime && !this.isEvaluating
  }

  /** Restarts the wait when a new fault starts, because earlier results say nothing about the effect of that fault. */
  private restartOnNewFault(faults: readonly ScheduledFault[]): void {
    for (const fault of faults) {
      if (fault.startedAtMs === undefined || this.startedFaults.has(fault.id)) continue
      this.startedFaults.add(fault.id)
      if (isActiveGeneratedFault(fault, this.run.cluster.system.now))
        this.run.cluster.clock.scheduleObservation(fault.endsAtMs as number)
      // The test's author chose the timeout knowing the scripted faults, so those do not extend the initial timeout.
      const isScheduledInScript = fault.owner === 'script' && fault.startsAtMs !== undefined
      if (this.isReached || !isScheduledInScript) this.restart()
    }
  }

  /**
   * Schedules the next evaluation of a condition that takes time, for `latestMs` at the latest. Without a pause, a
   * condition that sends a request would send thousands during its stability window.
   */
  private schedulePoll(startMs: number, latestMs: number): void {
    const { clock } = this.run.cluster
    const pauseMs = Math.min(POLL_PAUSE.maxMs, (clock.now - startMs) * POLL_PAUSE.share)
    this.nextPollMs = Math.min(Math.ceil(clock.now + pauseMs), latestMs)
    if (this.nextPollMs > clock.now || this.timer.isSlow)
      clock.scheduleObservation(Math.max(this.nextPollMs, clock.now))
  }

  /**
   * Evaluates the condition on each state since the last call. A true result before the deadline starts the window. A
   * false result discards it. So does the restart of a workload that the condition has called ready, because a
   * crash-looping pod can be ready at every evaluation.
   */
  private updateStabilityWindow(freshness: StatusFreshness, deadlineMs: number): void {
    const { cluster } = this.run
    const { stableForMs } = this.definition.wait
    // Evaluating this condition causes new revisions, so evaluating it for each revision would never finish.
    if (this.advancesTime) this.condition.skipHistory()
    let hasBeenTrue = false
    this.condition.evaluate(cluster, this.run.names, (result) => {
      const holds = result === true && !this.readsStaleStatus(freshness)
      const isInTime = !this.timer.isLate(deadlineMs) && (this.advancesTime || cluster.system.now <= deadlineMs)
      const { readyWorkloads } = this.condition
      const restarted = holds && this.window ? this.findRelevantRestart(readyWorkloads) : undefined
      this.readyWorkloads = readyWorkloads
      const isInterrupted = !holds || restarted !== undefined
      if (isInterrupted && stableForMs !== 0) {
        this.extendedWindow = this.window?.describeExtension() ?? this.extendedWindow
        this.window = undefined
        this.restartedWorkload = restarted
      }
      if (holds && isInTime) this.window ??= new StabilityWindow(cluster, stableForMs)
      this.hasBeenInTime ||= holds && isInTime
      hasBeenTrue ||= holds
      if (!holds) return
      this.condition.acceptEvaluation({ needsEmptyEvery: this.needsEmptyEvery(), isMomentary: stableForMs === 0 })
    })
    // With `stableFor: 0`, a false result has kept the window above, because one true state among these is enough.
    if (!hasBeenTrue) this.window = undefined
  }

  /** Whether the last evaluation was true only because of `every` on an empty list. Under a negation, it is not. */
  private needsEmptyEvery(): boolean {
    if (this.condition.emptyEvery === undefined) return false
    if (this.advancesTime) return true
    const observer = new ConditionObserver(this.run, this.definition)
    observer.reads.failsEmptyEvery = true
    return observer.observe() !== true
  }

  /**
   * Returns a workload that has restarted between two evaluations that both called it ready. A restart does not count if
   * the condition would hold without that workload, as `a.ready || b.ready` may.
   */
  private findRelevantRestart(readyWorkloads: readonly Workload[]): Workload | undefined {
    const restarted = findRestartedWorkload(this.readyWorkloads, readyWorkloads)
    if (restarted === undefined) return undefined
    const observer = new ConditionObserver(this.run, this.definition)
    observer.reads.countsAsUnready = (workloads) => findRestartedWorkload(this.readyWorkloads, workloads) !== undefined
    return observer.observe() === true ? undefined : restarted
  }

  /**
   * Whether the statuses that the condition has read are known to be up to date, which a write since `startMs` proves.
   * If not, this schedules the next check.
   *
   * @throws {RunEndedError} When they are known to be out of date, which makes the run inconclusive.
   */
  private isStatusUpToDate(freshness: StatusFreshness, startMs: number): boolean {
    const { condition } = this
    const { clock } = this.run.cluster
    const { now } = this.run.cluster.system
    if (!condition.readsObjects) return true
    if (isFullWindow(this.definition.wait.stableForMs) && condition.findStaleness(freshness))
      throw this.createStaleStatusError(freshness)
    if (freshness.isConfirmedAfter(startMs)) return true
    if (now >= this.nextConfirmationMs) {
      this.nextConfirmationMs = now + CONFIRMATION_INTERVAL_MS
      clock.scheduleObservation(this.nextConfirmationMs)
    }
    return false
  }

  /** Calls the predicate once, and notes whether the call has taken simulated time, and whether the first call was true. */
  private attempt(cluster: Cluster): Attempt {
    const { predicate, isWaived, onAttempt } = this.definition
    const { now } = cluster.clock
    this.isEvaluating = true
    this.timer.start()
    try {
      if (isWaived?.()) return { value: true }
      const attempt = this.interpreter.attempt(() => predicate(cluster))
      const isTrue = attempt.value === true
      if (onAttempt !== undefined) withoutReportingReads(() => onAttempt(isTrue))
      const isTrueAtOnce = this.isFirstAttempt && isTrue && cluster.clock.now === now
      if (isTrueAtOnce) this.warnOfCumulativeReads()
      if (this.isFirstAttempt) this.wasTrueAtFirst = isTrue
      this.isFirstAttempt = false
      return attempt
    } finally {
      this.timer.stop()
      this.isEvaluating = false
      this.advancesTime ||= cluster.clock.now > now
    }
  }

  /**
   * Warns if the condition was true at once only because of requests from before the action that it should check. For
   * example, `traffic.succeeded > 0` says nothing about the time after a fault.
   */
  private warnOfCumulativeReads(): void {
    const warning = this.condition.findCumulativeReads(this.definition.actionMs ?? -Infinity)
    if (warning !== undefined)
      withoutReportingReads(() => this.run.warn({ ...warning, isVoid: !this.definition.mayHaveBaseline }))
  }

  private readsStaleStatus(freshness: StatusFreshness): boolean {
    const { readsObjects, staleStatus } = this.condition
    return (readsObjects && freshness.isStale) || staleStatus !== undefined
  }

  private createStaleStatusError(freshness: StatusFreshness): RunEndedError {
    const { system, options, reader } = this.run.cluster
    return new RunEndedError('inconclusive', {
      ...this.condition.describe(this.condition.findStaleness(freshness) ?? ''),
      details: describeEtcdProblems(system, options, reader),
    })
  }

  /**
   * Creates the error for an expired timeout, with what the condition has read or thrown. It is a failure, unless the
   * condition has proved nothing, because it has read another cluster or was true only of a deleted object.
   */
  private createTimeoutError(startMs: number): RunEndedError {
    const { condition, restartedWorkload } = this
    const { lastAttempt } = condition
    const inconclusiveReason =
      condition.findOtherCluster() ?? (condition.isVacuous ? condition.findVacuousTruth() : undefined)
    if (inconclusiveReason !== undefined) return new RunEndedError('inconclusive', inconclusiveReason)
    const { wait, explain } = this.definition
    const explained = explain?.() ?? {}
    const unmet = 'object' in explained ? undefined : describeUnmetCondition(this.run.cluster, condition)
    // If the condition was true from the start, runUntil would return at once, and hide the failure.
    const hasBecomeTrue = this.hasBeenInTime && !this.wasTrueAtFirst
    const mayBeTransient = hasBecomeTrue && !condition.lacksData && restartedWorkload === undefined
    // A condition with its own explanation comes from a model, a search or a flag, where runUntil cannot be called.
    const hint = mayBeTransient && explain === undefined ? TRANSIENT_STATE_HINT : ''
    // A condition whose last call returned true can still time out, if that result came after the deadline.
    const isLate = lastAttempt.value === true && (this.advancesTime || this.timer.isSlow || !this.hasBeenInTime)
    let reasons: readonly string[] = isLate
      ? [this.timer.describeLateResult(startMs)]
      : describeLastAttempt(lastAttempt)
    if (restartedWorkload !== undefined) reasons = describeRestarts(this.run.cluster, restartedWorkload)
    const error = new RunEndedError('failed', {
      ...condition.describe(describeTimeout(wait.within, this.hasBeenInTime) + hint),
      ...explained,
      ...unmet,
      details: [...this.extendedWindow, ...reasons, ...(explained.details ?? []), ...(unmet?.details ?? [])],
    })
    error.origin = condition.origin
    if ('error' in lastAttempt) error.cause = lastAttempt.error
    return this.definition.replaceFailure?.(error) ?? error
  }
}

/** Whether a fault of a search is in effect and has a known end, so that an `eventually` can wait for that end. */
function isActiveGeneratedFault({ owner, status, endsAtMs, outlastsCall }: ScheduledFault, nowMs: number): boolean {
  if (owner !== 'generated' || endsAtMs === undefined) return false
  // A fault that has hit one call, and ended, can leave that call's connection silent until `endsAtMs`.
  return outlastsCall ? nowMs < endsAtMs : status === 'active'
}

/** Whether the script has scheduled the fault, and its start is still to come. */
export const isScheduledByScript = ({ owner, status, startsAtMs }: FaultState): boolean =>
  owner === 'script' && status === 'pending' && startsAtMs !== undefined
