import { type RunnerTask, TestRunner } from 'vitest'

type RunnerHook = 'onBeforeRunSuite' | 'onAfterRetryTask' | 'onAfterRunSuite'

/** Calls `listener` before a method of Vitest's runner API. It is extended in place, because a library cannot choose the runner. */
export function extendRunner(name: RunnerHook, listener: (task: RunnerTask) => void): void {
  // Vitest calls these methods of any runner that has them. In Vitest 5.0, its own runner lacks `onAfterRetryTask`.
  const original = TestRunner.prototype[name] as ((...args: unknown[]) => Promise<void>) | undefined
  TestRunner.prototype[name] = async function (this: TestRunner, task: RunnerTask, ...rest: unknown[]) {
    listener(task)
    await original?.call(this, task, ...rest)
  }
}
