/** The jobs of a scenario check with random faults. */
import type { Cluster } from '#cluster/cluster'
import type { ClusterOptions } from '#cluster/options/options'
import { type FaultProfile, type InjectedFault, injectRandomFaults } from '#testing/scenario/fault-injection'
import type { RunScenarioOptions } from '#testing/scenario/scenario'
import { type ScenarioResultWithFaults, shrinkScenarioFailure } from '#testing/scenario/shrink'
import { InvalidInputError } from '../errors.ts'
import type { LoadedScenario } from '../input/load.ts'
import { runLoadedScenario } from '../input/recording-setup.ts'
import { listInlineChecks } from '../input/scenario-body.ts'
import { encodeReplayToken } from '../input/token.ts'
import type { ReportProgress } from '../jobs/types.ts'

export interface ScenarioRunSetup {
  readonly initialManifests: LoadedScenario['initialManifests']
  readonly overrides: Partial<ClusterOptions>
  readonly checks: Pick<RunScenarioOptions, 'linearizable' | 'settles' | 'stableForMs'>
}

export interface SeedJobSetup extends ScenarioRunSetup {
  readonly faultProfile: FaultProfile
  /** The seed whose recording is returned even if it passes. */
  readonly recordedSeed?: number | undefined
}

export type SeedResult = ReturnType<ReturnType<typeof createSeedJobs>['run']>

export function createSeedJobs(
  { initialManifests, overrides, checks, faultProfile, recordedSeed }: SeedJobSetup,
  loaded: LoadedScenario,
) {
  const scenario = { ...loaded, ...(initialManifests && { initialManifests }) }
  const runWith = (options: RunScenarioOptions) => runLoadedScenario(scenario, overrides, { ...checks, ...options })
  const runSeed = (seed: number): ScenarioResultWithFaults => {
    let injectedFaults: readonly InjectedFault[] = []
    const before = (cluster: Cluster): void => {
      if (faultProfile.kinds.length > 0) injectedFaults = injectRandomFaults(cluster, faultProfile)
    }
    return { ...runWith({ seed, before }), injectedFaults }
  }
  let lastFailure: ScenarioResultWithFaults | undefined
  return {
    run(seed: number) {
      const result = runSeed(seed)
      const failed = result.failures.length > 0
      if (failed) lastFailure = result
      return {
        seed,
        failed,
        seen: result.seen,
        conditions: result.conditions,
        faults: result.injectedFaults.length,
        inlineChecks: listInlineChecks(scenario.body, result),
        assumptions: result.cluster.assumptions,
        token: failed || seed === recordedSeed ? encodeReplayToken(result.recording) : undefined,
      }
    },
    shrink(seed: number, onProgress: ReportProgress) {
      const original = lastFailure?.seed === seed ? lastFailure : runSeed(seed)
      if (original.failures.length === 0)
        throw new InvalidInputError(
          `${scenario.file}: seed ${seed} failed once and then passed. A scenario must not use the real clock, Math.random or state from other runs.`,
        )
      const { recording, ...shrunk } = shrinkScenarioFailure(runWith, original, (text) =>
        onProgress(`${scenario.name}: ${text}`),
      )
      return { ...shrunk, token: encodeReplayToken(recording) }
    },
  }
}
