/** Turns a verdict into the outcome of a test case. The caller filters the error. It does not import vitest. */

import { existsSync, readFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import { clearBetweenRuns, resetBetweenRuns } from '#actor-model/base/reruns'
import { isSimulatorLoaded } from '#base/simulator-presence'
import { listCaveats, type ReportedVerdict } from '#on-demand/cli/inspector/caveats'
import {
  isScenarioReference,
  listRecordedPrograms,
  type RunRecording,
} from '#on-demand/cli/testing/runs/recording-setup'
import { isManifestRefusal } from '#on-demand/runtime/cluster/install/refused-manifests'
import { explainFailure } from '#on-demand/runtime/testing/engine/diagnostics/explain'
import { formatMachineCoverage } from '#runtime/testing/engine/coverage/machines'
import type { FinishedRun } from '#runtime/testing/engine/run'
import { type Diagnostic, type Verdict } from '#runtime/testing/engine/verdict'
import { hasTooFewRandomFaults, ONE_AT_A_TIME_NOTE } from '#runtime/testing/search/random-coverage'
import {
  formatAssumptionLine,
  formatAssumptionSummary,
  isVerboseRequested,
  TestNoteSelector,
} from '../../output/assumptions.ts'
import { filterText } from '../../output/filter.ts'
import { describeWriteError } from '../../output/report-files.ts'
import { getResultPath } from '../../output/results.ts'
import { printErrorLineSync } from '../../output/terminal.ts'
import type { ScriptStep } from '../../testing/runs/types.ts'
import {
  formatFailure,
  formatRealCluster,
  formatReplayCommands,
  formatWarningsAndUnchecked,
} from '../../testing/runs/verdict.ts'
import type { LoadedScenario } from '../../testing/test-files/load.ts'
import { createReportError } from '../user-frames.ts'
import { printTestNotes } from './notes.ts'

type RecordedRun = Pick<FinishedRun, 'cluster' | 'error'> & {
  readonly recording: RunRecording
  readonly script?: readonly ScriptStep[]
}

type UnrecordedRun = Pick<FinishedRun, 'error'> & { readonly isSimulation?: boolean }

type TestIdentity = Pick<LoadedScenario, 'name' | 'file' | 'operatorCommand'>

let noteSelector = new TestNoteSelector()
resetBetweenRuns(() => {
  noteSelector = new TestNoteSelector()
})

/** The name of the test that has reported a refusal of manifests, by its file and the message. */
const reportedRefusals = clearBetweenRuns(new Map<string, string>())

/** Finds another test of the file whose manifests were refused with the same error. Tests usually share their manifests. */
function findEarlierRefusal({ name, file }: TestIdentity, error: unknown): string | undefined {
  if (!isSimulatorLoaded() || !isManifestRefusal(error)) return undefined
  const key = `${file}\n${error.message}`
  const first = reportedRefusals.get(key) ?? name
  reportedRefusals.set(key, first)
  return first === name ? undefined : first
}

/**
 * Throws unless the test has passed. A pass prints only its warnings, unmodelled behaviour, how many transitions of
 * each spawned machine a search has taken, and a note if far fewer random faults came than `every` asks for.
 *
 * @param reproduce Returns the run of the first failure, or only its error if it had no simulated cluster.
 * @throws {Error} With the report. After a failed assertion it is that assertion's error, so vitest shows its diff.
 */
export async function assertVerdict<F extends Diagnostic>(
  test: TestIdentity,
  verdict: Omit<Verdict, 'failures'> & { readonly failures: readonly F[] },
  reproduce: (failure: F) => RecordedRun | UnrecordedRun,
): Promise<void> {
  const { name } = test
  const acceptedFile = test.operatorCommand === undefined ? 'none' : 'option'
  const { assumptions, warnings } = noteSelector.select(verdict, test)
  const notes = [
    ...formatWarningsAndUnchecked({ ...verdict, warnings }, acceptedFile),
    ...(verdict.ok && !isVerboseRequested()
      ? formatAssumptionLine(assumptions)
      : formatAssumptionSummary(assumptions, { hasFailed: verdict.status === 'failed' })),
  ]
  const realCluster = formatRealCluster(verdict)
  if (verdict.ok) {
    printTestNotes(test.file, name, notes)
    const limits = formatMachineCoverage(verdict.coverage)
    if (hasTooFewRandomFaults(verdict.coverage)) limits.unshift(ONE_AT_A_TIME_NOTE)
    if (limits.length > 0) console.log(filterText(limits.join('\n')))
    // A reporter may hide the console output of a test that has passed.
    if (realCluster.length > 0) printErrorLineSync([`PASS  ${name}`, ...realCluster].join('\n'))
    return
  }
  const [failure] = verdict.failures
  if (failure === undefined)
    throw createReportError([`INCONCLUSIVE  ${name}`, ...notes, ...realCluster].join('\n'), undefined)
  const run = reproduce(failure)
  const { error } = run
  const earlier = verdict.failures.length === 1 ? findEarlierRefusal(test, error) : undefined
  if (earlier !== undefined) {
    const reason = `The manifests cannot be installed, for the same reason as in the test "${earlier}", which has the report.`
    throw createReportError(`FAIL  ${name}\n  ${reason}`, error)
  }
  const lines =
    'cluster' in run
      ? [
          ...formatFailure(name, explainFailure(run.cluster, failure), { acceptedFile }),
          ...realCluster,
          ...(await saveResults(test, run, verdict)),
        ]
      : [...formatUnrecordedFailure(name, failure, run), ...realCluster]
  // A systematic search can find several independent bugs, and several warnings can fail a test.
  const others = verdict.failures.slice(1).filter(({ harms, id }) => (harms ?? id) !== undefined)
  const message = [...lines, ...others.flatMap((other) => formatFailure(name, other, { acceptedFile })), ...notes].join(
    '\n',
  )
  if (failure.kind === 'assertion' && error instanceof Error) throw withMessage(error, message)
  throw createReportError(message, error, { isInternal: failure.kind === 'internal' })
}

/** Among the systems without a cluster, only a simulation has a seed, a simulated time and faults. */
function formatUnrecordedFailure(name: string, failure: Diagnostic, { isSimulation }: UnrecordedRun): string[] {
  if (isSimulation) return formatFailure(name, failure, { acceptedFile: 'none' })
  return [`FAIL  ${name}`, ...[failure.message, ...failure.details].map((line) => `  ${line}`)]
}

/** A call that declares a hook, a fixture or a mock, in vitest or in `node:test`. */
const HOOK_OR_MOCK_PATTERN = /\b(?:(?:before|after|around)(?:Each|All)?|(?:vi|mock)\.\w+|(?:test|it)\.extend)[(<]/

/**
 * Whether `orrery inspect` shows all that the HTML report would. The command runs no hook or mock, and may be unable to
 * load the machines, controllers and programs of a test without its runner.
 */
function canInspectLater({ file, operatorCommand }: TestIdentity, { setting, test }: RunRecording): boolean {
  const hasOwnCode = isScenarioReference(setting) || listRecordedPrograms(setting).length > 0
  if (test === undefined || hasOwnCode || operatorCommand !== undefined) return false
  return existsSync(file) && !HOOK_OR_MOCK_PATTERN.test(readFileSync(file, 'utf8'))
}

/**
 * Writes the recording, and returns the lines that name it. The HTML report needs another replay of the run, so it is
 * written only where no command can follow, as in CI.
 */
async function saveResults(
  test: TestIdentity,
  { cluster, recording, script }: RecordedRun,
  verdict: ReportedVerdict,
): Promise<string[]> {
  const [replay, inspect] = formatReplayCommands(recording)
  if (!process.env['CI'] && canInspectLater(test, recording)) return [replay, inspect]
  const { name } = test
  const { traceCluster, writeTraceReport } = await import('../../inspector/report.ts')
  const report = getResultPath(name, recording, 'html')
  try {
    const trace = traceCluster(cluster, recording.failure, recording.model)
    await writeTraceReport(report, name, {
      ...trace,
      script,
      caveats: listCaveats(verdict),
      machineCoverage: verdict.coverage.machines,
    })
  } catch (error) {
    return [replay, `  The report was not saved: ${describeWriteError(error)}`]
  }
  return [replay, `  Inspect: ${report}`]
}

function withMessage(error: Error, message: string): Error {
  const stack = error.stack?.replace(error.message, () => stripVTControlCharacters(message))
  // An assignment would throw for a frozen error or a DOMException, and the report would be lost.
  const target = Reflect.set(error, 'message', message) ? error : new Error(message)
  return Object.assign(target, { stack })
}
