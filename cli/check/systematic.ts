/** `orrery check --systematic`: injects faults at every API write of the chosen controllers. */

import { mergeSimulatorAssumptions } from '#cluster/queries/assumptions'
import { describeSystematicFault } from '#testing/convergence/search/faults'
import { formatFailureCause, formatFaultCoverage } from '#testing/convergence/search/report'
import { groupFailures } from '#testing/convergence/search/shrink'
import type { FaultJob, SystematicFaultKind } from '#testing/convergence/search/types'
import { EXIT_CODES } from '../errors.ts'
import { withConfig } from '../input/config.ts'
import type { LoadedScenario } from '../input/load.ts'
import { readRecording } from '../input/recording.ts'
import { writeRequestedReport } from '../inspector/report.ts'
import { type JobRunner, type RunnerFlags, withJobRunner } from '../jobs/runner.ts'
import { applyStrictModeExitCode, printSimulatorAssumptions, type StrictModeFlag } from '../output/assumptions.ts'
import { pluralize, printLine } from '../output/terminal.ts'
import { formatVerdict, getExitCode, printFailure, saveRecordingForReplay } from '../output/verdict.ts'
import type { ScenarioRunSetup } from './seed-jobs.ts'
import { type CheckFlags, toRunSetup } from './seeds.ts'

/** Each of the `seeds` is a search with its own budget. */
interface SystematicFlags extends CheckFlags, RunnerFlags {
  readonly controllers?: readonly string[] | undefined
  readonly depth?: number | undefined
  readonly budget?: number | undefined
  readonly faultDuration?: number | undefined
  readonly ignoreFields?: readonly string[] | undefined
  readonly finalState: boolean
  readonly json?: boolean | undefined
}

type SearchOutcome = Awaited<ReturnType<typeof searchScenario>>

/** Searches each scenario, prints the results and sets the exit code. */
export async function checkSystematically(
  scenarios: readonly LoadedScenario[],
  flags: SystematicFlags & Parameters<typeof writeRequestedReport>[0],
): Promise<void> {
  const outcomes: SearchOutcome[] = []
  await withJobRunner(flags, async (runner) => {
    for (const scenario of scenarios) {
      const setup = toRunSetup(scenario, flags)
      const firstSeed = flags.seed ?? withConfig(scenario.options).seed ?? 1
      for (let i = 0; i < flags.seeds; i++) {
        const outcome = await searchScenario(runner, scenario, { ...flags, seed: firstSeed + i }, setup)
        outcomes.push(outcome)
        if (flags.json !== true) printOutcome(outcome, flags)
        if (!outcome.report.ok) break
      }
    }
  })
  if (flags.json === true) printLine(JSON.stringify(outcomes.map(toJson), undefined, 2))
  process.exitCode = Math.max(...outcomes.map(({ exitCode }) => exitCode))
  const { scenario, token } = outcomes.find(({ report }) => !report.ok) ?? (outcomes[0] as SearchOutcome)
  if (token !== undefined && process.exitCode !== EXIT_CODES.interrupted)
    await writeRequestedReport(flags, scenario.name, readRecording(token), scenario.file)
}

/** The returned `token` replays the first failure, or else the run without faults. */
async function searchScenario(
  runner: JobRunner,
  scenario: LoadedScenario,
  flags: SystematicFlags,
  setup: ScenarioRunSetup,
) {
  const { seed, controllers, depth, budget, faultDuration, ignoreFields: ignoredFields, finalState } = flags
  const faults = flags.faults?.includes('all') ? undefined : (flags.faults as SystematicFaultKind[] | undefined)
  const options = {
    seed,
    controllers,
    faults,
    depth,
    budget,
    faultDuration,
    ignoredFields,
    compareFinalState: finalState,
  }
  const batch = runner.open('faults', { ...setup, options }, scenario)
  const getLabel = (job: FaultJob) => `${scenario.name}: ${job.faults.map(describeSystematicFault).join('; ')}`
  const runJobs = async (jobs: readonly FaultJob[] = []) =>
    (await batch.runAll('run', jobs, getLabel)).filter((run) => run !== undefined)
  // Every thread needs its own run without faults, so all of them start with it.
  const [plan] = await batch.runAll(
    'plan',
    Array.from({ length: runner.threads }),
    () => `${scenario.name}: without faults`,
  )
  const singles = await runJobs(plan?.jobs)
  const pairs = await runJobs(
    await batch.run(
      'planPairs',
      singles.map(({ result }) => result),
      `${scenario.name}: choosing pairs`,
    ),
  )
  const results = [...singles, ...pairs].map(({ result }) => result)
  const merged = await batch.run('merge', results, `${scenario.name}: merging results`)
  const assumptions = [plan, ...singles, ...pairs, merged]
    .map((each) => each?.assumptions ?? [])
    .reduce((all, each) => mergeSimulatorAssumptions(all, each))
  if (merged === undefined) {
    const failures = groupFailures(results)
      .flatMap((group) => group.slice(0, 1))
      .map(({ faults, messages }) => ({ faults, messages, descriptions: faults.map(describeSystematicFault) }))
    const report = { ok: false, complete: false, interrupted: true, runs: results.length, failures }
    return { scenario, report, assumptions, token: undefined, exitCode: EXIT_CODES.interrupted }
  }
  const report = merged.result
  const exitCode = Math.max(
    report.ok ? EXIT_CODES.success : EXIT_CODES.checkFailed,
    ...report.failures.map(({ token }) => getExitCode(readRecording(token))),
  )
  const token = report.failures[0]?.token ?? plan?.token
  return { scenario, report, assumptions, token, exitCode: applyStrictModeExitCode(exitCode, assumptions, flags) }
}

const toJson = ({ scenario, report, assumptions, exitCode }: SearchOutcome) => ({
  scenario: scenario.name,
  ...report,
  ok: exitCode === EXIT_CODES.success,
  assumptions,
})

function printOutcome({ scenario, report, assumptions, exitCode }: SearchOutcome, flags: StrictModeFlag): void {
  const printVerdict = (runs: number) =>
    printLine(
      `${formatVerdict(exitCode)}  ${scenario.name} (${pluralize(runs, 'run')} with faults, ${pluralize(report.failures.length, 'distinct failure')})`,
    )
  printSimulatorAssumptions(assumptions, flags)
  if ('interrupted' in report) {
    printVerdict(report.runs)
    for (const { messages, descriptions } of report.failures)
      printLine(`  ${[...messages, ...descriptions].join('\n    ')}`)
    return
  }
  const { failures, neverSeen, coverage } = report
  for (const failure of failures) {
    const recording = readRecording(failure.token)
    printFailure(recording)
    for (const line of formatFailureCause({ ...failure, recording: undefined })) printLine(`  ${line}`)
    printLine(`  Replay:  ${saveRecordingForReplay(recording)}`)
  }
  printVerdict(coverage.singles.run + (coverage.pairs?.run ?? 0))
  for (const name of neverSeen) printLine(`  sometimes: ${name} (never true)`)
  for (const line of formatFaultCoverage(coverage)) printLine(`  ${line}`)
}
