/** The one shrinker. It reduces what was generated, such as faults and paths, and never a hand-written script. */
import { toMilliseconds } from '#cluster/time'
import type { Fault } from '#faults/kinds'
import { isAuthoringError } from './errors.ts'
import type { FinishedRun } from './run.ts'
import { getDiagnosticKey, type RunResult } from './verdict.ts'

/**
 * Returns a smaller list for which `stillFails` is true. It removes ever smaller chunks until no single item can be
 * removed (delta debugging), and then simplifies each remaining item.
 *
 * @param simplify Returns the next simpler form of an item, or undefined if there is none.
 */
export function shrinkList<T>(
  original: readonly T[],
  stillFails: (candidate: readonly T[]) => boolean,
  simplify: (item: T) => T | undefined = () => undefined,
): readonly T[] {
  let items = original
  const accept = (candidate: readonly T[]): boolean => {
    if (!stillFails(candidate)) return false
    items = candidate
    return true
  }
  for (let size = items.length; size > 0; ) {
    const { length } = items
    for (let start = Math.floor((length - 1) / size) * size; start >= 0; start -= size)
      accept(items.toSpliced(start, size))
    const mayShrinkFurther = items.length < length && items.length > 0
    size = size > 1 ? Math.min(items.length, Math.ceil(size / 2)) : Number(mayShrinkFurther)
  }
  for (let i = 0; i < items.length; i++) {
    let simpler = simplify(items[i] as T)
    while (simpler !== undefined && accept(items.with(i, simpler))) simpler = simplify(simpler)
  }
  return items
}

/** Whether two runs first failed on the same property and object. */
export const isSameFailure = ({ failures: [a] }: RunResult, { failures: [b] }: RunResult): boolean =>
  a !== undefined && b !== undefined && getDiagnosticKey(a) === getDiagnosticKey(b)

/**
 * Removes and shortens the generated faults of a failed run for as long as the same property and object fail.
 *
 * @param rerun Repeats the run, with the same seed and script, under other faults.
 */
export function shrinkFaults<R extends Pick<FinishedRun, 'result'>>(
  failed: R,
  rerun: (faults: readonly Fault[]) => R,
): R {
  let smallest = failed
  const stillFails = (faults: readonly Fault[]): boolean => {
    try {
      const candidate = rerun(faults)
      if (!isSameFailure(candidate.result, failed.result)) return false
      smallest = candidate
      return true
    } catch (error) {
      if (isAuthoringError(error)) return false
      throw error
    }
  }
  shrinkList(failed.result.faults, stillFails, halveDuration)
  return smallest
}

const MIN_DURATION_MS = 1_000

function halveDuration(fault: Fault): Fault | undefined {
  const durationMs = toMilliseconds(fault.duration ?? 0)
  if (durationMs <= MIN_DURATION_MS) return undefined
  return { ...fault, duration: Math.max(MIN_DURATION_MS, Math.floor(durationMs / 2_000) * 1_000) }
}
