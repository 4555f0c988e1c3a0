/** The jobs of a systematic fault search. Each returns the assumptions of its own runs. */
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { mergeSimulatorAssumptions } from '#cluster/queries/assumptions'
import { FaultSearch } from '#testing/convergence/search/explore-faults'
import type { ExploreFaultsOptions, FaultJob, FaultJobResult } from '#testing/convergence/search/types'
import { withConfig } from '../input/config.ts'
import type { LoadedScenario } from '../input/load.ts'
import { type RunRecording, runLoadedScenario } from '../input/recording-setup.ts'
import { encodeReplayToken } from '../input/token.ts'
import type { ReportProgress } from '../jobs/types.ts'
import type { ScenarioRunSetup } from './seed-jobs.ts'

export interface FaultJobSetup extends ScenarioRunSetup {
  readonly options: ExploreFaultsOptions
}

export function createFaultJobs(
  { initialManifests, overrides, checks, options }: FaultJobSetup,
  loaded: LoadedScenario,
) {
  const scenario = { ...loaded, ...(initialManifests && { initialManifests }) }
  let assumptions: readonly SimulatorAssumption[] = []
  let baseline: RunRecording | undefined
  let onRun: (() => void) | undefined
  const search = new FaultSearch(
    { ...scenario, options: withConfig({ ...scenario.options, ...overrides }) },
    options,
    (_, { before, ...runOptions }) => {
      onRun?.()
      // Observing starts before the manifests on the command line are applied, so that their writes count.
      const result = runLoadedScenario(scenario, overrides, {
        ...checks,
        ...runOptions,
        observe: (cluster) => before?.(cluster),
      })
      assumptions = mergeSimulatorAssumptions(assumptions, result.cluster.assumptions)
      baseline ??= result.recording
      return result
    },
  )
  const plan = { jobs: search.listSingleJobs(), assumptions, token: encodeReplayToken(baseline as RunRecording) }
  const withAssumptions = <T>(compute: () => T, beforeRun?: () => void) => {
    assumptions = []
    onRun = beforeRun
    const result = compute()
    return { result, assumptions }
  }
  return {
    plan: () => plan,
    run: (job: FaultJob) => withAssumptions(() => search.runJob(job)),
    planPairs: (singles: readonly FaultJobResult[]) => search.listPairJobs(singles),
    merge: (results: readonly FaultJobResult[], onProgress: ReportProgress) =>
      withAssumptions(
        () => {
          const report = search.merge(results)
          const failures = report.failures.map(({ recording, ...failure }) => ({
            ...failure,
            token: encodeReplayToken(recording as RunRecording),
          }))
          return { ...report, failures }
        },
        () => onProgress(`${scenario.name}: shrinking failures`),
      ),
  }
}
