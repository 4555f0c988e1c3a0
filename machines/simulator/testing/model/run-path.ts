/** Runs the steps of one path. This is asynchronous so that the system can be a real cluster. */

import type { AnyMachineSnapshot } from 'xstate'
import { Cluster } from '#cluster/cluster'
import { MIN_WINDOW_MS, resolveWait, type WaitOptions } from '#cluster/waiting'
import type { Fault } from '#faults/kinds'
import { withCheckedMatches } from '#runtime/inspect/checked-matches'
import { formatStateValue } from '#runtime/inspect/state'
import { UsageError } from '#runtime/options/usage-error'
import { AssertionCounter } from '../engine/assertions.ts'
import {
  type Attempt,
  ConditionInterpreter,
  type ConditionSource,
  describeLastAttempt,
  type InterpreterContext,
} from '../engine/condition-interpreter.ts'
import type { GoalRequest } from '../engine/conditions.ts'
import { describeAssertion, isAuthoringError, RunEndedError } from '../engine/errors.ts'
import { describeTimeout, type RetriedCondition } from '../engine/goal.ts'
import type { RunNames } from '../engine/names.ts'
import { describeFailedAssertion, NEVER_TRUE_REMARK } from '../engine/properties.ts'
import { TestRun } from '../engine/run.ts'
import { parseRunOptions } from '../engine/run-options.ts'
import { runTaskAsync, type Task } from '../engine/task.ts'
import {
  createDiagnostic,
  createRunResult,
  type Diagnostic,
  type DiagnosticInput,
  type Requirement,
  type RunResult,
} from '../engine/verdict.ts'
import { explainIgnoredEvent } from './ignored-events.ts'
import {
  formatModelEvent,
  formatSnapshot,
  isTimerEvent,
  listActiveKeys,
  type PlannedPath,
  type PlannedStep,
} from './path.ts'
import { PathAssertions } from './path-assertions.ts'
import { type LoggedStep, StepLog } from './step-log.ts'
import type { ModelClock } from './target.ts'
import type { ParsedModelTest } from './test-options.ts'
import { hasTimers, TimedStep, type TimerState } from './timers.ts'

/** The outcome of running one path. */
export interface PathOutcome {
  /** The steps up to and including the one that ended the run. */
  readonly path: PlannedPath
  /** The times of those steps. `runPath` leaves out the steps before its `start`. */
  readonly steps: readonly LoggedStep[]
  readonly result: RunResult
  /** The exception that ended the run, if any. */
  readonly error: unknown
  readonly cluster?: Cluster
  /** The object and actor names that the run used. They are checked for misspellings after all paths have run. */
  readonly names?: RunNames | undefined
  /** In a fault search, the fired faults with their actual start times. Use `result.faults` to reproduce the run. */
  readonly faults?: readonly Fault[]
}

export function findCluster(system: unknown): Cluster | undefined {
  const { cluster } = (system ?? {}) as { readonly cluster?: unknown }
  return [system, cluster].find((each) => each instanceof Cluster)
}

export function findRealClock(system: unknown): ModelClock | undefined {
  const { clock } = (system ?? {}) as { readonly clock?: Partial<ModelClock> }
  return typeof clock?.now === 'function' && typeof clock.sleep === 'function' ? (clock as ModelClock) : undefined
}

interface StateCondition {
  readonly key: string
  readonly evaluate: () => unknown
  readonly source: ConditionSource
  readonly wait: WaitOptions
}

/** The operations that running a path needs, on either a simulated cluster or an external system. */
interface PathRun extends Pick<TestRun, 'hasEnded' | 'end'> {
  readonly log: StepLog
  /** Calls one of the model's `assertions`, and returns its result. */
  assert(assertion: () => unknown): Task<unknown>
  addInvariant(name: string, evaluate: () => unknown, source: ConditionSource): void
  /** Evaluates the `always` conditions now. */
  verify(): void | Promise<void>
  /** Prepares a step before its action. */
  beginStep(test: ParsedModelTest, system: unknown, step: PlannedStep): void
  /** Whether generated faults have made the path overrun a timer, so that the step's state cannot be checked. */
  readonly hasMissedState?: boolean
  awaitConditions(conditions: readonly StateCondition[]): void | Promise<void>
  finish(): Omit<PathOutcome, 'path' | 'steps'>
}

/** A run that resumes from a fork of the system needs the timers that were pending when the fork was made. */
const timersAfterStep = new WeakMap<PlannedStep, TimerState>()

/**
 * @param start The index of the first step that `system` has not taken yet.
 * @param onPassed Called after each step whose conditions and assertions held.
 * @throws {UsageError} When the test is invalid. Other mistakes, such as a ReferenceError, are thrown as they are.
 */
export async function runPath(
  test: ParsedModelTest,
  system: unknown,
  path: PlannedPath,
  start: number,
  onPassed: (step: PlannedStep) => Promise<void>,
): Promise<PathOutcome> {
  const cluster = findCluster(system)
  const run = cluster === undefined ? new ExternalRun(system) : new SimulatedRun(cluster, test)
  if (run instanceof SimulatedRun && start > 0) run.timerState = timersAfterStep.get(path[start - 1] as PlannedStep)
  let end = start
  while (end < path.length && !run.hasEnded) {
    const step = path[end++] as PlannedStep
    try {
      if (end === start + 1) addInvariants(test, system, run)
      await runTaskAsync(runStep(test, system, step, run))
      if (run instanceof SimulatedRun && run.timerState) timersAfterStep.set(step, run.timerState)
      if (!run.hasEnded) await onPassed(step)
    } catch (error) {
      run.end(error)
    }
  }
  if (run instanceof SimulatedRun) run.assertions.warnIfEarly()
  return toOutcome(run, path.slice(0, end))
}

/**
 * Registers the model's `always` conditions before the first step of a run. A run that resumes from a checkpoint needs
 * no earlier results, because the conditions held on all steps up to the checkpoint.
 */
export function addInvariants(test: ParsedModelTest, system: unknown, run: PathRun): void {
  for (const [name, condition] of Object.entries(test.always))
    run.addInvariant(name, () => condition(system), condition)
}

/** Finishes a run, and adds the steps of `path` to its diagnostics. */
export function toOutcome(run: PathRun, path: PlannedPath): PathOutcome {
  const finished = run.finish()
  return { ...finished, path, steps: run.log.steps, result: addStepsToDiagnostics(finished.result, path) }
}

function formatStep(step: PlannedStep, index: number): string {
  const event = index === 0 ? 'setup' : formatModelEvent(step.event)
  const state = formatStateValue(step.state.value) || formatSnapshot(step.state)
  const remark = step.isIgnored ? ` (unchanged: ${explainIgnoredEvent(step)})` : ''
  return `  ${index}. ${event}: ${state}${remark}`
}

export const formatPathSteps = (path: PlannedPath): string[] => ['Steps and expected states:', ...path.map(formatStep)]

function addStepsToDiagnostics(result: RunResult, path: PlannedPath): RunResult {
  const add = (each: Diagnostic) => ({ ...each, details: [...formatPathSteps(path), ...each.details] })
  return { ...result, failures: result.failures.map(add), inconclusive: result.inconclusive.map(add) }
}

/** @throws {UsageError} When `result` is a promise. */
export function requireSynchronous(result: unknown, description: string): unknown {
  const promise = result as Partial<PromiseLike<unknown>> | undefined
  if (typeof promise?.then !== 'function') return result
  promise.then(undefined, () => undefined)
  throw new UsageError(`with faults, ${description} must not be async. A simulated cluster needs no await.`)
}

const selectActive = <T>(table: Readonly<Record<string, T>>, state: AnyMachineSnapshot): (readonly [string, T])[] =>
  listActiveKeys(state).flatMap((key) => (Object.hasOwn(table, key) ? [[key, table[key] as T] as const] : []))

function listConditions(test: ParsedModelTest, system: unknown, snapshot: AnyMachineSnapshot): StateCondition[] {
  const state = withCheckedMatches(snapshot)
  return selectActive(test.states, state).map(([key, { condition, within, stableFor }]) => ({
    key,
    evaluate: () => condition(system, state),
    source: condition,
    wait: { within: within ?? test.within, stableFor: stableFor ?? test.stableFor },
  }))
}

export function* runStep(
  test: ParsedModelTest,
  system: unknown,
  step: PlannedStep,
  run: PathRun,
  afterAction?: () => void,
): Task {
  const { event } = step
  const state = withCheckedMatches(step.state)
  run.log.begin(step, { onlyWaits: isTimerEvent(event) && !Object.hasOwn(test.events, event.type) })
  yield run.verify()
  run.beginStep(test, system, step)
  if (run.hasMissedState) return
  yield test.events[event.type]?.(system, event, state)
  if (run.hasEnded) return
  yield run.verify()
  afterAction?.()
  yield run.awaitConditions(listConditions(test, system, step.state))
  if (run.hasMissedState) return
  for (const [key, assertion] of selectActive(test.assertions, state)) {
    if ((yield* run.assert(() => assertion(system, state))) === false)
      throw new UsageError(
        `assertions: "${key}" returned false, but an assertion fails by throwing. A condition belongs in "states".`,
      )
  }
  yield run.verify()
  run.log.complete()
}

export class SimulatedRun implements PathRun {
  readonly testRun: TestRun
  readonly log: StepLog
  readonly assertions: PathAssertions
  /** Whether the assertions of the present step could come before its action has taken effect. */
  private mayAssertEarly = false
  timerState: TimerState | undefined
  hasMissedState = false
  private timedStep: TimedStep | undefined
  private isCutShort = false

  constructor(cluster: Cluster, test: ParsedModelTest) {
    this.log = new StepLog(cluster)
    this.testRun = new TestRun(cluster, { ...parseRunOptions(test), scope: 'path' })
    this.assertions = new PathAssertions(this.testRun)
  }

  get hasEnded(): boolean {
    return this.testRun.hasEnded
  }

  end(error: unknown): void {
    this.testRun.end(error)
  }

  assert(assertion: () => unknown): Task<unknown> {
    return this.assertions.call(assertion, this.mayAssertEarly)
  }

  verify(): void {
    this.testRun.verify()
  }

  addInvariant(name: string, evaluate: () => unknown, source: ConditionSource): void {
    this.testRun.conditions.always(name, evaluate as RetriedCondition, source)
  }

  beginStep(test: ParsedModelTest, system: unknown, step: PlannedStep): void {
    // The timers of a built-in machine's recorded events are no claims of the user.
    if (this.isCutShort || !hasTimers(test.machine) || '$delivery' in step.event) {
      this.timedStep = undefined
      return
    }
    const listRequests = (snapshot: AnyMachineSnapshot) =>
      listConditions(test, system, snapshot).map((each) => this.toRequest(each))
    this.timedStep = new TimedStep(this.testRun, test, listRequests, this.timerState, step)
    this.isCutShort = !this.timedStep.begin()
    this.hasMissedState = this.isCutShort
  }

  awaitConditions(conditions: readonly StateCondition[]): void {
    const hasDefaultWindow = conditions.some(({ wait }) => wait.stableFor === undefined)
    // A model with timers says itself that its states do not last.
    this.mayAssertEarly = !hasDefaultWindow && this.timedStep === undefined
    if (this.timedStep !== undefined) {
      this.timerState = this.timedStep.awaitState()
      this.hasMissedState = this.timedStep.hasMissedState(this.timerState)
    } else if (conditions.length > 0)
      this.testRun.conditions.awaitGoals(...conditions.map((each) => this.toRequest(each)))
  }

  private toRequest({ key, evaluate, source, wait }: StateCondition): GoalRequest {
    const onAttempt = (isTrue: boolean): void => this.log.observe(key, isTrue)
    return { name: key, predicate: evaluate as RetriedCondition, source, onAttempt, options: wait, explain: () => ({}) }
  }

  /** Ends the run of a path. While the cluster settles, only `always` conditions and invariants are checked. */
  finish(): Omit<PathOutcome, 'path' | 'steps'> {
    const { testRun } = this
    return { ...testRun.finish(), names: testRun.names.summarize() }
  }
}

const POLL_INTERVAL_MS = 500

/** A run on a system that is not simulated. Its conditions are polled if it has a clock, and otherwise evaluated once. */
class ExternalRun implements PathRun {
  readonly log = new StepLog()
  private readonly clock: ModelClock | undefined
  private readonly startMs: number
  private readonly checks = new Set<string>()
  private readonly warnings: Diagnostic[] = []
  private readonly invariants: { readonly name: string; readonly attempt: () => Promise<Attempt>; wasTrue: boolean }[] =
    []
  private readonly assertions = new AssertionCounter()
  private conditions = 0
  private ending: { readonly error: unknown } | undefined

  constructor(system: unknown) {
    this.clock = findRealClock(system)
    this.startMs = this.clock?.now() ?? 0
    const field = Object.entries(system ?? {}).find(([, value]) => value instanceof Cluster)?.[0]
    if (field !== undefined) this.warnings.push(createIgnoredClusterWarning(field))
  }

  get hasEnded(): boolean {
    return this.ending !== undefined
  }

  get assertionCount(): number {
    return this.assertions.count
  }

  warn(warning: DiagnosticInput): void {
    this.warnings.push(createDiagnostic(warning))
  }

  end(error: unknown): void {
    this.ending ??= { error }
  }

  *assert(assertion: () => unknown): Task<unknown> {
    this.checks.add('assertions')
    return yield assertion()
  }

  addInvariant(name: string, evaluate: () => unknown, source: ConditionSource): void {
    this.conditions++
    const interpreter = new ConditionInterpreter(this, 'always', name, source)
    this.invariants.push({ name, attempt: () => interpreter.attemptAsync(evaluate), wasTrue: false })
  }

  async verify(): Promise<void> {
    for (const invariant of this.invariants) {
      const { name, attempt, wasTrue } = invariant
      const { value: result, error } = await attempt()
      const details = error === undefined ? [] : [describeFailedAssertion(error)]
      if (result === false)
        throw new RunEndedError('failed', { ...createInvariantDiagnostic(name, 'violated'), details })
      if (result === undefined && wasTrue)
        throw new RunEndedError('failed', createInvariantDiagnostic(name, 'violated: the condition became undefined'))
      invariant.wasTrue = result === true
    }
  }

  beginStep(test: ParsedModelTest, _system: unknown, { event }: PlannedStep): void {
    if (isTimerEvent(event) && !Object.hasOwn(test.events, event.type))
      throw new UsageError(
        `events: add an action for "${event.type}". Only on a simulated cluster does a timer need none.`,
      )
  }

  async awaitConditions(conditions: readonly StateCondition[]): Promise<void> {
    const { clock } = this
    this.conditions += conditions.length
    if (clock === undefined && conditions.some(({ wait }) => wait.within || wait.stableFor))
      this.warnings.push(NO_CLOCK_WARNING)
    const polls = new Set(conditions.map((condition) => createPoll(this, condition, clock)))
    while (polls.size > 0) {
      await this.verify()
      for (const isDone of polls) if (await isDone()) polls.delete(isDone)
      if (polls.size > 0) await clock?.sleep(POLL_INTERVAL_MS)
    }
  }

  finish(): Omit<PathOutcome, 'path' | 'steps'> {
    const { conditions, warnings } = this
    const error = this.ending?.error
    if (isAuthoringError(error)) throw error
    const describe = (): Diagnostic =>
      createDiagnostic({
        ...(error instanceof RunEndedError ? error.diagnostic : describeAssertion(error)),
        atMs: Math.round((this.clock?.now() ?? 0) - this.startMs),
      })
    const failures = this.hasEnded ? [describe()] : []
    const requirements = this.invariants.map(({ name, wasTrue }): Requirement => {
      const diagnostic = createDiagnostic(createInvariantDiagnostic(name, NEVER_TRUE_REMARK))
      return { id: `always: ${name}`, ...(!wasTrue && { unmet: { outcome: 'inconclusive', diagnostic } }) }
    })
    const checks = [...this.checks]
    return { result: createRunResult({ failures, warnings, requirements, conditions, checks }), error }
  }
}

/** Returns a function that evaluates the condition, and returns whether it has held for its stability window. */
function createPoll(
  run: InterpreterContext,
  { key, evaluate, source, wait }: StateCondition,
  clock: ModelClock | undefined,
): () => Promise<boolean> {
  const { within, withinMs, stableForMs = MIN_WINDOW_MS } = resolveWait(key, wait)
  const deadlineMs = (clock?.now() ?? 0) + withinMs
  const interpreter = new ConditionInterpreter(run, 'eventually', key, source)
  let trueSinceMs: number | undefined
  let wasTrue = false
  return async () => {
    const attempt = await interpreter.attemptAsync(evaluate)
    const result = attempt.value
    const fail = (message: string): never => {
      throw new RunEndedError('failed', {
        kind: 'eventually',
        property: key,
        message,
        details: describeLastAttempt(attempt),
      })
    }
    if (clock === undefined) return result === true || fail(`states: the condition for "${key}" is not true`)
    const nowMs = clock.now()
    if (result !== true) {
      trueSinceMs = undefined
      return nowMs >= deadlineMs && fail(`eventually: ${key} (${describeTimeout(within, wasTrue)})`)
    }
    wasTrue = true
    trueSinceMs ??= nowMs
    return nowMs - trueSinceMs >= stableForMs
  }
}

const createInvariantDiagnostic = (name: string, remark: string): DiagnosticInput => ({
  kind: 'always',
  property: name,
  message: `always: ${name} (${remark})`,
})

const createIgnoredClusterWarning = (field: string): Diagnostic =>
  createDiagnostic({
    kind: 'coverage',
    property: 'cluster',
    message: `the cluster in the system's field "${field}" was neither waited for nor checked. Name the field "cluster".`,
  })

const NO_CLOCK_WARNING = createDiagnostic({
  kind: 'coverage',
  property: 'waiting',
  message: '"within" and "stableFor" had no effect, because the system under test has no "cluster" or "clock" field.',
})
