/** Models as vitest cases. It does not import vitest, because `kube-orrery/testing` uses it in Node.js too. */

import type { RunnerTestCase, TestContext } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { checkArguments } from '#actor-model/options/arguments'
import { openObject } from '#actor-model/options/schema'
import { referToFailedInstall, referToFailedStart } from '#on-demand/cli/public-api/failed-install'
import { type AssertModelVerdict, createModelAssertion } from '#on-demand/cli/public-api/vitest/model-report'
import { createRealModelRunner } from '#on-demand/cli/testing/real-cluster/run-model'
import { findSessionOfEnvironment } from '#on-demand/cli/testing/real-cluster/session'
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
import { awaitWithinTimeout } from '../../testing/runs/model-timeout.ts'
import { keepUserFrames, withDeepStacks } from '../user-frames.ts'
import { withFilteredErrors } from './filter.ts'

/** See `testModel` in `kube-orrery/testing`. */
export function testModelWithReports<M extends AnyStateMachine, S = Cluster>(options: TestModelOptions<M, S>): void {
  checkArguments('testModel(options)', arguments, [openObject()])
  let assertModelVerdict: AssertModelVerdict | undefined
  // The paths of a model share their runs, so they count as one test.
  const redactor = new SecretRedactor()
  const report = async (judge: () => Promise<JudgedCase>, task: RunnerTestCase | undefined): Promise<void> => {
    try {
      const judged = await withDeepStacks(judge)
      if (options.cluster && 'failed' in judged && judged.failed !== undefined && session === undefined) {
        const reference = await referToFailedStart(options.cluster, judged.verdict.failures[0])
        if (reference !== undefined) throw reference
      }
      assertModelVerdict ??= createModelAssertion(options.machine)
      await assertModelVerdict(judged, task)
    } catch (error) {
      const reference = options.cluster && referToFailedInstall(options.cluster, error)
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
  const session = process.env['ORRERY_CONTEXT'] ? findSessionOfEnvironment() : undefined
  const createRunner = (): ModelRunner => {
    const plan = planModelTest(options)
    if (session !== undefined) return createRealModelRunner(plan, session)
    return new ModelRunner(plan, { awaitResult: (result) => awaitWithinTimeout(plan.test, result) })
  }
  // The runner applies `realTimeout` itself. The framework's timeout would leave a hung path in the way of the later ones,
  // and would count the waits of a real cluster.
  registerModelCases({ ...options, realTimeout: MAX_TIMEOUT_MS }, reportWithRedactor, createRunner)
}
