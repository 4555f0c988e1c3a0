import { formatSimulatedTime } from '#actor-model/options/duration'
import { setLookAheadListener } from '#runtime/testing/engine/look-ahead/progress'
import { printErrorLineSync } from './terminal.ts'

const INTERVAL_MS = 10_000

/** Prints a line every ten seconds while a look-ahead without a budget of steps runs in this thread. */
export function showLookAheadProgress(print = printErrorLineSync): void {
  let lastMs = 0
  setLookAheadListener((elapsedMs, limitMs) => {
    const nowMs = performance.now()
    if (elapsedMs === 0) lastMs = nowMs
    if (nowMs - lastMs < INTERVAL_MS) return
    lastMs = nowMs
    print(`Looking ahead: ${formatSimulatedTime(elapsedMs)} of ${formatSimulatedTime(limitMs)} (lookAhead)`)
  })
}
