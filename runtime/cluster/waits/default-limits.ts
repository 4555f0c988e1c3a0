/**
 * Extends the default time limits of a test's waits and commands when a fault search has injected a fault, called a
 * generated fault. The script, which is the test function, cannot foresee such a fault, so the fault must not use up
 * the limit. For example, a wait with a default limit lasts until at least five minutes after the fault has ended.
 * Start with `Deadline`.
 *
 * A limit that the test has set is extended only for a wait on a condition, such as `runUntil`, and then counts from
 * the end of the fault. See docs/reference/faults.md#time-limits.
 */

import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { isEvaluatingCondition } from '#runtime/actor-system/handles/reads'
import { getClusterObservers } from '#runtime/faults/observers'
import { type FaultState, hasTakenEffect, listScheduledFaults } from '#runtime/faults/schedule'
import type { AdvanceOptions } from '../time/clock.ts'
import type { ObservedControlPlane } from './status-freshness.ts'
import type { ResolvedLimit } from './waiting.ts'

/** How long an outage may outlast its fault: the kubelet's longest restart back-off. */
export const RECOVERY_MS = 300_000

type Clocked = Pick<ObservedControlPlane, 'system' | 'clock'>
export interface Limit extends Pick<ResolvedLimit, 'withinMs' | 'isDefault'> {
  /** Whether even a limit that the test has set counts from the end of a generated fault, as that of `eventually` does. */
  readonly isForCondition?: boolean
}

export const listFiredGeneratedFaults = (system: ActorSystem): readonly FaultState[] =>
  listScheduledFaults(system).filter((fault) => fault.owner === 'generated' && hasTakenEffect(fault))

export const mayHaveGeneratedFaults = (system: ActorSystem): boolean =>
  getClusterObservers(system).expectsGeneratedFaults ||
  listScheduledFaults(system).some(({ owner }) => owner === 'generated')

/**
 * Whether the caller is a condition or an observer, as opposed to the script itself. An observer is a callback that the
 * clock runs while it advances time, during which `isStepping` is true.
 */
export const isObserving = ({ clock }: Clocked): boolean => clock.isStepping || isEvaluatingCondition()

/** Waits for at most `withinMs`, unless the caller is a condition or an observer, which cannot wait. */
export function advanceForScript(cluster: Clocked, isDone: () => boolean, withinMs: number): void {
  // A user's subscriber to an observable cannot wait either, and it also runs while the clock stands still: for its
  // first value, and when a call of the script notifies it.
  const { isNotifying, isInSubscriber } = cluster.system.observers
  if (isObserving(cluster) || isNotifying || isInSubscriber) return
  cluster.clock.advance(isDone, { withinMs, every: 'step' })
}

/** The end of a wait that starts now. A default limit lasts until the cluster has had time to recover. */
export class Deadline {
  private readonly cluster: Clocked
  private readonly startMs: number
  private readonly withinMs: number
  private readonly afterFaultMs: number
  private readonly listFaults: () => readonly FaultState[]

  /** @param listFaults Lists the faults that may be holding up the wait. Default: all generated ones that have fired. */
  constructor(cluster: Clocked, limit: Limit, listFaults = () => listFiredGeneratedFaults(cluster.system)) {
    this.cluster = cluster
    this.startMs = cluster.clock.now
    this.withinMs = limit.withinMs
    this.afterFaultMs = limit.isDefault ? Math.max(limit.withinMs, RECOVERY_MS) : limit.withinMs
    const followsFaults = limit.isDefault || limit.isForCondition
    // A longer wait inside a condition would overrun the limit of that condition, which may be the user's.
    this.listFaults = followsFaults && !isObserving(cluster) ? listFaults : () => []
  }

  /** The simulated time at which the wait ends, unless a further fault fires. */
  get atMs(): number {
    // A fault without a duration counts from its start, so that every wait ends.
    const endsMs = this.listFaults().map(({ endsAtMs, startedAtMs }) => endsAtMs ?? startedAtMs ?? -Infinity)
    return Math.max(this.startMs + this.withinMs, Math.max(...endsMs) + this.afterFaultMs)
  }

  /** Whether the limit has been moved to a time that has not come yet. */
  get isPostponed(): boolean {
    return this.atMs > Math.max(this.cluster.clock.now, this.startMs + this.withinMs)
  }

  /** Advances time until `isDone` returns true. Returns false if the deadline comes first. */
  advance(isDone: (deadlineMs: number) => boolean, options?: Pick<AdvanceOptions, 'every' | 'isDue'>): boolean {
    const { clock } = this.cluster
    let { withinMs } = this
    while (!clock.advance(isDone, { ...options, withinMs })) {
      if (!this.isPostponed) return false
      withinMs = Math.ceil(this.atMs - clock.now)
    }
    return true
  }
}
