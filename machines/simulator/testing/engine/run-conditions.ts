/** The `always`, `sometimes` and `eventually` conditions of one run. See docs/reference/verdicts.md. */

import { isObserving } from '#cluster/waits/default-limits'
import { resolveWait, type WaitOptions } from '#cluster/waits/waiting'
import { getClusterObservers, type LoadChange } from '#faults/observers'
import { REQUEST_CPU_TOPIC } from '#node/workload/cpu/types'
import { UsageError } from '#runtime/base/options/usage-error'
import { rejectWaitInCondition } from '#runtime/handles/reads'
import { type AlwaysHandle, type ClusterPredicate, Condition, requireInvariant } from './evaluation/condition.ts'
import { ConditionInterpreter } from './evaluation/interpreter.ts'
import { reportVacuousConditions } from './monitors/vacuity.ts'
import type { RunContext } from './run-context.ts'
import { ActionLog } from './script/action-log.ts'
import { type ActionKind, observeActions } from './script/actions.ts'
import { Goal, type GoalDefinition } from './waiting/eventually.ts'
import { OpenGoals } from './waiting/pending-conditions.ts'
import { awaitStabilityWindow, awaitTimedFaults, needsSettling, type SettleFacts } from './waiting/settle-period.ts'
import { listLivenessKills } from './warnings/late-crashes.ts'
import { RegressionMonitor } from './warnings/regression.ts'
import { type DelayedCall, WindowDelay } from './warnings/window-delay.ts'

/** An `eventually` condition. `options` default to those of the run. */
export type GoalRequest = Omit<GoalDefinition, 'wait'> & { readonly options?: WaitOptions | undefined }

export class Conditions {
  private readonly run: RunContext
  private readonly actions: ActionLog
  private readonly conditions: Condition[] = []
  /** The `always` conditions that have not been ended. */
  private readonly invariants = new Set<Condition>()
  /** For each `always` that has had no data since some action of the script, the time of that action. */
  private readonly unwatchedActions = new Map<Condition, number>()
  private readonly goals: OpenGoals
  /** A monitor for each `eventually` since the script's last action, mapped to the function that stops the monitor. */
  private readonly regressionMonitors = new Map<RegressionMonitor, () => void>()
  /** When the last settle period ended. If time advances or a condition is added, the run must settle again. */
  private settledAtMs: number | undefined
  /** The goal whose stability window has ended most recently. */
  private lastHeldGoal: Goal | undefined
  private hasCheckAtEnd = false
  private isFinished = false
  private isAbandoned = false

  /**
   * @param anchorsFaults Whether generated faults are timed from the script's actions.
   * @internal
   */
  constructor(run: RunContext, anchorsFaults: boolean) {
    const { cluster } = run
    this.run = run
    this.actions = new ActionLog(run, anchorsFaults, () => this.count)
    this.goals = new OpenGoals(cluster, run.generatedFaults, {
      onError: (error) => run.end(error),
      onHeld: (goal) => this.reviewHeldGoal(goal),
    })
    run.onFinish(observeActions(cluster, run.guard(this.beginAction.bind(this))))
    const { beforeLoadChange, beforeRequest } = getClusterObservers(cluster.system)
    run.onFinish(beforeLoadChange.subscribe(run.guard(this.beginLoadChange.bind(this))))
    run.onFinish(beforeRequest.subscribe(() => this.actions.anchorFaults({ isOrigin: false })))
    run.onFinish(() => {
      this.isFinished = true
      this.dropGoals()
    })
  }

  get count(): number {
    return this.conditions.length
  }

  get hasActiveAlways(): boolean {
    return this.invariants.size > 0
  }

  /** The error of an `eventually` that could not be decided, if any. */
  get undecided(): Error | undefined {
    return this.goals.undecided
  }

  always(name: string, predicate: ClusterPredicate): AlwaysHandle {
    const { cluster, names, generatedFaults } = this.run
    this.requireValidCondition('always', name, predicate)
    if (!this.conditions.some(({ kind }) => kind === 'always')) this.actions.anchorFaults({ isOrigin: true })
    cluster.clock.catchUp()
    const condition = this.createCondition('always', name, predicate)
    const period = generatedFaults.addTestedPeriod(cluster.now, Infinity)
    const verify = (): void => {
      if (this.isAbandoned) return
      condition.requireEveryWrite(cluster)
      condition.evaluate(cluster, names, (result) => {
        if (condition.lacksData) return
        this.unwatchedActions.delete(condition)
        // The confirmation calls the predicate again, which overwrites the last attempt.
        const { error } = condition.lastAttempt
        condition.confirmViolation(cluster, result)
        requireInvariant(condition, result, cluster.now, error)
      })
    }
    this.conditions.push(condition)
    this.invariants.add(condition)
    this.settledAtMs = undefined
    const stop = this.run.monitor(verify, () => condition.actorReads.hasChanged)
    const end = (): void => {
      if (this.isFinished || !this.invariants.delete(condition)) return
      cluster.clock.catchUp()
      cluster.reader.mirror?.confirmConnection()
      stop()
      period.toMs = cluster.now
      this.actions.markLastActionChecked()
      this.run.guard(verify)()
    }
    return { end }
  }

  /**
   * Calls `check` when the run ends, unless it has failed. It judges all that happens from the time `sinceMs`.
   *
   * @internal
   */
  checkAtEnd(name: string, sinceMs: number, check: () => void): void {
    const { diagnostics, generatedFaults } = this.run
    if (this.isFinished) throw new UsageError(`${name}: called after the scenario ended. Remove timers and callbacks.`)
    if (!this.hasCheckAtEnd) this.actions.anchorFaults({ isOrigin: true })
    this.hasCheckAtEnd = true
    generatedFaults.addTestedPeriod(sinceMs, Infinity)
    diagnostics.countCheck(name)
    this.run.onFinish(() => {
      try {
        if (!diagnostics.hasFailure) check()
      } catch (error) {
        this.run.end(error)
      }
    })
  }

  sometimes(name: string, predicate: ClusterPredicate): void {
    this.requireValidCondition('sometimes', name, predicate)
    const condition = this.createCondition('sometimes', name, predicate)
    this.conditions.push(condition)
    this.settledAtMs = undefined
    const evaluate = (): void => {
      if (condition.wasTrue || this.isAbandoned) return
      this.actions.markLastActionChecked()
      condition.evaluate(this.run.cluster, this.run.names, () => undefined)
      if (!condition.wasTrue) condition.requireEveryWrite(this.run.cluster)
    }
    this.run.monitor(evaluate, () => !condition.wasTrue && condition.actorReads.hasChanged)
  }

  /**
   * Advances time until the condition is true. The condition must then stay true for its stability window, which
   * overlaps later waits and is completed before the script's next action, or else in the settle period.
   */
  eventually(name: string, predicate: ClusterPredicate, options?: WaitOptions): void {
    rejectWaitInCondition('eventually')
    const { goals } = this
    const { cluster } = this.run
    const goal = this.createGoal({ name, predicate, options })
    this.run.generatedFaults.addTestedPeriod(this.actions.firstActionMs ?? 0, cluster.now)
    goals.add([goal])
    // A condition that advances time would disturb the script's other waits, so its window is completed here.
    goals.advanceUntil(() => !goals.has(goal) || (goal.isReached && !goal.advancesTime))
    const regression = new RegressionMonitor(this.run, goal, predicate)
    const update = this.run.guard(() => regression.update(!goals.has(goal), this.run.isLookingAhead))
    this.regressionMonitors.set(regression, cluster.addObserver(update))
  }

  /**
   * Waits until the scheduled faults have ended, and then until the conditions have held together, each for its
   * stability window. A slow condition does not extend the timeout of another.
   */
  awaitGoals(...requests: readonly GoalRequest[]): void {
    const goals = requests.map((request) => this.createGoal(request))
    this.run.generatedFaults.setWaiting(true)
    // A condition that is expected to turn false could be over by the time that the faults end.
    if (requests.every(({ stableUntilMs }) => stableUntilMs === undefined)) awaitTimedFaults(this.run.cluster)
    this.goals.add(goals)
    this.goals.complete()
  }

  /**
   * Lists the `eventually` conditions that have passed since the script's last action, but are false now.
   *
   * @internal
   */
  listRegressedGoals(): Goal[] {
    return [...this.regressionMonitors.keys()].map(({ goal }) => goal).filter((goal) => goal.isFalse())
  }

  /**
   * Waits for the conditions again, each with a new timeout and stability window.
   *
   * @internal
   */
  awaitAgain(goals: readonly Goal[]): void {
    if (goals.length === 0) return
    this.run.cluster.clock.catchUp()
    for (const goal of goals) goal.restart()
    this.goals.add(...goals.map((goal) => [goal]))
    this.goals.complete()
  }

  /**
   * Advances time until the open stability windows have ended.
   *
   * @internal
   */
  completeWindows(): void {
    this.goals.complete()
  }

  /**
   * Runs the settle period: cancels the generated faults that are still scheduled, and completes all stability windows.
   * If an `always` is active or a `sometimes` has not been true, it also waits for the faults to end, and then for one
   * more stability window. The run calls this method when it finishes, too.
   */
  settle(): void {
    const { cluster, options } = this.run
    this.run.generatedFaults.stop()
    this.run.verify()
    let lastSettled: SettleFacts['lastSettled'] = 'never'
    if (this.settledAtMs !== undefined) lastSettled = this.settledAtMs === cluster.now ? 'now' : 'earlier'
    // This is asked again during the wait, which ends early once the last `sometimes` has been true.
    const isNeeded = (): boolean =>
      needsSettling({
        lastSettled,
        hasActiveAlways: this.hasActiveAlways,
        hasUnmetSometimes: this.conditions.some(({ kind, wasTrue }) => kind === 'sometimes' && !wasTrue),
      })
    if (isNeeded()) {
      cluster.clock.catchUp()
      const freshness = awaitStabilityWindow(cluster, resolveWait('', {}, options).stableForMs, isNeeded)
      for (const condition of this.invariants) {
        const problem = condition.findStaleness(freshness)
        if (problem !== undefined)
          this.run.warn({ ...condition.describe(problem), id: `stale-status:${condition.name}` })
      }
    }
    this.goals.complete()
    this.settledAtMs = cluster.now
  }

  /** Warns if no condition, wait or assertion follows the last action of the test script. */
  reportUncheckedAction(): void {
    const hasLaterCheck = this.hasCheckAtEnd || this.hasActiveAlways || this.run.options.settles === true
    this.actions.warnIfLastActionIsUnchecked({ hasLaterCheck })
  }

  /**
   * Abandons all conditions, without passing or failing them.
   *
   * @internal
   */
  abandon(): void {
    this.isAbandoned = true
    this.dropGoals()
  }

  /**
   * Warns of each `eventually` condition that has passed, and has turned false since.
   *
   * @internal
   */
  reportRegressions(): void {
    for (const monitor of this.regressionMonitors.keys()) {
      const warning = monitor.findRegression()
      if (warning !== undefined) this.run.warn(warning)
    }
  }

  /**
   * Reports the conditions that prove nothing, because they were never true, or read stale data or none.
   *
   * @internal
   */
  finish(): void {
    reportVacuousConditions(this.run, this.conditions, this.unwatchedActions)
    if (this.actions.countWaits() > 0) this.run.diagnostics.countCheck('waits')
  }

  private requireValidCondition(kind: Condition['kind'], name: unknown, predicate: unknown): void {
    if (typeof name !== 'string' || typeof predicate !== 'function')
      throw new UsageError(`${kind} takes a name and a function: ${kind}('web is ready', (c) => c.pod('web').ready)`)
    if (this.isFinished)
      throw new UsageError(`${kind}: ${name}: registered after the scenario ended. Remove timers and callbacks.`)
  }

  private createCondition(kind: 'always' | 'sometimes', name: string, predicate: ClusterPredicate): Condition {
    const interpreter = new ConditionInterpreter(this.run, kind, name)
    return new Condition(this.run.cluster, kind, name, (cluster) => interpreter.attempt(() => predicate(cluster)))
  }

  private createGoal({ options, ...definition }: GoalRequest): Goal {
    const { name, predicate } = definition
    this.requireValidCondition('eventually', name, predicate)
    const wait = resolveWait(`eventually: ${name}`, options, this.run.options)
    // A generated fault delays the first attempt, so the condition may have needed that time.
    const actionMs = this.run.generatedFaults.fired.length === 0 ? this.actions.lastActionMs : undefined
    this.run.cluster.clock.catchUp()
    const goal = new Goal(this.run, this.run.names, { ...definition, wait, actionMs })
    this.conditions.push(goal.condition)
    return goal
  }

  /** Warns of what a condition has missed, although it has held for its whole stability window. */
  private reviewHeldGoal(goal: Goal): void {
    this.lastHeldGoal = goal
    const warnings = [goal.condition.findStoppedActor(), ...listLivenessKills(this.run, goal)]
    for (const warning of warnings) if (warning !== undefined) this.run.warn(warning)
  }

  /** Completes the open stability windows, and warns if the call that has to wait for them comes too late. */
  private completeWindowsBefore(call: DelayedCall): void {
    if (this.goals.isEmpty) return this.goals.complete()
    const delay = new WindowDelay(this.run, call, {
      openGoals: this.goals.list(),
      goals: [...this.regressionMonitors.keys()].map(({ goal }) => goal),
      waits: this.run.names.waits
        .slice(this.actions.waitsBeforeLastAction)
        .filter(({ cluster }) => cluster === this.run.cluster),
    })
    this.goals.complete()
    for (const warning of delay.listWarnings(this.lastHeldGoal)) this.run.warn(warning)
  }

  private beginAction(kind: ActionKind): void {
    if (this.goals.isUpdating || this.run.hasEnded) return
    this.completeWindowsBefore('action')
    this.dropGoals()
    this.actions.add(kind)
    for (const condition of this.invariants) {
      const hasJustLostData = condition.lacksData && !this.unwatchedActions.has(condition)
      if (hasJustLostData) this.unwatchedActions.set(condition, this.actions.lastActionMs)
    }
  }

  /** Unlike an action, it needs no check after it, because scripts also stop their traffic to tidy up. */
  private beginLoadChange(change: LoadChange): void {
    if (this.goals.isUpdating || this.run.hasEnded || isObserving(this.run.cluster)) return
    this.completeWindowsBefore(change)
    // Load can rightly undo an earlier condition, as when an autoscaler follows it. Other traffic excuses no regression.
    const requestsCostCpu = this.run.cluster.system.notes.get(REQUEST_CPU_TOPIC) !== undefined
    if (requestsCostCpu) this.dropGoals()
  }

  private dropGoals(): void {
    this.goals.clear()
    for (const stop of this.regressionMonitors.values()) stop()
    this.regressionMonitors.clear()
  }
}
