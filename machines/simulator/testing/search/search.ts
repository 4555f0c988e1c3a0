/** The search driver runs one test many times and shrinks its failures. A strategy chooses the seeds and faults. */
import type { ClusterOptions } from '#cluster-core/options/options'
import { describeFault, type Fault } from '#faults/kinds'
import type { Recording } from '#runtime/record'
import { explainFailure } from '../engine/explain.ts'
import type { FinishedRun } from '../engine/run.ts'
import { isSameFailure, shrinkFaults } from '../engine/shrink.ts'
import {
  type Coverage,
  type Diagnostic,
  getDiagnosticKey,
  judge,
  type RunResult,
  type TestDiagnostics,
  type Verdict,
} from '../engine/verdict.ts'

/** One run of a search, as JSON data. It depends on no other job, so any thread or machine can run it. */
export interface SearchJob {
  readonly seed: number
  /** Absent if the strategy derives the faults from the seed. */
  readonly faults?: readonly Fault[]
  /** The name of the test script to run, if the search has several. */
  readonly variant?: string
  /** In a systematic search, the 1-based number of this job among the runs with faults. */
  readonly position?: number
}

/** The JSON result of a job. `found` holds the strategy's own data for planning jobs and measuring coverage. */
export interface SearchJobResult<F = unknown> {
  readonly job: SearchJob
  readonly result: RunResult
  readonly found?: F
}

/** Chooses and executes the runs of a search. Each worker creates its own instance from the same arguments. */
export interface SearchStrategy<C extends Coverage = Coverage, F = unknown> {
  /** Whether the jobs after a failed one are skipped. */
  readonly stopsAtFailure: boolean
  /** How often to repeat a failed run that depends on real time. A failure that never recurs is inconclusive. */
  readonly repeats?: number
  /** Returns the next jobs, given all results so far in any order. An empty list ends the search. */
  planJobs(results: readonly SearchJobResult<F>[]): readonly SearchJob[]
  run(job: SearchJob): FinishedRun & Pick<SearchJobResult<F>, 'found'>
  /** Groups the failed runs that probably have one cause. The first of each group is shrunk and reported. */
  groupFailures(failed: readonly SearchJobResult<F>[]): readonly (readonly SearchJobResult<F>[])[]
  describeGroup?(group: readonly SearchJobResult<F>[]): Pick<Counterexample, 'exposedBy' | 'firstRun'>
  /** Returns the strategy-specific coverage, and the diagnostics that concern the whole search. */
  summarize(results: readonly SearchJobResult<F>[]): TestDiagnostics & { readonly coverage: Omit<C, keyof Coverage> }
}

/** A shrunk failure. If a condition or assertion failed, `runScenario(scenario, { seed, faults })` reproduces it. */
export interface Counterexample extends Diagnostic, Pick<SearchJob, 'variant'> {
  /** The generated faults that are needed to reproduce the failure. Empty if the test fails without faults. */
  readonly faults: readonly Fault[]
  /** The number of generated faults that fired before shrinking. */
  readonly originalFaultCount: number
  /** The number of runs that failed in this way. */
  readonly runs: number
  /** In a systematic search, the kinds of fault that caused this failure, such as `crash`. */
  readonly exposedBy?: readonly string[]
  /** In a systematic search, the 1-based number of the first run with this failure, or 0 if it needs no fault. */
  readonly firstRun?: number
  /** With an external operator, how often the run was repeated, and how many of the repeats failed. */
  readonly recurrence?: { readonly failed: number; readonly repeats: number }
  /** The operations of the shrunk run. */
  readonly recording: Recording<ClusterOptions>
}

export interface SearchVerdict<C extends Coverage = Coverage> extends Verdict<C> {
  readonly failures: readonly Counterexample[]
}

/** Tracks the progress of a search in wall-clock time, and can stop the search when its time budget is spent. */
export interface SearchPacer {
  notePlan(jobs: readonly SearchJob[]): void
  noteResult(result: SearchJobResult): void
  /** Whether the search must stop without starting another job. */
  isOver(): boolean
}

interface SearchPlan extends Pick<SearchStrategy, 'stopsAtFailure'> {
  readonly jobs: readonly SearchJob[]
}

/** Runs a search's jobs on this thread or on workers. An interrupted call or job returns undefined. */
interface SearchExecutor<F> {
  plan(results: readonly SearchJobResult<F>[]): SearchPlan | PromiseLike<SearchPlan | undefined>
  /** Runs the jobs in order, up to the first result that satisfies `isLast`. */
  runAll(
    jobs: readonly SearchJob[],
    isLast: (result: SearchJobResult) => boolean,
  ): Iterable<SearchJobResult<F>> | PromiseLike<Iterable<SearchJobResult<F> | undefined>>
}

/**
 * The loop of every search: plans and runs jobs until none is left, and returns their results. It yields the return
 * value of each call to the executor. The caller passes that value back, after awaiting it if it is a promise.
 */
export function* driveSearch<F>(
  executor: SearchExecutor<F>,
  pacer?: SearchPacer,
): Generator<unknown, SearchJobResult<F>[], unknown> {
  const results: SearchJobResult<F>[] = []
  for (;;) {
    const plan = (yield executor.plan(results)) as SearchPlan | undefined
    if (plan === undefined || plan.jobs.length === 0) return results
    pacer?.notePlan(plan.jobs)
    const isLast = (result: SearchJobResult): boolean => plan.stopsAtFailure && hasFailed(result)
    const batch = (yield executor.runAll(plan.jobs, isLast)) as Iterable<SearchJobResult<F> | undefined>
    for (const result of batch) if (result !== undefined) results.push(result)
    if (results.some(isLast) || pacer?.isOver()) return results
  }
}

/** Runs a search on this thread and returns its verdict. */
export const runSearch = <C extends Coverage, F>(
  strategy: SearchStrategy<C, F>,
  onProgress?: (text: string) => void,
  pacer?: SearchPacer,
): SearchVerdict<C> => concludeSearch(strategy, runSearchJobs(strategy, onProgress, pacer), onProgress)

/** Runs all jobs of a search on this thread, without shrinking failures. */
export function runSearchJobs<F>(
  strategy: SearchStrategy<Coverage, F>,
  onProgress?: (text: string) => void,
  pacer?: SearchPacer,
): SearchJobResult<F>[] {
  let runCount = 0
  const executor: SearchExecutor<F> = {
    plan: (results) => ({ jobs: strategy.planJobs(results), stopsAtFailure: strategy.stopsAtFailure }),
    *runAll(jobs, isLast) {
      for (const job of jobs) {
        onProgress?.(`run ${++runCount}, ${job.variant ?? `seed ${job.seed}`}`)
        const jobResult = runSearchJob(strategy, job)
        pacer?.noteResult(jobResult)
        yield jobResult
        if (isLast(jobResult) || pacer?.isOver()) return
      }
    },
  }
  const search = driveSearch(executor, pacer)
  let next = search.next()
  while (!next.done) next = search.next(next.value)
  return next.value
}

export function runSearchJob<F>(strategy: SearchStrategy<Coverage, F>, job: SearchJob): SearchJobResult<F> {
  const { result, found } = strategy.run(job)
  return { job, result, ...(found !== undefined && { found }) }
}

export const hasFailed = ({ result }: Pick<SearchJobResult, 'result'>): boolean => result.failures.length > 0
export const hasPassed = ({ result }: Pick<SearchJobResult, 'result'>): boolean =>
  result.failures.length + result.inconclusive.length === 0

/** Returns a key that is equal for runs that have failed with the same set of problems. */
export function getHarmKey({ failures: [failure] }: Pick<RunResult, 'failures'>): string {
  if (failure === undefined) return ''
  const keys = failure.harms?.map(({ property, object, difference }) => JSON.stringify([property, object, difference]))
  return keys === undefined ? getDiagnosticKey(failure) : [...new Set(keys)].sort().join()
}

const hasSameHarm = (a: RunResult, b: RunResult): boolean => getHarmKey(a) === getHarmKey(b)

/** Shrinks the failures and judges the search. */
export function concludeSearch<C extends Coverage, F>(
  strategy: SearchStrategy<C, F>,
  results: readonly SearchJobResult<F>[],
  onProgress: (text: string) => void = () => undefined,
): SearchVerdict<C> {
  const groups = strategy.groupFailures(results.filter(hasFailed))
  const confirm = strategy.repeats === undefined ? shrinkFailure : repeatFailure
  const confirmed = groups.map((group) => {
    const failure = confirm(strategy, group, onProgress)
    return failure && { ...failure, ...strategy.describeGroup?.(group) }
  })
  const unconfirmed = groups.filter((_, i) => confirmed[i] === undefined)
  const judged = results.map((each) => {
    const group = unconfirmed.find((members) => members.includes(each))
    if (group === undefined) return each
    const repeats = group.slice(0, MAX_REPEATED_RUNS).reduce((sum, { job }) => sum + countRepeats(strategy, job), 0)
    const inconclusive = describeFlakyFailure(each.result, group.length, repeats)
    return { ...each, result: { ...each.result, failures: [], inconclusive } }
  })
  const { coverage, ...diagnostics } = strategy.summarize(judged)
  const verdict = judge(
    judged.map(({ result }) => result),
    diagnostics,
  )
  const counterexamples = confirmed.filter((failure) => failure !== undefined)
  const failures =
    counterexamples.length > 0
      ? counterexamples
      : verdict.failures.map((failure) => toCounterexample(failure, strategy.run({ seed: failure.seed, faults: [] })))
  return { ...verdict, failures, coverage: { ...verdict.coverage, ...coverage } as C }
}

const toCounterexample = (failure: Diagnostic, { result, cluster }: FinishedRun): Counterexample => ({
  ...failure,
  faults: result.faults,
  originalFaultCount: result.faults.length,
  runs: 1,
  recording: cluster.recording,
})

function shrinkFailure<F>(
  strategy: SearchStrategy<Coverage, F>,
  group: readonly SearchJobResult<F>[],
  onProgress: (text: string) => void,
): Counterexample {
  const { job, result } = group[0] as SearchJobResult<F>
  let runCount = 0
  const rerun = (faults: readonly Fault[]): FinishedRun => {
    onProgress(`seed ${job.seed} failed; shrinking, run ${++runCount}`)
    return strategy.run({ ...job, faults })
  }
  const repeated = rerun(result.faults)
  const { variant } = job
  const original = { originalFaultCount: result.faults.length, runs: group.length, ...(variant && { variant }) }
  if (!isSameFailure(repeated.result, result)) {
    const failure = result.failures[0] as Diagnostic
    const details = [...failure.details, NONDETERMINISM_HINT]
    return { ...toCounterexample({ ...failure, details }, repeated), ...original }
  }
  const smallest = shrinkFaults(repeated, rerun, hasSameHarm)
  const failure = explainFailure(smallest.cluster, smallest.result.failures[0] as Diagnostic)
  return { ...toCounterexample(failure, smallest), ...original }
}

/** How many runs with the same failure are tried again before the failure counts as not reproducible. */
const MAX_REPEATED_RUNS = 3

/** Returns how often to repeat a failed job. A job without faults was already repeated, so once is enough. */
const countRepeats = ({ repeats = 1 }: Pick<SearchStrategy, 'repeats'>, { faults = [] }: SearchJob): number =>
  faults.length === 0 ? 1 : repeats

/**
 * Reruns similar failures, and returns the first that recurs. It is not shrunk, which would make it recur less often.
 */
function repeatFailure<F>(
  strategy: SearchStrategy<Coverage, F>,
  group: readonly SearchJobResult<F>[],
  onProgress: (text: string) => void,
): Counterexample | undefined {
  for (const { job, result } of group.slice(0, MAX_REPEATED_RUNS)) {
    const repeats = countRepeats(strategy, job)
    const reruns = Array.from({ length: repeats }, (_, i) => {
      onProgress(`a run failed; repeating it, ${i + 1} of ${repeats}`)
      return strategy.run(job)
    })
    const failed = reruns.filter((rerun) => hasSameHarm(rerun.result, result) || isSameFailure(rerun.result, result))
    const exact = failed.find((rerun) => hasSameHarm(rerun.result, result))
    const first = exact ?? failed[0]
    if (first === undefined) continue
    // If the repeats show only some of the original problems, report the original failure.
    const failure = explainFailure(first.cluster, (exact?.result ?? result).failures[0] as Diagnostic)
    const recurrence = job.faults?.length ? { recurrence: { failed: failed.length, repeats } } : {}
    return { ...toCounterexample(failure, first), runs: group.length, ...recurrence }
  }
  return undefined
}

/** Describes a failure that could not be reproduced. A rare race or a slow machine may have caused it. */
export function describeFlakyFailure(result: RunResult, runs: number, repeats: number): readonly Diagnostic[] {
  const faults = result.faults.map((fault) => `Fault: ${describeFault(fault)}`)
  return [...result.failures, ...result.inconclusive].map((failure) => ({
    ...failure,
    message: `${formatRunCount(runs)} failed, but 0 of ${repeats} repeats did: ${failure.message}`,
    details: [...faults, ...failure.details, FLAKY_FAILURE_ADVICE],
  }))
}

export const formatRunCount = (count: number): string => `${count} ${count === 1 ? 'run' : 'runs'}`

const FLAKY_FAILURE_ADVICE = 'Look for a race in the operator. On a busy machine, raise --quiet-time.'
const NONDETERMINISM_HINT =
  'The failure did not recur with the same seed and faults. A scenario must not use the real clock, Math.random or state from other runs.'
