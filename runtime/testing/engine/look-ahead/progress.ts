/** Lets Node.js show the progress of a long look-ahead. The engine itself has no wall clock, and prints nothing. */

/** Receives the simulated time that a look-ahead has covered and its limit, in milliseconds. It starts with 0. */
type ProgressListener = (elapsedMs: number, limitMs: number) => void

let listener: ProgressListener | undefined

/** Sets the listener for all look-aheads of this thread. */
export function setLookAheadListener(next: ProgressListener): void {
  listener = next
}

export const reportLookAheadProgress: ProgressListener = (elapsedMs, limitMs) => listener?.(elapsedMs, limitMs)
