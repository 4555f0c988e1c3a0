/** Runs a scenario once on a real cluster. */
import type { ClusterOptions } from '#cluster-core/options/options'
import { parseRunOptions } from '#testing/engine/run-options'
import { judge, type Verdict } from '#testing/engine/verdict'
import type { CheckScenarioOptions } from '#testing/search/seeds'
import type { LoadedScenario } from '../test/load.ts'
import { createScenarioSetup, ScenarioRunner } from '../test/run-scenario.ts'
import type { RealClusterSession } from './session.ts'

interface RealScenarioSettings {
  /** The options of the search that the simulator would run. */
  readonly options: CheckScenarioOptions
  readonly overrides?: Partial<ClusterOptions>
  /** Wraps the synchronous run. */
  readonly around?: <T>(run: () => T) => T
}

/** Returns the verdict, and the exception that ended the run, if any. */
export async function runRealScenario(
  session: RealClusterSession,
  scenario: LoadedScenario,
  { options, overrides = {}, around = (run) => run() }: RealScenarioSettings,
): Promise<{ readonly verdict: Verdict; readonly error: unknown }> {
  const hasFaults = options.faults !== 'none'
  const hasSeveralSeeds = options.seeds !== 1
  const ignored: string[] = []
  if (hasSeveralSeeds || options.seed !== undefined) ignored.push('seed')
  if (hasFaults) ignored.push('generated faults')
  ignored.push('look-ahead')
  const setup = createScenarioSetup(scenario, overrides, { kind: 'once', options: parseRunOptions(options) })
  const runner = new ScenarioRunner(scenario, setup)
  const { result, error } = await session.run({
    name: scenario.name,
    ignored,
    execute: () => around(() => runner.run()),
  })
  return { verdict: judge([result], { isSample: hasFaults || hasSeveralSeeds }), error }
}
