/** Models as vitest cases. It does not import vitest, because `kube-orrery/testing` uses it in Node.js too. */

import type { RunnerTestCase, TestContext } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { checkArguments } from '#actor-model/options/arguments'
import { openObject } from '#actor-model/options/schema'
import type { Cluster } from '#runtime/cluster/cluster'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import { ModelRunner } from '#runtime/testing/model/run-model'
import {
  type JudgedCase,
  MAX_TIMEOUT_MS,
  type ModelReporter,
  registerModelCases,
  type TestModelOptions,
} from '#runtime/testing/model/test-model'
import { withRedactor } from '../../output/filter.ts'
import { filterError } from '../../output/filter-error.ts'
import { createRealModelRunner } from '../../testing/real-cluster/run-model.ts'
import { findSessionOfEnvironment } from '../../testing/real-cluster/session.ts'
import { awaitWithinTimeout } from '../../testing/runs/model-timeout.ts'
import { withFilteredErrors } from './filter.ts'
import type { AssertModelVerdict } from './model-report.ts'

/** See `testModel` in `kube-orrery/testing`. */
export function testModelWithReports<M extends AnyStateMachine, S = Cluster>(options: TestModelOptions<M, S>): void {
  checkArguments('testModel(options)', arguments, [openObject()])
  let assertModelVerdict: AssertModelVerdict | undefined
  // The paths of a model share their runs, so they count as one test.
  const redactor = new SecretRedactor()
  const report = async (judge: () => Promise<JudgedCase>, task: RunnerTestCase | undefined): Promise<void> => {
    // The imports are lazy, because they load much of the CLI, which other users of `kube-orrery/testing` do not need.
    const { createModelAssertion } = await import('./model-report.ts')
    const { keepUserFrames, withDeepStacks } = await import('../user-frames.ts')
    try {
      const judged = await withDeepStacks(judge)
      if ('failed' in judged && judged.failed !== undefined && session === undefined) {
        const { referToFailedStart } = await import('../failed-install.ts')
        const reference = await referToFailedStart(options.cluster, judged.verdict.failures[0])
        if (reference !== undefined) throw reference
      }
      assertModelVerdict ??= createModelAssertion(options.machine)
      await assertModelVerdict(judged, task)
    } catch (error) {
      const { referToFailedInstall } = await import('../failed-install.ts')
      const reference = referToFailedInstall(options.cluster, error)
      if (reference !== undefined) throw reference
      throw keepUserFrames(error)
    }
  }
  const reportWithRedactor: ModelReporter = (judge, context) => {
    const { task, onTestFailed } = context as Partial<TestContext>
    if (task !== undefined && onTestFailed !== undefined)
      return withFilteredErrors(task, () => report(judge, task), redactor)
    return withRedactor(redactor, async () => {
      try {
        await report(judge, task)
      } catch (error) {
        throw filterError(error)
      }
    })
  }
  const session = findSessionOfEnvironment()
  const createRunner = (): ModelRunner => {
    const plan = planModelTest(options)
    if (session !== undefined) return createRealModelRunner(plan, session)
    return new ModelRunner(plan, { awaitResult: (result) => awaitWithinTimeout(plan.test, result) })
  }
  // The runner applies `realTimeout` itself. The framework's timeout would leave a hung path in the way of the later ones,
  // and would count the waits of a real cluster.
  registerModelCases({ ...options, realTimeout: MAX_TIMEOUT_MS }, reportWithRedactor, createRunner)
}
