/** Runs a scenario once on a real cluster. */
import { basename } from 'node:path'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { parseRunOptions } from '#runtime/testing/engine/run-options'
import { judge, type Verdict } from '#runtime/testing/engine/verdict'
import type { CheckScenarioOptions } from '#runtime/testing/search/seeds'
import type { ExploreFaultsOptions } from '#runtime/testing/search/systematic/explore-faults'
import { createScenarioSetup, locateError, ScenarioRunner } from '../runs/run-scenario.ts'
import type { LoadedScenario } from '../test-files/load.ts'
import type { RealClusterSession } from './session.ts'

interface RealScenarioSettings {
  /** The options of the search that the simulator would run. */
  readonly options: CheckScenarioOptions | ExploreFaultsOptions
  readonly overrides?: Partial<ResolvedClusterOptions>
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
  const setup = createScenarioSetup(scenario, overrides, { kind: 'once', options: parseRunOptions(options) })
  const runner = new ScenarioRunner(scenario, setup)
  const { result, error } = await session.run({
    describePosition: () => `${scenario.name}: waiting in ${locateCall(scenario.file)}`,
    ignored: hasFaults ? ['random faults'] : [],
    execute: () => around(() => runner.run()),
  })
  // A `sometimes` condition may need one of the runs that were left out.
  const isSample = hasFaults || options.seeds !== 1
  return { verdict: judge([result], { isSample, isExcerpt: isSample }), error }
}

/** Returns the name of the file, with the line that is running, if any. */
function locateCall(file: string): string {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = Infinity
  const call = new Error()
  Error.stackTraceLimit = stackTraceLimit
  return basename(locateError(call, file))
}
