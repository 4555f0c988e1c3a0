/**
 * Decides how many steps a look-ahead may take, and whether running out of them deserves a warning. A look-ahead
 * advances time through the pending timers after a test's script, and a step is one event handled by one actor.
 */
import type { Duration } from '#actor-model/options/duration'

const FIRST_PERIOD = { durationMs: 600_000, maxSteps: 100_000 }
const MAX_STEPS = 30_000
const MAX_STEPS_WITH_FAULTS = 3_000

/** How much of the budget a look-ahead has used. */
export interface BudgetUsage {
  readonly simulatedMs: number
  readonly steps: number
}

export interface BudgetOptions {
  /**
   * How far to go in simulated time, however many steps that takes. Default: to the last timer, for at most 24 hours and
   * within a budget of steps.
   */
  readonly limit?: Duration | undefined
  /** Selects the smaller budget. Default false. */
  readonly hasGeneratedFaults?: boolean
  /** A fixed budget of steps, which takes precedence over the other options. */
  readonly maxSteps?: number
}

/** Returns the total number of steps that a look-ahead may have taken when it has covered `elapsedMs` of simulated time. */
export function getMaxSteps(elapsedMs: number, { limit, hasGeneratedFaults, maxSteps }: BudgetOptions): number {
  // A check that can only warn sets its own limit, because the full budget would slow down every passing test.
  if (maxSteps !== undefined) return maxSteps
  // With `lookAhead: '24h'`, a busy cluster would stop after an hour, and miss the disk that is full after twenty.
  if (limit !== undefined) return Infinity
  // A cluster with much traffic would use up its steps before the eviction that comes five minutes after a node's loss.
  if (elapsedMs < FIRST_PERIOD.durationMs) return FIRST_PERIOD.maxSteps
  // A search makes hundreds of runs with generated faults, and each would follow the same crash loop again.
  if (hasGeneratedFaults) return MAX_STEPS_WITH_FAULTS
  // A CronJob that runs every minute always has a next timer, so each test would run 1,440 Jobs.
  return MAX_STEPS
}

/**
 * Returns how many steps the RxJS timers that have fired count as. They are free in the first period, which
 * `interval(1)` would otherwise cut short with a warning.
 */
export const countRxjsSteps = (elapsedMs: number, firedCount: number): number =>
  elapsedMs < FIRST_PERIOD.durationMs ? 0 : firedCount

interface LookAheadEnd {
  readonly isOutOfSteps: boolean
  readonly elapsedMs: number
  /** Whether a timer that was pending when the look-ahead began, and is due within its limit, has not fired. */
  readonly hasMissedTimer: boolean
}

/** Whether a look-ahead has ended so early that the test may have missed a failure. */
export function isCutShort({ isOutOfSteps, elapsedMs, hasMissedTimer }: LookAheadEnd): boolean {
  if (!isOutOfSteps) return false
  // A look-ahead of two minutes would pass silently, although Kubernetes evicts pods only after five.
  if (elapsedMs < FIRST_PERIOD.durationMs) return true
  // A certificate's renewal in six hours was known from the start, and was not reached. A crash loop, in contrast, sets
  // new timers for ever, so every test that has one would get the warning.
  return hasMissedTimer
}
