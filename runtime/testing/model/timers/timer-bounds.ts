/**
 * The interval in which a model's `after` may fire, and the errors for a timer that misses it. Nothing here has state.
 *
 *     earliestStartMs   latestStartMs          lower bound             upper bound
 *     the action began  the state was seen     the state may end       the target must hold
 */

import type { EventObject } from 'xstate'
import {
  type Duration,
  formatElapsedTime,
  formatRoundedDuration,
  formatSimulatedTime,
  toMilliseconds,
} from '#actor-model/options/duration'
import { RunEndedError } from '../../engine/errors.ts'
import type { EventuallyRequest } from '../../engine/run-conditions.ts'
import type { DiagnosticInput } from '../../engine/verdict.ts'

const MIN_DEFAULT_TOLERANCE_MS = 10_000

/** A pending `after`. It has started at an unknown moment between `earliestStartMs` and `latestStartMs`. */
export interface Timer {
  readonly event: EventObject
  /** The path of the state that declares the timer. */
  readonly state: string
  readonly delayMs: number
  readonly toleranceMs: number
  readonly earliestStartMs: number
  /** Infinity until the state's conditions have been seen to be true. */
  readonly latestStartMs: number
}

/** @param timerTolerance The model's option. Default: 10 s or a tenth of the delay, whichever is more. */
export const resolveToleranceMs = (delayMs: number, timerTolerance?: Duration): number =>
  toMilliseconds(timerTolerance ?? Math.max(MIN_DEFAULT_TOLERANCE_MS, delayMs / 10))

/** Returns the first moment at which the timer's state may end. It counts from the earliest possible start. */
export const getLowerBoundMs = (timer: Timer): number => timer.earliestStartMs + timer.delayMs - timer.toleranceMs

/**
 * Returns the last moment at which the timer's target may become true. It counts from the latest possible start.
 *
 * @param withinMs The `within` of the target, which replaces the tolerance. If it is less than the delay, it can only
 *   mean the time after the delay.
 */
export function getUpperBoundMs({ latestStartMs, delayMs, toleranceMs }: Timer, withinMs?: number): number {
  if (withinMs !== undefined && withinMs >= delayMs) return latestStartMs + withinMs
  return latestStartMs + delayMs + (withinMs ?? toleranceMs)
}

/** Whether a state that ends at `atMs` has ended too early for the timer to be the reason. */
export const isBeforeLowerBound = (timer: Timer, atMs: number): boolean => atMs < getLowerBoundMs(timer)

/** Whether a target that becomes true at `atMs` is too late. `withinMs` is as for `getUpperBoundMs`. */
export const isAfterUpperBound = (timer: Timer, atMs: number, withinMs?: number): boolean =>
  atMs > getUpperBoundMs(timer, withinMs)

/** Selects the conditions of the timer's state and its children or, if those have none, all of them. */
export function selectOwnConditions<T extends { readonly name: string }>(
  { state }: Timer,
  conditions: readonly T[],
): readonly T[] {
  const own = conditions.filter(({ name }) => name === state || name.startsWith(`${state}.`))
  return own.length > 0 ? own : conditions
}

/** A state's stability window ends when the first of its timers may fire. */
export function limitWindow(timers: readonly Timer[]): Partial<EventuallyRequest> {
  if (timers.length === 0) return {}
  return { stableUntilMs: Math.min(...timers.map(getLowerBoundMs)) }
}

export const describeTime = (atMs: number, startMs: number): string =>
  `after ${formatRoundedDuration(atMs - startMs)}, at ${formatSimulatedTime(atMs)}`

/** Returns the failure of a system that has missed a bound. `observation` says what the system has done. */
export function createTimerError(
  timer: Timer,
  observation: string,
  cause: Partial<DiagnosticInput> = {},
): RunEndedError {
  const claim = `${formatElapsedTime(timer.delayMs)} ± ${formatElapsedTime(timer.toleranceMs)}`
  return new RunEndedError('failed', {
    ...cause,
    kind: 'eventually',
    property: timer.event.type,
    message: `after: the model leaves "${timer.state}" after ${claim}, but ${observation}`,
    details: [...(cause.details ?? []), 'If the system is right, correct the delay, or set timerTolerance.'],
  })
}

/** Returns the inconclusive result of a path whose own steps have taken so long that a timer has fired. */
export const createOverrunError = ({ event, state, delayMs }: Timer, ...details: string[]): RunEndedError =>
  new RunEndedError('inconclusive', {
    kind: 'coverage',
    property: event.type,
    message: `a path overran the timer of "${state}" (after ${formatElapsedTime(delayMs)}): its steps took longer than that delay, so the rest of that path was not checked. Shorten its steps, for example with stableFor, or leave it out with traversal.filterEvents.`,
    details,
  })
