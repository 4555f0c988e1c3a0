/** Runs the test of a recording again, so that a replay judges the present code instead of repeating an old verdict. */

import { runTaskSync } from '#runtime/testing/engine/task'
import {
  addVoidChecks,
  createDiagnostic,
  judge,
  listVoidChecks,
  type RunResult,
  type Verdict,
} from '#runtime/testing/engine/verdict'
import { runLocalSearch, runSearch } from '#runtime/testing/search/search'
import { InvalidInputError } from '../../common/errors.ts'
import { createClusterForManifests } from '../../input/apply-manifests.ts'
import { restoreConfigCode } from '../../input/config.ts'
import { type ImageProgram, replacePrograms, requireRecordedPrograms } from '../../input/programs.ts'
import { pluralize } from '../../output/terminal.ts'
import { repeatExperiment } from '../jobs/manifest-jobs.ts'
import { listLifecycleScenarios } from '../operator/manifests.ts'
import { withOmissions } from '../runs/declared-tests.ts'
import { describeModelRun } from '../runs/model-run.ts'
import { describeOtherBuild, isFromThisBuild } from '../runs/origin.ts'
import { replayModelPath } from '../runs/recorded-model.ts'
import {
  findScenario,
  listProgramsFromFlags,
  type RecordedTest,
  type RunRecording,
  recordModelPath,
} from '../runs/recording-setup.ts'
import { ScenarioRunner } from '../runs/run-scenario.ts'
import { recordReadinessRun, runReadinessTest } from '../runs/until.ts'
import { hasFailed, hasTestChanged, type TrustedCode, warnOfChanges } from './changes.ts'

/** The verdict on a new run of a recorded test, and the recording of that run. */
export interface RepeatedTest {
  readonly verdict: Verdict
  readonly recording: RunRecording
  /** False if the run had no workload or condition to check. */
  readonly checked?: boolean
}

/**
 * Runs the test again, and adds to its verdict how the new run differs from the recording.
 *
 * @returns Undefined if the test needs a file or an operator that `code` lacks.
 */
export async function repeatRecordedTest(
  original: RunRecording,
  test: RecordedTest,
  code: TrustedCode,
): Promise<RepeatedTest | undefined> {
  const repeated = await runRecordedTest(original, test, code)
  if (repeated === undefined) return undefined
  const { recording } = repeated
  // An operator's timing is not recorded, so its runs always differ.
  const changes = code.operatorCommand === undefined ? warnOfChanges(original, recording) : []
  // The option `warnings` does not apply, because the replay of a test that has been fixed always differs.
  const verdict = { ...repeated.verdict, warnings: [...changes, ...repeated.verdict.warnings] }
  const hasLostFailure = hasFailed(original) && verdict.ok && !isFromThisBuild(original)
  if (!hasLostFailure || (await hasTestChanged(original, recording, code))) return { ...repeated, verdict }
  const reason = createDiagnostic({
    kind: 'coverage',
    property: 'replay',
    seed: original.seed,
    message: `the recorded failure did not recur, but ${describeOtherBuild(original)}. A race may only have moved. Run the test again, with its whole fault search.`,
    details: ['The recorded run ended with:', ...(original.failure?.messages ?? [])],
  })
  return { ...repeated, verdict: { ...verdict, status: 'inconclusive', ok: false, inconclusive: [reason] } }
}

/** Like `repeatRecordedTest`, but does not compare the new run with the recording. */
export async function runRecordedTest(
  original: RunRecording,
  test: RecordedTest,
  code: TrustedCode,
): Promise<RepeatedTest | undefined> {
  const { operatorCommand } = code
  const hasOperator = test.kind === 'scenario' && test.operatorCommand !== undefined
  if (operatorCommand !== undefined && !hasOperator)
    throw new InvalidInputError('--operator needs a recording of orrery test --operator')
  if (hasOperator && operatorCommand === undefined) return undefined
  const isGiven = ({ image }: ImageProgram) => code.programs.some((each) => each.image === image)
  requireRecordedPrograms(listProgramsFromFlags(original).filter((each) => !isGiven(each)))
  return runAgain(original, withPrograms(test, code.programs), code)
}

function withPrograms(test: RecordedTest, programs: readonly ImageProgram[]): RecordedTest {
  if (programs.length === 0) return test
  if (test.kind === 'model')
    throw new InvalidInputError('--program does not apply to a model; load the program in its setup')
  if (test.kind !== 'scenario') return { ...test, options: replacePrograms(test.options, programs) }
  return { ...test, setup: { ...test.setup, overrides: replacePrograms(test.setup.overrides, programs) } }
}

async function runAgain(
  original: RunRecording,
  test: RecordedTest,
  { file, operatorCommand, config }: TrustedCode,
): Promise<RepeatedTest | undefined> {
  switch (test.kind) {
    case 'readiness': {
      const cluster = createClusterForManifests(restoreConfigCode(test.options, config), test.input)
      const run = runReadinessTest(cluster, test.input, test.flags)
      return { verdict: run.verdict, checked: run.checked, recording: recordReadinessRun(run, test.input, test.flags) }
    }
    case 'model': {
      if (file === undefined) return undefined
      const { verdict, cluster, runner, outcome, hasHooks } = await replayModelPath(test, file)
      const [failure] = verdict.failures
      const recording = recordModelPath(cluster, test, describeModelRun(runner, outcome, failure))
      return { verdict: withOmissions(verdict, { file, hasHooks }), recording }
    }
    case 'experiment':
      return repeatExperiment(test, config)
    case 'scenario': {
      if (file === undefined && test.file !== '') return undefined
      const scenario =
        test.file === ''
          ? listLifecycleScenarios(test.setup.initialManifests).find(({ name }) => name === test.name)
          : await findScenario(test, file)
      if (scenario === undefined)
        throw new InvalidInputError(`the recorded manifests have no default scenario "${test.name}"`)
      const runner = new ScenarioRunner({ ...scenario, operatorCommand, config }, test.setup)
      const { result, cluster } = runner.run(test.job)
      const missed = (test.job.faults?.length ?? 0) - result.faults.length
      const message = `${pluralize(missed, 'recorded fault')} did not happen in the replay, so it does not show whether the failure is fixed. Run orrery test to search again.`
      const inconclusive =
        missed > 0 ? [createDiagnostic({ kind: 'coverage', property: 'faults', seed: original.seed, message })] : []
      const isExcerpt = test.setup.strategy.kind !== 'once'
      const verdict = test.needsSearch
        ? repeatSearch(runner)
        : confirmVoidChecks(judge([result], { isSample: true, isExcerpt, inconclusive }), result, runner)
      const recording = runner.record(
        cluster.recording,
        test.job,
        verdict.failures[0] ?? verdict.inconclusive[0],
        verdict.inconclusive,
      )
      return { verdict: withOmissions(verdict, { file: scenario.file, hasHooks: scenario.hasHooks }), recording }
    }
  }
}

/** A check that was void in the replayed run may not be void in the other runs of its search, so they are made too. */
function confirmVoidChecks(verdict: Verdict, replayed: RunResult, runner: ScenarioRunner): Verdict {
  if (!verdict.ok || listVoidChecks([replayed]).length === 0 || replayed.defersVoidChecks) return verdict
  const { results } = runner.withStrategy((strategy) => runTaskSync(runLocalSearch(strategy)))
  return addVoidChecks(
    verdict,
    replayed,
    results.map(({ result }) => result),
  )
}

function repeatSearch(runner: ScenarioRunner): Verdict {
  const verdict = runner.withStrategy((strategy) => runSearch(strategy))
  return { ...verdict, failures: verdict.failures.map(({ recording, ...failure }) => failure) }
}
