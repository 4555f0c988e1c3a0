/**
 * The part of `orrery test` that tests loaded scenarios and models, one after another, and reports their verdicts.
 *
 * `checkScenarios` uses the simulator. It gives each scenario a search, which is a series of runs with different seeds
 * or faults, and the job runner may spread those runs over worker threads. `confirmScenarios` runs each scenario once
 * on a real cluster. Both print a result for each test, which begins with a line such as
 *
 *     PASS  rollout keeps two replicas available (20 runs, …)
 *
 * and end in `reportOutcomes`, which writes the JSON output and the reports, and sets the exit code.
 */

import { groupBy } from '#actor-model/base/collections'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { isShownOnPass } from '#runtime/cluster-state/queries/assumptions'
import { formatMachineCoverage } from '#runtime/testing/engine/coverage/machines'
import { runTaskAsync } from '#runtime/testing/engine/task'
import { addWarnings, createDiagnostic, type Diagnostic, judge, type Verdict } from '#runtime/testing/engine/verdict'
import { formatModelCoverage } from '#runtime/testing/graph/coverage'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'
import type { ModelTestCoverage } from '#runtime/testing/model/run-model'
import { listRunResults } from '#runtime/testing/model/running/path-results'
import { ONE_AT_A_TIME_NOTE } from '#runtime/testing/search/random-coverage'
import { driveSearch, getHarmKey, type SearchPacer } from '#runtime/testing/search/search'
import type { CheckScenarioOptions } from '#runtime/testing/search/seeds'
import { warnOfUnusedAcceptedFindings } from '#runtime/testing/search/systematic/accepted'
import { type FaultCoverage, formatFaultCoverage } from '#runtime/testing/search/systematic/coverage'
import { describeError, EXIT_CODES } from '../../common/errors.ts'
import type { ConfigFlag } from '../../input/config.ts'
import { writeRequestedReport } from '../../inspector/report.ts'
import {
  ASSUMED_SOFTWARE_LINE,
  applyStrictMode,
  formatAssumptionSummary,
  printWithAssumptions,
  type StrictModeFlag,
  TestNoteSelector,
} from '../../output/assumptions.ts'
import { STOP_SIGNALS } from '../../output/on-exit.ts'
import { pluralize, printErrorLine, printJson, printLine } from '../../output/terminal.ts'
import { TestScope, writeCombinedOutput } from '../../output/test-scope.ts'
import { driveModelJobs, toModelVerdictData } from '../../testing/jobs/model-jobs.ts'
import { type JobRunner, type RunnerFlags, withJobRunner } from '../../testing/jobs/runner.ts'
import type { RecordedJobResult, SearchJobs } from '../../testing/jobs/search-jobs.ts'
import { parseBudget, SearchTimer } from '../../testing/jobs/search-timer.ts'
import { createRealModelRunner } from '../../testing/real-cluster/run-model.ts'
import { runRealScenario } from '../../testing/real-cluster/run-scenario.ts'
import { RealClusterSession } from '../../testing/real-cluster/session.ts'
import {
  formatModelTestCoverage,
  getWarningLevels,
  type SearchSetup,
  withOmissions,
  withTestOptions,
} from '../../testing/runs/declared-tests.ts'
import { applyModelOverrides, getSearchKind, type ModelOverrides } from '../../testing/runs/model-overrides.ts'
import { replacePrivateTokens } from '../../testing/runs/private-recordings.ts'
import { runModelCode } from '../../testing/runs/recorded-model.ts'
import { readRecording } from '../../testing/runs/recording.ts'
import type { RunRecording, ScenarioSetup } from '../../testing/runs/recording-setup.ts'
import {
  filterReportedTest,
  type ReportedTest,
  type ReporterFlags,
  writeTestReports,
} from '../../testing/runs/reporters.ts'
import { createScenarioSetup } from '../../testing/runs/run-scenario.ts'
import type { TracedModelRun } from '../../testing/runs/trace-replay.ts'
import type { ScriptStep } from '../../testing/runs/types.ts'
import {
  combineExitCodes,
  formatAcceptedFileEntry,
  formatChecks,
  formatFaultCounts,
  formatRealCluster,
  formatReplayCommands,
  formatVerdict,
  formatVerdictLines,
  getExitCode,
} from '../../testing/runs/verdict.ts'
import { isLoadedModel, type LoadedModel, type LoadedScenario } from '../../testing/test-files/load.ts'
import { announceFailure } from './first-failure.ts'

export type ScenarioCheckFlags = RunnerFlags &
  StrictModeFlag &
  ReporterFlags & { readonly budget?: number | string | undefined; readonly verbose?: boolean | undefined }

/** One element of the JSON output. */
interface ScenarioOutcome extends Verdict {
  readonly scenario: string
  /** False after Ctrl-C, or an error that has ended this test. Failures are then not shrunk. */
  readonly complete: boolean
  readonly failures: readonly (Verdict['failures'][number] &
    Partial<ReturnType<SearchJobs['conclude']>['failures'][number]>)[]
  /** The replay token of the first failure, or else of an inconclusive run, or with `--report` of the first run. */
  readonly token?: string | undefined
  /** The calls of that run, if it was the only one. They are for `--report`, and are left out of the JSON output. */
  readonly script?: readonly ScriptStep[] | undefined
  /** The run that `--report` shows for a model without a cluster. It is left out of the JSON output too. */
  readonly modelRun?: TracedModelRun | undefined
}

/** Checks each scenario, prints the results and sets the exit code. */
export async function checkScenarios(
  scenarios: readonly LoadedScenario[],
  overrides: Partial<ResolvedClusterOptions>,
  strategy: SearchSetup,
  flags: ScenarioCheckFlags,
): Promise<void> {
  const outcomes: ScenarioOutcome[] = []
  const exitCodes: number[] = []
  const printOutcome = createOutcomePrinter(flags)
  const timer = new SearchTimer(parseBudget(flags.budget).timeMs)
  const startsThreadsOnDemand = scenarios.every(({ model }) => model !== undefined)
  const scopes = await withJobRunner({ ...flags, startsThreadsOnDemand }, (runner) =>
    runInOwnScopes(scenarios, async (scenario) => {
      const search = withTestOptions(strategy, scenario)
      const setup = createScenarioSetup(scenario, overrides, search)
      const searchesLeft = scenarios.length - outcomes.length
      timer.startSearch(scenario.name, searchesLeft, runner.threads)
      if (scenario.plannedCoverage !== undefined)
        printErrorLine(`${scenario.file}: the following paths cover ${formatModelCoverage(scenario.plannedCoverage)}`)
      const judgeError = createErrorJudge(scenario, scenarios)
      const found = scenario.model
        ? await judgeModel(runner, scenario, strategy, flags).catch((error: unknown) => judgeError(error, []))
        : await searchScenario({ runner, timer, judgeError }, scenario, setup, flags)
      // An accepted finding is known to be unused only once every search has ended.
      const isLastSystematic = searchesLeft === 1 && strategy.kind === 'systematic'
      const unmatched = isLastSystematic ? warnOfUnusedAcceptedFindings([...outcomes, found], strategy.options) : []
      const verdict = withOmissions(addWarnings(found, unmatched, getWarningLevels(scenario)), scenario)
      const outcome = applyStrictMode(verdict, flags)
      if (flags.json !== true) {
        printOutcome(scenario, outcome, toExitCode(outcome, runner), outcomes)
        if (hasSparedContainers(outcome, search)) printLine(SPARED_CONTAINERS_NOTE)
        // A user who has typed `--faults none` needs no reminder.
        if (strategy.options.faults !== 'none' && hasSparedUserCode(outcome, scenario, search))
          printLine(NO_FAULTS_NOTE)
      }
      outcomes.push(outcome)
      exitCodes.push(toExitCode(outcome, runner))
    }),
  )
  await reportOutcomes(scenarios, scopes, outcomes, exitCodes, flags)
}

/** Runs each scenario, and each path of each model, once on a real cluster. Prints the results and sets the exit code. */
export async function confirmScenarios(
  context: string,
  scenarios: readonly LoadedScenario[],
  overrides: Partial<ResolvedClusterOptions>,
  options: CheckScenarioOptions,
  flags: ScenarioCheckFlags,
): Promise<void> {
  // A listener, such as one of the user's application, cannot run while a wait blocks the thread. Without one, the signal
  // ends the process at once, and the connection still has the namespace deleted.
  for (const signal of STOP_SIGNALS) process.removeAllListeners(signal)
  const session = new RealClusterSession(context)
  const outcomes: ScenarioOutcome[] = []
  const scopes = await runInOwnScopes(scenarios, async (scenario) => {
    const search = withTestOptions({ kind: 'seeds', options }, scenario)
    const settings = { options: search.options, overrides }
    const confirmation = isLoadedModel(scenario)
      ? confirmModel(session, scenario, { ...options, warnings: flags.loadedConfig?.values.warnings })
      : runRealScenario(session, scenario, settings).then((run) => run.verdict)
    const verdict = await confirmation.catch((error: unknown) => createErrorJudge(scenario, scenarios)(error, []))
    const outcome = withOmissions({ scenario: scenario.name, complete: true, ...verdict }, scenario)
    if (flags.json !== true) for (const line of formatOutcome(outcome, getExitCode(outcome), [], flags)) printLine(line)
    outcomes.push(outcome)
  })
  await reportOutcomes(scenarios, scopes, outcomes, outcomes.map(getExitCode), flags)
}

async function runInOwnScopes(
  scenarios: readonly LoadedScenario[],
  test: (scenario: LoadedScenario) => Promise<void>,
): Promise<TestScope[]> {
  const scopes: TestScope[] = []
  for (const scenario of scenarios) {
    const scope = new TestScope()
    scopes.push(scope)
    await scope.run(() => test(scenario))
  }
  return scopes
}

const confirmModel = (
  session: RealClusterSession,
  { model, file }: LoadedModel,
  overrides: ModelOverrides,
): Promise<Verdict> =>
  runModelCode(file, async () => {
    const plan = planModelTest(applyModelOverrides(model, overrides))
    return toModelVerdictData(await createRealModelRunner(plan, session).judgeModel())
  })

async function judgeModel(
  runner: JobRunner,
  model: LoadedScenario,
  { kind, options }: SearchSetup,
  { report, loadedConfig }: ScenarioCheckFlags,
): Promise<ScenarioOutcome> {
  const warnings = loadedConfig?.values.warnings
  const overrides = { ...options, warnings, ...(kind === 'systematic' && { systematic: true }) }
  let hasAnnounced = false
  const batch = runner.open('model', overrides, model, (failure) => {
    if (!hasAnnounced) announceFailure(model.name, failure, loadedConfig)
    hasAnnounced = true
  })
  const job = { needsRun: report !== undefined, isParallel: runner.isParallel }
  const { verdict, results } = await runTaskAsync(driveModelJobs(batch, model.name, job))
  if (verdict !== undefined) return { scenario: model.name, complete: true, ...verdict }
  const finished = results.flatMap(listRunResults).map((result) => ({ result }))
  return { scenario: model.name, complete: false, ...judgeIncompleteSearch(finished, 'the test was interrupted') }
}

/** Makes the runs of one scenario, judges them together, and records one of them for a replay or a report. */
async function searchScenario(
  {
    runner,
    timer,
    judgeError,
  }: { readonly runner: JobRunner; readonly timer: SearchTimer; readonly judgeError: ErrorJudge },
  scenario: LoadedScenario,
  setup: ScenarioSetup,
  { report, loadedConfig }: ScenarioCheckFlags,
): Promise<ScenarioOutcome> {
  const { name } = scenario
  const batch = runner.open('search', setup, scenario)
  let results: readonly RecordedJobResult[] = []
  const finished: RecordedJobResult[] = []
  const pacer: SearchPacer = {
    notePlan: (jobs) => timer.notePlan(jobs),
    noteResult(result: ReturnType<SearchJobs['run']>) {
      timer.noteResult(result, result.durationMs)
      const { token } = result
      const [failure] = result.result.failures
      const isFirstFailure = token !== undefined && finished.every((each) => each.token === undefined)
      if (failure && isFirstFailure) announceFailure(name, { message: failure.message, token }, loadedConfig)
      finished.push(result)
    },
    isOver: () => timer.isOver(),
    getHints: () => timer.getHints(),
  }
  const search = async () => {
    results = await runTaskAsync(driveSearch<unknown, RunRecording>(batch, name, pacer))
    return runTaskAsync(batch.run('conclude', results, `${name}: judging the runs`))
  }
  let verdict: Awaited<ReturnType<typeof search>>
  try {
    verdict = await search()
  } catch (error) {
    return judgeError(error, finished)
  }
  if (verdict === undefined)
    return { scenario: name, complete: false, ...judgeIncompleteSearch(results, 'the test was interrupted') }
  // If no run has failed, the run to record is an inconclusive one, or else the first one if `--report` needs a run.
  const run =
    results.find(({ result }) => result.inconclusive.length > 0) ?? (report === undefined ? undefined : results[0])
  // Some reasons, such as a fault that never fires, are known only once all runs have been judged.
  const hasOwnReason = run?.result.inconclusive.length !== 0
  const shown = hasOwnReason ? run : { ...run, result: { ...run.result, inconclusive: verdict.inconclusive } }
  const token =
    verdict.failures[0]?.token ?? (shown && (await runTaskAsync(batch.run('record', shown, `${name}: recording`))))
  // If generated faults have fired, the token is that of a later run.
  const script = results.find(({ result }) => result.faults.length === 0)?.script
  const modelWarnings = scenario.finishPath?.(results.map(({ result }) => result)) ?? []
  const outcome: ScenarioOutcome = { scenario: name, complete: true, ...verdict, token, script }
  return addWarnings(outcome, modelWarnings, getWarningLevels(scenario))
}

/** Turns the error that has ended a test into its outcome, or throws the error to end the command. */
type ErrorJudge = (error: unknown, finished: readonly RecordedJobResult[]) => ScenarioOutcome

function createErrorJudge(scenario: LoadedScenario, scenarios: readonly LoadedScenario[]): ErrorJudge {
  return (error, finished) => {
    const { exitCode, message, isOfOneTest } = describeError(error)
    const isOneTestOfSeveral = isOfOneTest && scenarios.length > 1
    // Operator runs are slow, so the finished ones are still reported after an error such as a timeout.
    const hasOperatorResults =
      scenario.operatorCommand !== undefined && (finished.length > 0 || scenario !== scenarios[0])
    const mayContinue = exitCode !== EXIT_CODES.internal && (isOneTestOfSeveral || hasOperatorResults)
    if (!mayContinue) throw error
    return { scenario: scenario.name, complete: false, ...judgeIncompleteSearch(finished, message) }
  }
}

/** Returns the verdict of a search that ended early. Each failure has the faults and token of the first run that showed it. */
function judgeIncompleteSearch(
  results: readonly Pick<RecordedJobResult, 'result' | 'token'>[],
  message: string,
): Verdict {
  const runs = results.map(({ result, token }) => ({
    ...result,
    requirements: [],
    failures: result.failures.map((failure) => ({ ...failure, faults: result.faults, token })),
  }))
  const verdict = judge(runs, { inconclusive: [createDiagnostic({ kind: 'coverage', property: 'runs', message })] })
  const groups = groupBy(verdict.failures, (failure) => getHarmKey({ failures: [failure] }))
  return { ...verdict, failures: groups.map(([first]) => first) }
}

/** Omits the seeds of a run on a real cluster, because they would suggest that the run can be repeated. */
function toJsonOutcome({ script, modelRun, ...outcome }: ScenarioOutcome): object {
  if (outcome.realCluster === undefined) return outcome
  const omitSeeds = (diagnostics: readonly Diagnostic[]) => diagnostics.map(({ seed, ...diagnostic }) => diagnostic)
  const { failures, inconclusive, warnings } = outcome
  return {
    ...outcome,
    failures: omitSeeds(failures),
    inconclusive: omitSeeds(inconclusive),
    warnings: omitSeeds(warnings),
  }
}

/** Prints the JSON output, writes the report files and sets the exit code. */
async function reportOutcomes(
  scenarios: readonly LoadedScenario[],
  scopes: readonly TestScope[],
  outcomes: readonly ScenarioOutcome[],
  exitCodes: readonly number[],
  flags: ScenarioCheckFlags,
): Promise<void> {
  const getScope = (index: number) => scopes[index] as TestScope
  const exitCode = combineExitCodes(exitCodes)
  process.exitCode = exitCode
  const toJson = (outcome: ScenarioOutcome, i: number) =>
    getScope(i).run(() => getScope(i).filter(replacePrivateTokens(toJsonOutcome(outcome))))
  const json = flags.json === true ? await Promise.all(outcomes.map(toJson)) : undefined
  writeCombinedOutput(() => {
    if (json !== undefined) printJson(json)
    const tests = outcomes.map((outcome, i) => filterReportedTest(getScope(i), toReportedTest(outcome, flags)))
    writeTestReports('test', flags, tests)
  })
  const worst = exitCodes.indexOf(exitCode)
  const outcome = outcomes[worst] as ScenarioOutcome
  const { scenario, token, script, modelRun } = outcome
  const run = token === undefined ? modelRun : readRecording(token)
  if (run !== undefined)
    await getScope(worst).run(() => writeRequestedReport(flags, scenario, run, scenarios[worst]?.file, outcome, script))
  else if (flags.report !== undefined) printErrorLine(`${flags.report} was not written, because no run was recorded.`)
}

const SPARED_CONTAINERS_NOTE =
  '  Random crashes and pauses hit only the processes of Kubernetes. To hit your containers, use --faults pods.'

/** In a script, `crash` and `pause` also apply to pods, so a user who names them may expect that of random faults. */
function hasSparedContainers({ status, coverage }: Verdict, search: SearchSetup): boolean {
  const hasUserCode = coverage.hits !== undefined
  if (status !== 'passed' || search.kind !== 'seeds' || hasUserCode) return false
  const kinds = [search.options.faults].flat()
  return (kinds.includes('crash') || kinds.includes('pause')) && !kinds.includes('pods')
}

const NO_FAULTS_NOTE =
  '  No faults:     your code ran without faults, so this pass does not show that it survives any. To inject them, add --faults default.'

/** Whether a test with a controller, spawned machine or program of the user has passed without a fault search. */
function hasSparedUserCode({ ok, coverage }: Verdict, { model }: LoadedScenario, search: SearchSetup): boolean {
  const hasUserCode = coverage.hits !== undefined
  if (!ok || !hasUserCode || search.kind !== 'seeds') return false
  if (model === undefined) return search.options.faults === 'none'
  return (getSearchKind(applyModelOverrides(model, search.options)) ?? 'none') === 'none'
}

const toExitCode = (outcome: ScenarioOutcome, { isInterrupted }: JobRunner): number =>
  outcome.complete || !isInterrupted ? getExitCode(outcome) : EXIT_CODES.interrupted

/** Returns a function that prints the result of one test, and leaves out the notes that earlier tests have printed. */
function createOutcomePrinter(flags: ScenarioCheckFlags) {
  const noteSelector = new TestNoteSelector()
  const filesWithAssumedLine = new Set<string>()
  return (
    scenario: LoadedScenario,
    outcome: ScenarioOutcome,
    exitCode: number,
    earlier: readonly ScenarioOutcome[],
  ) => {
    const { assumptions, warnings } = flags.verbose ? outcome : noteSelector.select(outcome, scenario)
    const hasFailed = outcome.status === 'failed'
    const assumptionLines = [...formatAssumptionSummary(assumptions, { hasFailed, isVerbose: flags.verbose })]
    const hasUnlistedAssumptions = outcome.ok && !flags.verbose && !outcome.assumptions.every(isShownOnPass)
    if (hasUnlistedAssumptions && !filesWithAssumedLine.has(scenario.file)) {
      filesWithAssumedLine.add(scenario.file)
      assumptionLines.push(ASSUMED_SOFTWARE_LINE)
    }
    // An operator's default scenarios have no file. They share their first steps, so a finding is printed in full once.
    const related = scenario.file === '' ? earlier : []
    const lines = formatOutcome({ ...outcome, warnings }, exitCode, related, flags)
    printWithAssumptions(outcome, lines, assumptionLines)
  }
}

function formatCounts({ coverage, realCluster }: Verdict): string {
  const faultCounts = realCluster ? [] : formatFaultCounts(coverage)
  return `${pluralize(coverage.runs, 'run')}, ${formatChecks(coverage, ...faultCounts)}`
}

/** A pass with "37 of 37 fault points" would otherwise read as exhaustive. */
const FIRST_CALLS_NOTE =
  'Fault points:  only the first call from each place in your code got faults. To try every call, use --systematic.'

function formatCoverage({ ok, coverage }: Verdict): string[] {
  const machines = ok ? formatMachineCoverage(coverage) : []
  const notes: string[] = []
  if (ok && coverage.points?.tried) notes.push(FIRST_CALLS_NOTE)
  if (ok && coverage.randomFaults !== undefined) notes.push(ONE_AT_A_TIME_NOTE)
  notes.push(...machines)
  if ('paths' in coverage) return [...formatModelTestCoverage(coverage as ModelTestCoverage), ...notes]
  return 'singles' in coverage ? [...formatFaultCoverage(coverage as FaultCoverage).split('\n'), ...machines] : notes
}

function toReportedTest(outcome: ScenarioOutcome, { loadedConfig }: ConfigFlag): ReportedTest {
  const realCluster = formatRealCluster(outcome).map((line) => line.trim())
  const coverage = [...realCluster, ...formatCoverage(outcome)].join('\n')
  const test = {
    name: outcome.scenario,
    summary: formatCounts(outcome),
    ...(coverage !== '' && { coverage }),
    verdict: outcome,
  }
  if (outcome.realCluster !== undefined) return test
  return {
    ...test,
    formatReplay(failure?: ScenarioOutcome['failures'][number]) {
      const { token } = failure ?? outcome
      return token === undefined ? [] : formatReplayCommands(readRecording(token), loadedConfig)
    },
  }
}

const getFindingKey = (failure: ScenarioOutcome['failures'][number]): string =>
  getHarmKey({ failures: [failure] }) + formatAcceptedFileEntry(failure).join()

/** Formats the result of a scenario. Findings that were already printed for `related` scenarios get one line each. */
function formatOutcome(
  outcome: ScenarioOutcome,
  exitCode: number,
  related: readonly ScenarioOutcome[],
  flags: ScenarioCheckFlags,
): string[] {
  const { scenario } = outcome
  const conclusion = `${formatVerdict(exitCode)}  ${scenario} (${formatCounts(outcome)})`
  const findRecording = ({ token }: Pick<ScenarioOutcome, 'token'> = outcome) =>
    token === undefined ? undefined : readRecording(token)
  const shown = new Set(related.flatMap(({ failures }) => failures.map(getFindingKey)))
  const repeated = outcome.failures.filter((failure) => shown.has(getFindingKey(failure)))
  const failures = outcome.failures.filter((failure) => !repeated.includes(failure))
  return [
    ...formatVerdictLines(scenario, { ...outcome, failures }, conclusion, findRecording, flags),
    ...repeated.map(({ harms, message }) => `  As above:      ${harms?.[0]?.message ?? message}`),
    ...formatCoverage(outcome).map((line) => `  ${line}`),
  ]
}
