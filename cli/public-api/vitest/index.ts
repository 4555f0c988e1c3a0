/**
 * The manifest check, scenarios and models as test cases. Importing this module also registers the matchers.
 *
 * @module kube-orrery/vitest
 */

import { expect, test } from 'vitest'
import type { AnyStateMachine } from 'xstate'
import { checkArguments } from '#actor-model/options/arguments'
import { openObject } from '#actor-model/options/schema'
import type { Cluster } from '#runtime/cluster/cluster'
import type { TestModelOptions } from '#runtime/testing/model/test-model'
import { enableFilesOnDemand } from '../../input/enable-files.ts'
import { showProgress } from '../../output/progress.ts'
import { enableSimulationNotice } from '../../testing/real-cluster/simulation-notice.ts'
import { extendVitest } from '../../testing/warm-pool/extensions.ts'
import { matchers } from './all-matchers.ts'
import { withFilteredMessages } from './filter.ts'
import { filterPlainTests } from './filter-plain-tests.ts'
import { scheduleLoading } from './loading.ts'
import type { ClusterMatchers } from './matchers.ts'
import { testModelWithReports } from './model-test.ts'
import { adaptToContain } from './to-contain.ts'

export { checkTest } from '#on-demand/cli/public-api/vitest/check-test'
export { type OperatorTestOptions, operatorTest } from '#on-demand/cli/public-api/vitest/operator-test'
export { scenarioTest } from '#on-demand/cli/public-api/vitest/scenario-test'
export type { OperatorOptions } from '../../testing/operator/options.ts'
export type { ScenarioTestOptions } from '../../testing/test-files/scenario-test-options.ts'
export type { ClusterMatchers }

/**
 * Generates vitest cases from a model, which is an XState machine that describes how your system should behave. Each
 * path through the machine becomes one case, and a last case checks that the paths covered the whole model. See
 * docs/guides/model-based-testing.md.
 *
 * A failing path is shortened to the events that are needed for the failure. The message gives these events and the
 * seed, and says how to replay and inspect the run. An inconclusive result fails a case too. A case that fails in the
 * same way as an earlier one is skipped.
 *
 * If the model is invalid, there is only one case, which fails with a `UsageError`. That happens if an option is
 * invalid, an event has no action, a state has neither a condition nor an assertion, or the model has too many states.
 *
 * @example
 * testModel({ machine, cluster: { manifests: 'k8s/' }, events, states })
 */
export function testModel<M extends AnyStateMachine, S = Cluster>(options: TestModelOptions<M, S>): void {
  checkArguments('testModel(options)', arguments, [openObject()])
  testModelWithReports({ test, ...options })
}

extendVitest(() => {
  expect.extend(withFilteredMessages(matchers))
  adaptToContain()
  filterPlainTests()
  scheduleLoading()
})
showProgress()
enableFilesOnDemand()
enableSimulationNotice()

declare module 'vitest' {
  interface Matchers extends ClusterMatchers {}
}
