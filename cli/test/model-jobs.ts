/** Tests a whole model in one job, because its paths share checkpoints and its failures are minimized together. */
import { relative } from 'node:path'
import { explainFailure } from '#testing/engine/explain'
import { withoutConsoleOutput } from '#testing/engine/silence'
import { formatPath, listEventKeys, type PlannedPath } from '#testing/model/path'
import { type ModelFailure, ModelRunner } from '#testing/model/run-model'
import type { PathOutcome } from '#testing/model/run-path'
import { type ModelPlan, planModelTest } from '#testing/model/test-plan'
import { InvalidInputError } from '../errors.ts'
import type { ReportProgress } from '../jobs/types.ts'
import type { LoadedScenario } from './load.ts'
import { applyModelOverrides, type ModelOverrides } from './model-overrides.ts'
import { runModelCode } from './recorded-model.ts'
import { recordModelPath, toRecordedModelFailure } from './recording-setup.ts'
import { encodeReplayToken } from './token.ts'

export function createModelJobs(overrides: ModelOverrides, { model, name, file }: LoadedScenario) {
  if (model === undefined) throw new InvalidInputError(`${file}: "${name}" is not a model`)
  const createToken = ({ cluster, path, faults, result }: PathOutcome, failure?: ModelFailure): string | undefined => {
    const run = { events: listEventKeys(path), ...(faults && { faults: result.faults }) }
    const test = { kind: 'model', file: relative(process.cwd(), file), name, overrides, ...run } as const
    const recorded = failure && toRecordedModelFailure(model.machine, failure)
    return cluster && encodeReplayToken(recordModelPath(cluster, test, recorded))
  }
  /** Prepares a failure for the main thread. Its events are left out, because their payloads may not be cloneable. */
  const describeFailure = (outcome: PathOutcome, original: ModelFailure) => {
    const { recording, overlay, events, ...failure } = original
    const token = createToken(outcome, original)
    const explained = outcome.cluster ? explainFailure(outcome.cluster, failure) : failure
    return { ...explained, path: formatPath(outcome.path), ...(token !== undefined && { token }) }
  }
  return {
    /** @param needsToken Whether to record the longest path if none fails. */
    judge: (needsToken: boolean, onProgress: ReportProgress) =>
      runModelCode(file, async () => {
        let runs = 0
        // Reporting progress after each run restarts the job's timeout, which therefore applies per run.
        const teardown = (system: unknown): unknown => {
          onProgress(`${name}: run ${++runs}`)
          return model.teardown?.(system)
        }
        const plan = planModelTest({ ...applyModelOverrides(model, overrides), teardown })
        const { verdict, failedRuns } = await new ModelRunner(plan).judgeModel()
        const failures = verdict.failures.map((failure, i) => describeFailure(failedRuns[i] as PathOutcome, failure))
        const token = needsToken && failures.length === 0 ? createToken(await runLongestPath(plan)) : failures[0]?.token
        const { overlay, ...coverage } = verdict.coverage
        return { ...verdict, coverage: { ...coverage, bounded: plan.isBounded }, failures, token }
      }),
  }
}

async function runLongestPath(plan: ModelPlan): Promise<PathOutcome> {
  const [longest] = plan.paths.toSorted((a, b) => b.length - a.length)
  return (await withoutConsoleOutput(() => new ModelRunner(plan).replayPath(longest as PlannedPath))).outcome
}
