/**
 * Injects the faults that a search has generated, and tracks whether any was active while a condition was being
 * checked.
 *
 * A fault's `anchor` ties it to the script's nth action (a command or a scripted fault), at an offset. It is never
 * moved: if the next action comes first, or an `eventually` is open at its time, it is left out. A fault with a trigger
 * has no start time, and starts at a certain request or timer. A fault has fired once it has affected something.
 */

import { formatSimulatedTime, toMilliseconds } from '#actor-model/options/duration'
import type { Cluster } from '#runtime/cluster/cluster'
import { addLabel } from '#runtime/cluster-state/queries/label'
import { type Fault, getAnyTrigger, getFaultBehaviour } from '#runtime/faults/kinds'
import { getClusterObservers } from '#runtime/faults/observers'
import { type FaultHandle, type FaultState, getStartMs, hasTakenEffect, nameChosenPods } from '#runtime/faults/schedule'

/** An action of the script, for which faults are generated. Times are simulated milliseconds since power-on. */
interface ScriptAction {
  /** Counts from 1. The start of the script is 0. */
  readonly nth: number
  /** When the first fault may start: now, or at the end of the fault that is active. */
  readonly earliestMs: number
  /** The time from which the option `until` counts. */
  readonly originMs: number
}

/** Generates the faults of an action that is about to run. */
export type FaultGenerator = (cluster: Cluster, action: ScriptAction) => readonly Fault[]

/** A span of simulated time in which a fault can affect the result of an `always` or `eventually` condition. */
export interface TestedPeriod {
  readonly fromMs: number
  toMs: number
}

/** For how long after a fault a failure mentions that the cluster may not have recovered. */
const RECENT_MS = 60_000

type TimedFault = Fault & { readonly start: number }

/**
 * Whether a fault may have changed the run's timing without firing. `fail-launch` sends its commands long before any
 * launch fails, and `hold-watch` also holds bookmarks.
 */
function hasAppliedEffects({ fault, startedAtMs }: FaultState): boolean {
  const { plan, interceptor } = getFaultBehaviour(fault)
  if (startedAtMs === undefined) return false
  return interceptor === undefined ? plan !== undefined : interceptor.countsEvent !== undefined
}

const isNeededForReplay = (state: FaultState): boolean => hasTakenEffect(state) || hasAppliedEffects(state)

export class GeneratedFaults {
  private readonly cluster: Cluster
  private readonly handles: FaultHandle[] = []
  private readonly periods: TestedPeriod[] = []
  /** The periods in which an `eventually` was open. Only a trigger can start a fault in them. */
  private readonly waits: TestedPeriod[] = []
  private source: readonly Fault[] | FaultGenerator = []
  private action = 0
  private actionStartMs = 0
  private originMs = 0
  /** When the first fault of the present action could start. */
  private earliestMs = 0
  private unwatchHosts: (() => void) | undefined
  /** The timed faults that have not started, earliest first. */
  private queue: TimedFault[] = []
  /** The head of the queue. It alone is on the cluster's schedule, which would otherwise fill up with cancelled faults. */
  private next: { readonly handle: FaultHandle; readonly unsubscribe: () => void } | undefined

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  get fired(): readonly FaultHandle[] {
    return this.handles.filter(({ injected }) => injected > 0)
  }

  /** Whether a fault has started or is scheduled. If so, a model cannot hold its timers to their exact delays. */
  get mayHaveFired(): boolean {
    return this.handles.some(({ status, startedAtMs }) => status === 'pending' || startedAtMs !== undefined)
  }

  /** When the next timed fault starts, if one is scheduled. A model lets time pass until none is left. */
  get nextStartMs(): number | undefined {
    return this.next?.handle.startsAtMs
  }

  /** When the last active fault with a duration ends, if there is one. New faults are generated for after that. */
  get activeUntilMs(): number | undefined {
    const endsMs = this.handles.filter(({ status }) => status === 'active').flatMap(({ endsAtMs }) => endsAtMs ?? [])
    return endsMs.length === 0 ? undefined : Math.max(...endsMs)
  }

  /**
   * Whether a fault was active during a `TestedPeriod`, or has fired in a run without such periods. If this is false
   * in every run, a search says so, because its conditions have passed without facing a fault.
   */
  get hasTestedCondition(): boolean {
    const { periods, waits } = this
    const isTested = (state: FaultState): boolean => {
      const relevant = getAnyTrigger(state.fault) === undefined ? periods : [...periods, ...waits]
      return relevant.some((period) => overlaps(state, period))
    }
    return this.fired.some((fault) => periods.length === 0 || isTested(fault))
  }

  /**
   * Lists the faults needed to repeat the run: those that fired, and those that only selected their target pods or told
   * an actor what to fail, because both can change the run's timing.
   */
  listFaultsForReplay(): readonly Fault[] {
    return this.handles.filter(isNeededForReplay).map(nameChosenPods)
  }

  /** Returns the positions in `listFaultsForReplay` of the faults that it includes only for their timing. */
  listUnfiredPositions(): number[] {
    return this.handles.filter(isNeededForReplay).flatMap((handle, i) => (hasTakenEffect(handle) ? [] : i))
  }

  /** Returns a hint for a failed assertion or command, if a fault acted shortly before it and may be its cause. */
  suggestWaitingForRecovery(): string[] {
    const { now } = this.cluster.system
    const sinceMs = Math.max(this.actionStartMs, now - RECENT_MS)
    const recent = this.handles.findLast((handle) => hasTakenEffect(handle) && getEndMs(handle) >= sinceMs)
    if (recent === undefined) return []
    const agoMs = now - getEndMs(recent)
    const timing = agoMs < 0 ? 'was still active' : `acted until ${formatSimulatedTime(agoMs)} before this failure`
    return addLabel('Timing', [
      `An injected ${recent.fault.kind} fault ${timing}. Neither run() nor a timeout of your own waits for recovery. If the result may come later, use eventually.`,
    ])
  }

  /**
   * Takes the faults of a script that starts now, as a list or a generator. A generator is called now, and before each
   * action. Listed faults without an `anchor` keep their own `start`.
   */
  inject(source: readonly Fault[] | FaultGenerator): void {
    const isGenerator = typeof source === 'function'
    if (isGenerator || source.length > 0) getClusterObservers(this.cluster.system).expectsGeneratedFaults = true
    this.source = source
    this.action = 0
    this.originMs = this.cluster.system.now
    this.earliestMs = this.findEarliestMs()
    this.unwatchHosts?.()
    const isAutoscaled = this.cluster.options.nodePools.some(({ maxSize }) => maxSize !== undefined)
    if (isGenerator && isAutoscaled) this.unwatchHosts = this.watchHosts()
    const unanchored = isGenerator ? [] : source.filter(({ anchor }) => anchor === undefined)
    this.enqueue([...unanchored, ...this.listFaultsOfAction()])
  }

  /**
   * Replaces the faults that have not started by those of the script's next action.
   *
   * @param options.isOrigin Whether the option `until` counts from this action.
   */
  beginAction({ isOrigin = false } = {}): void {
    this.action++
    this.actionStartMs = this.cluster.system.now
    if (isOrigin) this.originMs = this.cluster.system.now
    this.earliestMs = this.findEarliestMs()
    this.queue = this.queue.filter(({ anchor }) => anchor === undefined)
    this.enqueue(this.listFaultsOfAction())
  }

  /**
   * Notes whether an `eventually` is open. No timed fault starts meanwhile, so that the cluster can recover. Active
   * faults continue in any case.
   */
  setWaiting(isWaiting: boolean): void {
    const { now } = this.cluster.system
    if (isWaiting === this.isWaiting) return
    if (isWaiting) this.waits.push({ fromMs: now, toMs: Infinity })
    else for (const wait of this.waits) wait.toMs = Math.min(wait.toMs, now)
    this.scheduleNext()
  }

  /**
   * Records a period in which faults can affect a condition, such as the life of an `always`, for `hasTestedCondition`.
   *
   * @param toMs Infinity if the end is not known yet. The caller later sets `toMs` on the returned period.
   */
  addTestedPeriod(fromMs: number, toMs: number): TestedPeriod {
    const period = { fromMs, toMs }
    this.periods.push(period)
    return period
  }

  /** Cancels the timed faults that have not started and generates no more, so that the cluster can settle. */
  stop(): void {
    this.unwatchHosts?.()
    this.source = []
    this.queue = []
    this.scheduleNext()
  }

  /** Stops waiting for the scheduled fault to start, so that no other follows it. The cluster is not changed. */
  detach(): void {
    this.unwatchHosts?.()
    this.next?.unsubscribe()
  }

  private get isWaiting(): boolean {
    return this.waits.at(-1)?.toMs === Infinity
  }

  private findEarliestMs(): number {
    return Math.ceil(this.activeUntilMs ?? this.cluster.system.now)
  }

  /**
   * The cluster autoscaler adds hosts without an action of the script. The remaining faults of the action
   * are then generated again, or they would never hit a new host.
   *
   * @returns A function that stops watching.
   */
  private watchHosts(): () => void {
    const { system } = this.cluster
    let count = system.internals.hosts.size
    return system.observers.afterStep.subscribe(() => {
      if (system.internals.hosts.size === count) return
      count = system.internals.hosts.size
      const freeAtMs = this.findEarliestMs()
      const remaining = this.listFaultsOfAction().filter((fault) => (getStartMs(fault, system.now) ?? 0) > freeAtMs)
      this.queue = []
      this.enqueue(remaining)
    })
  }

  /**
   * Returns the faults that belong to the script's present action. A listed fault gets its start from its anchor, and a
   * generated one gets its anchor from its start, so that a replay can repeat it.
   */
  private listFaultsOfAction(): Fault[] {
    const { cluster, source, action, earliestMs, originMs } = this
    const nowMs = Math.ceil(action === 0 ? originMs : this.actionStartMs)
    if (typeof source !== 'function') {
      const own = source.filter(({ anchor }) => anchor?.action === action)
      return own.map((fault) => ({
        ...fault,
        start: getAnyTrigger(fault) ?? nowMs + toMilliseconds(fault.anchor?.offset ?? 0),
      }))
    }
    return source(cluster, { nth: action, earliestMs, originMs }).map((fault) => {
      const startMs = getStartMs(fault, nowMs) ?? nowMs
      return { ...fault, anchor: { action, offset: startMs - nowMs } }
    })
  }

  /** Queues the faults that have a start time. Those with a trigger, or due and without an anchor, are injected now. */
  private enqueue(faults: readonly Fault[]): void {
    const { now } = this.cluster.system
    for (const fault of faults) {
      const start = getStartMs(fault, now)
      if (start === undefined || (start <= now && fault.anchor === undefined)) this.schedule(fault)
      else this.queue.push({ ...fault, start })
    }
    this.queue.sort((a, b) => a.start - b.start)
    this.scheduleNext()
  }

  /**
   * Puts the earliest queued fault on the cluster's schedule, in place of one that has not started. Faults whose time
   * has passed are dropped, and none is scheduled while an `eventually` is open.
   */
  private scheduleNext(): void {
    const { system } = this.cluster
    const { now } = system
    this.next?.unsubscribe()
    if (this.next?.handle.status === 'pending') this.cancel(this.next.handle)
    this.next = undefined
    this.queue = this.queue.filter(({ start }) => start >= now)
    const [first] = this.queue
    if (first === undefined || this.isWaiting) return
    const handle = this.schedule(first)
    const proceedOnceStarted = (): void => {
      if (system.now < first.start || handle.status === 'pending') return
      this.queue = this.queue.filter((fault) => fault !== first)
      this.scheduleNext()
    }
    this.next = { handle, unsubscribe: system.observers.afterStep.subscribe(proceedOnceStarted) }
    proceedOnceStarted()
  }

  /** Withdraws a fault that has not started, and forgets it. */
  private cancel(handle: FaultHandle): void {
    handle.stop()
    this.handles.splice(this.handles.indexOf(handle), 1)
  }

  /** Hands a fault to the cluster, which starts it at its time or trigger. */
  private schedule(fault: Fault): FaultHandle {
    const handle = this.cluster.faults.inject(fault, { owner: 'generated' })
    this.handles.push(handle)
    return handle
  }
}

/** Returns when a fault ends: at its start if it is instant, and never if it is active without a duration. */
function getEndMs({ status, startedAtMs = -Infinity, endsAtMs }: FaultState): number {
  return endsAtMs ?? (status === 'active' ? Infinity : startedAtMs)
}

/** Uses a fault's planned end. An instant fault ends at its start, and a lasting one without a duration never does. */
const overlaps = ({ startedAtMs = Infinity, endsAtMs = Infinity }: FaultState, period: TestedPeriod): boolean =>
  startedAtMs <= period.toMs && endsAtMs >= period.fromMs
