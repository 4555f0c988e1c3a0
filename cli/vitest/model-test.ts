/** Models as vitest cases. It does not import vitest, because `kube-orrery/testing` uses it in Node.js too. */
import type { AnyStateMachine } from 'xstate'
import { type ModelReporter, registerModelCases, type TestModelOptions } from '#testing/model/test-model'

/** See `testModel` in `kube-orrery/testing`. */
export function testModelWithReports<M extends AnyStateMachine, S>(options: TestModelOptions<M, S>): void {
  let report: ModelReporter | undefined
  registerModelCases(options, async (...args) => {
    // The reporter loads much of the command line, which other users of the entry point do not need.
    const { createModelReporter } = await import('./model-report.ts')
    report ??= createModelReporter()
    await report(...args)
  })
}
