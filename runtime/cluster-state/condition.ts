/** Run-time checks of user-supplied functions, which may come from plain JavaScript. */

import { formatException, isAssertionError } from '#actor-model/base/assertion'
import { UsageError } from '#actor-model/options/usage-error'
import { withCheck } from '#runtime/actor-system/handles/current-check'
import { UnsentRequestError } from './precondition.ts'

export const PASSES_ADVICE = 'If it is a block of assertions, wrap it in passes(…).'

const PROGRAMMING_ERRORS = [TypeError, ReferenceError, RangeError, UsageError]

/** Whether an exception is a mistake or a failed assertion, rather than an error for the simulated system to handle. */
export const isProgrammingError = (error: unknown): boolean =>
  isAssertionError(error) || PROGRAMMING_ERRORS.some((type) => error instanceof type)

/** @throws {UsageError} When `result` came from an async function or a generator, whose body has not finished. */
export function assertSynchronousResult(result: unknown, label: string, advice = ''): void {
  // A body may return a Chai assertion, which throws when an unknown property is read.
  const [then, next] = ['then', 'next'].map(
    (name): unknown => name in Object(result) && Reflect.get(Object(result), name),
  )
  if (typeof then !== 'function' && typeof next !== 'function') return
  // The abandoned function may fail later, which must not hide this error behind an unhandled rejection.
  if (typeof then === 'function') then.call(result, undefined, () => undefined)
  throw new UsageError(
    `${label} cannot be async or a generator: the simulator runs synchronously, so there is nothing to await. Remove async and await, and load data beforehand.${advice}`,
  )
}

/** Drawing is the only part of the library that a scenario's author needs to await. */
export const PLAIN_TEST_ADVICE = `
To draw a diagram, or to await anything else, write a plain test:

  test('draws the shop', async () => {
    const cluster = createCluster({ manifests: 'k8s/' })
    cluster.waitForReady()
    const svg = await drawArchitecture(cluster)
  })`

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
  const result = withCheck(() => condition(argument))
  return requireTruthValue(result, label)
}

/**
 * Returns the result of a condition.
 *
 * @throws {UsageError} When the result is neither a boolean nor `undefined`.
 */
export function requireTruthValue(result: unknown, label: string): boolean | undefined {
  if (typeof result === 'boolean' || result === undefined) return result
  assertSynchronousResult(result, `${label}: the condition`)
  const type = result === null ? 'null' : typeof result
  // The matchers of Chai, and some of vitest's, return an object.
  let advice = type === 'object' ? `. ${PASSES_ADVICE}` : ''
  if (type === 'function') advice = '. If that is the result of passes(…), use it as the condition itself.'
  throw new UsageError(`${label}: the condition must return a boolean, got ${type}${advice}`)
}

/** The outcome of one call of a condition. */
export interface Attempt {
  /** Undefined means that an object that the condition reads does not exist. */
  readonly value: boolean | undefined
  /** The exception that has made the value false. The key is absent if the condition has returned. */
  readonly error?: unknown
}

/** Thrown by a read that has no data to answer from, such as the failures of a period in which no request finished. */
export class NoDataError extends Error {
  override name = 'NoDataError'
}

/** Explains why the last attempt of a wait was not true, unless the condition has simply returned false. */
export function describeLastAttempt(attempt: Attempt): string[] {
  if (attempt.error instanceof NoDataError) return [`The last attempt had no data: ${attempt.error.message}`]
  if (attempt.error instanceof UnsentRequestError) return [`The last attempt sent no request: ${attempt.error.reason}`]
  if ('error' in attempt) return [`The last attempt threw: ${formatException(attempt.error)}`]
  if (attempt.value !== undefined) return []
  return [`The condition returned undefined, but it must return true. ${PASSES_ADVICE}`]
}

/** The exceptions are marked instead of wrapped, so that a test runner still prints their diff and their stack. */
const blockFailures = new WeakSet<object>()

/** Notes that a block in `passes` has thrown `error`, and returns the exception to throw on. */
export function markBlockFailure(error: unknown): object {
  const failure = typeof error === 'object' && error !== null ? error : new Error(String(error))
  blockFailures.add(failure)
  return failure
}

/** Whether an exception comes from a block in `passes`, and so means only that the condition is false. */
export const isBlockFailure = (error: unknown): boolean => blockFailures.has(error as object)
