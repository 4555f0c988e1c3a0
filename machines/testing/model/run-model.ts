/** Runs the paths of a model, shrinks those that fail, and judges them. */
import type { AnyStateMachine, EventObject } from 'xstate'
import type { ClusterOptions } from '#cluster/options/options'
import { UsageError } from '#cluster/usage-error'
import type { Recording } from '#runtime/record'
import { isAuthoringError } from '../engine/errors.ts'
import { NameTracker, type NameUse } from '../engine/names.ts'
import { isSameFailure, shrinkList } from '../engine/shrink.ts'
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
import type { ModelCoverage } from './coverage.ts'
import { findCluster, findRealClock, type PathOutcome, runPath } from './run-path.ts'
import {
  listEventKeys,
  type ModelPlan,
  type ModelTest,
  type PlannedPath,
  type PlannedStep,
  planModelTest,
} from './test-plan.ts'

/** A shrunk path on which the system differs from the model. Its `details` begin with the steps. */
export interface ModelFailure extends Diagnostic {
  /** The events up to and including the failing step. */
  readonly events: readonly EventObject[]
  /** The operations of the run, if the system has a simulated cluster. */
  readonly recording?: Recording<ClusterOptions>
}

/** `states` and `transitions` count only the steps that passed. */
export interface ModelTestCoverage extends Coverage, ModelCoverage {
  readonly paths: number
}

/** The result of `runModel`. */
export interface ModelVerdict extends Verdict<ModelTestCoverage> {
  /** The distinct failures, shortest first. */
  readonly failures: readonly ModelFailure[]
}

/** A verdict, and the run behind its first failure. */
export interface JudgedPaths {
  readonly verdict: ModelVerdict
  readonly failed: PathOutcome | undefined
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

const getPathKey = (path: PlannedPath): string => listEventKeys(path).join('\n')
const hasFailed = ({ result }: PathOutcome): boolean => result.failures.length > 0

/** Runs each path at most once. Its methods must not be called concurrently. */
export class ModelRunner {
  private readonly plan: ModelPlan
  private readonly passed = new Set<PlannedStep>()
  /** The run that ended in each step: at the end of its path, or earlier because it did not pass. */
  private readonly outcomes = new Map<PlannedStep, PathOutcome>()
  /** The runs of the shrinker, by path. They count neither as coverage nor for names. */
  private readonly candidates = new Map<string, PathOutcome | undefined>()
  /** A fork of the system after the setup, and after each step at which paths diverge. */
  private readonly checkpoints = new Map<PlannedStep, unknown>()
  /** A run in real time is too slow, and too unrepeatable, to shrink. */
  private isRealTime = false

  constructor(plan: ModelPlan) {
    this.plan = plan
  }

  /** Runs the paths that have not run yet, and judges the whole model. */
  async judgeModel(): Promise<JudgedPaths> {
    const outcomes = await this.runAll()
    const judged = await this.conclude(outcomes, judge(requireNames(outcomes), { inconclusive: this.plan.gaps }))
    this.checkpoints.clear()
    return judged
  }

  /** Judges one path, but not its names, which may match on another one. */
  async judgePath(path: PlannedPath): Promise<JudgedPaths> {
    const outcome = await this.run(path)
    return this.conclude([outcome], judge([outcome.result]))
  }

  /** Judges one path as it is, without shrinking. The other paths run only if one of its names has not matched. */
  async replayPath(path: PlannedPath): Promise<{ readonly verdict: Verdict; readonly outcome: PathOutcome }> {
    const outcome = await this.run(path)
    const suspects = new Set(hasFailed(outcome) ? [] : findUnmatchedNames([outcome]).map(getDiagnosticKey))
    const unmatched = suspects.size === 0 ? [] : findUnmatchedNames([outcome, ...(await this.runAll())])
    const inconclusive = unmatched.filter((name) => suspects.has(getDiagnosticKey(name)))
    return { verdict: judge([outcome.result], { inconclusive }), outcome }
  }

  /** Replaces the verdict's failures with shrunk ones, and extends its coverage. */
  private async conclude(outcomes: readonly PathOutcome[], verdict: Verdict): Promise<JudgedPaths> {
    const { paths, model } = this.plan
    const shrunk = new Map<string, PathOutcome>()
    for (const outcome of outcomes.filter(hasFailed)) {
      const smallest = await this.shrink(outcome)
      shrunk.set(getPathKey(smallest.path), smallest)
    }
    const failed = [...shrunk.values()].sort((a, b) => a.path.length - b.path.length)
    const passed = outcomes.map(({ path }) => ({ steps: path.filter((step) => this.passed.has(step)) }))
    const covered = model.getCoverage(passed.filter(({ steps }) => steps.length > 0))
    const coverage = { ...verdict.coverage, ...covered, paths: paths.length }
    return { verdict: { ...verdict, failures: failed.flatMap(listFailures), coverage }, failed: failed[0] }
  }

  private async runAll(): Promise<PathOutcome[]> {
    const outcomes = new Set<PathOutcome>()
    for (const path of this.plan.paths) outcomes.add(await this.run(path))
    return [...outcomes]
  }

  private async run(path: PlannedPath): Promise<PathOutcome> {
    const end = path.find((step) => this.outcomes.has(step) && (!this.passed.has(step) || step === path.at(-1)))
    if (end !== undefined) return this.outcomes.get(end) as PathOutcome
    const outcome = await this.execute(path, async (step, system) => {
      this.passed.add(step)
      const checkpoint = step.next.size > 1 || step === path[0] ? await forkSystem(system) : undefined
      if (checkpoint !== undefined) this.checkpoints.set(step, checkpoint)
    })
    this.outcomes.set(outcome.path.at(-1) as PlannedStep, outcome)
    return outcome
  }

  private async execute(
    path: PlannedPath,
    onPassed: (step: PlannedStep, system: unknown) => Promise<void> = async () => undefined,
  ): Promise<PathOutcome> {
    const { test } = this.plan
    // The last step always runs, so that the run has checked something.
    const last = path.slice(0, -1).findLastIndex((step) => this.checkpoints.has(step))
    const system = await (last < 0 ? test.setup() : forkSystem(this.checkpoints.get(path[last] as PlannedStep)))
    this.isRealTime = findCluster(system) === undefined && findRealClock(system) !== undefined
    try {
      return await runPath(test, system, path, last + 1, (step) => onPassed(step, system))
    } finally {
      await test.teardown?.(system)
    }
  }

  /** `shrinkList` is synchronous, so it starts again after each candidate that had to be run. */
  private async shrink(failed: PathOutcome): Promise<PathOutcome> {
    if (this.isRealTime) return failed
    for (;;) {
      let smallest = failed
      let untried: PlannedPath | undefined
      shrinkList(listEventKeys(failed.path), (keys) => {
        const path = this.plan.follow(keys)
        if (untried !== undefined || path.every((step) => this.passed.has(step))) return false
        if (!this.candidates.has(getPathKey(path))) untried = path
        const candidate = this.candidates.get(getPathKey(path))
        if (candidate === undefined || !isSameFailure(candidate.result, failed.result)) return false
        if (candidate.path.length < smallest.path.length) smallest = candidate
        return true
      })
      if (untried === undefined) return smallest
      this.candidates.set(getPathKey(untried), await this.execute(untried).catch(ignoreAuthoringError))
    }
  }
}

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

/** Returns the results, the first of which also has the requirements that the names of all these runs match. */
function requireNames(outcomes: readonly PathOutcome[]): RunResult[] {
  const uses = NameTracker.finishAll(outcomes.flatMap(({ names }) => names ?? []))
  const toRequirement = ({ id, problem, outcome }: NameUse, seed: number): Requirement =>
    problem === undefined ? { id } : { id, unmet: { outcome, diagnostic: createDiagnostic({ ...problem, seed }) } }
  return outcomes.map(({ result }, i) =>
    i > 0
      ? result
      : { ...result, requirements: [...result.requirements, ...uses.map((use) => toRequirement(use, result.seed))] },
  )
}

const findUnmatchedNames = (outcomes: readonly PathOutcome[]): Diagnostic[] =>
  judge(requireNames(outcomes)).inconclusive.filter(({ kind }) => kind === 'name')

const listFailures = ({ path, result, cluster }: PathOutcome): ModelFailure[] =>
  result.failures.map((failure) => ({
    ...failure,
    events: path.slice(1).map(({ event }) => event),
    ...(cluster !== undefined && { recording: cluster.recording }),
  }))
