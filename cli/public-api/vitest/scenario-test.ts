import { type RunnerTestCase, TestRunner, test } from 'vitest'
import type { LoadedScenario } from '../../testing/test-files/load.ts'
import {
  createScenarioTest,
  type ScenarioTest,
  type ScenarioTestOptions,
} from '../../testing/test-files/scenario-test-options.ts'
import { countEarlierWithSameName, toUniqueName } from '../../testing/test-files/tasks.ts'
import { runScenarioTest } from '../scenario-test.ts'
import { withFilteredErrors } from './filter.ts'
import { withoutFailureReports } from './matchers.ts'

/**
 * Declares a vitest case that runs a test function on a new simulated cluster. The arguments are a name, the cluster's
 * options, the test function, and optionally a {@link ScenarioTestOptions}. The test function gets a `ScenarioContext`.
 * You can also pass the result of `scenario` in place of the first three arguments.
 *
 * If the test fails, the simulator first removes the random faults that the failure does not need. The message then
 * gives the failed check, the seed, the simulated time, the unready workloads and the faults, and says how to replay
 * and inspect the run.
 *
 * The case also fails if the result is inconclusive, for example because the test checked nothing. A test that passes
 * prints only its warnings, and the features that were not simulated.
 *
 * @example
 * scenarioTest('web starts', { nodes: 2 }, ({ apply, run, eventually }) => {
 *   apply(manifests)
 *   run('2m')
 *   eventually('web is available', (c) => c.deployment('web').available)
 * }, { faults: ['crash'] })
 */
export const scenarioTest: ScenarioTest = createScenarioTest((scenario, options, timeout) =>
  test(scenario.name, { timeout }, ({ task }) => {
    // A recording finds its test by name, and vitest allows several cases with one name.
    const name = toUniqueName(scenario.name, countEarlierWithSameName(task))
    return assertScenario({ ...scenario, name, file: task.file.filepath }, options, task)
  }),
)

/**
 * Runs a scenario. Meanwhile, the matchers write no failure reports, because the scenario writes its own.
 *
 * @param task Default: the test that started last, which among concurrent tests may be another.
 * @throws {Error} With the failure report, unless the scenario passes.
 */
export const assertScenario = (
  scenario: LoadedScenario,
  options: ScenarioTestOptions,
  task: RunnerTestCase = TestRunner.getCurrentTest<RunnerTestCase>(),
): Promise<void> => withFilteredErrors(task, () => runScenarioTest(scenario, options, withoutFailureReports))
