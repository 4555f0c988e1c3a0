/**
 * Tells the handles of actors which kind of user code is running: a test's condition, a subscriber, or a property of
 * `exploreStateSpace`. Some reads prove nothing there, and are refused. For example, a machine leaves a transient state
 * within the step that enters it, so a condition that asks whether it `matches` that state would always get false.
 */
import { UsageError } from '#actor-model/options/usage-error'

/** A condition or a subscriber follows one run. A property of `exploreStateSpace` sees states that many runs share. */
type CheckKind = 'condition' | 'subscriber' | 'property'

let currentCheck: CheckKind | undefined

/** Calls `read`, in which `matches` on the snapshot of any handle throws for an always transient state. */
export function withCheck<T>(read: () => T, kind: CheckKind = 'condition'): T {
  const previous = currentCheck
  currentCheck = kind
  try {
    return read()
  } finally {
    currentCheck = previous
  }
}

const SEARCH_ADVICE =
  'exploreStateSpace treats all paths to the same state as one, so it cannot use handle.countEntries(state). Record the entry in the context with assign.'

/** Returns undefined outside a check, where a transient state simply does not match. */
export function adviseOnTransientState(path: string): string | undefined {
  if (currentCheck === undefined) return undefined
  if (currentCheck === 'property') return SEARCH_ADVICE
  return `Count its entries with handle.countEntries('${path}').`
}

/** @throws {UsageError} In a property of `exploreStateSpace`. */
export function refuseCountInSearch(): void {
  if (currentCheck === 'property') throw new UsageError(SEARCH_ADVICE)
}

/** @throws {UsageError} In a condition or a property, where each evaluation would start a new counter. */
export function refuseNewCounter(): void {
  refuseCountInSearch()
  if (currentCheck !== 'condition') return
  throw new UsageError(
    'countEntries starts a new counter, so inside a condition its count would always be 0. Call it before the condition, and read its count inside.',
  )
}
