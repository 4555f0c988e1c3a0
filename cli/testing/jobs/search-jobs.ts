/** The worker jobs that plan, run and evaluate a random or systematic fault search for a scenario. */

import { withoutConsoleOutput } from '#runtime/testing/engine/diagnostics/silence'
import type { FinishedRun } from '#runtime/testing/engine/run'
import { runTaskSync } from '#runtime/testing/engine/task'
import {
  concludeSearch,
  getHarmKey,
  planSearchJobs,
  runSearchJob,
  type SearchJob,
  type SearchJobResult,
} from '#runtime/testing/search/search'
import type { RunRecording, ScenarioSetup } from '../runs/recording-setup.ts'
import { ScenarioRunner } from '../runs/run-scenario.ts'
import { encodeReplayToken } from '../runs/token.ts'
import type { ScriptStep } from '../runs/types.ts'
import type { LoadedScenario } from '../test-files/load.ts'
import type { ReportProgress } from './types.ts'

export interface RecordedJobResult extends SearchJobResult<unknown, RunRecording> {
  /** The scenario's calls, if the search is one run. */
  readonly script?: readonly ScriptStep[]
  /** Replays a failed run as it was found. Only a worker's first run with each harm has one, because tokens are large. */
  readonly token?: string | undefined
}

export function createSearchJobs(setup: ScenarioSetup, scenario: LoadedScenario) {
  const runner = new ScenarioRunner(scenario, setup)
  // Another thread may conclude the search, so a run is kept as its recording, which is JSON data.
  const keep = (run: FinishedRun): RunRecording => runner.recordSearchRun(run)
  const recordedHarms = new Set<string>()
  return {
    plan: (results: readonly RecordedJobResult[]) =>
      runner.withStrategy((strategy) => planSearchJobs(strategy, results)),
    run(job: SearchJob, onProgress?: ReportProgress) {
      const startMs = performance.now()
      const mayRunReference = (progress: string): boolean => {
        onProgress?.(`${scenario.name}: ${progress}`)
        return performance.now() - startMs < (job.hints?.timeLeftMs ?? Infinity)
      }
      let token: string | undefined
      const onFailure = (run: FinishedRun): void => {
        const harm = getHarmKey(run.result)
        if (!recordedHarms.has(harm)) token = encodeReplayToken(runner.recordSearchRun(run, run.result.failures[0]))
        recordedHarms.add(harm)
      }
      const jobResult = runner.withStrategy((strategy) => {
        const run = () => runTaskSync(runSearchJob(strategy, job, { keep, onFailure, mayRunReference }))
        return strategy.isSingleRun ? runner.withScript(run) : run()
      })
      return { ...jobResult, token, durationMs: performance.now() - startMs }
    },
    /** Computes the verdict, and adds to each failure a token that replays its minimized run. */
    conclude(results: readonly RecordedJobResult[], onProgress: ReportProgress) {
      const verdict = runner.withStrategy((strategy) =>
        runTaskSync(concludeSearch(strategy, results, keep, (text) => onProgress(`${scenario.name}: ${text}`))),
      )
      const failures = verdict.failures.map(({ run, ...failure }) => ({
        ...failure,
        token: encodeReplayToken(runner.addFailure(run, failure, verdict.inconclusive)),
      }))
      return { ...verdict, failures }
    },
    /** Returns a token that replays a run which has no failure to show. */
    record({ job, result, run }: RecordedJobResult): string {
      const recording = run ?? keep(withoutConsoleOutput(() => runner.run({ seed: job.seed, faults: result.faults })))
      return encodeReplayToken(
        runner.addFailure(recording, result.failures[0] ?? result.inconclusive[0], result.inconclusive),
      )
    },
  }
}

export type SearchJobs = ReturnType<typeof createSearchJobs>
