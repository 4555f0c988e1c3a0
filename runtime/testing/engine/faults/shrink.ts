/** Shrinks the generated faults or model path of a failed run to a minimal example. Scripts are never shrunk. */

import { toMilliseconds } from '#actor-model/options/duration'
import type { Fault } from '#runtime/faults/kinds'
import { isAuthoringError } from '../errors.ts'
import type { Task } from '../task.ts'
import { getDiagnosticKey, type RunResult } from '../verdict.ts'

/** A generator that yields candidates, receives whether each still fails, and returns the smallest failing one. */
type ShrinkGenerator<T> = Generator<readonly T[], readonly T[], boolean>

/** Lists simpler forms of an item, simplest first. Shrinking continues from the first form that still fails. */
type Simplify<T> = (item: T) => Iterable<T>

/** Runs `shrinkStepwise` with `stillFails` as its test, and returns the smallest list that has failed. */
export function* shrinkList<T>(
  original: readonly T[],
  stillFails: (candidate: readonly T[]) => Task<boolean>,
  simplify?: Simplify<T>,
): Task<readonly T[]> {
  const shrinking = shrinkStepwise(original, simplify)
  let next = shrinking.next()
  while (!next.done) next = shrinking.next(yield* stillFails(next.value))
  return next.value
}

/**
 * Removes ever smaller chunks until no single item can be removed (delta debugging), and then simplifies each remaining
 * item. The caller runs the candidates, so it may be asynchronous.
 */
export function* shrinkStepwise<T>(original: readonly T[], simplify: Simplify<T> = () => []): ShrinkGenerator<T> {
  let items = original
  function* adoptFirstFailing(candidates: Iterable<readonly T[]>): Generator<readonly T[], boolean, boolean> {
    for (const candidate of candidates) {
      if (!(yield candidate)) continue
      items = candidate
      return true
    }
    return false
  }
  function* listSimplified(index: number): Generator<readonly T[]> {
    for (const simpler of simplify(items[index] as T)) yield items.with(index, simpler)
  }
  for (let size = items.length; size > 0;) {
    const { length } = items
    for (let start = Math.floor((length - 1) / size) * size; start >= 0; start -= size)
      yield* adoptFirstFailing([items.toSpliced(start, size)])
    // Single items are tried again after a removal, because that may have made another item unnecessary.
    const mayShrinkFurther = items.length < length && items.length > 0
    size = size > 1 ? Math.min(items.length, Math.ceil(size / 2)) : Number(mayShrinkFurther)
  }
  for (let i = 0; i < items.length;) if (!(yield* adoptFirstFailing(listSimplified(i)))) i++
  return items
}

/** Whether two runs first failed on the same property and object, so that a rerun has reproduced the failure. */
export const isSameFailure = ({ failures: [a] }: RunResult, { failures: [b] }: RunResult): boolean =>
  a !== undefined && b !== undefined && getDiagnosticKey(a) === getDiagnosticKey(b)

/**
 * Removes and shortens the generated faults of a failed run for as long as the same property and object fail.
 *
 * @param rerun Repeats the run, with the same seed and script, under other faults.
 */
export function* shrinkFaults<R extends { readonly result: RunResult }>(
  failed: R,
  rerun: (faults: readonly Fault[]) => Task<R>,
  isSame = isSameFailure,
): Task<R> {
  let smallest = failed
  function* stillFails(faults: readonly Fault[]): Task<boolean> {
    try {
      const latest = yield* rerun(faults)
      if (!isSame(latest.result, failed.result)) return false
      smallest = latest
      return true
    } catch (error) {
      if (isAuthoringError(error)) return false
      throw error
    }
  }
  yield* shrinkList(failed.result.faults, stillFails, halveDuration)
  return smallest
}

const MIN_FAULT_DURATION_MS = 1_000

/** Returns the fault with half its duration, in whole seconds, or nothing if it lasts only a second already. */
function halveDuration(fault: Fault): Fault[] {
  const durationMs = toMilliseconds(fault.duration ?? 0)
  if (durationMs <= MIN_FAULT_DURATION_MS) return []
  return [{ ...fault, duration: Math.max(MIN_FAULT_DURATION_MS, Math.floor(durationMs / 2_000) * 1_000) }]
}
