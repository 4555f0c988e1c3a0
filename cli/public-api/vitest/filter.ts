/** Passes what vitest prints about a cluster through the output filter. */
import { chai, type RunnerTestCase, type TestContext } from 'vitest'
import { tryCall } from '#actor-model/base/try-call'
import { Cluster } from '#runtime/cluster/cluster'
import { getRedactor } from '#runtime/inspection/redaction/cluster-redactor'
import { findTestRedactor } from '#runtime/inspection/redaction/redact'
import { filterText, getOutputRedactor, withRedactor } from '../../output/filter.ts'
import { filterError } from '../../output/filter-error.ts'
import { keepUserFrames } from '../user-frames.ts'

/** Filters a failed test's errors. It is a hook for `onTestFailed`, because vitest computes a diff after the throw. */
export function filterTestErrors({ task }: Pick<TestContext, 'task'>): void {
  const errors = task.result?.errors ?? []
  for (const [i, error] of errors.entries()) errors[i] = filterError(error)
}

/**
 * Filters the errors of each plain `test` that calls `expect`, which may quote a pod's log or a Secret. Vitest passes the
 * running test to every assertion through `withTest`. A `beforeEach` hook would reach only the first file that imports
 * this module, if files share their modules.
 */
export function filterPlainTests(): void {
  // Each retry of a test has a new list of hooks.
  const filteredHookLists = new WeakSet<object>()
  const addFilter = (test: RunnerTestCase & { readonly onFailed?: object }): void => {
    const isFiltered = test.onFailed !== undefined && filteredHookLists.has(test.onFailed)
    // A scenario or model filters its errors with its own list of values.
    if (isFiltered || findTestRedactor() !== undefined) return
    // Vitest refuses this inside `onTestFinished`, where an assertion must still work.
    tryCall(() => test.context.onTestFailed(filterTestErrors))
    filteredHookLists.add(test.onFailed ?? [])
  }
  const { prototype } = chai.Assertion
  const withTest: unknown = Reflect.get(prototype, 'withTest')
  // Vitest does not document this method. Without it, assertions would silently print Secrets.
  if (typeof withTest !== 'function')
    throw new Error(
      'kube-orrery cannot redact Secrets in the assertions of this version of Vitest. Install a version that docs/reference/platforms.md lists.',
    )
  Reflect.set(prototype, 'withTest', function (this: object, test: RunnerTestCase) {
    addFilter(test)
    return withTest.call(this, test)
  })
}

type Matcher = (this: never, ...args: never[]) => { pass: boolean; message: () => string }

/** Returns matchers whose messages and errors are filtered. */
export function withFilteredMessages<T extends Record<keyof T, Matcher>>(matchers: T): T {
  const wrap = (matcher: Matcher): Matcher =>
    function (...args) {
      const received: unknown = args[0]
      const outer = getOutputRedactor()
      const redactor = received instanceof Cluster ? getRedactor(received) : outer
      try {
        const result = withRedactor(redactor, () => matcher.apply(this, args))
        return { ...result, message: () => withRedactor(redactor, () => filterText(result.message())) }
      } catch (error) {
        throw withRedactor(redactor, () => filterError(keepUserFrames(error)))
      } finally {
        // A later matcher may get an object of this cluster, which does not lead to the cluster's redactor.
        if (redactor !== outer) outer.merge(redactor.state)
      }
    }
  return Object.fromEntries(Object.entries<Matcher>(matchers).map(([name, matcher]) => [name, wrap(matcher)])) as T
}
