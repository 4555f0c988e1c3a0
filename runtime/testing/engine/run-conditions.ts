/**
 * Implements the calls `always`, `sometimes` and `eventually` of a test script, for one run. docs/concepts/waiting.md
 * states their rules for users.
 *
 *     always('web is up', …)              // Is evaluated from now on, after each change. False fails the run.
 *     kubectl.scale('deployment/web', 3)
 *     eventually('web has 3 pods', …)     // Advances time until it is true. Its stability window then begins.
 *     kubectl.scale('deployment/web', 2)  // `beginAction` first lets that window end.
 *
 * - An action is a command or a fault of the script.
 * - A stability window is the time for which an `eventually` must stay true, by default a minute.
 * - Generated faults are those that a search injects. They are timed from anchors, which are points of the script such
 *   as its third command. A tested period is a time in which a condition could notice such a fault.
 * - `clock.catchUp` observes what a real cluster has done while the script computed. In a simulation, it does nothing.
 */

import { rejectExtraArguments } from '#actor-model/options/arguments'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { UsageError } from '#actor-model/options/usage-error'
import { REQUEST_CPU_TOPIC } from '#machines/container/cpu/types'
import { rejectWaitInCondition } from '#runtime/actor-system/handles/reads'
import { isObserving } from '#runtime/cluster/waits/default-limits'
import { type StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { resolveWait, type WaitOptions } from '#runtime/cluster/waits/waiting'
import { bindDefaultNamespace } from '#runtime/cluster-state/names/default-namespace'
import { getClusterObservers, type LoadChange } from '#runtime/faults/observers'
import { CheckLog, type CheckState } from './coverage/check-log.ts'
import type { ClockSampler } from './evaluation/clock-sampler.ts'
import { type AlwaysHandle, type ClusterPredicate, Condition, throwIfViolated } from './evaluation/condition.ts'
import { ConditionInterpreter } from './evaluation/interpreter.ts'
import { reportVacuousConditions } from './monitors/vacuity.ts'
import { ActionLog } from './script/action-log.ts'
import { type ActionKind, observeActions } from './script/actions.ts'
import type { ScriptRunContext } from './script/script-reads.ts'
import { EventuallyCondition, type EventuallyDefinition } from './waiting/eventually.ts'
import { PendingConditions } from './waiting/pending-conditions.ts'
import { awaitStabilityWindow, awaitTimedFaults, needsSettling, type SettleFacts } from './waiting/settle-period.ts'
import { listLivenessKills } from './warnings/late-crashes.ts'
import { RegressionMonitor } from './warnings/regression.ts'
import { findUnattendedStatus, findWrongStatus } from './warnings/stale-statuses.ts'
import { StoppedActors } from './warnings/stopped-actors.ts'
import { type DelayedCall, WindowDelay } from './warnings/window-delay.ts'

/** An `eventually` condition. `options` default to those of the run. */
export type EventuallyRequest = Omit<EventuallyDefinition, 'wait'> & {
  readonly options?: WaitOptions | undefined
  /** Whether it is `() => true`, with which a model says that a state has nothing to check. @internal */
  readonly isPlaceholder?: boolean
}

/**
 * Takes the conditions that a script declares, and keeps them checked while time advances. Before each command or fault
 * of the script, it lets the stability windows of the earlier `eventually` conditions end.
 */
export class RunConditions {
  /**
   * Is set during the default look-ahead, in which an `always` that reads the clock does not prevent skipping.
   *
   * @internal
   */
  sampler: ClockSampler | undefined
  /** @internal */
  readonly checks: CheckLog
  private readonly run: ScriptRunContext
  private readonly actions: ActionLog
  private readonly stoppedActors: StoppedActors
  private readonly conditions: Condition[] = []
  /** The `always` conditions that have not been ended. */
  private readonly activeAlways = new Set<Condition>()
  /** The requests of the conditions of a model's states. */
  private readonly ofStates = new Map<Condition, EventuallyRequest>()
  /** For each `always` that has had no data since some action of the script, the time of that action. */
  private readonly noDataSinceMs = new Map<Condition, number>()
  /** The `eventually` conditions whose stability windows have not ended. */
  private readonly pending: PendingConditions
  /** A monitor for each `eventually` since the script's last action, mapped to the function that stops the monitor. */
  private readonly regressionMonitors = new Map<RegressionMonitor, () => void>()
  /** When the last settle period ended. If time advances or a condition is added, the run must settle again. */
  private settledAtMs: number | undefined
  /** The condition whose stability window has ended most recently. */
  private lastHeld: EventuallyCondition | undefined
  private hasCheckAtEnd = false
  private isFinished = false
  private isAbandoned = false

  /**
   * @param anchorsFaults Whether generated faults are timed from the script's actions.
   * @internal
   */
  constructor(run: ScriptRunContext, anchorsFaults: boolean) {
    const { cluster } = run
    this.run = run
    this.actions = new ActionLog(run, anchorsFaults)
    this.checks = new CheckLog(cluster, () => this.readCheckState())
    this.stoppedActors = new StoppedActors(run, this.checks)
    this.pending = new PendingConditions(cluster, run.generatedFaults, {
      onError: (error) => run.end(error),
      onHeld: (eventually) => this.warnOfUnnoticedFailures(eventually),
    })
    run.onFinish(observeActions(cluster, run.guard(this.beginAction.bind(this))))
    const { beforeLoadChange, beforeRequest } = getClusterObservers(cluster.system)
    run.onFinish(beforeLoadChange.subscribe(run.guard(this.beginLoadChange.bind(this))))
    run.onFinish(beforeRequest.subscribe(() => this.actions.anchorFaults({ isOrigin: false })))
    run.onFinish(() => {
      this.isFinished = true
      this.dropEventuallyConditions()
    })
  }

  get count(): number {
    return this.conditions.length
  }

  get hasActiveAlways(): boolean {
    return this.activeAlways.size > 0
  }

  /**
   * Lists the active `always` conditions that may turn false by time alone.
   *
   * @internal
   */
  listClockReaders(): Condition[] {
    return this.isAbandoned ? [] : [...this.activeAlways].filter(({ readsClock }) => readsClock)
  }

  /**
   * The error of an `eventually` that is inconclusive, as when etcd is down and statuses are stale. It is thrown later.
   */
  get undecided(): Error | undefined {
    return this.pending.undecided
  }

  /** Evaluates the condition now and after each change, until the run or the handle ends. A violation ends the run. */
  always(name: string, predicate: ClusterPredicate): AlwaysHandle {
    const { cluster, names, generatedFaults } = this.run
    this.validateDeclaration('always', name, predicate)
    // Random faults can be noticed from the first `always` on, so their period begins there.
    const isFirstAlways = !this.conditions.some(({ kind }) => kind === 'always')
    if (isFirstAlways) this.actions.anchorFaults({ isOrigin: true })
    cluster.clock.catchUp()
    const condition = this.createCondition('always', name, predicate)
    const sinceMs = cluster.system.now
    const period = generatedFaults.addTestedPeriod(sinceMs, Infinity)
    const verify = (): void => {
      if (this.isAbandoned) return
      const { sampler } = this
      condition.isSampled = sampler !== undefined
      condition.requireEveryWrite(cluster)
      condition.evaluate(cluster, names, (result) => {
        this.stoppedActors.onEvaluated(condition)
        if (condition.lacksData) return
        this.noDataSinceMs.delete(condition)
        if (sampler?.doubts(condition, result)) return
        // The confirmation calls the predicate again, which overwrites the last attempt.
        const { error } = condition.lastAttempt
        condition.confirmViolation(cluster, result)
        throwIfViolated(condition, result, cluster.system.now, error, sampler?.explainViolation(condition))
      })
    }
    this.conditions.push(condition)
    this.activeAlways.add(condition)
    this.settledAtMs = undefined
    const stopVerifying = this.run.verifyContinuously(verify, () => condition.actorReads.hasChanged)
    const stop = (...args: unknown[]): void => {
      rejectExtraArguments('stop()', args)
      if (this.isFinished || !this.activeAlways.delete(condition)) return
      cluster.clock.catchUp()
      cluster.reader.mirror?.confirmConnection()
      stopVerifying()
      period.toMs = cluster.system.now
      this.actions.markLastActionChecked()
      condition.examineAgain()
      // A change to a variable of the script triggers no observer, so the condition is evaluated one last time.
      this.run.guard(verify)()
      names.endedConditions.emit({ reads: condition, predicate, sinceMs })
    }
    return refuseUnknownMembers({ stop }, 'the handle of always')
  }

  /** Evaluates the condition now and after each change, until it is true. It must be true in some run of the test. */
  sometimes(name: string, predicate: ClusterPredicate): void {
    this.validateDeclaration('sometimes', name, predicate)
    const condition = this.createCondition('sometimes', name, predicate)
    this.conditions.push(condition)
    this.settledAtMs = undefined
    const evaluate = (): void => {
      if (condition.wasTrue || this.isAbandoned) return
      this.actions.markLastActionChecked()
      condition.evaluate(this.run.cluster, this.run.names, () => undefined)
      if (!condition.wasTrue) condition.requireEveryWrite(this.run.cluster)
    }
    this.run.verifyContinuously(evaluate, () => !condition.wasTrue && condition.actorReads.hasChanged)
  }

  /**
   * Advances time until the condition is true. The condition must then stay true for its stability window, which
   * overlaps later waits and is completed before the script's next action, or else in the settle period.
   */
  eventually(name: string, predicate: ClusterPredicate, options?: WaitOptions): void {
    rejectWaitInCondition('eventually')
    const { pending } = this
    const { cluster } = this.run
    const eventually = this.createEventually({ name, predicate, options })
    this.run.generatedFaults.addTestedPeriod(this.actions.firstActionMs ?? 0, cluster.system.now)
    pending.add([eventually])
    // A condition that advances time would disturb the script's other waits, so its window is completed here.
    const mayScriptContinue = (): boolean =>
      !pending.has(eventually) || (eventually.isReached && !eventually.advancesTime)
    pending.advanceUntil(mayScriptContinue)
    // The monitor warns if the condition turns false after it has passed.
    const regression = new RegressionMonitor(this.run, eventually, bindDefaultNamespace(cluster.system, predicate))
    const update = this.run.guard(() => regression.update(!pending.has(eventually), this.run.isLookingAhead))
    this.regressionMonitors.set(regression, cluster.clock.addObserver(update))
  }

  /**
   * Waits until the scheduled faults have ended, and then until the conditions have held together, each for its
   * stability window. A slow condition does not extend the timeout of another. A model calls this with the conditions
   * of its active states.
   */
  awaitAll(...requests: readonly EventuallyRequest[]): void {
    const conditions = requests.map((request) => this.createEventually(request))
    for (const [i, { condition }] of conditions.entries())
      this.ofStates.set(condition, requests[i] as EventuallyRequest)
    this.run.generatedFaults.setWaiting(true)
    // A condition that is expected to turn false could be over by the time that the faults end.
    if (requests.every(({ stableUntilMs }) => stableUntilMs === undefined)) awaitTimedFaults(this.run.cluster)
    this.pending.add(conditions)
    this.pending.complete()
  }

  /**
   * Calls `check` when the run ends, unless it has failed. It serves checks of the whole history since the simulated time
   * `sinceMs`, such as `linearizable`.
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

  /**
   * Lists the `eventually` conditions that have passed since the script's last action, but are false now.
   *
   * @internal
   */
  listRegressed(): EventuallyCondition[] {
    return [...this.regressionMonitors.keys()].map(({ eventually }) => eventually).filter((each) => each.isFalse())
  }

  /**
   * Waits for the conditions again, each with a new timeout and stability window. A systematic search does that if its
   * fault has made a condition false after it had passed.
   *
   * @internal
   */
  awaitAgain(conditions: readonly EventuallyCondition[]): void {
    if (conditions.length === 0) return
    this.run.cluster.clock.catchUp()
    for (const eventually of conditions) eventually.restart()
    this.pending.add(...conditions.map((eventually) => [eventually]))
    this.pending.complete()
  }

  /**
   * Advances time until each `eventually` so far has stayed true for its stability window, or has failed.
   *
   * @internal
   */
  completeWindows(): void {
    this.pending.complete()
  }

  /**
   * Runs the settle period: cancels the generated faults that are still scheduled, and completes all stability windows.
   * If an `always` is active or a `sometimes` has not been true, it also waits for the faults to end, and then for one
   * more stability window. A scenario calls this after its body, and the run again, which then waits no further.
   */
  settle(): void {
    const { cluster, options } = this.run
    this.run.generatedFaults.stop()
    for (const condition of this.activeAlways) condition.examineAgain()
    this.run.verify()
    for (const monitor of this.regressionMonitors.keys()) monitor.start()
    let lastSettled: SettleFacts['lastSettled'] = 'never'
    if (this.settledAtMs !== undefined) lastSettled = this.settledAtMs === cluster.system.now ? 'now' : 'earlier'
    // This is asked again during the wait, which ends early once the last `sometimes` has been true.
    const isNeeded = (): boolean =>
      needsSettling({
        lastSettled,
        hasActiveAlways: this.hasActiveAlways,
        hasUnmetSometimes: this.conditions.some(({ kind, wasTrue }) => kind === 'sometimes' && !wasTrue),
      })
    let freshness: StatusFreshness | undefined
    if (isNeeded()) {
      cluster.clock.catchUp()
      freshness = awaitStabilityWindow(cluster, resolveWait('', {}, options).stableForMs, isNeeded)
    }
    this.warnOfStaleStatuses(freshness)
    this.pending.complete()
    this.settledAtMs = cluster.system.now
  }

  /** Warns if no condition, wait or assertion follows the last action of the test script. */
  reportUncheckedAction(): void {
    const hasLaterCheck = this.hasCheckAtEnd || this.hasActiveAlways || this.run.options.settles === true
    this.actions.warnIfLastActionIsUnchecked({ hasLaterCheck })
  }

  /**
   * Stops evaluating all conditions, without passing or failing them, because a search has cut the script short.
   *
   * @internal
   */
  abandon(): void {
    this.isAbandoned = true
    this.dropEventuallyConditions()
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
   * Reports the conditions that were never true, or read stale data or none. Counts the script's waits as checks.
   *
   * @internal
   */
  finish(): void {
    for (const { name } of [...this.conditions, ...this.run.names.waits]) this.run.diagnostics.noteCheck(name)
    reportVacuousConditions(this.run, this.conditions, { noDataSinceMs: this.noDataSinceMs, ofStates: this.ofStates })
    this.stoppedActors.report()
    if (!this.run.hasEnded) {
      this.run.scriptReads?.baselines.finish(this.conditions)
      this.run.scriptReads?.usedUpTraffic.finish(this.conditions)
    }
    if (this.actions.countWaits() > 0) this.run.diagnostics.countCheck('waits')
  }

  private readCheckState(): CheckState {
    const { conditions, run } = this
    const unmet = conditions.filter(({ kind, wasTrue }) => kind === 'sometimes' && !wasTrue)
    return {
      conditions,
      active: [...this.activeAlways, ...unmet],
      waits: this.actions.countWaits(),
      assertions: run.assertions.count,
      checksAtEnd: this.hasCheckAtEnd || run.options.settles === true,
    }
  }

  private validateDeclaration(kind: Condition['kind'], name: unknown, predicate: unknown): void {
    if (typeof name !== 'string' || typeof predicate !== 'function')
      throw new UsageError(`${kind} takes a name and a function: ${kind}('web is ready', (c) => c.pod('web').ready)`)
    if (this.isFinished)
      throw new UsageError(`${kind}: ${name}: registered after the scenario ended. Remove timers and callbacks.`)
  }

  /** Wraps a predicate, so that its reads are recorded and a failed assertion in it counts as false. */
  private createCondition(kind: 'always' | 'sometimes', name: string, predicate: ClusterPredicate): Condition {
    const interpreter = new ConditionInterpreter(this.run, kind, name)
    const bound = bindDefaultNamespace(this.run.cluster.system, predicate)
    return new Condition(this.run.cluster, kind, name, (cluster) => interpreter.attempt(() => bound(cluster)))
  }

  /** Validates and registers an `eventually`, and fills in its options. The wait for it does not start yet. */
  private createEventually({ options, ...definition }: EventuallyRequest): EventuallyCondition {
    const { name, predicate } = definition
    this.validateDeclaration('eventually', name, predicate)
    const wait = resolveWait(`eventually: ${name}`, options, this.run.options)
    // `actionMs` serves the warning that a condition was true at once, which proves nothing after a generated fault.
    const actionMs = this.run.generatedFaults.fired.length === 0 ? this.actions.lastActionMs : undefined
    if (actionMs !== undefined) this.run.diagnostics.noteCheck(`cumulative-traffic:${name}`)
    this.run.cluster.clock.catchUp()
    const mayHaveBaseline = this.checks.mayCompareWithBaseline
    const eventually = new EventuallyCondition(this.run, { ...definition, wait, actionMs, mayHaveBaseline })
    this.conditions.push(eventually.condition)
    return eventually
  }

  /**
   * Warns of each `always` or `runUntil` that has rested on a stale status, and of each `always` that ends on one that
   * the control plane cannot update.
   */
  private warnOfStaleStatuses(freshness: StatusFreshness | undefined): void {
    const invariants = this.conditions.filter(({ kind }) => kind === 'always')
    for (const condition of [...invariants, ...this.run.names.waits]) {
      const isActive = condition instanceof Condition && this.activeAlways.has(condition)
      const warning =
        findWrongStatus(condition) ?? (freshness && isActive ? findUnattendedStatus(condition, freshness) : undefined)
      if (warning !== undefined) this.run.warn(warning)
    }
  }

  /** Warns if an actor has stopped or a liveness probe has killed a container, although the condition has held. */
  private warnOfUnnoticedFailures(eventually: EventuallyCondition): void {
    this.lastHeld = eventually
    this.stoppedActors.onHeld(eventually)
    for (const warning of listLivenessKills(this.run, eventually)) this.run.warn(warning)
  }

  /**
   * Completes the open stability windows before a call of the script, and warns if the call has missed something by
   * waiting. For example, a Job that the script wants to interrupt may have finished meanwhile.
   */
  private completeWindowsBefore(call: DelayedCall): void {
    // Even without an open window, `complete` throws the error of an inconclusive condition.
    if (this.pending.isEmpty) return this.pending.complete()
    const delay = new WindowDelay(this.run, call, {
      pending: this.pending.list(),
      awaited: [...this.regressionMonitors.keys()].map(({ eventually }) => eventually),
      waits: this.run.names.waits
        .slice(this.actions.waitsBeforeLastAction)
        .filter(({ cluster }) => cluster === this.run.cluster),
    })
    this.pending.complete()
    delay.report(this.lastHeld)
  }

  /**
   * Is called before each command or fault of the script. The action may rightly undo the earlier `eventually`
   * conditions, so their stability windows end first, and they are no longer watched afterwards.
   */
  private beginAction(kind: ActionKind): void {
    // A command that a condition runs is no action of the script.
    if (this.pending.isUpdating || this.run.hasEnded) return
    this.completeWindowsBefore('action')
    this.dropEventuallyConditions()
    this.actions.add(kind)
    this.checks.onAction()
    for (const condition of this.activeAlways) {
      const hasJustLostData = condition.lacksData && !this.noDataSinceMs.has(condition)
      if (hasJustLostData) this.noDataSinceMs.set(condition, this.actions.lastActionMs)
    }
  }

  /**
   * Lets the stability windows end before the script starts or stops traffic. Unlike an action, that needs no check after
   * it, because scripts also stop their traffic to tidy up.
   */
  private beginLoadChange(change: LoadChange): void {
    const isFromConditionOrObserver = this.pending.isUpdating || isObserving(this.run.cluster)
    if (isFromConditionOrObserver || this.run.hasEnded) return
    this.completeWindowsBefore(change)
    if (change === 'start') this.checks.onTrafficStart()
    // Load can rightly undo an earlier condition, as when an autoscaler follows it. Other traffic excuses no regression.
    const requestsCostCpu = this.run.cluster.system.notes.get(REQUEST_CPU_TOPIC) !== undefined
    if (requestsCostCpu) this.dropEventuallyConditions()
  }

  /** Stops waiting for and watching the `eventually` conditions so far, without passing or failing them. */
  private dropEventuallyConditions(): void {
    this.pending.clear()
    for (const stop of this.regressionMonitors.values()) stop()
    this.regressionMonitors.clear()
  }
}
