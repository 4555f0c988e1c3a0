/**
 * Checks that the system keeps the times that the `after` transitions of a model-based test claim. A timer's lower and
 * upper bound are the earliest and the latest time at which it may fire, given its delay and a tolerance. For example,
 * with `after: { 30000: 'expired' }`, the test fails if the state ends after 5 seconds, or if `expired` becomes true
 * only after a minute.
 *
 * A path overruns a timer if that timer fires before the path has taken the step that it had planned. This class serves
 * the steps that no fault of a fault search has disturbed, and disturbed-step.ts serves the others.
 */

import type { RunEndedError } from '../../engine/errors.ts'
import type { EventuallyRequest } from '../../engine/run-conditions.ts'
import type { ConditionWatch } from './condition-watch.ts'
import { TimedStep } from './timed-step.ts'
import {
  createOverrunError,
  createTimerError,
  describeTime,
  getLowerBoundMs,
  isAfterUpperBound,
  isBeforeLowerBound,
  limitWindow,
  selectOwnConditions,
  type Timer,
} from './timer-bounds.ts'

/** A step without generated faults, in which each timer must fire between its lower and upper bound. */
export class BoundedStep extends TimedStep {
  hasMissedState(): boolean {
    return false
  }

  protected reportOverrun(error: RunEndedError): void {
    throw error
  }

  protected adaptRequest(key: string, timers: readonly Timer[]): Partial<EventuallyRequest> {
    // A timer that is long overdue has had no effect, for example because its guard was false.
    const expected = timers.filter((timer) => !isAfterUpperBound(timer, this.run.cluster.system.now))
    return { ...limitWindow(expected), replaceFailure: (error) => this.judgeTimeout(key, timers, error) }
  }

  protected getWaitStartMs(): number {
    return this.run.cluster.system.now
  }

  protected override hasFired(timer: Timer, watches: readonly ConditionWatch[]): boolean {
    return !isBeforeLowerBound(timer, this.run.cluster.system.now) && super.hasFired(timer, watches)
  }

  protected requireUpperBound(due: Timer): void {
    const late = this.targets.filter(({ name, reachedAtMs = 0 }) =>
      isAfterUpperBound(due, reachedAtMs, this.findWithinMs(name)),
    )
    for (const { name, reachedAtMs = 0, overdue } of late)
      if (reachedAtMs > this.startMs)
        throw createTimerError(due, `"${name}" became true ${describeTime(reachedAtMs, due.latestStartMs)}`, overdue)
    // The target was true when this step began, but nothing has watched since when.
    if (late.length > 0 && late.length === this.targets.length) throw createOverrunError(due)
  }

  protected override awaitLowerBound(due: Timer): void {
    super.awaitLowerBound(due)
    const error = this.findEarlyEnd(due, this.sources)
    if (error === undefined) {
      if (this.mayHaveEndedEarly(due)) throw createOverrunError(due)
      return
    }
    // The timer of a child or a parent can end the same conditions.
    const other = this.previous?.timers.find((timer) => timer !== due && this.hasFired(timer, this.sources))
    if (other !== undefined) throw createOverrunError(other)
    throw error
  }

  /** Whether the state ended unwatched, while the previous step's assertions advanced time across the lower bound. */
  private mayHaveEndedEarly(due: Timer): boolean {
    const { previous } = this
    if (previous === undefined || !isBeforeLowerBound(due, previous.watchedUntilMs)) return false
    return this.sources.some(({ end }) => end?.atMs === this.startMs)
  }

  private findEarlyEnd(timer: Timer, watches: readonly ConditionWatch[]): RunEndedError | undefined {
    const ends = selectOwnConditions(timer, watches).flatMap(({ end }) => end ?? [])
    const early = ends.find(({ atMs }) => isBeforeLowerBound(timer, atMs))
    if (early === undefined) return undefined
    const { atMs, ...cause } = early
    return createTimerError(timer, `the state ended ${describeTime(atMs, timer.earliestStartMs)}`, cause)
  }

  /** Returns the error for a condition that has timed out, in terms of a timer if one is involved. */
  private judgeTimeout(key: string, timers: readonly Timer[], error: RunEndedError): RunEndedError {
    const affected = timers.filter((timer) => selectOwnConditions(timer, this.targets).some(({ name }) => name === key))
    const [first] = affected.sort((a, b) => getLowerBoundMs(a) - getLowerBoundMs(b))
    const earlyEnd = first && this.findEarlyEnd(first, this.targets)
    if (earlyEnd !== undefined) return earlyEnd
    const overrun = affected.find((timer) => this.wasPending(timer) && this.hasFired(timer, this.targets))
    if (overrun !== undefined) return createOverrunError(overrun, error.diagnostic.message)
    const wasReached = this.targets.some(({ name, reachedAtMs }) => name === key && reachedAtMs !== undefined)
    if (this.due === undefined || wasReached) return error
    const time = describeTime(this.run.cluster.system.now, this.due.latestStartMs)
    return createTimerError(this.due, `"${key}" was still false ${time}`, error.diagnostic)
  }
}
