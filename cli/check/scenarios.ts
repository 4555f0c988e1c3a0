/** `orrery check` on scenarios: runs the jobs of a search on the workers, and reports its verdict. */
import type { ClusterOptions } from '#cluster/options/options'
import { describeFault } from '#faults/kinds'
import { createDiagnostic, judge, type Verdict } from '#testing/engine/verdict'
import { hasFailed, type SearchJob, type SearchJobResult } from '#testing/search/search'
import { type FaultCoverage, formatFaultCoverage } from '#testing/search/systematic/coverage'
import { describeError, EXIT_CODES } from '../errors.ts'
import type { LoadedScenario } from '../input/load.ts'
import { readRecording } from '../input/recording.ts'
import type { ScenarioSetup } from '../input/recording-setup.ts'
import { createScenarioSetup } from '../input/run-scenario.ts'
import { writeRequestedReport } from '../inspector/report.ts'
import { type JobRunner, type RunnerFlags, withJobRunner } from '../jobs/runner.ts'
import { applyStrictMode, printSimulatorAssumptions, type StrictModeFlag } from '../output/assumptions.ts'
import { pluralize, printJson, printLine } from '../output/terminal.ts'
import { combineExitCodes, formatChecks, formatVerdict, formatVerdictLines, getExitCode } from '../output/verdict.ts'
import type { SearchJobs } from './search-jobs.ts'

export type ScenarioCheckFlags = RunnerFlags & StrictModeFlag & Parameters<typeof writeRequestedReport>[0]

/** One element of the JSON output. */
interface ScenarioOutcome extends Verdict {
  readonly scenario: string
  /** False after Ctrl-C, or an error in the middle of an operator's search. Failures are then not shrunk and have no token. */
  readonly complete: boolean
  readonly failures: readonly (Verdict['failures'][number] &
    Partial<ReturnType<SearchJobs['conclude']>['failures'][number]>)[]
  /** Replays the first failure, or else an inconclusive run, or with `--report` the first run. */
  readonly token?: string | undefined
}

/** Checks each scenario, prints the results and sets the exit code. */
export async function checkScenarios(
  scenarios: readonly LoadedScenario[],
  overrides: Partial<ClusterOptions>,
  strategy: ScenarioSetup['strategy'],
  flags: ScenarioCheckFlags,
): Promise<void> {
  const outcomes: ScenarioOutcome[] = []
  const exitCodes: number[] = []
  await withJobRunner(flags, async (runner) => {
    for (const scenario of scenarios) {
      const setup = createScenarioSetup(scenario, overrides, strategy)
      const outcome = applyStrictMode(await searchScenario(runner, scenario, setup, flags, outcomes), flags)
      outcomes.push(outcome)
      if (flags.json !== true) printOutcome(outcome, toExitCode(outcome, runner))
      exitCodes.push(toExitCode(outcome, runner))
    }
  })
  if (flags.json === true) printJson(outcomes)
  const exitCode = combineExitCodes(exitCodes)
  process.exitCode = exitCode
  const worst = exitCodes.indexOf(exitCode)
  const { scenario, token, status } = outcomes[worst] as ScenarioOutcome
  if (token !== undefined)
    await writeRequestedReport(flags, scenario, readRecording(token), scenarios[worst]?.file, status)
}

const toExitCode = (outcome: ScenarioOutcome, { isInterrupted }: JobRunner): number =>
  outcome.complete || !isInterrupted ? getExitCode(outcome) : EXIT_CODES.interrupted

async function searchScenario(
  runner: JobRunner,
  scenario: LoadedScenario,
  setup: ScenarioSetup,
  { report }: ScenarioCheckFlags,
  earlier: readonly ScenarioOutcome[],
): Promise<ScenarioOutcome> {
  const { name } = scenario
  const batch = runner.open('search', setup, scenario)
  const getLabel = ({ seed, faults = [] }: SearchJob): string =>
    `${name}: ${[`seed ${seed}`, ...faults.map(describeFault)].join('; ')}`
  const results: SearchJobResult[] = []
  const finished: SearchJobResult[] = []
  const search = async () => {
    for (let isDone = false; !isDone; ) {
      const { jobs = [], stopsAtFailure = false } = (await batch.run('plan', results, `${name}: planning`)) ?? {}
      const isLast = (result: SearchJobResult): boolean => stopsAtFailure && hasFailed(result)
      const collect = (result: SearchJobResult): boolean => {
        finished.push(result)
        return isLast(result)
      }
      for (const result of await batch.runAll('run', jobs, getLabel, collect))
        if (result !== undefined) results.push(result)
      isDone = jobs.length === 0 || results.some(isLast)
    }
    return batch.run('conclude', results, `${name}: judging the runs`)
  }
  const verdict = await search().catch((error: unknown) => {
    // An operator's runs take real time, so those before a timeout are worth keeping.
    const { exitCode, message } = describeError(error)
    const hasResults = finished.length > 0 || earlier.length > 0
    if (scenario.operatorCommand === undefined || !hasResults || exitCode === EXIT_CODES.internal) throw error
    return message
  })
  if (verdict === undefined)
    return { scenario: name, complete: false, ...judgePartly(results, 'the check was interrupted') }
  if (typeof verdict === 'string') return { scenario: name, complete: false, ...judgePartly(finished, verdict) }
  const shown =
    results.find(({ result }) => result.inconclusive.length > 0) ?? (report === undefined ? undefined : results[0])
  const token = verdict.failures[0]?.token ?? (shown && (await batch.run('record', shown, `${name}: recording`)))
  return { scenario: name, complete: true, ...verdict, token }
}

/** Judges the runs of a search that has ended early. Each failure has the faults of its run. */
function judgePartly(results: readonly SearchJobResult[], message: string): Verdict {
  const runs = results.map(({ result }) => ({
    ...result,
    requirements: [],
    failures: result.failures.map((failure) => ({ ...failure, faults: result.faults })),
  }))
  return judge(runs, { inconclusive: [createDiagnostic({ kind: 'coverage', property: 'runs', message })] })
}

function printOutcome(outcome: ScenarioOutcome, exitCode: number): void {
  const { scenario, coverage, assumptions } = outcome
  printSimulatorAssumptions(assumptions)
  const counts = [
    pluralize(coverage.runs, 'run'),
    formatChecks(coverage),
    pluralize(coverage.faults, 'generated fault'),
  ]
  const conclusion = `${formatVerdict(exitCode)}  ${scenario} (${counts.join(', ')})`
  const findRecording = ({ token }: Pick<ScenarioOutcome, 'token'> = outcome) =>
    token === undefined ? undefined : readRecording(token)
  const lines = [
    ...formatVerdictLines(scenario, outcome, conclusion, findRecording),
    ...('singles' in coverage ? [formatFaultCoverage(coverage as FaultCoverage).replace(/^/gm, '  ')] : []),
  ]
  for (const line of lines) printLine(line)
}
