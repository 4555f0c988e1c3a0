/**
 * Names the liveness probe that makes a model slow. Without `stableFor`, each step's conditions must stay true until the
 * slowest probe could have killed its container. The measure is simulated time, so every machine prints the same hint.
 */

import { sumBy } from '#actor-model/base/collections'
import { formatElapsedTime } from '#actor-model/options/duration'

/** How a liveness probe has lengthened the stability window of one step. */
export interface ProbeDelay {
  /** Such as `container app of Deployment default/web`. */
  readonly container: string
  readonly windowMs: number
  /** How much longer than the usual minute the step has waited. */
  readonly extraMs: number
}

/** A probe with Kubernetes' defaults needs 70 seconds, which is not worth a hint. */
export const MIN_SLOW_WINDOW_MS = 120_000
const MIN_TOTAL_DELAY_MS = 900_000

/** Returns a hint for the probe that has cost most, if it has made the steps wait at least 15 minutes longer in all. */
export function describeSlowProbe(delays: readonly ProbeDelay[]): string | undefined {
  const totals = [...Map.groupBy(delays, ({ container }) => container)].map(([container, own]) => ({
    container,
    windowMs: own.reduce((longest, { windowMs }) => Math.max(longest, windowMs), 0),
    totalMs: sumBy(own, ({ extraMs }) => extraMs),
  }))
  const [slowest] = totals.sort((a, b) => b.totalMs - a.totalMs)
  if (slowest === undefined || slowest.totalMs < MIN_TOTAL_DELAY_MS) return undefined
  const { container, windowMs, totalMs } = slowest
  return `The liveness probe of ${container} needs up to ${formatElapsedTime(windowMs)} to show a failure, so each state had to last that long. That added ${formatElapsedTime(totalMs)} of simulated time. For a faster test that may miss such a failure, set stableFor: '1m'.`
}
