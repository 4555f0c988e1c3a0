/** Counts assertions, so that a test whose assertions all pass can be told from a test that checks nothing. */
import { deepEqual } from '#base/collections/equality'

/**
 * Assertions that count as checks in every test runner. They compare as `node:assert/strict` does, and throw an error
 * named `AssertionError`. A `message` replaces the default one.
 *
 * @example
 * assert.equal(deployment('web').availableReplicas, 3)
 */
export interface Assert {
  /** Requires a truthy value. */
  (value: unknown, message?: string): void
  /** Requires a truthy value. */
  ok(value: unknown, message?: string): void
  /** Requires `Object.is(actual, expected)`. */
  equal(actual: unknown, expected: unknown, message?: string): void
  /** Requires `!Object.is(actual, expected)`. */
  notEqual(actual: unknown, expected: unknown, message?: string): void
  /** Requires the same JSON, in any key order. A Set or Map is compared as the list of its entries. */
  deepEqual(actual: unknown, expected: unknown, message?: string): void
  /** Requires a string that matches `pattern`. */
  match(actual: string | undefined, pattern: RegExp, message?: string): void
}

/** Counts the calls of `this.assert` and of vitest's `expect` since the counter was created. */
export class AssertionCounter {
  readonly assert = createAssert(() => this.assertCalls++)
  private assertCalls = 0
  private readonly earlierExpectCalls = countExpectCalls()

  get count(): number {
    return this.assertCalls + countExpectCalls() - this.earlierExpectCalls
  }
}

/** Whether a condition has made assertions and returned no result. Some matchers return a Chai object instead. */
export const isPassedAssertion = (result: unknown, assertionCount: number): boolean =>
  assertionCount > 0 && (result === undefined || '__flags' in Object(result))

/**
 * Returns a function that turns the results of one `always` condition into `true` if they stand for passed assertions.
 * Once the condition has held that way, it may also assert nothing, as a loop does while its list is empty.
 */
export function createInvariantInterpreter(): (result: unknown, assertionCount: number) => unknown {
  let usesAssertions = false
  return (result, assertionCount) => {
    const hasPassed = isPassedAssertion(result, assertionCount)
    usesAssertions ||= hasPassed
    return hasPassed || (usesAssertions && result === undefined) || result
  }
}

/** The global key of vitest's `expect`. Reading it from there avoids a dependency on vitest. */
const VITEST_EXPECT = Symbol.for('expect-global')

function countExpectCalls(): number {
  const globals = globalThis as { readonly [VITEST_EXPECT]?: { getState(): { readonly assertionCalls: number } } }
  return globals[VITEST_EXPECT]?.getState().assertionCalls ?? 0
}

function createAssert(onCall: () => void): Assert {
  const compare = <Expected>(relation: string, holds: (actual: unknown, expected: Expected) => boolean) =>
    function assertion(actual: unknown, expected: Expected, message?: string): void {
      onCall()
      if (!holds(actual, expected))
        fail(message ?? `expected ${formatValue(actual)} to ${relation} ${formatValue(expected)}`, assertion)
    }
  function ok(value: unknown, message?: string): void {
    onCall()
    if (!value) fail(message ?? `expected ${formatValue(value)} to be truthy`, ok)
  }
  return Object.assign(ok, {
    ok,
    equal: compare('be', Object.is),
    notEqual: compare('differ from', (actual, expected) => !Object.is(actual, expected)),
    deepEqual: compare('equal', (actual, expected) => deepEqual(toJsonValue(actual), toJsonValue(expected))),
    match: compare<RegExp>('match', (actual, pattern) => typeof actual === 'string' && actual.search(pattern) >= 0),
  })
}

/** Throws an AssertionError whose stack starts in the user's code, because the top frame identifies the failure. */
function fail(message: string, assertion: (...args: never) => void): never {
  const error = Object.assign(new Error(message), { name: 'AssertionError' })
  const { captureStackTrace } = Error as { captureStackTrace?: (target: object, above: typeof assertion) => void }
  // Not every browser has this function.
  captureStackTrace?.(error, assertion)
  throw error
}

const isComparedAsJson = (value: unknown): boolean => typeof value === 'object' && !(value instanceof RegExp)

const toJson = (value: unknown): string =>
  JSON.stringify(value, (_, each) => (each instanceof Set || each instanceof Map ? [...each] : each))

const toJsonValue = (value: unknown): unknown => (isComparedAsJson(value) ? JSON.parse(toJson(value)) : value)

/** Formats a value in full, because a truncated Secret value would escape redaction. */
const formatValue = (value: unknown): string =>
  isComparedAsJson(value) || typeof value === 'string' ? toJson(value) : String(value)
