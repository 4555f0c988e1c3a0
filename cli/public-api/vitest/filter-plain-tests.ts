/** This file loads vitest, so it is apart from `filter.ts`, which entry points that work without vitest import too. */
import { chai, type RunnerTestCase } from 'vitest'
import { tryCall } from '#actor-model/base/try-call'
import { findTestRedactor } from '#runtime/inspection/redaction/redact'
import { filterTestErrors } from './filter.ts'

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
