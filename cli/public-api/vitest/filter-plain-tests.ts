/** This file loads vitest, so it is apart from `filter.ts`, which entry points that work without vitest import too. */
import { type RunnerTask, TestRunner } from 'vitest'
import { filterRemainingErrors } from './filter.ts'

/**
 * Filters the errors of plain tests and of hooks, whose assertions may quote a pod's log or a Secret.
 *
 * This extends two methods of Vitest's runner API in place, because a library cannot choose the runner. An `afterEach`
 * hook would reach only the first file that imports this module, if files share their modules. And the global `expect`
 * does not know which of several concurrent tests has called it.
 */
export function filterPlainTests(): void {
  for (const name of ['onAfterRetryTask', 'onAfterRunSuite'] as const) {
    const original: unknown = TestRunner.prototype[name]
    // Without this check, assertions would silently print Secrets.
    if (typeof original !== 'function')
      throw new Error(
        'kube-orrery cannot redact Secrets in the assertions of this version of Vitest. Install a version that docs/reference/platforms.md lists.',
      )
    TestRunner.prototype[name] = function (this: TestRunner, task: RunnerTask, ...rest: unknown[]) {
      filterRemainingErrors(task)
      return original.call(this, task, ...rest)
    }
  }
}
