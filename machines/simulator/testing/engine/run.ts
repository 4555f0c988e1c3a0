/**
 * The runner behind scenarios, models, fault searches, manifest experiments and replays. A run executes a test script,
 * injects generated faults and checks conditions, and then lets the cluster settle. See docs/reference/verdicts.md.
 */

import type { Cluster } from '#cluster/cluster'
import { resolveWait, type WaitOptions } from '#cluster/waiting'
import { mergeSimulatorAssumptions } from '#cluster-core/queries/assumptions'
import { listEtcdMembers } from '#cluster-core/topology/topology'
import type { EtcdHistoryRecorder } from '#control-plane/etcd/history/recorder'
import type { Fault } from '#faults/kinds'
import { toMilliseconds } from '#runtime/options/duration'
import { UsageError } from '#runtime/options/usage-error'
import { createClusterHistoryRecorder, judgeEtcdHistory } from '../etcd/consistency.ts'
import { formatInvariantViolation, InvariantMonitor } from '../invariants/invariants.ts'
import { type Action, type ActionKind, mayHaveEffect, observeActions, UNCHECKED_ACTION } from './actions.ts'
import { AssertionCounter } from './assertions.ts'
import { classifyError, isAuthoringError, isClusterError, RunEndedError } from './errors.ts'
import { type FaultGenerator, GeneratedFaults } from './generated-faults.ts'
import { Goal, type GoalDefinition, type RetriedCondition } from './goal.ts'
import { canLookAhead, DEFAULT_LOOK_AHEAD, describeLateFailure, LookAhead, type LookAheadResult } from './look-ahead.ts'
import { type CoverageCheck, NameTracker } from './names.ts'
import { awaitDecision, OpenGoals } from './open-goals.ts'
import {
  type AlwaysHandle,
  type ClusterPredicate,
  Condition,
  listTruthRequirements,
  requireInvariant,
} from './properties.ts'
import { RegressionMonitor } from './regression.ts'
import { parseRunOptions, type RunOptions } from './run-options.ts'
import { awaitSettled, awaitStabilityWindow, awaitTimedFaults } from './settle-period.ts'
import { listTrafficRequirements, prepareTrafficForLookAhead } from './traffic.ts'
import { UserCodeMonitor } from './user-code.ts'
import {
  createDiagnostic,
  type Diagnostic,
  type DiagnosticInput,
  type Requirement,
  type RunResult,
  type UnreachedTimer,
} from './verdict.ts'

/** An `eventually` condition. `options` default to those of the run. */
export type GoalRequest = Omit<GoalDefinition, 'wait'> & { readonly options?: WaitOptions | undefined }

/** A run that has ended. Only `result` is JSON data. */
export interface FinishedRun {
  readonly result: RunResult
  /** The cluster as the run left it. Its `recording` replays the run. */
  readonly cluster: Cluster
  /** The exception that ended the run, if any. */
  readonly error: unknown
}

/**
 * Runs a test script, lets the cluster settle, and advances time to the pending timers. Stops at the first failure.
 * Pass the results of a test's runs to `judge`.
 *
 * @throws {UsageError} When the test is invalid. Other mistakes, such as a ReferenceError, are thrown as they are.
 */
export function runTest(cluster: Cluster, script: (run: TestRun) => void, options: RunOptions = {}): FinishedRun {
  const run = new TestRun(cluster, options)
  run.execute(() => script(run))
  return run.finish()
}

/** One run of a test. Prefer `runTest`, unless the test script is asynchronous or is executed step by step. */
export class TestRun {
  readonly cluster: Cluster
  /** @internal */
  readonly assertions = new AssertionCounter()
  private readonly options: RunOptions
  protected readonly names: NameTracker
  private readonly generatedFaults: GeneratedFaults
  private readonly history: EtcdHistoryRecorder | undefined
  private readonly userCode: UserCodeMonitor
  private readonly earlierWaits: number
  private readonly lookAhead: LookAhead
  private readonly lookAheadMs: number
  private pending: readonly UnreachedTimer[] = []
  private readonly conditions: Condition[] = []
  /** The `always` conditions that have not been ended. */
  private readonly invariants = new Set<Condition>()
  private readonly goals: OpenGoals
  /** A monitor for each `eventually` since the script's last action, mapped to the function that stops the monitor. */
  private readonly regressionMonitors = new Map<RegressionMonitor, () => void>()
  private readonly monitors = new Set<() => void>()
  private readonly cleanups: (() => void)[] = []
  private readonly checks = new Set<string>()
  private readonly requirements: Requirement[] = []
  private readonly diagnostics = {
    failed: [] as Diagnostic[],
    inconclusive: [] as Diagnostic[],
    warning: [] as Diagnostic[],
  }
  /** When the last settle period ended. If time advances or a condition is added, the run must settle again. */
  private settledAtMs: number | undefined
  private firstActionMs: number | undefined
  private lastAction: Action | undefined
  private ending: { readonly error: unknown } | undefined
  private isFinished = false
  private isScriptReplaced = false

  constructor(cluster: Cluster, options: RunOptions = {}) {
    const { invariants = true } = options
    const { linearizable, lookAhead } = parseRunOptions(options)
    this.lookAheadMs = toMilliseconds(lookAhead ?? DEFAULT_LOOK_AHEAD)
    this.lookAhead = new LookAhead(cluster)
    if (options.endsTest !== false) this.cleanups.push(cluster.system.observers.trace.subscribe(this.lookAhead.sink))
    this.cluster = cluster
    this.options = options
    this.earlierWaits = cluster.clock.checkedWaits
    this.userCode = new UserCodeMonitor(cluster.options)
    this.names = new NameTracker(cluster, (tracked) => this.monitorUserCode(tracked))
    this.generatedFaults = new GeneratedFaults(cluster)
    this.cleanups.push(cluster.system.lineage.adoptHandles(), this.generatedFaults.followSpawns())
    // A RunEndedError is ignored here, because it may belong to a nested run, such as the run of a matcher.
    this.cleanups.push(cluster.clock.onError((error) => error instanceof RunEndedError || this.end(error)))
    this.goals = new OpenGoals(cluster, this.generatedFaults, (error) => this.end(error))
    this.cleanups.push(observeActions(cluster, this.guard(this.beginAction.bind(this))), () => this.dropGoals())
    this.history = linearizable ? createClusterHistoryRecorder(cluster) : undefined
    if (this.history !== undefined) this.cleanups.push(cluster.system.observers.trace.subscribe(this.history.sink))
    if (invariants) this.monitorInvariants()
  }

  /** Whether the run has ended with a failure or an inconclusive result. */
  get hasEnded(): boolean {
    return this.ending !== undefined
  }

  /** The number of calls so far of the context's `assert` and of vitest's `expect`, whether or not they held. */
  get assertionCount(): number {
    return this.assertions.count
  }

  /** Runs a part of the script, unless the run has ended. An exception ends the run. */
  execute(step: () => void): void {
    if (this.hasEnded) return
    try {
      step()
    } catch (error) {
      // An inconclusive `eventually` may have caused this error, so it is reported instead.
      this.end(this.isTestOutcome(error) ? (this.goals.undecided ?? error) : error)
    }
  }

  /** Ends the run because of an exception. Later calls are ignored. */
  end(error: unknown): void {
    if (this.hasEnded) return
    this.ending = { error }
    if (!this.isTestOutcome(error)) return
    const { outcome, diagnostic } = classifyError(error, this.cluster)
    const { startMs } = this.lookAhead
    const remarks = startMs === undefined ? [] : [describeLateFailure(this.cluster.now - startMs, diagnostic.kind)]
    this.report(outcome, { ...diagnostic, details: [...remarks, ...(diagnostic.details ?? [])] })
  }

  /**
   * Abandons the test script and its conditions, runs `rest` instead, and ends the run. A cluster observer calls this
   * method, which always throws in order to unwind the script's call stack.
   */
  replaceScript(rest: () => void): never {
    this.isScriptReplaced = true
    this.dropGoals()
    this.generatedFaults.stop()
    this.execute(rest)
    const diagnostic = { kind: 'coverage', property: 'script', message: 'the search stopped the script early' } as const
    this.ending ??= { error: new RunEndedError('inconclusive', diagnostic) }
    throw this.ending.error
  }

  /**
   * Injects the faults of a search. Scheduled faults are suspended during an `eventually` and the settle period.
   *
   * @param faults A list or a generator. A generator is called now, at the first action and at the first `always`, and
   * each call extends the schedule.
   */
  inject(faults: readonly Fault[] | FaultGenerator): void {
    if (typeof faults === 'function') this.generatedFaults.generate(faults)
    else this.generatedFaults.inject(faults)
  }

  /** Adds a diagnostic without ending the run. */
  report(outcome: 'failed' | 'inconclusive' | 'warning', diagnostic: DiagnosticInput): void {
    this.diagnostics[outcome].push(this.addTimeAndSeed(diagnostic))
  }

  /**
   * Records the pending timers and the warnings of a look-ahead.
   *
   * @internal
   */
  reportLookAhead({ pending, warnings }: LookAheadResult): void {
    this.pending = pending
    for (const warning of warnings) this.report('warning', warning)
  }

  /** Records a check that is neither a condition nor a wait, such as `assertions`. */
  countCheck(name: string): void {
    this.checks.add(name)
  }

  /**
   * Records a requirement that at least one run of the test must meet.
   *
   * @param problem The diagnostic to report if no run meets it, or undefined if this run has met it.
   */
  require(
    id: string,
    problem?: DiagnosticInput,
    outcome: 'failed' | 'inconclusive' | 'warning' = 'inconclusive',
  ): void {
    this.requirements.push(
      problem === undefined ? { id } : { id, unmet: { outcome, diagnostic: this.addTimeAndSeed(problem) } },
    )
  }

  /** Calls `cleanup` when the run has ended, before its result is collected. */
  onFinish(cleanup: () => void): void {
    this.cleanups.push(cleanup)
  }

  /**
   * Calls `verify` now and whenever the cluster's observers run. If `verify` throws, the run ends.
   *
   * @returns A function that stops the monitor.
   */
  monitor(verify: () => void): () => void {
    const guarded = this.guard(verify)
    const stopObserving = this.cluster.addObserver(guarded)
    this.monitors.add(guarded)
    this.cleanups.push(stopObserving)
    guarded()
    return () => {
      stopObserving()
      this.monitors.delete(guarded)
    }
  }

  always(name: string, predicate: ClusterPredicate): AlwaysHandle {
    const { cluster, names, generatedFaults } = this
    this.requireValidCondition('always', name, predicate)
    if (!this.conditions.some(({ kind }) => kind === 'always')) generatedFaults.extend()
    const condition = new Condition(cluster, 'always', name, predicate)
    const period = generatedFaults.addTestedPeriod(cluster.now, Infinity)
    const verify = (): void => {
      if (!this.isScriptReplaced)
        condition.evaluate(cluster, names, (result) => requireInvariant(condition, result, cluster.now))
    }
    this.conditions.push(condition)
    this.invariants.add(condition)
    this.settledAtMs = undefined
    const stop = this.monitor(verify)
    const end = (): void => {
      if (this.isFinished || !this.invariants.delete(condition)) return
      stop()
      period.toMs = cluster.now
      this.lastAction = undefined
      this.guard(verify)()
    }
    return { end }
  }

  sometimes(name: string, predicate: ClusterPredicate): void {
    this.requireValidCondition('sometimes', name, predicate)
    const condition = new Condition(this.cluster, 'sometimes', name, predicate)
    this.conditions.push(condition)
    this.settledAtMs = undefined
    this.monitor(() => {
      if (condition.wasTrue || this.isScriptReplaced) return
      this.lastAction = undefined
      condition.evaluate(this.cluster, this.names, () => undefined)
    })
  }

  /**
   * Advances time until the condition is true. The condition must then stay true for its stability window, which
   * overlaps later waits and is completed before the script's next action, or else in the settle period.
   */
  eventually(name: string, predicate: RetriedCondition, options?: WaitOptions): void {
    const { cluster, goals } = this
    const goal = this.createGoal({ name, predicate, options })
    this.generatedFaults.addTestedPeriod(this.firstActionMs ?? 0, cluster.now)
    goals.add([goal])
    // A condition that advances time would disturb the script's other waits, so its window is completed here.
    awaitDecision(cluster, () => !goals.has(goal) || (goal.isReached && !goal.advancesTime))
    const regression = new RegressionMonitor(cluster, goal)
    const update = this.guard(() => regression.update(!goals.has(goal), this.lookAhead.startMs !== undefined))
    this.regressionMonitors.set(regression, cluster.addObserver(update))
  }

  /**
   * Waits until the scheduled faults have ended, and then until each condition has held for its stability window. The
   * conditions are awaited concurrently, so that a slow one does not extend the timeout of another.
   */
  awaitGoals(...requests: readonly GoalRequest[]): void {
    const goals = requests.map((request) => this.createGoal(request))
    this.generatedFaults.suspend()
    awaitTimedFaults(this.cluster)
    this.goals.add(goals)
    this.goals.complete()
  }

  /**
   * Lists the `eventually` conditions that have passed since the script's last action, but are false now.
   *
   * @internal
   */
  listRegressedGoals(): Goal[] {
    return [...this.regressionMonitors.keys()].map(({ goal }) => goal).filter((goal) => !goal.holds())
  }

  /**
   * Waits for the conditions again, each with a new timeout and stability window.
   *
   * @internal
   */
  awaitAgain(goals: readonly Goal[]): void {
    if (goals.length === 0) return
    for (const goal of goals) goal.restart()
    this.goals.add(goals)
    this.goals.complete()
  }

  /**
   * Runs the settle period: cancels the generated faults that are still scheduled, and completes all stability windows.
   * If an `always` is active or a `sometimes` has not been true, it also waits for the faults to end, and then for one
   * more stability window. `finish` calls this method too.
   */
  close(): void {
    const { cluster, conditions, options } = this
    this.generatedFaults.stop()
    this.verify()
    const isAwaited = ({ kind, wasTrue }: Condition): boolean => kind === 'sometimes' && !wasTrue
    const isFirstSettlePeriod = this.settledAtMs === undefined
    const isNeeded = (): boolean => this.invariants.size > 0 || (isFirstSettlePeriod && conditions.some(isAwaited))
    if (this.settledAtMs !== cluster.now && isNeeded()) {
      const freshness = awaitStabilityWindow(cluster, resolveWait('', {}, options).stableForMs, isNeeded)
      for (const condition of this.invariants) {
        const problem = condition.findStaleness(freshness)
        if (problem !== undefined) this.report('warning', condition.describe(problem))
      }
    }
    this.goals.complete()
    this.settledAtMs = cluster.now
  }

  /** Warns if no condition, wait or assertion follows the last action of the test script. */
  reportUncheckedAction(): void {
    const { lastAction: action } = this
    if (action === undefined || this.invariants.size > 0 || this.options.settles) return
    const isAfterLastCheck = action.checks > 0 && action.checks === this.countChecks()
    if (!isAfterLastCheck || !mayHaveEffect(action, this.cluster)) return
    const message =
      'the script acts after its last check, and no always is active. Add an eventually, a wait or an assertion at its end.'
    this.report('warning', { kind: 'coverage', property: UNCHECKED_ACTION, atMs: action.atMs, message })
  }

  /**
   * Runs the settle period and the look-ahead unless the run has ended, and stops observing the cluster.
   *
   * @throws See `runTest`.
   */
  finish(): FinishedRun {
    const { cluster, options, history } = this
    this.execute(() => {
      this.close()
      if (options.settles) {
        this.countCheck('settles')
        awaitSettled(cluster, options)
      }
      this.verify()
      if (options.endsTest !== false) this.runLookAhead()
      this.reportRegressions()
    })
    this.isFinished = true
    for (const cleanup of this.cleanups.splice(0)) cleanup()
    const nameChecks = this.finishNames()
    const functionChecks = options.names === 'queries' ? [] : this.userCode.checkFunctions()
    for (const { id, problem } of functionChecks) this.require(id, problem, 'warning')
    for (const warning of this.userCode.listUnfinishedSyncs()) this.report('warning', warning)
    const error = this.ending?.error
    if (this.hasEnded && !this.isTestOutcome(error)) throw error
    const traffic = listTrafficRequirements(cluster, options.names === undefined)
    for (const { id, problem, outcome } of [...nameChecks, ...listTruthRequirements(this.conditions), ...traffic])
      this.require(id, problem, outcome)
    this.reportUnreliableConditions()
    if (this.countWaits() > 0) this.countCheck('waits')
    if (history !== undefined) this.countCheck('linearizable')
    for (const [outcome, each] of history ? judgeEtcdHistory(cluster, history) : []) this.report(outcome, each)
    return { result: this.toResult(), cluster, error }
  }

  protected finishNames(): readonly CoverageCheck[] {
    return this.names.finish(this.options.names ?? true)
  }

  private toResult(): RunResult {
    return {
      seed: this.cluster.system.seed,
      failures: this.diagnostics.failed,
      inconclusive: this.diagnostics.inconclusive,
      warnings: this.diagnostics.warning,
      requirements: this.requirements,
      conditions: this.conditions.length,
      checks: [...this.checks],
      faults: this.generatedFaults.listFired(),
      pending: this.pending,
      hasTestedFault: this.generatedFaults.hasTestedCondition,
      assumptions: mergeSimulatorAssumptions(...this.names.clusters.map(({ assumptions }) => assumptions)),
    }
  }

  private requireValidCondition(kind: Condition['kind'], name: unknown, predicate: unknown): void {
    if (typeof name !== 'string' || typeof predicate !== 'function')
      throw new UsageError(`${kind} takes a name and a function: ${kind}('web is ready', (c) => c.pod('web').ready)`)
    if (this.isFinished)
      throw new UsageError(`${kind}: ${name}: registered after the scenario ended. Remove timers and callbacks.`)
  }

  private createGoal({ options, ...definition }: GoalRequest): Goal {
    const { name, predicate } = definition
    this.requireValidCondition('eventually', name, predicate)
    const wait = resolveWait(`eventually: ${name}`, options, this.options)
    const goal = new Goal(this, this.names, { ...definition, wait })
    this.conditions.push(goal.condition)
    return goal
  }

  private beginAction(kind: ActionKind): void {
    if (this.goals.isUpdating || this.hasEnded) return
    this.goals.complete()
    this.dropGoals()
    if (this.firstActionMs === undefined) this.generatedFaults.extend()
    this.firstActionMs ??= this.cluster.now
    this.lastAction = { kind, atMs: this.cluster.now, revision: this.cluster.revision, checks: this.countChecks() }
  }

  private dropGoals(): void {
    this.goals.clear()
    for (const stop of this.regressionMonitors.values()) stop()
    this.regressionMonitors.clear()
  }

  private runLookAhead(): void {
    if (this.lookAheadMs > 0 && canLookAhead(this.cluster))
      prepareTrafficForLookAhead(this.cluster, this.invariants.size > 0)
    const result = this.lookAhead.run(this.lookAheadMs)
    this.verify()
    this.reportLookAhead(result)
  }

  private reportRegressions(): void {
    const monitors = [...this.regressionMonitors.keys()]
    for (const warning of monitors.flatMap((monitor) => monitor.findRegression() ?? [])) this.report('warning', warning)
  }

  private countWaits(): number {
    return this.names.clusters.reduce((sum, { clock }) => sum + clock.checkedWaits, 0) - this.earlierWaits
  }

  private countChecks(): number {
    return this.conditions.length + this.countWaits() + this.assertionCount
  }

  private isTestOutcome(error: unknown): boolean {
    return !isAuthoringError(error) && (this.options.isBuiltIn !== true || isClusterError(error))
  }

  /** Runs all monitors now. Call this after a change outside the cluster, which triggers no observer. */
  verify(): void {
    for (const monitor of this.monitors) monitor()
  }

  private addTimeAndSeed(diagnostic: DiagnosticInput): Diagnostic {
    return createDiagnostic({ atMs: this.cluster.now, seed: this.cluster.system.seed, ...diagnostic })
  }

  /** Reports the conditions that prove nothing because they read stale data, deleted objects or no data at all. */
  private reportUnreliableConditions(): void {
    for (const reads of [...this.conditions, ...this.names.waits]) {
      const inconclusiveReason = reads.findInconclusiveReason()
      if (inconclusiveReason !== undefined) this.report('inconclusive', inconclusiveReason)
      else this.require(`reads of ${reads.kind}: ${reads.name}`, reads.findConstantResult(), 'warning')
    }
  }

  /** Wraps `verify` so that its exceptions end the run, even if the test script catches them. */
  private guard<A extends unknown[]>(verify: (...args: A) => void): (...args: A) => void {
    return (...args) => {
      try {
        verify(...args)
      } catch (error) {
        this.end(error)
        throw error
      }
    }
  }

  private monitorUserCode({ system }: Cluster): void {
    const sink = this.userCode.createSink(system)
    if (sink !== undefined) this.cleanups.push(system.observers.trace.subscribe(this.guard(sink)))
  }

  private monitorInvariants(): void {
    const { system, profile, options } = this.cluster
    const monitor = new InvariantMonitor(system, profile, listEtcdMembers(options))
    this.cleanups.push(system.observers.trace.subscribe(monitor.sink))
    this.monitor(() => {
      for (const bug of monitor.upstreamBugs.splice(0)) this.report('warning', { kind: 'invariant', ...bug })
      const { violation } = monitor
      if (violation === undefined) return
      const message = formatInvariantViolation(violation)
      throw new RunEndedError('failed', { kind: 'invariant', property: violation.description, message })
    })
  }
}
