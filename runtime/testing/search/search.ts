/**
 * The driver of every fault search: runs one test many times, and reduces its failures to the faults that matter.
 *
 * A `SearchStrategy` chooses the seed and the faults of each run, which is called a job. seeds.ts has the default
 * strategy, and systematic/ has the one that tries a fault at each API write. A search has two stages:
 *
 * 1. `driveSearch` asks the strategy for jobs, and runs them, until the strategy plans no more.
 * 2. `concludeSearch` shrinks the failures, and judges the results. For example, if seed 7 fails with five faults, it
 *    repeats that run with fewer, and may report a counterexample with only the one crash that is needed.
 *
 * `runSearch` does both on this thread. The functions are generators (`Task`), so that the CLI can run the same code
 * with the jobs on its workers.
 *
 * The type parameters are the strategy's coverage (`C`), what it has found in a run (`F`), a finished run (`R`), and
 * what the caller keeps of a run for its report (`K`).
 */

import { groupBy } from '#actor-model/base/collections'
import { beginWork, noteProgress } from '#runtime/actor-system/observation/progress'
import type { Recording } from '#runtime/actor-system/replay/record'
import type { ResolvedClusterOptions } from '#runtime/cluster-state/options/options'
import { describeFault, type Fault } from '#runtime/faults/kinds'
import { measureMachines } from '../engine/coverage/machines.ts'
import { explainFailure, explainVerdict, hasPrograms } from '../engine/diagnostics/explain.ts'
import { silenceTask } from '../engine/diagnostics/silence.ts'
import { isSameFailure, shrinkFaults } from '../engine/faults/shrink.ts'
import { createLocalBatch, type JobBatch } from '../engine/jobs.ts'
import type { FinishedRun } from '../engine/run.ts'
import { runTaskSync, type Task, toTaskFunction } from '../engine/task.ts'
import {
  addHints,
  type Coverage,
  type Diagnostic,
  getDiagnosticKey,
  hasFailed,
  judge,
  type RunResult,
  type TestDiagnostics,
  type Verdict,
} from '../engine/verdict.ts'
import { runWithLeakCheck } from './program-leaks.ts'
import type { LearnedVariation } from './systematic/variation.ts'

/** One run of a fault search, as JSON data. It depends on no other run, so any thread or computer can execute it. */
export interface SearchJob {
  readonly seed: number
  /** The faults to inject. This field is absent if the faults are chosen at random from the seed. */
  readonly faults?: readonly Fault[]
  /** The name of the test function to run, if the search has several. */
  readonly variant?: string
  /** In a systematic search, the 1-based number of this job among the runs with faults. */
  readonly position?: number
  /** The part of the default search to which the job belongs. */
  readonly part?: 'sites' | 'points' | 'random'
  readonly hints?: SearchHints | undefined
}

/** What the earlier jobs and scripts of a command pass on to a job of a systematic search, as JSON data. */
export interface SearchHints {
  /** What is left of a budget in real time, in milliseconds. */
  readonly timeLeftMs?: number | undefined
  readonly earlierFaults?: EarlierFaults
  readonly learned: readonly LearnedVariation[]
}

/** The faults of an operator's earlier scripts. */
export interface EarlierFaults {
  /** The kind of each fault that was tried. */
  readonly triedKinds: readonly string[]
  /** The `getFaultPointKey` of each fault that was possible, whether or not the budget allowed it. */
  readonly points: readonly string[]
}

/** Called before each run without faults of a systematic search. Returns false if the time budget is spent. */
export type MayRunReference = (progress: string) => boolean

/** The JSON result of a job. `found` holds the strategy's own data for planning jobs and measuring coverage. */
export interface SearchJobResult<F = unknown, K = unknown> {
  readonly job: SearchJob
  readonly result: RunResult
  readonly found?: F
  /** What the caller keeps of a run that may be reported, so that the test need not run again. */
  readonly run?: K
}

export interface SearchRun extends FinishedRun {
  /** The job that repeats the run exactly. Default: its seed, with the faults that have fired. */
  readonly replayJob?: SearchJob
}

/** Chooses and executes the runs of a search. Each worker creates its own instance from the same arguments. */
export interface SearchStrategy<C extends Coverage = Coverage, F = unknown, R extends FinishedRun = FinishedRun> {
  /** Whether the jobs after a failed one are skipped. */
  readonly stopsAtFailure: boolean
  /** Whether the search is one run. Unless a generated fault fires in it, that run is reported as it is, and never repeated. */
  readonly isSingleRun?: boolean
  /** Whether a failure may be reported with another seed, if it then needs no fault. */
  readonly mayChangeSeed?: boolean
  /** How often to repeat a failed run that depends on real time. A failure that never recurs is inconclusive. */
  readonly repeats?: number
  /** Returns the next jobs, given all results so far in any order. An empty list ends the search. */
  planJobs(results: readonly SearchJobResult<F>[]): readonly SearchJob[]
  run(job: SearchJob, mayRunReference?: MayRunReference): Task<R & SearchRun & Pick<SearchJobResult<F>, 'found'>>
  /** Groups the failed runs that probably have one cause. The first of each group is shrunk and reported. */
  groupFailures<J extends SearchJobResult<F>>(failed: readonly J[]): readonly (readonly J[])[]
  describeGroup?(group: readonly SearchJobResult<F>[]): Pick<Counterexample, 'exposedBy' | 'firstRun'>
  /** Returns the strategy-specific coverage, and the diagnostics that concern the whole search. */
  summarize(
    results: readonly SearchJobResult<F>[],
  ): TestDiagnostics & { readonly coverage: Omit<C, Exclude<keyof Coverage, 'points'>> }
}

/**
 * A failure that a search has found, with only the faults that are needed to reproduce it. If a condition or an
 * assertion failed, `runScenario(scenario, { seed, faults })` reproduces the failure.
 */
export interface Counterexample extends Diagnostic, Pick<SearchJob, 'variant'> {
  /**
   * The faults, of those that the search injected, that are needed to reproduce the failure. The list is empty if the
   * test also fails without faults.
   */
  readonly faults: readonly Fault[]
  /** The number of faults that the search had injected in this run, before it removed the unnecessary ones. */
  readonly originalFaultCount: number
  /** The number of runs that failed in this way. */
  readonly runs: number
  /** In a systematic search, the kinds of fault that caused this failure, such as `crash`. */
  readonly exposedBy?: readonly string[]
  /** In a systematic search, the 1-based number of the first run with this failure, or 0 if it needs no fault. */
  readonly firstRun?: number
  /** With an external operator, how often the run was repeated, and how many of the repeats failed. */
  readonly recurrence?: { readonly failed: number; readonly repeats: number }
  /** The operations of the failing run, after the unnecessary faults have been removed. */
  readonly recording: Recording<ResolvedClusterOptions>
}

/** The result of `checkScenario` and `exploreFaults`. */
export interface SearchVerdict<C extends Coverage = Coverage> extends Verdict<C> {
  readonly failures: readonly Counterexample[]
}

/** Tracks the progress of a search in wall-clock time, and can stop the search when its time budget is spent. */
export interface SearchPacer {
  notePlan(jobs: readonly SearchJob[]): void
  noteResult(result: SearchJobResult): void
  /** Whether the search must stop without starting another job. */
  isOver(): boolean
  getHints(): SearchHints | undefined
}

/** A counterexample, and what the caller has kept of the run that it describes. */
type KeptCounterexample<K> = Omit<Counterexample, 'recording'> & { readonly run: K }
export type KeptVerdict<C extends Coverage, K> = Omit<Verdict<C>, 'failures'> & {
  readonly failures: readonly KeptCounterexample<K>[]
}

/** The jobs that `driveSearch` needs. */
export interface SearchHandlers<F, K> {
  plan(results: readonly SearchJobResult<F, K>[]): ReturnType<typeof planSearchJobs>
  run(job: SearchJob): SearchJobResult<F, K>
}

/** Runs a search whose test is synchronous on this thread, and returns its verdict. */
export function runSearch<C extends Coverage, F>(
  strategy: SearchStrategy<C, F>,
  onProgress?: (text: string) => void,
  pacer?: SearchPacer,
): SearchVerdict<C> {
  const { verdict } = runTaskSync(runLocalSearch(strategy, onProgress, pacer))
  const failures = verdict.failures.map(({ run, ...failure }) => ({ ...failure, recording: run.cluster.recording }))
  return { ...verdict, failures }
}

/**
 * Like `runSearch`, but as a task. Each failure comes with its run, and the results of all jobs are returned too.
 *
 * @param onFailure Called with each failed run as soon as it has ended.
 */
export function* runLocalSearch<C extends Coverage, F, R extends FinishedRun>(
  strategy: SearchStrategy<C, F, R>,
  onProgress?: (text: string) => void,
  pacer?: SearchPacer,
  onFailure?: (run: R) => void,
): Task<{ readonly verdict: KeptVerdict<C, R>; readonly results: readonly SearchJobResult<F>[] }> {
  const keep = (run: R): R => run
  let runCount = 0
  let progress = ''
  const report = (text: string): void => {
    progress = text
    onProgress?.(text)
    noteProgress()
  }
  const batch = createLocalBatch<SearchHandlers<F, R>>({
    plan: toTaskFunction((results) => planSearchJobs(strategy, results)),
    run(job) {
      report(`run ${++runCount}, ${job.variant ?? `seed ${job.seed}`}`)
      return runSearchJob(strategy, job, { keep, onFailure, mayRunReference: () => !pacer?.isOver() })
    },
  })
  const endWork = beginWork(() => progress)
  try {
    const results = yield* driveSearch(batch, 'search', pacer)
    return { verdict: yield* concludeSearch(strategy, results, keep, report), results }
  } finally {
    endWork()
  }
}

/** The loop of every search: plans and runs jobs until none is left, and returns their results. */
export function* driveSearch<F, K>(
  batch: JobBatch<SearchHandlers<F, K>>,
  name: string,
  pacer?: SearchPacer,
): Task<SearchJobResult<F, K>[]> {
  const results: SearchJobResult<F, K>[] = []
  const getLabel = ({ seed, faults = [] }: SearchJob): string =>
    `${name}: ${[`seed ${seed}`, ...faults.map(describeFault)].join('; ')}`
  const isOver = (): boolean => pacer?.isOver() ?? false
  for (let isFirstPlan = true; ; isFirstPlan = false) {
    const plan = yield* batch.run('plan', results, `${name}: planning`)
    if (plan === undefined) return results
    const mayStart = (job: SearchJob): boolean => isFirstPlan || !countsTowardsBudget(job) || !isOver()
    const planned = plan.jobs.filter(mayStart)
    if (planned.length === 0) return results
    const isLast = (result: SearchJobResult): boolean => plan.stopsAtFailure && hasFailed(result)
    const onResult = (result: SearchJobResult): boolean => {
      pacer?.noteResult(result)
      return isLast(result)
    }
    const hints = pacer?.getHints()
    const jobs = hints === undefined ? planned : planned.map((job) => ({ ...job, hints }))
    for (const group of groupBy(jobs, ({ part = '' }) => part)) {
      pacer?.notePlan(group)
      const mustStop = (): boolean => countsTowardsBudget(group[0]) && isOver()
      const finished = yield* batch.runAll('run', group, getLabel, onResult, mustStop)
      for (const result of finished) if (result !== undefined) results.push(result)
      if (results.some(isLast)) return results
    }
  }
}

/**
 * Whether a budget in real time can cut the job. The default search always lists its sites and runs its random seeds.
 */
const countsTowardsBudget = ({ part }: SearchJob): boolean => part === undefined || part === 'points'

export const planSearchJobs = <F>(strategy: SearchStrategy<Coverage, F>, results: readonly SearchJobResult<F>[]) => ({
  jobs: strategy.planJobs(results),
  stopsAtFailure: strategy.stopsAtFailure,
})

/** Whether a run is the whole search and had no generated fault, so that there is nothing to shrink or repeat. */
const isOnlyRun = ({ isSingleRun }: Pick<SearchStrategy, 'isSingleRun'>, { faults }: RunResult): boolean =>
  isSingleRun === true && faults.length === 0

interface SearchJobHooks<R, K> {
  /** Returns what a report needs of a run. Only a run that ends the search is kept, to limit memory use. */
  readonly keep?: (run: R) => K
  /** Called with a failed run whose report has to wait for further runs. */
  readonly onFailure?: ((run: R) => void) | undefined
  readonly mayRunReference?: MayRunReference
}

/** Runs one job, and returns its result as data that a worker can send back. */
export function* runSearchJob<F, R extends FinishedRun, K>(
  strategy: SearchStrategy<Coverage, F, R>,
  job: SearchJob,
  { keep, onFailure, mayRunReference }: SearchJobHooks<R, K> = {},
): Task<SearchJobResult<F, K>> {
  const task = strategy.run(job, mayRunReference)
  const run = yield* strategy.isSingleRun ? task : runWithLeakCheck(strategy, task)
  // The hints are large, and only a job that has failed is run again.
  const { hints, ...plainJob } = job
  const { found } = run
  const isFinal = isOnlyRun(strategy, run.result)
  const result = isFinal ? explainVerdict(run.cluster, run.result) : run.result
  if (hasFailed(run) && !isFinal) onFailure?.(run)
  const endsSearch = isFinal || (strategy.stopsAtFailure && hasFailed(run))
  return {
    job: hasFailed(run) ? job : plainJob,
    result,
    ...(found !== undefined && { found }),
    ...(endsSearch && keep && { run: keep(run) }),
  }
}

/** Returns a key that is equal for runs that have failed with the same set of problems. */
export function getHarmKey({ failures: [failure] }: Pick<RunResult, 'failures'>): string {
  if (failure === undefined) return ''
  const keys = failure.harms?.map(({ property, object, difference }) => JSON.stringify([property, object, difference]))
  return keys === undefined ? getDiagnosticKey(failure) : [...new Set(keys)].sort().join()
}

const hasSameHarm = (a: RunResult, b: RunResult): boolean => getHarmKey(a) === getHarmKey(b)

/** What is needed to turn the failed jobs of a search into counterexamples. */
interface Conclusion<F, R extends FinishedRun, K> {
  readonly strategy: SearchStrategy<Coverage, F, R>
  readonly keep: (run: R) => K
  /** Runs a job again, without the test's console output. */
  rerun(job: SearchJob, progress: string): Task<R>
}

/**
 * Shrinks the failures and judges the search.
 *
 * @param keep As for `runSearchJob`.
 */
export function* concludeSearch<C extends Coverage, F, R extends FinishedRun, K>(
  strategy: SearchStrategy<C, F, R>,
  results: readonly SearchJobResult<F, K>[],
  keep: (run: R) => K,
  onProgress?: (text: string) => void,
): Task<KeptVerdict<C, K>> {
  const rerun = (job: SearchJob, progress: string): Task<R> => {
    onProgress?.(progress)
    return silenceTask(strategy.run(job))
  }
  const groups = strategy.groupFailures(results.filter(hasFailed))
  // A run that depends on real time may not fail again, so it is repeated as it is, and not shrunk.
  const confirm = strategy.repeats === undefined ? shrinkFailure : repeatFailure
  const confirmed: (KeptCounterexample<K> | undefined)[] = []
  for (const group of groups) {
    const failure = yield* confirm({ strategy, keep, rerun }, group)
    confirmed.push(failure && { ...failure, ...strategy.describeGroup?.(group) })
  }
  // A failure that has not recurred makes its runs inconclusive.
  const unconfirmed = groups.filter((_, i) => confirmed[i] === undefined)
  const judged = results.map((each) => {
    const group = unconfirmed.find((members) => members.includes(each))
    if (group === undefined) return each
    const repeats = group.slice(0, MAX_REPEATED_RUNS).reduce((sum, { job }) => sum + countRepeats(strategy, job), 0)
    const inconclusive = describeFlakyFailure(each.result, group.length, repeats)
    return { ...each, result: { ...each.result, failures: [], inconclusive } }
  })
  const { coverage, ...diagnostics } = strategy.summarize(judged)
  const judgedResults = judged.map(({ result }) => result)
  const verdict = judge(judgedResults, diagnostics)
  const counterexamples = confirmed.filter((failure) => failure !== undefined)
  const failures = addHints(counterexamples, judgedResults)
  if (failures.length === 0) {
    // A failure of the whole search, such as a warning or a `sometimes` that never held, is shown on a run without faults.
    for (const failure of verdict.failures) {
      const { seed } = (results.find(({ result }) => result.seed === failure.seed) ?? results[0])?.result ?? failure
      const run = results[0]?.run ?? keep(yield* rerun({ seed, faults: [] }, 'recording a run'))
      failures.push(toCounterexample({ ...failure, seed }, [], run))
    }
  }
  return {
    ...verdict,
    failures,
    coverage: { ...verdict.coverage, ...coverage, ...measureMachines(judgedResults) } as C,
  }
}

const toCounterexample = <K>(failure: Diagnostic, faults: readonly Fault[], run: K): KeptCounterexample<K> => ({
  ...failure,
  faults,
  originalFaultCount: faults.length,
  runs: 1,
  run,
})

/**
 * Repeats the first run of a group with fewer and fewer faults, and returns the smallest run that fails in the same
 * way.
 */
function* shrinkFailure<F, R extends FinishedRun, K>(
  { strategy, keep, rerun }: Conclusion<F, R, K>,
  group: readonly SearchJobResult<F, K>[],
): Task<KeptCounterexample<K>> {
  const { job, result, run } = group[0] as SearchJobResult<F, K>
  const found = result.failures[0] as Diagnostic
  if (isOnlyRun(strategy, result) && run !== undefined) return toCounterexample(found, [], run)
  let runCount = 0
  const runWith = (faults: readonly Fault[]): Task<R> =>
    rerun({ ...job, faults }, `seed ${job.seed} failed; shrinking, run ${++runCount}`)
  const repeated = yield* runWith(result.faults)
  const { variant } = job
  const original = { originalFaultCount: result.faults.length, runs: group.length, ...(variant && { variant }) }
  if (!isSameFailure(repeated.result, result)) {
    const failure = { ...found, details: [...found.details, NONDETERMINISM_HINT] }
    return { ...toCounterexample(failure, result.faults, run ?? keep(repeated)), ...original }
  }
  let smallest = yield* shrinkFaults<R>(repeated, runWith, hasSameHarm)
  if (strategy.mayChangeSeed && smallest.result.faults.length > 0 && hasPrograms(smallest.cluster))
    smallest = (yield* findWithoutFaults(job, result, rerun)) ?? smallest
  const failure = explainFailure(smallest.cluster, smallest.result.failures[0] as Diagnostic)
  const details = [...failure.details, ...noteUnrelatedFaults(smallest)]
  return { ...toCounterexample({ ...failure, details }, smallest.result.faults, keep(smallest)), ...original }
}

/** Returns a remark if programs are under test, and all faults that shrinking has left are in other processes. */
function noteUnrelatedFaults({ cluster, result: { faults } }: FinishedRun): string[] {
  if (faults.length === 0 || !hasPrograms(cluster) || cluster.options.controllers.length > 0) return []
  if (!faults.every((fault) => 'process' in fault && fault.process !== undefined)) return []
  return ['No fault acted on a program or on its calls, so the faults may only have changed the timing.']
}

const SEEDS_WITHOUT_FAULTS = 3

/**
 * Looks for the same failure with other seeds and no faults. Any fault shifts the timing of a run, so a race in a
 * program can survive shrinking together with a fault that has nothing to do with it.
 */
function* findWithoutFaults<R extends FinishedRun>(
  job: SearchJob,
  failed: RunResult,
  rerun: Conclusion<unknown, R, unknown>['rerun'],
): Task<R | undefined> {
  for (let seed = job.seed + 1; seed <= job.seed + SEEDS_WITHOUT_FAULTS; seed++) {
    const run = yield* rerun(
      { ...job, seed, faults: [] },
      `seed ${job.seed} failed; trying seed ${seed} without faults`,
    )
    if (hasSameHarm(run.result, failed)) return run
  }
  return undefined
}

/** How many runs with the same failure are tried again before the failure counts as not reproducible. */
const MAX_REPEATED_RUNS = 3

/** Returns how often to repeat a failed job. A job without faults was already repeated, so once is enough. */
const countRepeats = ({ repeats = 1 }: Pick<SearchStrategy, 'repeats'>, { faults = [] }: SearchJob): number =>
  faults.length === 0 ? 1 : repeats

/**
 * Reruns similar failures, and returns the first that recurs. It is not shrunk, which would make it recur less often.
 */
function* repeatFailure<F, R extends FinishedRun, K>(
  { strategy, keep, rerun }: Conclusion<F, R, K>,
  group: readonly SearchJobResult<F, K>[],
): Task<KeptCounterexample<K> | undefined> {
  for (const { job, result } of group.slice(0, MAX_REPEATED_RUNS)) {
    const repeats = countRepeats(strategy, job)
    const reruns: R[] = []
    for (let i = 1; i <= repeats; i++) reruns.push(yield* rerun(job, `a run failed; repeating it, ${i} of ${repeats}`))
    const failed = reruns.filter((each) => hasSameHarm(each.result, result) || isSameFailure(each.result, result))
    const exact = failed.find((each) => hasSameHarm(each.result, result))
    const first = exact ?? failed[0]
    if (first === undefined) continue
    // If the repeats show only some of the original problems, report the original failure.
    const failure = explainFailure(first.cluster, (exact?.result ?? result).failures[0] as Diagnostic)
    const recurrence = job.faults?.length ? { recurrence: { failed: failed.length, repeats } } : {}
    return { ...toCounterexample(failure, first.result.faults, keep(first)), runs: group.length, ...recurrence }
  }
  return undefined
}

/** Describes a failure that could not be reproduced. A rare race or a slow machine may have caused it. */
export function describeFlakyFailure(result: RunResult, runs: number, repeats: number): readonly Diagnostic[] {
  const faults = result.faults.map((fault) => `Fault: ${describeFault(fault)}`)
  const outcome = hasFailed({ result }) ? 'failed' : 'gave no verdict'
  return [...result.failures, ...result.inconclusive].map((failure) => ({
    ...failure,
    message: `${formatRunCount(runs)} ${outcome}, but 0 of ${repeats} repeats did: ${failure.message}`,
    details: [...faults, ...failure.details, FLAKY_FAILURE_ADVICE],
  }))
}

export const formatRunCount = (count: number): string => `${count} ${count === 1 ? 'run' : 'runs'}`

const FLAKY_FAILURE_ADVICE = 'Look for a race in the operator. On a busy machine, raise --quiet-time.'
const NONDETERMINISM_HINT =
  'The failure did not recur with the same seed and faults. A scenario must not use the real clock, Math.random or state from other runs.'
