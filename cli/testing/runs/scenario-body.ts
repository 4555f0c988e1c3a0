/** Rejects asynchronous scenarios, whose checks could run after the result has been reported, or never. */
import { createHook } from 'node:async_hooks'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { UsageError } from '#actor-model/options/usage-error'
import { assertSynchronousResult, PLAIN_TEST_ADVICE } from '#runtime/cluster-state/condition'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'

const ASYNC_RESOURCE_TYPES: ReadonlySet<string> = new Set(['PROMISE', 'Timeout', 'Immediate', 'FSREQCALLBACK'])

const createDeferredWorkError = (): UsageError =>
  new UsageError(
    `a scenario cannot start async functions, promises or timers: they would finish after the verdict. Use run() or runUntil() to wait.${PLAIN_TEST_ADVICE}`,
  )

/**
 * Wraps a scenario's function so that it throws a `UsageError` if it creates a promise or starts a timer. Microtasks
 * are allowed, because they run before the thread ends, and fail if they use the scenario's context.
 */
export const requireSynchronous =
  (body: ScenarioBody): ScenarioBody =>
  (context) => {
    let error: UsageError | undefined
    // Parts of the package are required at their first use, for which Node.js creates promises of its own.
    let requireDepth = 0
    const [enterRequire, leaveRequire] = [() => requireDepth++, () => requireDepth--]
    subscribe('tracing:module.require:start', enterRequire)
    subscribe('tracing:module.require:end', leaveRequire)
    const hook = createHook({
      init(_, type) {
        if (requireDepth === 0 && ASYNC_RESOURCE_TYPES.has(type)) error ??= createDeferredWorkError()
      },
    }).enable()
    try {
      const result = body(context)
      assertSynchronousResult(result, 'a scenario', PLAIN_TEST_ADVICE)
      if (error !== undefined) throw error
      return result
    } finally {
      hook.disable()
      unsubscribe('tracing:module.require:start', enterRequire)
      unsubscribe('tracing:module.require:end', leaveRequire)
    }
  }
