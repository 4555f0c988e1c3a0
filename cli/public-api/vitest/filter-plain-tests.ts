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
  // Without this check, assertions would silently print Secrets.
  if (typeof TestRunner.prototype.onAfterRunSuite !== 'function')
    throw new Error('kube-orrery cannot redact Secrets in the assertions of this version of Vitest. Install Vitest 5.')
  for (const name of ['onAfterRetryTask', 'onAfterRunSuite'] as const) {
    // Vitest calls these methods of any runner that has them. In Vitest 5.0, its own runner lacks the first.
    const original = TestRunner.prototype[name] as ((...args: unknown[]) => Promise<void>) | undefined
    TestRunner.prototype[name] = async function (this: TestRunner, task: RunnerTask, ...rest: unknown[]) {
      filterRemainingErrors(task)
      await original?.call(this, task, ...rest)
    }
  }
}
