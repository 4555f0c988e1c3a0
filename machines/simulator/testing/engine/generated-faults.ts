/** Tracks the faults that a search injects, and whether any was active while a condition was being checked. */
import type { Cluster } from '#cluster/cluster'
import type { Fault } from '#faults/kinds'
import { aimAtSpawnedActor } from '#faults/random'
import { type FaultHandle, type FaultState, getStartMs, nameChosenPods } from '#faults/schedule'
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
  private generator: FaultGenerator | undefined
  private lastEndMs = -Infinity
  /** The timed faults that `resume` injects again. Undefined unless the faults are suspended. */
  private suspended: Fault[] | undefined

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
    const isTested = (fault: FaultState): boolean => periods.some((period) => overlaps(fault, period))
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
    for (const fault of faults) this.handles.push(this.cluster.faults.schedule(fault, 'generated', matched))
  }

  /** Injects the faults that `generator` returns, and stores the generator for later calls of `extend`. */
  generate(generator: FaultGenerator): void {
    this.generator = generator
    this.append(generator(this.cluster))
  }

  /** Extends the fault schedule with newly generated faults that start after all earlier faults have ended. */
  extend(): void {
    const afterMs = Math.max(this.cluster.now, this.lastEndMs)
    const faults = this.generator?.(this.cluster) ?? []
    this.append(faults.filter((fault) => this.getStartMs(fault) > afterMs))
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
    const pending = this.handles.filter(({ status, startsAtMs }) => status === 'pending' && startsAtMs !== undefined)
    this.suspended ??= []
    for (const { fault, startsAtMs, end } of pending) {
      this.suspended.push({ ...fault, start: startsAtMs })
      end()
    }
  }

  /** Lets the suspended faults start, except for those whose time has passed. */
  resume(): void {
    const { suspended = [] } = this
    this.suspended = undefined
    this.inject(suspended.filter((fault) => this.getStartMs(fault) > this.cluster.now))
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
        this.aimPendingFaults()
      })
    })
  }

  private aimPendingFaults(): void {
    for (const { fault, end } of this.handles.filter(({ status }) => status === 'pending')) {
      const aimed = aimAtSpawnedActor(this.cluster, fault)
      if (aimed === fault) continue
      end()
      this.inject([aimed])
    }
  }

  private append(generated: readonly Fault[]): void {
    const faults = generated.map((fault) => aimAtSpawnedActor(this.cluster, fault))
    for (const fault of faults)
      this.lastEndMs = Math.max(this.lastEndMs, this.getStartMs(fault) + toMilliseconds(fault.duration ?? 0))
    if (this.suspended === undefined) this.inject(faults)
    else this.suspended.push(...faults)
  }

  private getStartMs(fault: Fault): number {
    return getStartMs(fault, this.cluster.now) ?? -Infinity
  }
}

const overlaps = ({ startedAtMs = Infinity, endsAtMs = Infinity }: FaultState, period: TestedPeriod): boolean =>
  startedAtMs <= period.toMs && endsAtMs >= period.fromMs
