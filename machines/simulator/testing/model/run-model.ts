/** Runs the paths of a model, shrinks those that fail, and judges them. */

import type { AnyStateMachine, EventObject } from 'xstate'
import { groupBy } from '#base/collections/group-by'
import { countHandles } from '#cluster-core/handle-count'
import type { ClusterOptions } from '#cluster-core/options/options'
import type { Fault } from '#faults/kinds'
import type { StatechartOverlay } from '#runtime/diagrams/statechart/render-svg'
import { UsageError } from '#runtime/options/usage-error'
import type { Recording } from '#runtime/record'
import { isAuthoringError } from '../engine/errors.ts'
import { type CoverageCheck, mergeNames } from '../engine/names.ts'
import { isSameFailure } from '../engine/shrink.ts'
import { withoutConsoleOutput } from '../engine/silence.ts'
import {
  type Coverage,
  createDiagnostic,
  type Diagnostic,
  getDiagnosticKey,
  judge,
  type Requirement,
  type RunResult,
  type Verdict,
} from '../engine/verdict.ts'
import { type ModelCoverage, toCoverageOverlay } from '../graph/coverage.ts'
import { hasFailed, hasPassed } from '../search/search.ts'
import { getPathKey, isTimerEvent, type PlannedPath, type PlannedStep } from './path.ts'
import { createPathOverlay, formatPathChart } from './path-chart.ts'
import {
  combineFaultCoverage,
  combineSearches,
  listEarlierFaults,
  type PathFaultCoverage,
  PathSearch,
  type PathSearchResult,
  type SystemFactory,
} from './path-faults.ts'
import { findCluster, findRealClock, type PathOutcome, requireSynchronous, runPath } from './run-path.ts'
import { shrinkPath } from './shrink-path.ts'
import type { LoggedStep } from './step-log.ts'
import { hasFaults, type ModelTest } from './test-options.ts'
import { type ModelPlan, planModelTest } from './test-plan.ts'

/** A minimal path on which the system differs from the model. `details` shows the steps and the statechart. */
export interface ModelFailure extends Diagnostic {
  /** The events up to and including the failing step. */
  readonly events: readonly EventObject[]
  /** The generated faults that are needed to reproduce the failure. */
  readonly faults: readonly Fault[]
  /** The option of `drawStatechart` that highlights the path and the state in which it fails. */
  readonly overlay: StatechartOverlay
  /** The operations of the run, if the system has a simulated cluster. */
  readonly recording?: Recording<ClusterOptions>
}

/** The coverage of a model test. `states` and `transitions` count only the steps that passed. */
export interface ModelTestCoverage extends Coverage, ModelCoverage, PathFaultCoverage {
  readonly paths: number
  /** The option of `drawStatechart` that highlights these states and transitions. */
  readonly overlay: StatechartOverlay
}

/** The result of `runModel`. */
export interface ModelVerdict extends Verdict<ModelTestCoverage> {
  /** The distinct failures, shortest first. */
  readonly failures: readonly ModelFailure[]
}

/** A verdict, and the run that produced its first failure. */
export interface JudgedPaths {
  readonly verdict: ModelVerdict
  readonly failed: PathOutcome | undefined
  /** The run behind each failure of the verdict. */
  readonly failedRuns: readonly PathOutcome[]
  /** Knows the verdicts of the other paths, for a report. */
  readonly runner: ModelRunner
}

/**
 * Runs all paths of a model without a test framework. Failing paths are shrunk and reported, not thrown.
 *
 * @throws {UsageError} For the same invalid definitions as `testModel`. An exception from `setup` is thrown as it is.
 * @example
 * const verdict = await runModel(createRolloutModel())
 * assert(verdict.ok, formatDiagnostics(verdict))
 */
export async function runModel<M extends AnyStateMachine, S>(test: ModelTest<M, S>): Promise<ModelVerdict> {
  return (await new ModelRunner(planModelTest(test)).judgeModel()).verdict
}

/** Limits on shrinking one failure: the total number of candidate paths, and the number of alternative routes. */
const MAX_SHRINK_CANDIDATES = 5_000
const MAX_ALTERNATIVE_ROUTES = { withoutFaults: 200, withFaults: 20 }

/** Runs each path of a model once without faults, and then with faults. Its methods must not be called concurrently. */
export class ModelRunner {
  readonly plan: ModelPlan
  /** The times of each step that has run without faults. A run that resumes from a checkpoint inherits them. */
  private readonly logged = new WeakMap<PlannedStep, LoggedStep>()
  private readonly passed = new Set<PlannedStep>()
  /** The outcome of each run, keyed by the step at which the run ended. Only failed outcomes keep their cluster. */
  private readonly outcomes = new Map<PlannedStep, PathOutcome>()
  /** A fork of the system after the setup, and after each step at which unfinished or failed paths diverge. */
  private readonly checkpoints = new Map<PlannedStep, unknown>()
  /** The steps whose paths have all passed, so that their checkpoints are no longer needed. */
  private readonly finished = new Set<PlannedStep>()
  private readonly searches = new Map<PlannedPath, PathSearchResult>()
  private readonly shrunk = new Map<PathOutcome, PathOutcome>()
  private systems: SystemFactory | undefined
  private readonly teardowns: unknown[] = []
  /** Whether the system runs in real time. Such runs are too slow and too nondeterministic to shrink. */
  private isRealTime = false
  private readonly onFailure: ((outcome: PathOutcome) => void) | undefined

  /** @param onFailure Called with each failed run of a fault search, before it is shrunk. */
  constructor(plan: ModelPlan, onFailure?: (outcome: PathOutcome) => void) {
    this.onFailure = onFailure
    this.plan = plan
  }

  /** Runs the paths that have not run yet, and judges the whole model. */
  async judgeModel(): Promise<JudgedPaths> {
    const outcomes = await this.runAll()
    const { paths, gaps, warnings } = this.plan
    const searches = await this.searchFaults(paths, outcomes)
    const remarks = combineSearches(searches)
    const verdict = judge([...withNameRequirements(outcomes), ...searches.flatMap(({ results }) => results)], {
      inconclusive: [...gaps, ...(remarks.inconclusive ?? [])],
      warnings: [...warnings, ...(remarks.warnings ?? [])],
    })
    const judged = await this.conclude(outcomes, searches, verdict)
    this.checkpoints.clear()
    return judged
  }

  /**
   * Judges one path. Requirements that any path may meet, such as a fault firing, and the extent of the look-ahead are
   * left to `judgeModel`.
   */
  async judgePath(path: PlannedPath): Promise<JudgedPaths> {
    const outcome = await this.run(path)
    const searches = await this.searchFaults([path], [outcome])
    const results = [outcome.result, ...searches.flatMap(({ results }) => results)]
    return this.conclude([outcome], searches, judgePathResults(results))
  }

  /**
   * Runs a path, even if it has run before, and returns the run with its cluster. The path is not shrunk. Each step
   * keeps a checkpoint until another path is shown, so that a path with one more event runs only that event.
   * The steps from the first that creates a handle keep none.
   *
   * @param options.withFaults Whether to search with the model's faults too, and to return the first run that fails.
   */
  async showPath(path: PlannedPath, { withFaults = true } = {}): Promise<PathOutcome> {
    for (const step of this.checkpoints.keys()) if (!path.includes(step)) this.checkpoints.delete(step)
    const outcome = await this.runAndRemember(path, () => true)
    const [search] = withFaults ? await this.searchFaults([path], [outcome]) : []
    return search?.failed[0] ?? outcome
  }

  /** Shows the first path that fails, or else the first that is inconclusive, or else the longest. */
  async showDefaultPath(): Promise<PathOutcome> {
    const { paths } = this.plan
    await this.searchFaults(paths, await this.runAll())
    const findPath = (status: Verdict['status']) => paths.find((path) => this.findVerdict(path)?.status === status)
    const [longest] = paths.toSorted((a, b) => b.length - a.length)
    const path = findPath('failed') ?? findPath('inconclusive') ?? (longest as PlannedPath)
    const known = this.findOutcome(path) as PathOutcome
    // A path runs again only to get its cluster back. Another system may be slow, or behave differently.
    const hasCluster = known.steps.some(({ start }) => start !== undefined)
    return hasCluster && !hasFailed(known) ? this.showPath(path) : known
  }

  /** Returns the verdict of a path, or undefined if the path or its search with faults has yet to run. */
  findVerdict(path: PlannedPath): Verdict | undefined {
    const outcome = this.findOutcome(path)
    if (outcome === undefined) return undefined
    const search = this.searches.get(path)
    if (search === undefined && hasFaults(this.plan.test) && hasPassed(outcome)) return undefined
    return judgePathResults([outcome.result, ...(search?.results ?? [])])
  }

  hasRun(step: PlannedStep): boolean {
    return this.logged.has(step)
  }

  /** Returns what the steps that have passed cover. Default: in all runs so far. */
  getCoverage(outcomes: readonly PathOutcome[] = [...this.outcomes.values()]): ModelCoverage {
    const passed = outcomes.map(({ path }) => path.filter((step) => this.passed.has(step)))
    return this.plan.getCoverage(passed.filter((path) => path.length > 0))
  }

  /**
   * Replays one path without shrinking. If the path queries an object that never existed, the other paths run too, to
   * tell whether the object's name is misspelled.
   *
   * @param faults The `result.faults` of a run of the fault search.
   */
  async replayPath(
    path: PlannedPath,
    faults?: readonly Fault[],
  ): Promise<{
    readonly verdict: Omit<Verdict, 'failures'> & Pick<ModelVerdict, 'failures'>
    readonly outcome: PathOutcome
  }> {
    const plain = await this.run(path)
    const outcome =
      faults === undefined || hasFailed(plain) ? plain : await this.withSearch(path, (search) => search.run(faults))
    const suspects = new Set(hasFailed(outcome) ? [] : findMisspelledNames([plain]).map(getDiagnosticKey))
    const unmatched = suspects.size === 0 ? [] : findMisspelledNames([plain, ...(await this.runAll())])
    const inconclusive = unmatched.filter((name) => suspects.has(getDiagnosticKey(name)))
    if (!hasFailed(outcome) && outcome.result.faults.length < (faults?.length ?? 0))
      inconclusive.push(FAULT_NOT_FIRED_DIAGNOSTIC)
    const verdict = judge([outcome.result], { inconclusive })
    return {
      verdict: { ...verdict, failures: this.listFailures(outcome).map(({ recording, ...failure }) => failure) },
      outcome,
    }
  }

  /** Replaces the verdict's failures with shrunk ones, and extends its coverage. */
  private async conclude(
    outcomes: readonly PathOutcome[],
    searches: readonly PathSearchResult[],
    verdict: Verdict,
  ): Promise<JudgedPaths> {
    const { plan } = this
    const all = [...outcomes.filter(hasFailed), ...searches.flatMap(({ failed }) => failed)].sort(byLength)
    // Many random paths fail for one reason, so only the shortest is shrunk.
    const originals = plan.test.paths === 'random' ? uniqueBy(all, getFailureKey) : all
    for (const outcome of originals)
      if (!this.shrunk.has(outcome)) this.shrunk.set(outcome, await withoutConsoleOutput(() => this.shrink(outcome)))
    const smallest = originals.map((outcome) => this.shrunk.get(outcome) as PathOutcome)
    const failed = uniqueBy(smallest.sort(byLength), (each) => getKeyWithoutPayloads(each.path) + getFailureKey(each))
    const covered = this.getCoverage(outcomes)
    const overlay = toCoverageOverlay(plan.test.machine, covered)
    const searched = combineFaultCoverage(searches, plan.paths.length)
    const coverage = { ...verdict.coverage, ...covered, ...searched, overlay, paths: plan.paths.length }
    const failures = failed.flatMap((outcome) => this.listFailures(outcome))
    const failedRuns = failed.flatMap((outcome) => outcome.result.failures.map(() => outcome))
    return { verdict: { ...verdict, failures, coverage }, failed: failed[0], failedRuns, runner: this }
  }

  private listFailures({ path, result, cluster, faults = [] }: PathOutcome): ModelFailure[] {
    const { plan } = this
    const { paths, seed = 1 } = plan.test
    const origin = paths === 'random' ? [`Found by random paths with seed ${seed}.`] : []
    return result.failures.map((failure) => ({
      ...failure,
      details: [...failure.details, ...origin, ...formatPathChart(plan, path)],
      events: path.slice(1).map(({ event }) => event),
      faults,
      overlay: createPathOverlay(plan, path, failure.property),
      ...(cluster !== undefined && { recording: cluster.recording }),
    }))
  }

  /** Runs a fault search on each path until one fails. Does nothing unless all paths have passed without faults. */
  private async searchFaults(
    paths: readonly PlannedPath[],
    outcomes: readonly PathOutcome[],
  ): Promise<PathSearchResult[]> {
    const searches: PathSearchResult[] = []
    for (const path of hasFaults(this.plan.test) && outcomes.every(hasPassed) ? paths : []) {
      const found = this.searches.get(path) ?? (await this.withSearch(path, (search) => search.search(this.onFailure)))
      this.searches.set(path, found)
      searches.push(found)
      if (found.failed.length > 0) break
    }
    return searches
  }

  private async withSearch<T>(path: PlannedPath, use: (search: PathSearch, systems: SystemFactory) => T): Promise<T> {
    const { test, paths } = this.plan
    if (!hasFaults(test))
      throw new UsageError('the recording has faults, but the model no longer does. Run the test again.')
    if (this.systems === undefined)
      throw new UsageError('faults: setup must return a simulated cluster, or an object with a "cluster" field')
    try {
      return use(new PathSearch(test, path, this.systems, Math.max(0, paths.indexOf(path))), this.systems)
    } finally {
      await Promise.all(this.teardowns.splice(0))
    }
  }

  private async setUp(): Promise<unknown> {
    const { test } = this.plan
    const system = await test.setup()
    const cluster = findCluster(system)
    if (this.systems !== undefined || cluster === undefined || !hasFaults(test)) return system
    const origin = (await forkSystem(system)) as { fork(): unknown } | undefined
    this.systems = {
      cluster: cluster.fork(),
      create: () =>
        requireSynchronous(origin?.fork() ?? test.setup(), origin ? 'fork' : 'the setup of a system without fork'),
      release: (used) => void this.teardowns.push(test.teardown?.(used)),
    }
    return system
  }

  private async runAll(): Promise<PathOutcome[]> {
    const { paths } = this.plan
    // Depth first, so that few checkpoints are needed at a time.
    for (const path of paths.toSorted((a, b) => (getPathKey(a) < getPathKey(b) ? -1 : 1))) await this.run(path)
    return [...new Set(paths.map((path) => this.findOutcome(path) as PathOutcome))]
  }

  private findOutcome(path: PlannedPath): PathOutcome | undefined {
    const end = path.find((step) => this.outcomes.has(step) && (!this.passed.has(step) || step === path.at(-1)))
    return end && this.outcomes.get(end)
  }

  private async run(path: PlannedPath): Promise<PathOutcome> {
    const known = this.findOutcome(path)
    if (known !== undefined) return known
    const outcome = await this.runAndRemember(path, (step) => step.next.size > 1 || step === path[0])
    this.releaseCheckpoints(path)
    return outcome
  }

  private async runAndRemember(
    path: PlannedPath,
    needsCheckpoint: (step: PlannedStep) => boolean,
  ): Promise<PathOutcome> {
    const outcome = await this.execute(path, async (step, system, canResume) => {
      this.passed.add(step)
      const checkpoint = canResume && needsCheckpoint(step) ? await forkSystem(system) : undefined
      if (checkpoint !== undefined) this.checkpoints.set(step, checkpoint)
    })
    const { cluster, ...withoutCluster } = outcome
    this.outcomes.set(outcome.path.at(-1) as PlannedStep, hasFailed(outcome) ? outcome : withoutCluster)
    return outcome
  }

  private releaseCheckpoints(path: PlannedPath): void {
    for (const step of path.slice(1).reverse()) {
      if (!this.passed.has(step) || ![...step.next.values()].every((next) => this.finished.has(next))) return
      this.finished.add(step)
      this.checkpoints.delete(step)
    }
  }

  private async execute(
    path: PlannedPath,
    onPassed: (step: PlannedStep, system: unknown, canResume: boolean) => Promise<void> = async () => undefined,
  ): Promise<PathOutcome> {
    const { test } = this.plan
    // The last step always runs, so that the run has checked something.
    const last = path.slice(0, -1).findLastIndex((step) => this.checkpoints.has(step))
    const system = await (last < 0 ? this.setUp() : forkSystem(this.checkpoints.get(path[last] as PlannedStep)))
    this.isRealTime = findCluster(system) === undefined && findRealClock(system) !== undefined
    const cluster = findCluster(system)
    const setupHandles = cluster && countHandles(cluster.system)
    const canResume = (): boolean => cluster === undefined || countHandles(cluster.system) === setupHandles
    try {
      const outcome = await runPath(test, system, path, last + 1, (step) =>
        onPassed(step, system, step === path[0] || canResume()),
      )
      for (const [i, logged] of outcome.steps.entries()) this.logged.set(path[last + 1 + i] as PlannedStep, logged)
      return { ...outcome, steps: outcome.path.map((step) => this.logged.get(step) ?? {}) }
    } finally {
      await test.teardown?.(system)
    }
  }

  private async shrink(failed: PathOutcome): Promise<PathOutcome> {
    if (this.isRealTime) return failed
    const hasRunWithFaults = failed.faults !== undefined
    const tried = new Map<string, PathOutcome | undefined>([[getPathKey(failed.path), failed]])
    const shrinking = shrinkPath(
      this.plan,
      failed.path,
      MAX_ALTERNATIVE_ROUTES[hasRunWithFaults ? 'withFaults' : 'withoutFaults'],
    )
    let smallest = failed
    for (let next = shrinking.next(), i = 0; !next.done && i < MAX_SHRINK_CANDIDATES; i++) {
      const key = getPathKey(next.value)
      // A new candidate path may contain an event for which the test defines no action. Such a path is skipped.
      const hasActions = next.value
        .slice(1)
        .every(({ event }) => isTimerEvent(event) || Object.hasOwn(this.plan.test.events, event.type))
      if (hasActions && !tried.has(key)) {
        const attempt = hasRunWithFaults ? this.tryWithFaults(next.value, smallest) : this.tryPath(next.value)
        const outcome = await attempt.catch(ignoreAuthoringError)
        tried.set(key, outcome && isSameFailure(outcome.result, failed.result) ? outcome : undefined)
      }
      smallest = tried.get(key) ?? smallest
      next = shrinking.next(tried.get(key)?.path)
    }
    return smallest
  }

  private async tryPath(path: PlannedPath): Promise<PathOutcome | undefined> {
    // A prefix of a passing path cannot fail, unless an `always` is violated while the cluster settles afterwards.
    const hasInvariants = Object.keys(this.plan.test.always).length > 0
    return !hasInvariants && path.every((step) => this.passed.has(step)) ? undefined : this.execute(path)
  }

  private tryWithFaults(path: PlannedPath, failed: PathOutcome): Promise<PathOutcome | undefined> {
    return this.withSearch(path, (search, { cluster }) => {
      for (const faults of listEarlierFaults(failed.result.faults, cluster.now)) {
        const outcome = search.run(faults)
        if (isSameFailure(outcome.result, failed.result)) return outcome
      }
      return undefined
    })
  }
}

const byLength = (a: PathOutcome, b: PathOutcome): number => a.path.length - b.path.length
const getFailureKey = ({ result }: PathOutcome): string => getDiagnosticKey(result.failures[0] as Diagnostic)

/** Identifies a path by its event types and states. Every step counts, because a bug may only show in a later one. */
const getKeyWithoutPayloads = (path: PlannedPath): string =>
  JSON.stringify(path.map(({ event, state, isIgnored = false }) => [event.type, state.value, isIgnored]))

/** Judges the runs of one path, without the requirements that another path may meet. */
export const judgePathResults = (results: readonly RunResult[]): Verdict =>
  judge(results.map((result) => ({ ...withoutAlwaysRequirements(result), lookAhead: undefined })))

const withoutAlwaysRequirements = (result: RunResult): RunResult => ({
  ...result,
  requirements: result.requirements.filter(({ unmet }) => unmet?.diagnostic.kind !== 'always'),
})

const uniqueBy = <T>(items: readonly T[], getKey: (item: T) => string): T[] =>
  groupBy(items, getKey).map(([first]) => first)

const FAULT_NOT_FIRED_DIAGNOSTIC = createDiagnostic({
  kind: 'coverage',
  property: 'faults',
  message:
    'a recorded fault did not fire, so the failure was not tried again. Run the whole test instead of the replay.',
})

function ignoreAuthoringError(error: unknown): undefined {
  if (!isAuthoringError(error)) throw error
}

async function forkSystem(system: unknown): Promise<unknown> {
  const fork = await (system as { fork?: () => unknown } | undefined)?.fork?.()
  const cluster = findCluster(system)
  if (fork !== undefined && cluster !== undefined && (findCluster(fork) ?? cluster) === cluster)
    throw new UsageError('the fork method of the system must return an object with "cluster: cluster.fork()"')
  return fork
}

/** Returns the runs' results, with the requirement that each object or actor named by the test existed in some run. */
function withNameRequirements(outcomes: readonly PathOutcome[]): RunResult[] {
  const nameChecks = mergeNames(outcomes.flatMap(({ names }) => names ?? []))
  const toRequirement = ({ id, problem, outcome }: CoverageCheck, seed: number): Requirement =>
    problem === undefined ? { id } : { id, unmet: { outcome, diagnostic: createDiagnostic({ ...problem, seed }) } }
  return outcomes.map(({ result }, i) =>
    i > 0
      ? result
      : {
          ...result,
          requirements: [...result.requirements, ...nameChecks.map((each) => toRequirement(each, result.seed))],
        },
  )
}

const findMisspelledNames = (outcomes: readonly PathOutcome[]): Diagnostic[] =>
  judge(withNameRequirements(outcomes)).inconclusive.filter(({ kind }) => kind === 'name')
