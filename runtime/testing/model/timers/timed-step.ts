/**
 * Tests what the `after` transitions of a model-based test claim against the simulated clock. For example,
 * `active: { after: { 30000: 'expired' } }` claims that the condition of `active` holds for about 30 seconds, and that
 * the condition of `expired` then becomes true. See docs/reference/models.md#timers.
 *
 * - A timer's lower and upper bound are the earliest and the latest time at which it may fire. They allow for a
 *   tolerance, and for not knowing exactly when the system entered the state.
 * - A path, which is the planned sequence of events, overruns a timer if that timer fires before the next planned step.
 * - A generated fault is one that a fault search has injected.
 */

import type { AnyMachineSnapshot, EventObject } from 'xstate'
import { toMilliseconds } from '#actor-model/options/duration'
import { isEvaluatingCondition } from '#runtime/actor-system/handles/reads'
import { formatStatePath } from '#runtime/actor-system/statechart/coverage'
import { getActiveStates } from '#runtime/actor-system/statechart/xstate-internals'
import { resolveWait } from '#runtime/cluster/waits/waiting'
import type { RunEndedError } from '../../engine/errors.ts'
import type { TestRun } from '../../engine/run.ts'
import type { EventuallyRequest } from '../../engine/run-conditions.ts'
import { observeActions } from '../../engine/script/actions.ts'
import { startMachine } from '../../graph/machine-model.ts'
import { type ModelNode, stepMachine } from '../../graph/step.ts'
import type { ParsedModelTest } from '../options/test-options.ts'
import { isTimerEvent, listActiveKeys, type PlannedStep } from '../paths/path.ts'
import { ConditionWatch } from './condition-watch.ts'
import {
  createOverrunError,
  getLowerBoundMs,
  getUpperBoundMs,
  isAfterUpperBound,
  resolveToleranceMs,
  selectOwnConditions,
  type Timer,
} from './timer-bounds.ts'

/** The model and its pending timers after a step. */
export interface TimerState {
  readonly node: ModelNode
  readonly timers: readonly Timer[]
  /** When the state's conditions were last evaluated. The state's assertions may advance time after that. */
  readonly watchedUntilMs: number
}

/** Returns the conditions of a snapshot's active states, each named by its key in `states`. */
type ListConditions = (snapshot: AnyMachineSnapshot) => readonly EventuallyRequest[]

/**
 * Advances time until half of the delay has passed for the timer that may fire first.
 *
 * @returns That timer, or undefined if the earlier steps have already taken that long.
 */
export function awaitMidTimer({ cluster }: TestRun, state: TimerState | undefined): Timer | undefined {
  const pending = (state?.timers ?? []).filter((timer) => !isAfterUpperBound(timer, cluster.system.now))
  const [first] = pending.sort((a, b) => getLowerBoundMs(a) - getLowerBoundMs(b))
  if (first === undefined) return undefined
  const atMs = Math.min(first.earliestStartMs + first.delayMs / 2, getLowerBoundMs(first))
  const waitMs = Math.floor(atMs - cluster.system.now)
  if (waitMs <= 0) return undefined
  cluster.run(waitMs)
  return first
}

/**
 * One step of a model that has timers. Call `begin`, run the event's action, and then call `awaitState`. This class
 * follows the timers and watches the conditions. `BoundedStep` and `DisturbedStep` decide what the times mean.
 */
export abstract class TimedStep {
  protected readonly run: TestRun
  private readonly test: ParsedModelTest
  protected readonly listConditions: ListConditions
  protected readonly previous: TimerState | undefined
  protected readonly node: ModelNode
  protected readonly startMs: number
  /** The timer whose event this step takes. It is cleared if the event's action issues a command. */
  protected due: Timer | undefined
  /** The conditions of the state that the step leaves. */
  protected readonly sources: readonly ConditionWatch[]
  /** The conditions of the state that the step enters. */
  protected readonly targets: readonly ConditionWatch[]
  private readonly cleanups: (() => void)[] = []
  private hasActionEnded = false

  /** @param previous Undefined for the first step, whose action is the setup. */
  constructor(
    run: TestRun,
    test: ParsedModelTest,
    listConditions: ListConditions,
    previous: TimerState | undefined,
    { event, state }: PlannedStep,
  ) {
    this.run = run
    this.test = test
    this.listConditions = listConditions
    this.previous = previous
    this.startMs = previous ? run.cluster.system.now : 0
    this.node = previous ? this.send(previous.node, event) : startMachine(test.machine, undefined, state)
    this.due = previous?.timers.find((timer) => timer.event.type === event.type)
    const sources = previous ? listConditions(previous.node.snapshot) : []
    this.sources = sources.map((condition) => new ConditionWatch(run, condition, true))
    this.targets = listConditions(state).map((condition) => new ConditionWatch(run, condition))
  }

  /**
   * @returns False if a generated fault has made the path overrun a timer, so that the step cannot be taken.
   * @throws {RunEndedError} When the path has overrun a timer by itself.
   */
  begin(): boolean {
    const { run, due } = this
    const overrun = this.previous?.timers.find((timer) => timer !== due && this.hasFired(timer, this.sources))
    if (overrun !== undefined) {
      this.reportOverrun(createOverrunError(overrun))
      return false
    }
    if (due === undefined) return true
    for (const target of this.targets) target.setDeadline(this.getDeadlineMs(due, target.name))
    const hasAction = Object.hasOwn(this.test.events, due.event.type)
    const stopWatching = this.watch(this.targets, { sources: selectOwnConditions(due, this.sources), hasAction })
    const stopObserving = observeActions(run.cluster, () => {
      if (isEvaluatingCondition()) return
      this.due = undefined
      stopWatching()
    })
    this.cleanups.push(stopObserving)
    run.onFinish(stopObserving)
    return true
  }

  /**
   * Makes the step overrun `timer` unless its state is reached before that timer may fire. A slow event that is sent
   * late may lose the race against the timer in a correct system, even if the model says that it restarts the timer.
   */
  requireStateBefore(timer: Timer): void {
    const verify = (): void => {
      const isReached = this.hasActionEnded && this.targets.every(({ reachedAtMs }) => reachedAtMs !== undefined)
      if (!isReached && this.run.cluster.clock.now > getLowerBoundMs(timer)) throw createOverrunError(timer)
    }
    this.cleanups.push(this.run.verifyContinuously(verify))
  }

  /**
   * The order of a path's timers was planned without knowing when its events are sent. A late event can change it.
   *
   * @throws {RunEndedError} When another timer may fire before the one for which this step waits.
   */
  requireDueFirst(): void {
    const { due } = this
    if (due === undefined) return
    const pending = this.previous?.timers.filter((timer) => !isAfterUpperBound(timer, this.startMs))
    const rival = pending?.find((timer) => timer !== due && getLowerBoundMs(timer) <= getUpperBoundMs(due))
    if (rival !== undefined) throw createOverrunError(rival)
  }

  /**
   * Advances time until the conditions of the step's state have held, and judges when that happened.
   *
   * @throws {RunEndedError} When a condition or a bound does not hold, or the step overruns a timer.
   */
  awaitState(): TimerState {
    const { due, node } = this
    this.hasActionEnded = true
    const timers = this.listPendingTimers()
    if (due !== undefined) this.awaitLowerBound(due)
    else if (timers.length > 0) this.watch(this.targets)
    const actionEndMs = this.run.cluster.system.now
    const requests = this.listConditions(node.snapshot).map((request) => this.withTimerLimits(request, timers))
    if (requests.length > 0) this.run.conditions.awaitAll(...requests)
    for (const cleanup of this.cleanups) cleanup()
    // The wait may have ended between two samples of a condition that takes time.
    for (const target of this.targets) if (target.advancesTime) target.update()
    if (due !== undefined) {
      this.requireUpperBound(due)
      // Assertions are not retried, so they must not run before the change is certain.
      const mayAssertEarly = this.entersStateIn(this.test.assertions) && !this.hasSeenChange()
      if (requests.length === 0 || mayAssertEarly) this.advanceTo(getUpperBoundMs(due))
    }
    const reachedAtMs = Math.max(this.startMs, ...this.targets.map((watch) => watch.reachedAtMs ?? actionEndMs))
    let latestStartMs = Math.max(reachedAtMs, due ? 0 : actionEndMs)
    // If the conditions do not tell the two states apart, only the claim says when the change happened.
    if (due !== undefined && reachedAtMs === this.startMs) latestStartMs = due.latestStartMs + due.delayMs
    return {
      node,
      timers: timers.map((timer) => (this.wasPending(timer) ? timer : { ...timer, latestStartMs })),
      watchedUntilMs: this.run.cluster.system.now,
    }
  }

  /** Ends the step without waiting for its state. */
  skipState(): TimerState {
    const { now } = this.run.cluster.system
    const timers = this.listPendingTimers().map((timer) =>
      this.wasPending(timer) ? timer : { ...timer, latestStartMs: now },
    )
    return { node: this.node, timers, watchedUntilMs: now }
  }

  /** Whether the step only waits for a timer, and issues no command. */
  get isWait(): boolean {
    return this.due !== undefined
  }

  /**
   * Whether a condition has changed when the timer was due. Conditions that hold in both states satisfy the lower bound,
   * however early the system has changed. Undefined unless the step waits for a timer.
   */
  isDelayConfirmed(): boolean | undefined {
    const { due } = this
    if (due === undefined) return undefined
    const hasLeftSource = selectOwnConditions(due, this.sources).some((watch) => watch.mayHaveEnded())
    return hasLeftSource || this.targets.some(({ reachedAtMs = Infinity }) => reachedAtMs > getLowerBoundMs(due))
  }

  /** Whether a generated fault has kept the run from seeing the state before one of its timers fired. */
  abstract hasMissedState(state: TimerState): boolean

  /** Is called when a timer has fired before the step could begin. If it returns, the rest of the path is skipped. */
  protected abstract reportOverrun(error: RunEndedError): void

  /** Returns how the pending timers change the wait for the condition of a state. */
  protected abstract adaptRequest(key: string, timers: readonly Timer[]): Partial<EventuallyRequest>

  /** Returns the time from which the wait for the target of a timer counts. */
  protected abstract getWaitStartMs(due: Timer): number

  /** Judges when the targets of the timer became true, once all of them are. */
  protected abstract requireUpperBound(due: Timer): void

  protected send(node: ModelNode, event: EventObject): ModelNode {
    return stepMachine(this.test.machine, node, { event, cause: `timer:${event.type}` })
  }

  /** Whether the step enters a state that has an entry in `table`. */
  private entersStateIn(table: object): boolean {
    const earlierKeys = this.previous ? listActiveKeys(this.previous.node.snapshot) : []
    return listActiveKeys(this.node.snapshot).some((key) => Object.hasOwn(table, key) && !earlierKeys.includes(key))
  }

  private hasSeenChange(): boolean {
    const hasLeftSource = this.sources.some(({ end }) => end !== undefined)
    return hasLeftSource || this.targets.some(({ reachedAtMs }) => reachedAtMs !== this.startMs)
  }

  /** Whether the timer was started by an earlier step, and this step has not restarted it. */
  protected wasPending(timer: Timer): boolean {
    return this.previous?.timers.includes(timer) === true
  }

  private listPendingTimers(): Timer[] {
    const { node, previous, due, test } = this
    return [...node.pending].flatMap(([key, pending]) => {
      const { effect } = pending
      if (effect.do !== 'setTimer' || !isTimerEvent(effect.event)) return []
      const { event, afterMs: delayMs } = effect
      const isRestarted = previous?.node.pending.get(key) !== pending
      if (!isRestarted) return previous.timers.filter((timer) => timer.event.type === event.type)
      const source = getActiveStates(node.snapshot).find(({ after }) =>
        after.some(({ eventType }) => eventType === event.type),
      )
      if (source === undefined) return []
      return {
        event,
        state: formatStatePath(source),
        delayMs,
        toleranceMs: resolveToleranceMs(delayMs, test.timerTolerance),
        earliestStartMs: due ? Math.max(due.earliestStartMs, getLowerBoundMs(due)) : this.startMs,
        latestStartMs: Infinity,
      }
    })
  }

  /**
   * @param options.sources The conditions of the previous state, which are watched until they turn false.
   * @param options.hasAction Whether an action follows, which the target's conditions must not precede.
   * @returns A function that stops the watch before the step ends.
   */
  private watch(
    targets: readonly ConditionWatch[],
    { sources = [] as readonly ConditionWatch[], hasAction = false } = {},
  ): () => void {
    for (const watch of [...sources, ...targets]) watch.unevaluatedSinceMs = this.run.cluster.system.now
    let isBeforeAction = hasAction
    const monitor = (watch: ConditionWatch, isWatched: () => boolean): (() => void) =>
      this.run.verifyContinuously(
        () => {
          if (isWatched()) watch.sample()
        },
        () => watch.hasActorChanged,
      )
    const stops = [
      ...sources.map((source) => monitor(source, () => source.end === undefined)),
      ...targets.map((target) => monitor(target, () => !isBeforeAction)),
    ]
    isBeforeAction = false
    const stop = (): void => {
      for (const stopMonitor of stops) stopMonitor()
    }
    this.cleanups.push(stop)
    return stop
  }

  /** Whether the timer's state has ended at a time at which the timer may have been the reason. */
  protected hasFired(timer: Timer, watches: readonly ConditionWatch[]): boolean {
    const { now } = this.run.cluster.system
    if (watches.length === 0) return isAfterUpperBound(timer, now)
    return selectOwnConditions(timer, watches).some((watch) => !watch.update())
  }

  private advanceTo(atMs: number, isDone = (): boolean => false): void {
    const { clock } = this.run.cluster
    const { now } = this.run.cluster.system
    if (atMs > now) clock.advance(isDone, { withinMs: atMs - now, wakeAtMs: () => Infinity })
  }

  /** Advances time until the timer may fire, or its state has ended. */
  protected awaitLowerBound(due: Timer): void {
    const hasEnded = (): boolean => selectOwnConditions(due, this.sources).some(({ end }) => end !== undefined)
    this.advanceTo(getLowerBoundMs(due), hasEnded)
  }

  /** Returns the `within` that the model gives the condition with this key in `states`, if any. */
  protected findWithinMs(key: string): number | undefined {
    const within = this.test.states[key]?.within
    return within === undefined ? undefined : toMilliseconds(within)
  }

  private getDeadlineMs(due: Timer, key: string): number {
    return getUpperBoundMs(due, this.findWithinMs(key))
  }

  private withTimerLimits(request: EventuallyRequest, timers: readonly Timer[]): EventuallyRequest {
    const { due } = this
    const { name, options } = request
    const adapted: EventuallyRequest = { ...request, ...this.adaptRequest(name, timers) }
    if (due === undefined) return adapted
    // The wait goes on beyond the upper bound, so that a failure can give the observed time.
    const extraMs = resolveWait(name, { within: this.test.within }).withinMs
    const remainingMs = Math.max(0, this.getDeadlineMs(due, name) - this.getWaitStartMs(due))
    return { ...adapted, options: { ...options, within: Math.ceil(remainingMs + extraMs) } }
  }
}
