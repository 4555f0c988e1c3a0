/** Run-time checks of user-supplied functions, which may come from plain JavaScript. */
import { withCheckedStateNames } from '#runtime/actor-handle'
import { isAssertionError } from '#runtime/contract'
import { UsageError } from '#runtime/options/usage-error'

const PROGRAMMING_ERRORS = [TypeError, ReferenceError, RangeError, UsageError]

/** Whether an exception is a mistake or a failed assertion, rather than an error for the simulated system to handle. */
export const isProgrammingError = (error: unknown): boolean =>
  isAssertionError(error) || PROGRAMMING_ERRORS.some((type) => error instanceof type)

/** @throws {UsageError} When `result` came from an async function or a generator, whose body has not finished. */
export function assertSynchronousResult(result: unknown, label: string): void {
  // A body may return a Chai assertion, which throws when an unknown property is read.
  const [then, next] = ['then', 'next'].map(
    (name): unknown => name in Object(result) && Reflect.get(Object(result), name),
  )
  if (typeof then !== 'function' && typeof next !== 'function') return
  // The abandoned function may fail later, which must not hide this error behind an unhandled rejection.
  if (typeof then === 'function') then.call(result, undefined, () => undefined)
  throw new UsageError(
    `${label} cannot be async or a generator: virtual time advances synchronously. Remove async and await, and load data beforehand.`,
  )
}

/**
 * Calls a condition. `undefined`, as from optional chaining, means that the object it reads does not exist.
 *
 * @throws {UsageError} When the condition is not a function, returns any other non-boolean value, or calls `matches`
 *   with a state that an actor's machine lacks or only passes through.
 */
export function evaluateClusterPredicate<T>(
  condition: (argument: T) => unknown,
  argument: T,
  label: string,
): boolean | undefined {
  if (typeof condition !== 'function')
    throw new UsageError(`${label}: the condition must be a function, such as (c) => c.pod('web').ready`)
  const result = withCheckedStateNames(() => condition(argument))
  if (typeof result === 'boolean' || result === undefined) return result
  assertSynchronousResult(result, `${label}: the condition`)
  throw new UsageError(`${label}: the condition must return a boolean, got ${result === null ? 'null' : typeof result}`)
}
