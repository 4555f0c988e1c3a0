import { writeSync } from 'node:fs'
import { formatVirtualTime } from '#runtime/options/duration'
import { setLookAheadListener } from '#testing/engine/progress'

const INTERVAL_MS = 10_000

/** A run blocks its thread, and `process.stderr` of a blocked worker thread delivers nothing. */
function writeToStandardError(line: string): void {
  try {
    writeSync(2, `${line}\n`)
  } catch {
    // A full or closed pipe must not fail the test.
  }
}

/** Prints a line every ten seconds while a look-ahead without a budget of steps runs in this thread. */
export function showLookAheadProgress(print = writeToStandardError): void {
  let lastMs = 0
  setLookAheadListener((elapsedMs, limitMs) => {
    const nowMs = performance.now()
    if (elapsedMs === 0) lastMs = nowMs
    if (nowMs - lastMs < INTERVAL_MS) return
    lastMs = nowMs
    print(`Looking ahead: ${formatVirtualTime(elapsedMs)} of ${formatVirtualTime(limitMs)} (lookAhead)`)
  })
}
