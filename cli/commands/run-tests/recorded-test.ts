/** Runs the test of a recording again, so that a replay judges the present code instead of repeating an old verdict. */

import { isDeepStrictEqual } from 'node:util'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { findProgram, getCodeHash } from '#protocol/program-registry'
import type { Recording } from '#runtime/actor-system/replay/record'
import { runTaskSync } from '#runtime/testing/engine/task'
import {
  addVoidChecks,
  createDiagnostic,
  createWarning,
  judge,
  listVoidChecks,
  type RunResult,
  type Verdict,
} from '#runtime/testing/engine/verdict'
import { runLocalSearch, runSearch } from '#runtime/testing/search/search'
import { InvalidInputError } from '../../common/errors.ts'
import { digestRelease } from '../../helm/answers.ts'
import { createClusterForManifests } from '../../input/apply-manifests.ts'
import { type Config, restoreConfigCode } from '../../input/config.ts'
import {
  describeNodeVersionChange,
  type ImageProgram,
  replacePrograms,
  requireRecordedPrograms,
} from '../../input/programs.ts'
import { pluralize } from '../../output/terminal.ts'
import { repeatExperiment } from '../../testing/jobs/manifest-jobs.ts'
import { listLifecycleScenarios } from '../../testing/operator/manifests.ts'
import { withOmissions } from '../../testing/runs/declared-tests.ts'
import { describeModelRun } from '../../testing/runs/model-run.ts'
import { replayModelPath } from '../../testing/runs/recorded-model.ts'
import {
  findScenario,
  listProgramsFromFlags,
  listRecordedPrograms,
  type RecordedTest,
  type RunRecording,
  recordModelPath,
} from '../../testing/runs/recording-setup.ts'
import { ScenarioRunner } from '../../testing/runs/run-scenario.ts'
import { recordReadinessRun, runReadinessTest } from '../../testing/runs/until.ts'

/** The verdict on a new run of a recorded test, and the recording of that run. */
export interface RepeatedTest {
  readonly verdict: Verdict
  readonly recording: RunRecording
  /** False if the run had no workload or condition to check. */
  readonly checked?: boolean
}

/** The code that the user has named on the command line. A recording never loads code by itself. */
interface TrustedCode {
  /** The scenario or test file. */
  readonly file: string | undefined
  readonly operatorCommand: string | undefined
  readonly config: Config | undefined
  readonly programs: readonly ImageProgram[]
}

/** @returns Undefined if the test needs a file or an operator that `code` lacks. */
export async function repeatRecordedTest(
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
  const repeated = await runAgain(original, withPrograms(test, code.programs), code)
  // An operator's timing is not recorded, so its runs always differ.
  if (repeated === undefined || hasOperator) return repeated
  const { verdict } = repeated
  const changes = listProgramChanges(original, repeated.recording)
  const divergence = describeDivergence(original, repeated.recording)
  if (divergence !== undefined) changes.push(divergence.message)
  if (changes.length === 0) return repeated
  const atMs = divergence?.atMs ?? 0
  const warning = createWarning({
    id: 'changed-replay',
    property: 'replay',
    seed: original.seed,
    atMs,
    message: `The replay differs from the recording: ${changes.join('; ')}.`,
    why: 'The verdict is that of the new run, and not of the recorded one.',
    fix: 'nothing, if you are checking a fix. To see the original failure, replay with the code that was recorded.',
  })
  // The option `warnings` does not apply, because the replay of a test that has been fixed always differs.
  return { ...repeated, verdict: { ...verdict, warnings: [warning, ...verdict.warnings] } }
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

/** Says how the programs of the new run, or the Node.js that runs them, differ from the recorded ones. */
function listProgramChanges(original: RunRecording, repeated: RunRecording): string[] {
  const recorded = listRecordedPrograms(original.setting).map(({ program }) => program)
  const changes = new Set<string>()
  for (const { program } of listRecordedPrograms(repeated.setting)) {
    const name = JSON.stringify(program.name)
    const { hash } = findProgram(program) ?? program
    if (!recorded.some((each) => getCodeHash(each.hash) === getCodeHash(hash)))
      changes.add(`the program ${name} differs from the one in the recording`)
    else if (!recorded.some((each) => each.hash === hash))
      changes.add(`the package of the program ${name} has the same code as in the recording, but other files differ`)
  }
  const versionChange = describeNodeVersionChange(recorded)
  return versionChange === undefined ? [...changes] : [...changes, versionChange]
}

/** The compressed bytes of a Helm release depend on the operating system and on the version of zlib. */
const toComparable = (recording: Recording): Recording =>
  JSON.parse(
    JSON.stringify(recording, (key, value) =>
      key === 'release' && typeof value === 'string' ? digestRelease(value) : value,
    ),
  )

/** Describes where a new run first differs from its recording. Returns undefined if they are identical. */
function describeDivergence(original: Recording, repeated: Recording): { atMs: number; message: string } | undefined {
  const [before, after] = [toComparable(original), toComparable(repeated)]
  const index = before.operations.findIndex((operation, i) => !isDeepStrictEqual(operation, after.operations[i]))
  const position = index < 0 ? before.operations.length : index
  const [recorded, actual] = [before.operations[position], after.operations[position]]
  if (recorded === undefined && actual === undefined && isDeepStrictEqual(before.end, after.end)) return undefined
  const atMs = Math.min(recorded?.at ?? before.end.at, actual?.at ?? after.end.at)
  const place =
    recorded === undefined && actual === undefined ? 'the end of the test' : `command or fault number ${position + 1}`
  const message = `the two runs had diverged by ${formatSimulatedTime(atMs)}, as seen at ${place}`
  return { atMs, message }
}
