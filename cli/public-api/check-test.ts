/**
 * The manifest check as test cases, for any test framework.
 *
 * The selected cases share one deployment and one report, so the first of them runs the experiments of all. Only then is
 * it known which findings have the same cause, and which are errors.
 */
import { setImmediate } from 'node:timers/promises'
import { UsageError } from '#actor-model/options/usage-error'
import type { ExperimentName } from '#runtime/cluster/config/check-settings'
import { InvalidManifestError } from '#runtime/cluster/install/invalid-manifest-error'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { SecretRedactor } from '#runtime/inspection/redaction/redact'
import { hasFailedToStart } from '#runtime/manifest-check/baseline/compare'
import { findExperimentEntry } from '#runtime/manifest-check/experiments/index'
import { isUpdateRequested } from '../check/baseline/file.ts'
import { isGitHubActions, toAnnotations } from '../check/suite/annotations.ts'
import {
  formatClosingLines,
  formatErrorSuppressions,
  formatProblem,
  formatProblemCounts,
  formatWaysOut,
  getCaseName,
  NOT_STARTED_LINE,
  type ReportStyle,
} from '../check/suite/format.ts'
import { byLabel, listProblems, type Problem, toRefusalProblems } from '../check/suite/problems.ts'
import { listOmissibleObjects, mayBeNeededToStart, omitConsequences } from '../check/suite/remainder.ts'
import { listSuiteExperiments, type RefusedRun, runSuite, type SuiteRun } from '../check/suite/run.ts'
import { listSingleNodeOmissions, SINGLE_NODE_NOTE, SINGLE_NODE_REASON } from '../check/suite/single-node.ts'
import { listLastingProblems, prepareUpgrade, testUpgrade, type UpgradeResult } from '../check/suite/upgrade/case.ts'
import { formatUpgradeLines } from '../check/suite/upgrade/format.ts'
import { CONFIG_ORIGIN, type ConfigOrigin } from '../input/config.ts'
import { isVerboseRequested } from '../output/assumptions.ts'
import { filterText, withRedactor } from '../output/filter.ts'
import { filterError } from '../output/filter-error.ts'
import { printAnnotation, printErrorLine } from '../output/terminal.ts'
import { keepUserFrames } from './user-frames.ts'

export const CHECK_SUITE_NAME = 'manifest check'

type CaseOutcome =
  | { readonly status: 'passed' }
  | { readonly status: 'skipped'; readonly reason: string }
  /** The first case that fails has the whole report in its error. A later one has only its own problems. */
  | {
      readonly status: 'failed'
      readonly error: Error
      /** The problems that are reported here for the first time. */
      readonly problems: readonly Problem[]
      readonly first?: { readonly name: string; readonly error: Error }
    }

interface CaseOptions {
  /** Stands for this run of the test file. */
  readonly testFile: object
  /** The names of the other cases that are known to follow. */
  readonly selected?: readonly string[]
  readonly isUpdate?: boolean
}

export interface CheckCase {
  readonly name: string
  run(options: CaseOptions): Promise<CaseOutcome>
}

/** For each test file, which call of `checkTest` uses the baseline of each config file. */
const baselineUsers = new WeakMap<object, Map<string, object>>()

/** @throws {UsageError} When another call uses the baseline. Each would replace and accept the results of the other. */
function claimBaseline(testFile: object, configFile: string, user: object): void {
  const users = baselineUsers.getOrInsertComputed(testFile, () => new Map<string, object>())
  if ((users.get(configFile) ?? user) !== user)
    throw new UsageError(
      `checkTest is called twice for ${configFile}, which has only one baseline. Give each version of your application a folder with its own config file.`,
    )
  users.set(configFile, user)
}

/** The error has no stack frames, because they would all lie in this package. */
function createCheckError(lines: readonly string[]): Error {
  const error = new Error(filterText(lines.join('\n')))
  return Object.assign(error, { stack: `Error: ${error.message}` })
}

const NOT_STARTED = { status: 'skipped', reason: 'the application does not start' } as const

const formatProblems = (problems: readonly Problem[], style: ReportStyle): string[] => [
  `The manifest check found ${formatProblemCounts(problems)}.`,
  '',
  ...problems.flatMap((problem) => formatProblem(problem, style)),
  '',
]

/** Nothing runs until the refusals are corrected, so the report offers a way to suppress only the upgrade's errors. */
function judgeRefusal(
  run: RefusedRun,
  experiments: readonly ExperimentName[],
  lasting: readonly Problem[],
  style: ReportStyle,
): CaseOutcome[] {
  const problems = [...toRefusalProblems(run), ...lasting]
  const error = createCheckError([
    ...formatProblems(problems, style),
    ...formatErrorSuppressions(lasting, run.origin),
    NOT_STARTED_LINE,
  ])
  return experiments.map((_, i) => (i === 0 ? { status: 'failed', error, problems } : NOT_STARTED))
}

/** A case that has tested nothing is skipped, so that it does not look like a pass. */
function judgeQuietCase({ results, settings }: SuiteRun, experiment: ExperimentName): CaseOutcome {
  if (hasFailedToStart(results, settings)) return NOT_STARTED
  const runs = results.filter(({ job }) => job.experiment === experiment)
  if (runs.some(({ workloads }) => workloads.length > 0)) return { status: 'passed' }
  const needs = findExperimentEntry(settings, experiment)?.needs
  return { status: 'skipped', reason: runs.length === 0 ? `it needs ${needs}` : 'it could test no workload' }
}

/** @param upgrade Undefined if that case was not selected. */
function judgeCases(run: SuiteRun, upgrade: UpgradeResult | undefined, style: ReportStyle): CaseOutcome[] {
  const { experiments } = run
  const problems = [...(upgrade?.problems ?? []), ...listProblems(run)].sort(byLabel)
  const format = (listed: readonly Problem[]): string[] => [
    ...formatProblems(listed, style),
    ...formatWaysOut(listed, run, style),
  ]
  const closingLines = [
    ...formatUpgradeLines(upgrade, run, style),
    ...formatClosingLines(run, style, problems.length > 0),
  ]
  // A reporter may hide the console output of a test that has passed.
  if (problems.length === 0) printErrorLine(closingLines.join('\n'))
  // A problem of no selected case, such as a failed start in a filtered run, belongs to the first one.
  const listCases = ({ subjects }: Problem): readonly ExperimentName[] => {
    const own = experiments.filter((name) => subjects.some((subject) => subject.experiments.includes(name)))
    return own.length > 0 ? own : experiments.slice(0, 1)
  }
  let first: { name: string; error: Error } | undefined
  return experiments.map((experiment): CaseOutcome => {
    const own = problems.filter((problem) => listCases(problem).includes(experiment))
    if (own.length === 0 && experiment === 'upgrade' && upgrade !== undefined)
      return upgrade.skipReason === undefined ? { status: 'passed' } : { status: 'skipped', reason: upgrade.skipReason }
    if (own.length === 0) return judgeQuietCase(run, experiment)
    if (first !== undefined) return { status: 'failed', error: createCheckError(format(own)), problems: [], first }
    first = { name: getCaseName(experiment), error: createCheckError([...format(problems), ...closingLines]) }
    return { status: 'failed', error: first.error, problems }
  })
}

function listBlockingProblems(run: SuiteRun | RefusedRun): Problem[] {
  if ('refusals' in run) return toRefusalProblems(run)
  return hasFailedToStart(run.results, run.settings) ? listProblems(run) : []
}

/** Returns undefined if the other objects cannot be checked either, as when there are none. */
async function runRemainder(
  app: ClusterOptions,
  origin: ConfigOrigin,
  experiments: readonly ExperimentName[],
  omitted: readonly string[],
): Promise<SuiteRun | undefined> {
  try {
    const run = await runSuite(app, origin, experiments, false, { omitted })
    if ('refusals' in run) return undefined
    if (hasFailedToStart(run.results, run.settings)) return omitted.some(mayBeNeededToStart) ? undefined : run
    return run.report.coverage.workloads > 0 ? run : undefined
  } catch (error) {
    if (error instanceof UsageError || error instanceof InvalidManifestError) return undefined
    throw error
  }
}

/**
 * Reports a failed installation together with the problems of the other objects. Nothing passes, because the check has
 * not seen the whole application.
 */
function judgeRemainder(
  blocking: readonly Problem[],
  run: SuiteRun,
  lasting: readonly Problem[],
  style: ReportStyle,
): CaseOutcome[] {
  const omitted = listOmissibleObjects(blocking)
  const errors = blocking
    .filter(({ label }) => label === 'ERROR')
    .filter(({ subjects }) => subjects.some(({ object }) => omitted.includes(object)))
  // A team may have to live with a hook that fails only in the simulator.
  const suppressible = [...errors.filter(({ cause }) => cause === 'hook-failed'), ...lasting]
  const problems = [...errors, ...lasting, ...omitConsequences(listProblems(run), errors)]
  const scope = hasFailedToStart(run.results, run.settings) ? 'does not start either' : 'was checked'
  const error = createCheckError([
    ...formatProblems(problems, style),
    ...formatErrorSuppressions(suppressible, run.origin),
    `The application cannot be installed, so nothing can be accepted yet. The rest ${scope} without ${omitted.join(', ')}.`,
  ])
  const partial: CaseOutcome = { status: 'skipped', reason: 'it has run on only a part of the application' }
  return run.experiments.map((_, i) => (i === 0 ? { status: 'failed', error, problems } : partial))
}

/**
 * Returns a case for each experiment.
 *
 * @param updateCommands How a user of the test runner updates the baseline, with and without `npm test`.
 * @throws {UsageError} When `app` does not come from `loadConfig`.
 */
export function createCheckCases(
  app: ClusterOptions,
  updateCommands: Readonly<Record<'npm' | 'direct', string>>,
): CheckCase[] {
  const origin: ConfigOrigin | undefined = Reflect.get(app, CONFIG_ORIGIN)?.()
  if (origin === undefined)
    throw new UsageError(
      'checkTest(app): app must come from loadConfig, as in checkTest(await loadConfig(import.meta.dirname)). To change it, write { ...app, nodes: 5 }.',
    )
  const updateCommand = updateCommands[process.env['npm_lifecycle_event'] === 'test' ? 'npm' : 'direct']
  const listed = listSuiteExperiments(origin)
  const leftOut = listSingleNodeOmissions(app, origin)
  const all = listed.filter((name) => !leftOut.includes(name))
  const waiting = new Set<ExperimentName>()
  const outcomes = new Map<ExperimentName, CaseOutcome | undefined>()
  let queue = Promise.resolve()

  const getStyle = (): ReportStyle => ({ updateCommand, isVerbose: isVerboseRequested() })
  const annotate = (problems: readonly Problem[]): void => {
    if (!isGitHubActions()) return
    for (const each of problems.flatMap((problem) => toAnnotations(problem, origin, getStyle()))) printAnnotation(each)
  }
  const judge = async (experiments: readonly ExperimentName[], isUpdate: boolean): Promise<CaseOutcome[]> => {
    try {
      // The baseline needs the base too, so every selection of cases loads it.
      const prepared = all.includes('upgrade') ? await prepareUpgrade(app, origin) : undefined
      const run = await runSuite(app, origin, experiments, isUpdate, { change: prepared?.change })
      const style = getStyle()
      const blocking = listBlockingProblems(run)
      const omitted = listOmissibleObjects(blocking)
      const rest = omitted.length > 0 ? await runRemainder(app, origin, experiments, omitted) : undefined
      const selected = experiments.includes('upgrade') ? prepared : undefined
      const lasting = selected && blocking.length > 0 ? await listLastingProblems(selected, run) : []
      if (rest !== undefined) return judgeRemainder(blocking, rest, lasting, style)
      if ('refusals' in run) return judgeRefusal(run, experiments, lasting, style)
      if (hasFailedToStart(run.results, run.settings))
        return judgeCases(run, { problems: lasting, warnings: [], notes: [], skipReason: NOT_STARTED.reason }, style)
      const upgrade = selected && (await testUpgrade(selected, run))
      // These warnings fail no case, and nobody reads the log of a job that has passed.
      annotate(upgrade?.warnings ?? [])
      return judgeCases(run, upgrade, style)
    } catch (thrown) {
      const error = filterError(keepUserFrames(thrown instanceof Error ? thrown : new Error(String(thrown))))
      return experiments.map((_, i) =>
        i === 0 ? { status: 'failed', error, problems: [] } : { status: 'skipped', reason: 'the check could not run' },
      )
    }
  }
  const runWaiting = async (isUpdate: boolean): Promise<void> => {
    // This lets the other cases join, if the runner starts them concurrently.
    await setImmediate()
    const experiments = all.filter((name) => waiting.has(name) && !outcomes.has(name))
    if (experiments.length === 0) return
    const redactor = new SecretRedactor()
    const judged = await withRedactor(redactor, () => judge(experiments, isUpdate))
    const problems = judged.flatMap((outcome) => (outcome.status === 'failed' ? outcome.problems : []))
    withRedactor(redactor, () => annotate(problems))
    for (const [i, name] of experiments.entries()) outcomes.set(name, judged[i])
  }
  return listed.map((experiment) => ({
    name: getCaseName(experiment),
    async run({ testFile, selected = [], isUpdate = false }) {
      claimBaseline(testFile, origin.config.file, outcomes)
      // A reporter may hide the reason of a skipped test.
      if (experiment === leftOut[0]) printErrorLine(SINGLE_NODE_NOTE)
      if (leftOut.includes(experiment)) return { status: 'skipped', reason: SINGLE_NODE_REASON }
      for (const name of all) if (name === experiment || selected.includes(getCaseName(name))) waiting.add(name)
      queue = queue.then(() => runWaiting(isUpdate || isUpdateRequested()))
      await queue
      return outcomes.get(experiment) as CaseOutcome
    },
  }))
}
