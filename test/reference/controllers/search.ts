/**
 * A recording is one outcome of a scenario's races, so a bounded sequence of runs is searched for a match. Runs vary
 * the seed, the latency and the phase of periodic loops. The first phases tried correct the timing errors of earlier
 * runs.
 */

import type { Latency } from '#runtime/actor-system/state/network'
import { SEARCH_BUDGET } from '../search-budget.ts'
import type { TraceDifference } from './compare.ts'
import { estimateStartOffsetRange, getRangeMidpoint } from './phase.ts'
import type { ControllerTrace } from './trace.ts'

export interface ReplayParameters {
  readonly seed: number
  readonly loopback: Latency
  readonly phaseMs: number
}
/** The parameters of one run and its differences from the recording. */
export interface ReplayAttempt {
  readonly run: ReplayParameters
  readonly differences: readonly TraceDifference[]
}

/**
 * The loop period of each category that depends on a periodic loop. `node-lifecycle` uses the period of pod GC, which
 * deletes some pods of a lost node.
 */
const LOOP_PERIODS_MS: Readonly<Record<string, number>> = {
  'node-lifecycle': 20_000,
  'persistent-volume': 15_000,
  'pod-gc': 20_000,
}
const BUDGET = SEARCH_BUDGET.controllers
const SEEDS = Array.from({ length: BUDGET.seeds }, (_, i) => 7 + i)

/** Yields the parameters of each run to try. The caller passes each run's result to `next()`. */
export function* generateReplayParameters(trace: ControllerTrace): Generator<ReplayParameters, void, ReplayAttempt> {
  const [seed = 0, ...seeds] = SEEDS
  const [loopback, ...slowerLatencies] = BUDGET.latencies
  let best = yield { seed, loopback, phaseMs: getRangeMidpoint(estimateStartOffsetRange(trace)) }
  for (const phaseMs of listPhaseCandidates(trace)) {
    const aligned = yield { seed, loopback, phaseMs: phaseMs(best) }
    if (aligned.differences.length < best.differences.length) best = aligned
  }
  const { phaseMs } = best.run
  let alignedPhaseMs = phaseMs
  for (const latency of slowerLatencies) {
    const attempt = yield { seed, loopback: latency, phaseMs }
    // If this latency changes the outcome of a race, it may reveal a phase error that was hidden before.
    const [realigned] = attempt.differences.length < best.differences.length ? listPhaseCandidates(trace) : []
    if (realigned === undefined) continue
    // Shifting the phase changes the latencies drawn, so only another seed may repeat that outcome.
    if (trace.category in LOOP_PERIODS_MS) alignedPhaseMs = realigned(attempt)
    yield { ...attempt.run, phaseMs: realigned(attempt) }
  }
  for (const otherSeed of seeds)
    for (const latency of BUDGET.latencies) yield { seed: otherSeed, loopback: latency, phaseMs: alignedPhaseMs }
}

/**
 * Lists the phases to try: corrections of the best run's timing errors, then a sweep over the loop period. Without a
 * periodic loop, the phase stays within the range estimated from the recording.
 */
function listPhaseCandidates(trace: ControllerTrace): readonly ((best: ReplayAttempt) => number)[] {
  const period = LOOP_PERIODS_MS[trace.category]
  const { from, to } = estimateStartOffsetRange(trace)
  const shifted = Array.from({ length: BUDGET.alignments }, (_, i) => (best: ReplayAttempt) => {
    const phaseMs = best.run.phaseMs + (rankTimingOffsets(best)[i] ?? 0) * 1_000
    if (period === undefined) return Math.min(Math.max(from, phaseMs), to)
    return ((phaseMs % period) + period) % period
  })
  if (period === undefined) return shifted
  return [...shifted, ...Array.from({ length: period / BUDGET.phaseStepMs }, (_, i) => () => i * BUDGET.phaseStepMs)]
}
/** Returns the timing errors of a run in seconds, most frequent first. */
function rankTimingOffsets({ differences }: ReplayAttempt): readonly number[] {
  const counts = new Map<number, number>()
  for (const { lateBySeconds } of differences)
    if (lateBySeconds !== undefined) {
      const rounded = Math.round(lateBySeconds * 10) / 10
      counts.set(rounded, (counts.get(rounded) ?? 0) + 1)
    }
  return [...counts].toSorted(([, a], [, b]) => b - a).map(([offset]) => offset)
}
