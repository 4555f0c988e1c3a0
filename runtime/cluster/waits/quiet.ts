/** The wait for a period without activity. Each caller defines what counts as activity. */
import { roundToMicroseconds } from '#runtime/actor-system/state/network'
import type { AdvanceOptions, ClusterClock } from '../time/clock.ts'

interface QuietOptions extends Required<Pick<AdvanceOptions, 'withinMs'>>, Pick<AdvanceOptions, 'every'> {
  /** How long there must be no activity, in simulated milliseconds. */
  readonly quietMs: number
  /** Returns the simulated time of the last activity, in milliseconds. See `trackLastChange`. */
  readonly findLastActivityMs: () => number
  /** While this returns true, the wait goes on, but the quiet period does not start again. */
  readonly isBusy?: () => boolean
}

/** Advances simulated time until there has been no activity for `quietMs`. Returns false if the limit comes first. */
export function awaitQuiet(clock: ClusterClock, options: QuietOptions): boolean {
  const { quietMs, findLastActivityMs, isBusy = () => false, ...advanceOptions } = options
  let lastActivityMs = clock.now
  const isQuiet = (): boolean => {
    lastActivityMs = findLastActivityMs()
    return roundToMicroseconds(clock.now - lastActivityMs) >= quietMs && !isBusy()
  }
  return clock.advance(isQuiet, { ...advanceOptions, wakeAtMs: () => lastActivityMs + quietMs })
}

/** Returns a function that reads a value, and returns the simulated time at which it first saw the present value. */
export function trackLastChange(clock: ClusterClock, read: () => string | number): () => number {
  let last: { readonly value: string | number; readonly atMs: number } | undefined
  return () => {
    const value = read()
    if (last?.value !== value) last = { value, atMs: clock.now }
    return last.atMs
  }
}
