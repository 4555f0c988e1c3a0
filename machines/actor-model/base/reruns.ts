/**
 * With `warmPool`, one process runs the tests again after each edit. A module must therefore register here whatever it
 * remembers about files and programs, and whatever it prints only once. A cache of a pure function needs no reset.
 */

const resets: (() => void)[] = []

/** Has `reset` called between two runs of the tests in this process. */
export function resetBetweenRuns(reset: () => void): void {
  resets.push(reset)
}

/** Returns `collection`, which is emptied between two runs of the tests in this process. */
export function clearBetweenRuns<T extends { clear(): void }>(collection: T): T {
  resetBetweenRuns(() => collection.clear())
  return collection
}

export function resetForNextRun(): void {
  for (const reset of resets) reset()
}
