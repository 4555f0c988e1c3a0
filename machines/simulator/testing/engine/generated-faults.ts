/** Tracks the faults that a search injects, and whether any was active while a condition was being checked. */
import type { Cluster } from '#cluster/cluster'
import { MIN_WINDOW_MS } from '#cluster/waiting'
import { postponeFault } from '#faults/aim'
import type { Fault } from '#faults/kinds'
import { getClusterObservers } from '#faults/observers'
import { type FaultHandle, type FaultState, getStartMs, nameChosenPods } from '#faults/schedule'
import { listTargets, listUserCode, type UserCode } from '#faults/user-code'
import { toMilliseconds } from '#runtime/options/duration'

/** Generates a schedule of faults that start at or after the cluster's current time. */
export type FaultGenerator = (cluster: Cluster) => readonly Fault[]

/** A span of virtual time in which a fault can affect the result of an `always` or `eventually` condition. */
export interface TestedPeriod {
  readonly fromMs: number
  toMs: number
}

export class GeneratedFaults {
  /** Whether `stop` has been called. */
  isStopped = false
  private readonly cluster: Cluster
  private readonly handles: FaultHandle[] = []
  private readonly periods: TestedPeriod[] = []
  /** The faults at calls that were chosen during an `eventually`, and so test its condition. */
  private readonly duringEventually = new Set<FaultState>()
  private generator: FaultGenerator | undefined
  private lastEndMs = -Infinity
  /** The timed faults that `resume` injects again. Undefined unless the faults are suspended. */
  private suspended: Fault[] | undefined
  private suspendedAtMs = 0
  /** Whether the cluster had code of the user's when the generator drew the faults. */
  private isForUserCode = false

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  get isSuspended(): boolean {
    return this.suspended !== undefined
  }

  get fired(): readonly FaultHandle[] {
    return this.handles.filter(({ injected }) => injected > 0)
  }

  /** Whether a fault was active during a `TestedPeriod`. If the run has no such period, any fault that fired counts. */
  get hasTestedCondition(): boolean {
    const { periods } = this
    const isTested = (fault: FaultState): boolean =>
      this.duringEventually.has(fault) || periods.some((period) => overlaps(fault, period))
    return this.fired.some((fault) => periods.length === 0 || isTested(fault))
  }

  /**
   * Lists the faults needed to repeat the run: those that fired, and those that only selected their target pods,
   * because the selection can change the run's timing.
   */
  listFired(): readonly Fault[] {
    return this.handles.filter(({ injected, pods }) => injected > 0 || pods !== undefined).map(nameChosenPods)
  }

  /** @param matched The number of earlier requests that a trigger counts too. */
  inject(faults: readonly Fault[], matched = 0): void {
    for (const fault of faults) {
      const handle = this.cluster.faults.schedule(fault, 'generated', matched)
      this.handles.push(handle)
      if (this.isSuspended) this.duringEventually.add(handle)
    }
  }

  /** Injects the faults that `generator` returns, and stores the generator for later calls of `extend`. */
  generate(generator: FaultGenerator): void {
    this.generator = generator
    this.isForUserCode = listUserCode(this.cluster).length > 0
    this.append(generator(this.cluster))
    const isProgram = ({ type }: UserCode): boolean => type === 'program'
    // If `setup` has started the programs, a later wait is part of what the script tests, such as a rollout.
    const hasYetToStart = listUserCode(this.cluster).some(isProgram) && !listTargets(this.cluster).some(isProgram)
    if (!hasYetToStart) return
    const unsubscribe = getClusterObservers(this.cluster.system).beforeWaitForReady.subscribe(() => {
      unsubscribe()
      this.postponeForStartup()
    })
  }

  /** Extends the fault schedule with newly generated faults that start after all earlier faults have ended. */
  extend(): void {
    const afterMs = Math.max(this.cluster.now, this.lastEndMs)
    const faults = this.generator?.(this.cluster) ?? []
    const isLater = (fault: Fault): boolean =>
      fault.aim ? fault.aim.fromMs >= afterMs : this.getStartMs(fault) > afterMs
    this.append(faults.filter(isLater))
  }

  /**
   * Records a period in which faults can affect a condition.
   *
   * @param toMs Infinity if the end is not known yet. The caller later sets `toMs` on the returned period.
   */
  addTestedPeriod(fromMs: number, toMs: number): TestedPeriod {
    const period = { fromMs, toMs }
    this.periods.push(period)
    return period
  }

  /** Prevents scheduled faults from starting until `resume` is called. Active faults continue. */
  suspend(): void {
    if (this.suspended === undefined) this.suspendedAtMs = this.cluster.now
    this.suspended = [...(this.suspended ?? []), ...this.cancelPending()]
  }

  /**
   * Lets the suspended faults start, except for those whose time has passed. A schedule for the user's code is postponed
   * instead, or a test that first waits for its pods would lose the fault that is meant for their first work.
   */
  resume(): void {
    const { suspended = [] } = this
    const { now } = this.cluster
    this.suspended = undefined
    const delayMs = this.isForUserCode ? Math.ceil(now - this.suspendedAtMs) : 0
    this.append(suspended.map((fault) => postponeFault(fault, delayMs)).filter((fault) => this.getStartMs(fault) > now))
  }

  /** Moves the generator's pending faults, so that none of them starts or waits for work before `atMs`. */
  postponeUntil(atMs: number): void {
    if (this.generator === undefined) return
    const pending = this.cancelPending()
    const earliestMs = Math.min(atMs, ...pending.map((fault) => fault.aim?.fromMs ?? this.getStartMs(fault)))
    this.replacePending(pending.map((fault) => postponeFault(fault, Math.ceil(atMs - earliestMs))))
  }

  /** Cancels all scheduled faults that have not started, and stops generating new ones. */
  stop(): void {
    this.isStopped = true
    this.suspend()
    this.suspended = undefined
    this.generator = undefined
  }

  /**
   * Lets the generator's pending faults target the actors that are spawned later.
   *
   * @returns A function that ends this.
   */
  followSpawns(): () => void {
    const { system } = this.cluster
    return system.observers.operations.subscribe((operation) => {
      if (this.generator === undefined || operation.op !== 'spawn') return
      if (!system.internals.logics.get(operation.machine)?.supportsChildren) return
      // The actor starts only after the operation's listeners have been called.
      const unsubscribe = system.observers.afterStep.subscribe(() => {
        unsubscribe()
        this.redraw()
      })
    })
  }

  /**
   * Most scripts send their first request after `waitForReady`, whose stability window outlasts the first fault's wait
   * for work. A fault that is waiting already goes on, because a program may also work as soon as it starts.
   */
  private postponeForStartup(): void {
    const nowMs = Math.ceil(this.cluster.now)
    const isScheduleShort = this.lastEndMs < nowMs + 2 * MIN_WINDOW_MS
    if (this.fired.length > 0 || isScheduleShort) return
    const postpone = (fault: Fault): Fault => {
      const later = postponeFault(fault, MIN_WINDOW_MS)
      if (fault.aim === undefined || fault.aim.fromMs > nowMs) return later
      return { ...later, aim: { ...fault.aim, fromMs: nowMs, untilMs: fault.aim.untilMs + MIN_WINDOW_MS } }
    }
    this.replacePending(this.cancelPending().map(postpone))
  }

  /** Drops the faults that would outlast the schedule, because a script may rely on `until`. */
  private replacePending(faults: readonly Fault[]): void {
    this.append(faults.filter((fault) => this.getEndMs(fault) <= this.lastEndMs))
  }

  /** Replaces the faults that have not started, if they were drawn before the cluster had any code of the user's. */
  private redraw(): void {
    if (this.isForUserCode || listUserCode(this.cluster).length === 0) return
    this.isForUserCode = true
    this.cancelPending()
    this.suspended &&= []
    const active = this.handles.filter(({ status }) => status === 'active')
    this.lastEndMs = Math.max(...active.map(({ endsAtMs = -Infinity }) => endsAtMs))
    this.extend()
  }

  /** Cancels the timed faults that have not started, and returns them. */
  private cancelPending(): Fault[] {
    const pending = this.handles.filter(({ status, startsAtMs }) => status === 'pending' && startsAtMs !== undefined)
    for (const { end } of pending) end()
    return pending.map(({ fault, startsAtMs }) => ({ ...fault, start: startsAtMs }))
  }

  private append(faults: readonly Fault[]): void {
    for (const fault of faults) this.lastEndMs = Math.max(this.lastEndMs, this.getEndMs(fault))
    if (this.suspended === undefined) this.inject(faults)
    else this.suspended.push(...faults)
  }

  private getEndMs(fault: Fault): number {
    return this.getStartMs(fault) + toMilliseconds(fault.duration ?? 0)
  }

  private getStartMs(fault: Fault): number {
    return getStartMs(fault, this.cluster.now) ?? -Infinity
  }
}

const overlaps = ({ startedAtMs = Infinity, endsAtMs = Infinity }: FaultState, period: TestedPeriod): boolean =>
  startedAtMs <= period.toMs && endsAtMs >= period.fromMs
