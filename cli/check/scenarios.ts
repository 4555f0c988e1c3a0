/** `orrery check` on scenarios: runs the jobs of a search on the workers, and reports its verdict. */
import type { ClusterOptions } from '#cluster/options/options'
import { describeFault } from '#faults/kinds'
import { createDiagnostic, judge, type Verdict } from '#testing/engine/verdict'
import { hasFailed, type SearchJob, type SearchJobResult } from '#testing/search/search'
import { type FaultCoverage, formatFaultCoverage } from '#testing/search/systematic/coverage'
import { EXIT_CODES } from '../errors.ts'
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

type ScenarioCheckFlags = RunnerFlags & StrictModeFlag & Parameters<typeof writeRequestedReport>[0]

/** One element of the JSON output. */
interface ScenarioOutcome extends Verdict {
  readonly scenario: string
  /** False after Ctrl-C. Failures are then not shrunk and have no token. */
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
  await withJobRunner(flags, async (runner) => {
    for (const scenario of scenarios) {
      const setup = createScenarioSetup(scenario, overrides, strategy)
      const outcome = applyStrictMode(await searchScenario(runner, scenario, setup, flags), flags)
      outcomes.push(outcome)
      if (flags.json !== true) printOutcome(outcome)
    }
  })
  if (flags.json === true) printJson(outcomes)
  const exitCodes = outcomes.map(toExitCode)
  const exitCode = combineExitCodes(exitCodes)
  process.exitCode = exitCode
  const worst = exitCodes.indexOf(exitCode)
  const { scenario, token, status } = outcomes[worst] as ScenarioOutcome
  if (token !== undefined)
    await writeRequestedReport(flags, scenario, readRecording(token), scenarios[worst]?.file, status)
}

const toExitCode = (outcome: ScenarioOutcome): number =>
  outcome.complete ? getExitCode(outcome) : EXIT_CODES.interrupted

async function searchScenario(
  runner: JobRunner,
  scenario: LoadedScenario,
  setup: ScenarioSetup,
  { report }: ScenarioCheckFlags,
): Promise<ScenarioOutcome> {
  const { name } = scenario
  const batch = runner.open('search', setup, scenario)
  const getLabel = ({ seed, faults = [] }: SearchJob): string =>
    `${name}: ${[`seed ${seed}`, ...faults.map(describeFault)].join('; ')}`
  const results: SearchJobResult[] = []
  for (let isDone = false; !isDone; ) {
    const { jobs = [], stopsAtFailure = false } = (await batch.run('plan', results, `${name}: planning`)) ?? {}
    const isLast = (result: SearchJobResult): boolean => stopsAtFailure && hasFailed(result)
    for (const result of await batch.runAll('run', jobs, getLabel, isLast))
      if (result !== undefined) results.push(result)
    isDone = jobs.length === 0 || results.some(isLast)
  }
  const verdict = await batch.run('conclude', results, `${name}: judging the runs`)
  if (verdict === undefined) {
    const inconclusive = [
      createDiagnostic({ kind: 'coverage', property: 'runs', message: 'the check was interrupted' }),
    ]
    const runs = results.map(({ result }) => ({ ...result, requirements: [] }))
    return { scenario: name, complete: false, ...judge(runs, { inconclusive }) }
  }
  const shown =
    results.find(({ result }) => result.inconclusive.length > 0) ?? (report === undefined ? undefined : results[0])
  const token = verdict.failures[0]?.token ?? (shown && (await batch.run('record', shown, `${name}: recording`)))
  return { scenario: name, complete: true, ...verdict, token }
}

function printOutcome(outcome: ScenarioOutcome): void {
  const { scenario, coverage, assumptions } = outcome
  printSimulatorAssumptions(assumptions)
  const counts = [
    pluralize(coverage.runs, 'run'),
    formatChecks(coverage),
    pluralize(coverage.faults, 'generated fault'),
  ]
  const conclusion = `${formatVerdict(toExitCode(outcome))}  ${scenario} (${counts.join(', ')})`
  const findRecording = ({ token }: Pick<ScenarioOutcome, 'token'> = outcome) =>
    token === undefined ? undefined : readRecording(token)
  const lines = [
    ...formatVerdictLines(scenario, outcome, conclusion, findRecording),
    ...('singles' in coverage ? [formatFaultCoverage(coverage as FaultCoverage).replace(/^/gm, '  ')] : []),
  ]
  for (const line of lines) printLine(line)
}
