/** This file loads vitest, so it is apart from `filter.ts`, which entry points that work without vitest import too. */

import { TestRunner } from 'vitest'
import { extendRunner } from './extend-runner.ts'
import { filterRemainingErrors } from './filter.ts'

/**
 * Filters the errors of plain tests and of hooks, whose assertions may quote a pod's log or a Secret.
 *
 * An `afterEach` hook would reach only the first file that imports this module, if files share their modules. And the
 * global `expect` does not know which of several concurrent tests has called it.
 */
export function filterPlainTests(): void {
  // Without this check, assertions would silently print Secrets.
  if (typeof TestRunner.prototype.onAfterRunSuite !== 'function')
    throw new Error('kube-orrery cannot redact Secrets in the assertions of this version of Vitest. Install Vitest 5.')
  extendRunner('onAfterRetryTask', filterRemainingErrors)
  extendRunner('onAfterRunSuite', filterRemainingErrors)
}
