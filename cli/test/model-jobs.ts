/** Tests a whole model in one job, because its paths share checkpoints and its failures are minimized together. */

import { relative } from 'node:path'
import { explainFailure } from '#testing/engine/explain'
import { withoutConsoleOutput } from '#testing/engine/silence'
import { formatPath, listEventKeys } from '#testing/model/path'
import type { PathOutcome } from '#testing/model/path-run'
import { type ModelFailure, ModelRunner } from '#testing/model/run-model'
import { planModelTest } from '#testing/model/test-plan'
import { InvalidInputError } from '../errors.ts'
import type { ReportProgress } from '../jobs/types.ts'
import { filterText } from '../output/filter.ts'
import type { LoadedScenario } from './load.ts'
import { applyModelOverrides, type ModelOverrides } from './model-overrides.ts'
import { describeModelRun } from './model-run.ts'
import { runModelCode } from './recorded-model.ts'
import { type RecordedModelRun, recordModelPath } from './recording-setup.ts'
import { encodeReplayToken } from './token.ts'

export function createModelJobs(overrides: ModelOverrides, { model, name, file }: LoadedScenario) {
  if (model === undefined) throw new InvalidInputError(`${file}: "${name}" is not a model`)
  const createToken = (
    { cluster, path, faults, result }: PathOutcome,
    recorded: RecordedModelRun,
  ): string | undefined => {
    const run = { events: listEventKeys(path), ...(faults && { faults: result.faults }) }
    const test = { kind: 'model', file: relative(process.cwd(), file), name, overrides, ...run } as const
    return cluster && encodeReplayToken(recordModelPath(cluster, test, recorded))
  }
  /** Prepares a failure for the main thread. Its events are left out, because their payloads may not be cloneable. */
  const describeFailure = (runner: ModelRunner, outcome: PathOutcome, original: ModelFailure) => {
    const { recording, overlay, events, ...failure } = original
    const explained = outcome.cluster ? explainFailure(outcome.cluster, failure) : failure
    const token = outcome.cluster && createToken(outcome, describeModelRun(runner, outcome, explained))
    return { ...explained, path: formatPath(outcome.path), ...(token !== undefined && { token }) }
  }
  return {
    /** @param needsRun Whether to return a run for a report in any case: as `token`, or without a cluster as `modelRun`. */
    judge: (needsRun: boolean, onProgress: ReportProgress) =>
      runModelCode(file, async () => {
        let runs = 0
        // Reporting progress after each run restarts the job's timeout, which therefore applies per run.
        const teardown = (system: unknown): unknown => {
          onProgress(`${name}: run ${++runs}`)
          return model.teardown?.(system)
        }
        const plan = planModelTest({ ...applyModelOverrides(model, overrides), teardown })
        let hasAnnounced = false
        const runner: ModelRunner = new ModelRunner(plan, (outcome) => {
          if (hasAnnounced) return
          hasAnnounced = true
          // The main thread learns this thread's secret values only when the job ends.
          const message = filterText(outcome.result.failures[0]?.message ?? '')
          onProgress({ message, token: createToken(outcome, describeModelRun(runner, outcome)) })
        })
        const { verdict, failed, failedRuns } = await runner.judgeModel()
        const failures = verdict.failures.map((failure, i) =>
          describeFailure(runner, failedRuns[i] as PathOutcome, failure),
        )
        const { overlay, ...coverage } = verdict.coverage
        const result = {
          ...verdict,
          coverage: { ...coverage, bounded: plan.isBounded },
          failures,
          token: failures[0]?.token,
        }
        if (!needsRun || result.token !== undefined) return result
        const shown = failed ?? (await withoutConsoleOutput(() => runner.showDefaultPath()))
        const modelRun = describeModelRun(runner, shown)
        return shown.cluster ? { ...result, token: createToken(shown, modelRun) } : { ...result, modelRun }
      }),
  }
}
