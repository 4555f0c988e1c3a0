/** Runs scenarios under many seeds with random faults, then shrinks and records the first failure. */
import type { SimulatorAssumption } from '#api/assumptions/assumption'
import { mergeSimulatorAssumptions } from '#cluster/queries/assumptions'
import type { InjectableEtcdBug } from '#control-plane/etcd/injectable-bugs'
import { FAULT_KINDS, type FaultKind, type FaultProfile } from '#testing/scenario/fault-injection'
import type { ShrunkFailure } from '#testing/scenario/shrink'
import { EXIT_CODES, InvalidInputError } from '../errors.ts'
import type { LoadedScenario } from '../input/load.ts'
import { readRecording } from '../input/recording.ts'
import { writeRequestedReport } from '../inspector/report.ts'
import { resolveThreadCount } from '../jobs/options.ts'
import { type RunnerFlags, withJobRunner } from '../jobs/runner.ts'
import { toClusterOptions } from '../options.ts'
import {
  applyStrictModeExitCode,
  findStrictModeErrors,
  printSimulatorAssumptions,
  type StrictModeFlag,
} from '../output/assumptions.ts'
import { formatVirtualTime, ProgressLine, pluralize, printLine } from '../output/terminal.ts'
import { formatFailure, formatVerdict, getExitCode, printFailure, saveRecordingForReplay } from '../output/verdict.ts'
import { createSeedJobs, type ScenarioRunSetup, type SeedJobSetup, type SeedResult } from './seed-jobs.ts'

type ReportedFailure = Omit<ShrunkFailure, 'recording'> & { readonly token: string }

const MAX_SEEDS = 10_000_000

export interface CheckFlags extends StrictModeFlag {
  readonly seeds: number
  readonly faults?: readonly string[] | undefined
  readonly every?: number | undefined
  readonly until?: number | undefined
  readonly nodes?: number | undefined
  readonly controlPlanes?: number | undefined
  readonly etcd?: number | undefined
  /** The first seed to run. Default 1. */
  readonly seed?: number | undefined
  readonly bug?: InjectableEtcdBug | undefined
  readonly linearizable?: boolean | undefined
  readonly settles?: boolean | undefined
  readonly stableFor?: number | undefined
}
export interface ScenarioCheckResult {
  readonly ok: boolean
  readonly scenario: string
  /** The largest number of conditions that one run registered, and the random faults injected over all runs. */
  readonly coverage: { readonly conditions: number; readonly faults: number }
  /** What a passing scenario without conditions checked instead, such as `assertions` or `--settles`. */
  readonly otherChecks?: readonly string[]
  /** The number of runs that passed. */
  readonly passedRuns: number
  /** For each `sometimes` condition, whether it was true in any run. */
  readonly seen: Readonly<Record<string, boolean>>
  /** The `sometimes` conditions that were not true in any run. */
  readonly neverSeen: readonly string[]
  /** The assumptions of all runs, without duplicates. */
  readonly assumptions: readonly SimulatorAssumption[]
  readonly failure: ReportedFailure | undefined
  /** Present only after Ctrl-C. */
  readonly complete?: false
  /** The replay token of a failure that Ctrl-C left unshrunk. */
  readonly unshrunkFailure?: string | undefined
}

const listSeeds = ({ seeds, seed = 1 }: CheckFlags): number[] => Array.from({ length: seeds }, (_, i) => seed + i)

const toSeedSetup = (scenario: LoadedScenario, flags: CheckFlags): SeedJobSetup => ({
  ...toRunSetup(scenario, flags),
  faultProfile: resolveFaultProfile(scenario.faultProfile, flags),
})

/** Checks each scenario on the workers, prints the results and sets the exit code. */
export async function checkWithSeeds(
  scenarios: readonly LoadedScenario[],
  flags: CheckFlags & RunnerFlags & Parameters<typeof writeRequestedReport>[0],
): Promise<void> {
  const outcomes: ScenarioCheckResult[] = []
  const recordedSeed = flags.report === undefined ? undefined : (flags.seed ?? 1)
  let firstToken: string | undefined
  await withJobRunner(
    { ...flags, workers: Math.min(resolveThreadCount(flags.workers), flags.seeds) },
    async (runner) => {
      for (const scenario of scenarios) {
        const batch = runner.open('seeds', { ...toSeedSetup(scenario, flags), recordedSeed }, scenario)
        const results = await batch.runAll(
          'run',
          listSeeds(flags),
          (seed) => `${scenario.name}: seed ${seed}`,
          ({ failed }) => failed,
        )
        const last = results.at(-1)
        const failure = last?.failed
          ? await batch.run('shrink', last.seed, `${scenario.name}: shrinking seed ${last.seed}`)
          : undefined
        firstToken ??= results[0]?.token
        outcomes.push(
          mergeResults(
            scenario,
            flags,
            results.filter((result) => result !== undefined),
            failure,
          ),
        )
      }
    },
  )
  if (flags.json === true) printLine(JSON.stringify(outcomes, undefined, 2))
  else for (const outcome of outcomes) printCheckResult(outcome, flags)
  process.exitCode = Math.max(
    ...outcomes.map((outcome) => applyStrictModeExitCode(toExitCode(outcome), outcome.assumptions, flags)),
  )
  if (flags.report === undefined || process.exitCode === EXIT_CODES.interrupted) return
  const index = Math.max(
    0,
    outcomes.findIndex(({ failure }) => failure !== undefined),
  )
  const { failure, scenario } = outcomes[index] as ScenarioCheckResult
  await writeRequestedReport(flags, scenario, readRecording(failure?.token ?? firstToken ?? ''), scenarios[index]?.file)
}

/**
 * Runs the scenario on this thread with consecutive seeds until one fails, and shrinks that failure.
 *
 * @throws {InvalidInputError} When the flags are out of range or contradict each other, or nothing was checked.
 */
export function checkScenario(scenario: LoadedScenario, flags: CheckFlags): ScenarioCheckResult {
  const jobs = createSeedJobs(toSeedSetup(scenario, flags), scenario)
  const progress = new ProgressLine()
  const results: SeedResult[] = []
  for (const seed of listSeeds(flags)) {
    progress.show(`${scenario.name}: seed ${seed}`)
    results.push(jobs.run(seed))
    if (results.at(-1)?.failed) break
  }
  const last = results.at(-1)
  const failure = last?.failed ? jobs.shrink(last.seed, (text) => progress.show(text)) : undefined
  progress.done()
  return mergeResults(scenario, flags, results, failure)
}

function mergeResults(
  { name, file }: LoadedScenario,
  flags: CheckFlags,
  results: readonly SeedResult[],
  failure: ReportedFailure | undefined,
): ScenarioCheckResult {
  const coverage = { conditions: 0, faults: 0 }
  const otherChecks = new Set(
    (['settles', 'linearizable'] as const).filter((flag) => flags[flag]).map((flag) => `--${flag}`),
  )
  const seen: Record<string, boolean> = {}
  let assumptions: readonly SimulatorAssumption[] = []
  for (const result of results) {
    for (const [condition, wasTrue] of Object.entries(result.seen))
      seen[condition] = seen[condition] === true || wasTrue
    coverage.conditions = Math.max(coverage.conditions, result.conditions)
    coverage.faults += result.faults
    assumptions = mergeSimulatorAssumptions(assumptions, result.assumptions)
    for (const check of result.inlineChecks) otherChecks.add(check)
  }
  const passedRuns = results.filter(({ failed }) => !failed).length
  const merged = { ok: false, scenario: name, coverage, passedRuns, seen, neverSeen: [], assumptions, failure }
  if (failure !== undefined) return merged
  if (passedRuns < flags.seeds)
    return { ...merged, complete: false, unshrunkFailure: results.find(({ failed }) => failed)?.token }
  const neverSeen = Object.keys(seen).filter((condition) => seen[condition] === false)
  const ok = neverSeen.length === 0 && findStrictModeErrors(assumptions, flags).length === 0
  if (ok && coverage.conditions + otherChecks.size === 0)
    throw new InvalidInputError(
      `${file}: scenario "${name}" checks nothing. Add always, eventually or an assertion to its body, or pass --settles or --linearizable.`,
    )
  return { ...merged, ok, neverSeen, ...(coverage.conditions === 0 && { otherChecks: [...otherChecks] }) }
}

/** Validates the flags that both kinds of search share, and returns the cluster options and checks of each run. */
export function toRunSetup({ initialManifests }: LoadedScenario, flags: CheckFlags): ScenarioRunSetup {
  if (flags.seeds > MAX_SEEDS) throw new InvalidInputError(`--seeds must be at most ${MAX_SEEDS}`)
  if (flags.seeds < 1) throw new InvalidInputError('--seeds must be at least 1; otherwise nothing is checked')
  if (flags.faults?.includes('none') && flags.faults.length > 1)
    throw new InvalidInputError('--faults none cannot be combined with other kinds')
  if (flags.stableFor !== undefined && flags.settles !== true)
    throw new InvalidInputError('--stable-for needs --settles')
  const overrides = {
    ...toClusterOptions({ ...flags, seed: undefined }),
    ...(flags.bug === undefined ? {} : { bug: flags.bug }),
  }
  const checks = {
    linearizable: flags.linearizable === true,
    settles: flags.settles === true,
    stableForMs: flags.stableFor,
  }
  return { initialManifests, overrides, checks }
}

function resolveFaultProfile(
  scenarioProfile: Partial<FaultProfile> = {},
  { faults, every, until }: CheckFlags,
): FaultProfile {
  const kinds = faults === undefined ? (scenarioProfile.kinds ?? FAULT_KINDS) : parseFaultKinds(faults)
  return {
    kinds,
    everyMs: every ?? scenarioProfile.everyMs ?? 30_000,
    untilMs: until ?? scenarioProfile.untilMs ?? 300_000,
  }
}

const parseFaultKinds = (faults: readonly string[]): readonly FaultKind[] =>
  faults.includes('none') ? [] : faults.includes('all') ? FAULT_KINDS : (faults as FaultKind[])

function toExitCode({ ok, failure, complete }: ScenarioCheckResult): number {
  if (complete === false) return EXIT_CODES.interrupted
  if (failure !== undefined) return getExitCode(readRecording(failure.token))
  return ok ? EXIT_CODES.success : EXIT_CODES.checkFailed
}

function printCheckResult(result: ScenarioCheckResult, flags: CheckFlags): void {
  const { scenario, coverage, otherChecks, passedRuns, neverSeen, assumptions, failure, unshrunkFailure } = result
  printSimulatorAssumptions(assumptions, flags)
  if (failure !== undefined) return printLine(formatShrunkFailure(failure).join('\n'))
  if (unshrunkFailure !== undefined) {
    const recording = readRecording(unshrunkFailure)
    printFailure(recording)
    printLine(`  Replay:  ${saveRecordingForReplay(recording)}`)
  }
  const checked = otherChecks?.join(', ') || pluralize(coverage.conditions, 'condition')
  const coverageSummary = `${pluralize(passedRuns, 'seed')}, ${checked}, ${pluralize(coverage.faults, 'random fault')}`
  printLine(`${formatVerdict(toExitCode(result))}  ${scenario} (${coverageSummary})`)
  for (const name of neverSeen) printLine(`  sometimes: ${name} (never true)`)
}

export function formatShrunkFailure({
  originalSeed,
  faults,
  originalFaultCount,
  originalStepCount,
  requiredStepCount,
  token,
}: ReportedFailure): string[] {
  const recording = readRecording(token)
  return [
    ...formatFailure(recording),
    `  Found with seed ${originalSeed}; reduced to ${faults.length} of ${originalFaultCount} faults and ${requiredStepCount} of ${originalStepCount} steps`,
    ...faults.map(({ at, description }) => `  ${formatVirtualTime(at).padStart(12)}  ${description}`),
    `  Replay:  ${saveRecordingForReplay(recording)}`,
  ]
}
