/** Scenarios as test cases, for any test framework. */
import type { Cluster } from '#runtime/cluster/cluster'
import { runTaskSync } from '#runtime/testing/engine/task'
import { runLocalSearch } from '#runtime/testing/search/search'
import { runRealScenario } from '../testing/real-cluster/run-scenario.ts'
import { findSessionOfEnvironment } from '../testing/real-cluster/session.ts'
import { createScenarioSetup, ScenarioRunner } from '../testing/runs/run-scenario.ts'
import { recordScript } from '../testing/runs/script.ts'
import type { ScriptStep } from '../testing/runs/types.ts'
import type { LoadedScenario } from '../testing/test-files/load.ts'
import { resolveScenarioTestOptions, type ScenarioTestOptions } from '../testing/test-files/scenario-test-options.ts'
import { referToFailedInstall, referToFailedStart } from './failed-install.ts'
import { withDeepStacks } from './user-frames.ts'
import { assertVerdict } from './vitest/report.ts'

/**
 * Runs a scenario, on a real cluster if `ORRERY_CONTEXT` names one.
 *
 * @param around Wraps the synchronous runs.
 * @throws {Error} With the failure report, unless it passes. The caller filters the error.
 */
export async function runScenarioTest(
  scenario: LoadedScenario,
  testOptions: ScenarioTestOptions,
  around: <T>(run: () => T) => T = (run) => run(),
): Promise<void> {
  const strategy = resolveScenarioTestOptions(scenario, testOptions)
  const session = findSessionOfEnvironment()
  if (session !== undefined) {
    const real = await withDeepStacks(() => runRealScenario(session, scenario, { options: strategy.options, around }))
    return assertVerdict(scenario, real.verdict, () => ({ error: real.error }))
  }
  const scripts = new WeakMap<Cluster, () => ScriptStep[]>()
  const setup = createScenarioSetup(scenario, {}, strategy)
  const runner = new ScenarioRunner(scenario, setup, (run) => scripts.set(run.cluster, recordScript(run)))
  const runSearch = () => runner.withStrategy((search) => runTaskSync(runLocalSearch(search)))
  const { verdict } = await withDeepStacks(() => around(runSearch))
  const [first] = verdict.failures
  const reference =
    referToFailedInstall(scenario.options, first?.run.error) ?? (await referToFailedStart(scenario.options, first))
  if (reference !== undefined) throw reference
  await assertVerdict(scenario, verdict, ({ run, ...failure }) => ({
    ...run,
    recording: runner.recordSearchRun(run, failure, verdict.inconclusive),
    script: scripts.get(run.cluster)?.() ?? [],
  }))
}
