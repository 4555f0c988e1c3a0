/**
 * Measures the random faults of a search. They come one at a time, so a test with `every: '3s'` gets far fewer than it
 * has asked for, and its pass could be read as if a quorum had survived several faults at once.
 */

import { toMilliseconds } from '#actor-model/options/duration'
import { type Coverage, type RandomFaultCoverage, type RunResult, selectFiredFaults } from '../engine/verdict.ts'

export const ONE_AT_A_TIME_NOTE =
  'Random faults: they came one at a time, however short `every` is. To test two at once, such as the loss of a quorum, inject them in your test.'

/** Returns the field `randomFaults` for the runs with random faults, or nothing if none has fired. */
export function measureRandomFaults(results: readonly RunResult[], everyMs: number): Pick<Coverage, 'randomFaults'> {
  const faults = results.flatMap(selectFiredFaults)
  return sumRandomFaults(faults.map(({ duration = 0 }) => ({ count: 1, totalMs: toMilliseconds(duration), everyMs })))
}

/** Adds up parts of one test, such as the paths of a model. */
export function sumRandomFaults(parts: readonly RandomFaultCoverage[]): Pick<Coverage, 'randomFaults'> {
  if (parts.length === 0) return {}
  const randomFaults = parts.reduce((sum, { count, totalMs }) => ({
    ...sum,
    count: sum.count + count,
    totalMs: sum.totalMs + totalMs,
  }))
  return { randomFaults }
}

/**
 * Whether the faults have lasted so long that they came at less than half the rate that `every` asks for. That is never
 * so with the default of 30 seconds, because a random fault lasts at most a minute.
 */
export function hasTooFewRandomFaults({ randomFaults }: Coverage): boolean {
  if (randomFaults === undefined) return false
  return randomFaults.totalMs / randomFaults.count > 2 * randomFaults.everyMs
}
