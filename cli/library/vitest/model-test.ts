/** Models as vitest cases. It does not import vitest, because `kube-orrery/testing` uses it in Node.js too. */
import type { TestContext } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { registerModelCases, type TestModelOptions } from '#testing/model/test-model'
import { filterError } from '../../output/filter.ts'
import { filterTestErrors } from './filter.ts'
import type { AssertModelVerdict } from './model-report.ts'

/** See `testModel` in `kube-orrery/testing`. */
export function testModelWithReports<M extends AnyStateMachine, S>(options: TestModelOptions<M, S>): void {
  let assertModelVerdict: AssertModelVerdict | undefined
  registerModelCases(options, async (judge, context) => {
    const { task, onTestFailed } = context as Partial<TestContext>
    onTestFailed?.(filterTestErrors)
    // The import is lazy, because it loads much of the CLI, which other users of `kube-orrery/testing` do not need.
    const { createModelAssertion } = await import('./model-report.ts')
    assertModelVerdict ??= createModelAssertion(options.machine)
    try {
      await assertModelVerdict(await judge(), task)
    } catch (error) {
      throw onTestFailed === undefined ? filterError(error) : error
    }
  })
}
