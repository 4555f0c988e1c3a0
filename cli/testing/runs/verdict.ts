/** How every command and the vitest integration show a verdict, and the exit code that it leads to. */

import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Document, visit } from 'yaml'
import { groupBy } from '#actor-model/base/collections'
import { formatRoundedDuration, formatSimulatedTime } from '#actor-model/options/duration'
import { type Config, needsConfigCode } from '#on-demand/cli/input/config'
import { saveReplayArgument } from '#on-demand/cli/testing/runs/private-recordings'
import {
  isScenarioReference,
  listProgramsFromFlags,
  type RunRecording,
} from '#on-demand/cli/testing/runs/recording-setup'
import { describeFault, type Fault } from '#on-demand/runtime/faults/kinds'
import { isBuiltInExperiment } from '#runtime/cluster/config/check-settings'
import { addLabel } from '#runtime/cluster-state/queries/label'
import { formatCauses, formatFaults } from '#runtime/inspection/explanations/format'
import {
  adviseOnDifferences,
  type Coverage,
  type Diagnostic,
  formatLookAhead,
  formatMessage,
  type Harm,
  type Verdict,
} from '#runtime/testing/engine/verdict'
import { formatPointCoverage } from '#runtime/testing/search/budget'
import type { Counterexample } from '#runtime/testing/search/search'
import { toRelativePath } from '../../common/confine.ts'
import { EXIT_CODES, INTERNAL_ERROR_ADVICE } from '../../common/errors.ts'
import { toProgramFlags } from '../../input/programs.ts'
import { quoteForShell } from '../../output/shell.ts'
import { colorize, pluralize } from '../../output/terminal.ts'
import { toRecordedFailure } from './recorded-failure.ts'

export function getExitCode({ status, failures }: Verdict): number {
  if (failures.some(({ kind }) => kind === 'internal')) return EXIT_CODES.internal
  return { passed: EXIT_CODES.success, failed: EXIT_CODES.checkFailed, inconclusive: EXIT_CODES.invalidInput }[status]
}

const EXIT_CODES_WORST_FIRST = [
  EXIT_CODES.interrupted,
  EXIT_CODES.internal,
  EXIT_CODES.checkFailed,
  EXIT_CODES.invalidInput,
]

/** The exit code of several tests. A failure outranks an inconclusive verdict. */
export const combineExitCodes = (exitCodes: readonly number[]): number =>
  EXIT_CODES_WORST_FIRST.find((code) => exitCodes.includes(code)) ?? EXIT_CODES.success

export function formatVerdict(exitCode: number): string {
  if (exitCode === EXIT_CODES.interrupted) return colorize('yellow', 'INCOMPLETE')
  if (exitCode === EXIT_CODES.invalidInput) return colorize('yellow', 'INCONCLUSIVE')
  return exitCode === EXIT_CODES.success ? colorize('green', 'PASS') : colorize('red', 'FAIL')
}

/**
 * Names what was checked and for how long, such as `2 conditions, waits; checked until 2m00.000s; nothing more is scheduled`.
 *
 * @param counts Further items of the list, such as `3 injected faults`.
 */
export function formatChecks(coverage: Coverage, ...counts: readonly string[]): string {
  const { conditions, checks } = coverage
  const checked = [...(conditions > 0 ? [pluralize(conditions, 'condition')] : []), ...checks].join(', ') || 'no checks'
  return [[checked, ...counts].join(', '), ...formatLookAhead(coverage)].join('; ')
}

/** Returns items of a summary, such as `9 injected faults` and `5 hit your code`. */
export function formatFaultCounts({ faults, hits, points }: Coverage): string[] {
  const counts: string[] = []
  if (points !== undefined) counts.push(formatPointCoverage(points))
  if (points?.unfired) counts.push(`${points.unfired} did not fire`)
  counts.push(pluralize(faults, 'injected fault'))
  if (hits !== undefined && faults > 0) counts.push(`${hits} hit your code`)
  return counts
}

/** Names the real cluster of a test, the time spent there and what was ignored. Returns no lines for a simulation. */
export function formatRealCluster({ realCluster }: Pick<Verdict, 'realCluster'>): string[] {
  if (realCluster === undefined) return []
  const { context, version, watchedMs, ignored } = realCluster
  if (version === null) return [`  Real cluster:  the test did not run on the context ${context}`]
  return [
    `  Real cluster:  context ${context}, Kubernetes ${version}, watched for ${formatRoundedDuration(watchedMs)}`,
    `  Ignored:       ${ignored.join(', ')}`,
  ]
}

const indent = (text: string): string => text.trimEnd().replace(/^(?=.)/gm, '  ')

/**
 * How a user names the file of accepted findings: with a flag of `orrery test`, with an option of `operatorTest`, or not
 * at all, as in a `scenarioTest` under a test runner.
 */
export type AcceptedFile = 'flag' | 'option' | 'none'

/** Formats a failure: its message, time, explanation and recent faults, and the minimal set of faults that reproduces it. */
export function formatFailure(
  name: string,
  failure: Diagnostic & Partial<Counterexample>,
  { realCluster, acceptedFile }: Pick<Verdict, 'realCluster'> & { readonly acceptedFile?: AcceptedFile } = {},
): string[] {
  const { seed, atMs, kind, explanation, programActivity = [], faults = [], exposedBy = [] } = failure
  const origin = realCluster ? `context ${realCluster.context}` : `seed ${seed}`
  const heading = formatHowFailureWasFound(failure)
  return [
    `${colorize('red', 'FAIL')}  ${name} (${origin}, at ${formatSimulatedTime(atMs)})`,
    ...toRecordedFailure(name, failure).messages.map(indent),
    ...(explanation === undefined ? [] : formatCauses(explanation).split('\n').map(indent)),
    ...addLabel('Earlier', failure.earlierOutages ?? []).map(indent),
    ...formatFaults(failure.recentFaults ?? [], faults.map(describeFault)).map(indent),
    ...programActivity.map(indent),
    ...(kind === 'internal' ? [indent(INTERNAL_ERROR_ADVICE)] : []),
    ...heading,
    ...faults.map(heading.length > 0 ? formatListedFault : formatLabelledFault),
    ...(exposedBy.length > 0 ? [`  Exposed by: ${exposedBy.join(', ')}`] : []),
    ...formatAcceptedFileEntry(failure, acceptedFile),
    ...(acceptedFile === 'none' ? adviseOnDifferences(failure).map(indent) : []),
  ]
}

/** Formats the YAML that the user can add to the `--accepted` file to mark this failure as known. */
export const formatAcceptedFileEntry = (
  { harms = [], exposedBy = [] }: Partial<Counterexample>,
  file: AcceptedFile = 'flag',
): string[] => (exposedBy.length === 0 ? [] : formatAcceptedEntries(harms, file, exposedBy))

function formatAcceptedEntries(harms: readonly Harm[], file: AcceptedFile, exposedBy?: readonly string[]): string[] {
  if (harms.length === 0 || file === 'none') return []
  const entries = groupBy(harms, ({ property, object }) => `${property} ${object}`).map((group) => {
    const [{ property, object }] = group
    const differences = [...new Set(group.flatMap(({ difference }) => difference ?? []))]
    // An entry without differences is limited to the faults that exposed it, so that it does not hide other bugs.
    const selector = differences.length > 0 ? { differences } : { faults: exposedBy && [...exposedBy] }
    return { property, object: object ?? undefined, ...selector, reason: '' }
  })
  const document = new Document(entries)
  visit(document, {
    Seq(key, list) {
      list.flow = key === 'value'
    },
  })
  const yaml = document.toString({ lineWidth: 0, flowCollectionPadding: false })
  const setting = file === 'flag' ? '--accepted' : 'the option `accepted`'
  return [`  To accept it, add this with a reason to the file of ${setting}:`, ...indent(indent(yaml)).split('\n')]
}

function formatHowFailureWasFound({
  faults = [],
  originalFaultCount = 0,
  runs = 1,
  recurrence,
}: Partial<Counterexample>): string[] {
  if (recurrence !== undefined)
    return [
      `  Found in ${pluralize(runs, 'run')}; failed again in ${recurrence.failed} of ${recurrence.repeats} repeats${faults.length > 0 ? ' of' : ''}`,
    ]
  if (originalFaultCount === 0) return []
  if (faults.length === 0)
    return [`  ${runs > 1 ? `Found in ${runs} runs; the` : 'The'} test also fails without the random faults`]
  const origin = runs > 1 ? `Found in ${runs} runs; reduced` : 'Reduced'
  return [`  ${origin} to ${faults.length} of ${pluralize(originalFaultCount, 'fault')}`]
}

/** Without a heading, as in the failure of a model, a bare fault would seem to belong to the section above it. */
function formatLabelledFault(fault: Fault): string {
  const time = typeof fault.start === 'number' ? ` (at ${formatSimulatedTime(fault.start)})` : ''
  return `  Fault: ${describeFault(fault)}${time}`
}

const formatListedFault = (fault: Fault): string =>
  `  ${(typeof fault.start === 'number' ? formatSimulatedTime(fault.start) : '').padStart(10)}  ${describeFault(fault)}`

/** The reasons why something was not checked, which decide the verdict and so come first, and the warnings. */
export function formatWarningsAndUnchecked(
  { warnings, inconclusive }: Pick<Verdict, 'warnings' | 'inconclusive'>,
  acceptedFile: AcceptedFile = 'flag',
): string[] {
  const format = (label: string) => (diagnostic: Diagnostic) => [
    `${colorize('yellow', label)}  ${formatMessage(diagnostic)}`,
    ...diagnostic.details.map(indent),
    ...formatAcceptedEntries(diagnostic.harms ?? [], acceptedFile),
  ]
  return [...inconclusive.flatMap(format('NOT CHECKED')), ...warnings.flatMap(format('WARN'))]
}

/**
 * Formats a test's failures with their replay commands, its warnings, and the closing line `conclusion`.
 *
 * @param findRecording Returns the recording of a failure. Without an argument, returns that of the inconclusive run.
 * @param flags With `--report`, the line that names that file takes the place of `orrery inspect`.
 */
export function formatVerdictLines<F extends Diagnostic>(
  name: string,
  verdict: Omit<Verdict, 'failures'> & { readonly failures: readonly F[] },
  conclusion: string | undefined,
  findRecording: (failure?: F) => RunRecording | undefined = () => undefined,
  flags: { readonly loadedConfig?: Config | undefined; readonly report?: string | undefined } = {},
): string[] {
  const { status, failures } = verdict
  const formatReplay = (failure?: F): string[] => {
    const recording = findRecording(failure)
    if (recording === undefined) return []
    const [replay, inspect] = formatReplayCommands(recording, flags.loadedConfig)
    return flags.report === undefined ? [replay, inspect] : [replay]
  }
  return [
    ...failures.flatMap((failure) => [...formatFailure(name, failure, verdict), ...formatReplay(failure)]),
    ...formatWarningsAndUnchecked(verdict),
    ...(conclusion === undefined ? [] : [conclusion]),
    ...formatRealCluster(verdict),
    ...(status !== 'inconclusive' || failures.length > 0 ? [] : formatReplay()),
  ]
}

/** A project's own installation is not on the PATH. Without one, `npx` would look for `orrery` in the registry. */
function getProgramName(folder = process.cwd()): string {
  if (existsSync(join(folder, 'node_modules/.bin/orrery'))) return 'npx orrery'
  return dirname(folder) === folder ? 'orrery' : getProgramName(dirname(folder))
}

/** Saves the recording, and returns the lines with the commands that replay and inspect it. */
export function formatReplayCommands(recording: RunRecording, config?: Config): [replay: string, inspect: string] {
  const replayArguments = saveRecording(recording, config)
  return [
    `  Replay:  ${toReplayCommand(replayArguments, recording)}`,
    `  Inspect: ${getProgramName()} inspect ${replayArguments}`,
  ]
}

/** Saves the recording, and returns the command that replays it. */
export const saveReplayCommand = (recording: RunRecording, config: Config | undefined): string =>
  toReplayCommand(saveRecording(recording, config), recording)

const toReplayCommand = (replayArguments: string, { test }: RunRecording): string =>
  [getProgramName(), 'replay', replayArguments, ...formatOperatorFlag(test)].join(' ')

/** Saves the recording and returns the arguments for `orrery replay` and `orrery inspect`. */
export function saveRecording(recording: RunRecording, config: Config | undefined): string {
  const { setting, test } = recording
  const source = saveReplayArgument(recording)
  const isCustomExperiment = test?.kind === 'experiment' && !isBuiltInExperiment(test.job.experiment)
  const needsConfig = isCustomExperiment || needsConfigCode(isScenarioReference(setting) ? setting.options : setting)
  const configFlag = needsConfig && config?.file !== undefined ? ['--config', toRelativePath(config.file)] : []
  const programFlags = toProgramFlags(listProgramsFromFlags(recording)).flat()
  return [source, ...listTestFile(test), ...configFlag, ...programFlags].map(quoteForShell).join(' ')
}

const listTestFile = (test: RunRecording['test']): string[] =>
  test && 'file' in test && test.file !== '' ? [test.file] : []

const formatOperatorFlag = (test: RunRecording['test']): string[] =>
  test?.kind === 'scenario' && test.operatorCommand !== undefined
    ? ['--operator', quoteForShell(test.operatorCommand)]
    : []

/** Returns the test file and the `--operator` flag, which `orrery replay` needs to run a recorded test again. */
export const formatTestFileAndOperatorArguments = (test: RunRecording['test']): string[] => [
  ...listTestFile(test).map(quoteForShell),
  ...formatOperatorFlag(test),
]
