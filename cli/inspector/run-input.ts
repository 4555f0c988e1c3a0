/** Interprets the paths given to `inspect` and `draw`: manifests, a scenario, or a recording. */

import { statSync } from 'node:fs'
import { createCluster } from '#cluster/create'
import type { ClusterOptions } from '#cluster-core/options/options'
import { listNoteCaptions } from '#inspection/notes'
import type { ClusterTrace } from '#inspection/trace'
import { formatVirtualTime } from '#runtime/options/duration'
import { judge, type RunResult } from '#testing/engine/verdict'
import { InvalidInputError } from '../errors.ts'
import { type Config, type ConfigFlag, getConfiguredProfile, withConfig } from '../input/config.ts'
import { type InputFlags, readTextFile } from '../input/manifests.ts'
import { requireRecordedPrograms } from '../input/programs.ts'
import { printErrorLine } from '../output/terminal.ts'
import { selectFirstScenario, withOmissions } from '../test/declared-tests.ts'
import { loadInputFiles } from '../test/load.ts'
import { readRecording } from '../test/recording.ts'
import { listProgramsFromFlags, type RunRecording, toRecordedFailure } from '../test/recording-setup.ts'
import { createScenarioSetup, ScenarioRunner } from '../test/run-scenario.ts'
import { runReadinessTest } from '../until.ts'
import type { ReportTrace } from './protocol.ts'
import { listScriptSteps, replayRecordingToTrace, type TestOutcome } from './report.ts'

export const isModulePath = (path: string): boolean => /\.[cm]?[jt]s$/.test(path)

/** Recognizes a replay token, or a file with a token or a recording, even a damaged one. */
export function isRecordingArgument(argument: string): boolean {
  const isToken = (text: string) => /^orrery\d\./.test(text.trim())
  if (isToken(argument)) return true
  if (!statSync(argument, { throwIfNoEntry: false })?.isFile()) return false
  const text = readTextFile(argument)
  return isToken(text) || /^\s*\{\s*"version"/.test(text)
}

export function warnAboutUnmatchedNotes(trace: ClusterTrace): void {
  for (const { text, missingTarget } of listNoteCaptions(trace))
    if (missingTarget) printErrorLine(`Nothing after the note "${text}" matches ${JSON.stringify(missingTarget)}.`)
}

/** Warns if a scenario failed or could not be judged. A scenario that merely checks nothing gives no warning. */
export function warnAboutFailedScenario(name: string, { failures, inconclusive }: RunResult): void {
  const diagnostic = failures[0] ?? inconclusive[0]
  if (diagnostic === undefined) return
  const outcome = failures.length > 0 ? 'failed' : 'was inconclusive'
  const time = formatVirtualTime(diagnostic.atMs)
  printErrorLine(`warning: the scenario "${name}" ${outcome} at ${time}, so the run may be incomplete`)
  for (const message of toRecordedFailure(name, diagnostic).messages) printErrorLine(`  ${message}`)
}

export interface RecordedInput extends Pick<ReportTrace, 'script'> {
  readonly recording: RunRecording
  readonly scenarioFile?: string | undefined
  readonly config?: Config | undefined
  readonly outcome?: TestOutcome
}

/** Runs the input to its end and returns the trace. */
export async function runInputAndRecordTrace(...input: Parameters<typeof recordInput>): Promise<ReportTrace> {
  const { recording, scenarioFile, config, outcome, script } = await recordInput(...input)
  return { ...(await replayRecordingToTrace(recording, scenarioFile, outcome, config)), script }
}

/**
 * Runs the input to its end, unless it is a recording already.
 *
 * @param report.hasScript Whether to list a scenario's calls too.
 * @param report.warnsAboutFailure Whether to print a scenario's failure on standard error.
 */
export async function recordInput(
  paths: readonly string[],
  options: Partial<ClusterOptions>,
  flags: InputFlags & ConfigFlag = {},
  { hasScript = false, warnsAboutFailure = false } = {},
): Promise<RecordedInput> {
  const [first = '', scenarioFile] = paths
  const config = flags.loadedConfig
  if (isRecordingArgument(first)) {
    // `images` comes from `--program`, which supplies the code that a recording lacks.
    if (Object.keys(options).some((name) => name !== 'images') || !paths.slice(1).every(isModulePath))
      throw new InvalidInputError(
        'a recording has its own cluster options and manifests; add only its scenario file, if it needs one',
      )
    const recording = readRecording(first)
    requireRecordedPrograms(listProgramsFromFlags(recording))
    const script = hasScript ? await listScriptSteps(recording, scenarioFile, config) : undefined
    return { recording, scenarioFile, config, script }
  }
  const { scenarios, ...input } = await loadInputFiles(paths, getConfiguredProfile(withConfig(options, config)), flags)
  const scenario = selectFirstScenario(scenarios)
  if (scenario !== undefined) {
    const runner = new ScenarioRunner(scenario, createScenarioSetup(scenario, options, { kind: 'once' }))
    const { result, cluster, script } = hasScript
      ? runner.withScript(() => runner.run())
      : { ...runner.run(), script: undefined }
    if (warnsAboutFailure) warnAboutFailedScenario(scenario.name, result)
    const verdict = judge([result], { isSample: true })
    const { failures, inconclusive } = verdict
    const { status } = withOmissions(verdict, scenario)
    const recording = runner.record(
      cluster.recording,
      undefined,
      failures[0] ?? (hasScript ? inconclusive[0] : result.inconclusive[0]),
    )
    return { recording, scenarioFile: scenario.file, config, outcome: { name: scenario.name, status }, script }
  }
  const cluster = createCluster(withConfig(options, config))
  runReadinessTest(cluster, input, {})
  return { recording: cluster.recording }
}
