/** Detects scenario bodies whose checks would run after the verdict. */
import { createHook } from 'node:async_hooks'
import { assertSynchronousResult } from '#cluster/condition'
import { UsageError } from '#cluster/usage-error'
import type { ScenarioBody } from '#testing/scenario/scenario'

/** `TickObject` is absent because `console.log` creates one. */
const DEFERRED_RESOURCES: ReadonlySet<string> = new Set([
  'PROMISE',
  'Timeout',
  'Immediate',
  'Microtask',
  'FSREQCALLBACK',
])

/** Wraps a body so that it throws a `UsageError` if it starts a promise or a timer. The simulator starts neither. */
export const requireSynchronous =
  (body: ScenarioBody): ScenarioBody =>
  (context) => {
    let error: UsageError | undefined
    const hook = createHook({
      init(_, type) {
        if (!DEFERRED_RESOURCES.has(type)) return
        error ??= new UsageError(
          'a scenario cannot start async functions, promises or timers: they would finish after the verdict. Use run or runUntil to wait.',
        )
      },
    }).enable()
    try {
      const result = body(context)
      assertSynchronousResult(result, 'a scenario')
      if (error !== undefined) throw error
      return result
    } finally {
      hook.disable()
    }
  }
