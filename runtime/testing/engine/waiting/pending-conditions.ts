/**
 * Tracks the `eventually` conditions that have not yet stayed true for their whole stability window. They are grouped
 * in conjunctions, whose members must hold together. `isNested` is true while a condition is in the middle of a call
 * that advances time, such as a request.
 */
import type { Cluster } from '#runtime/cluster/cluster'
import { StatusFreshness } from '#runtime/cluster/waits/waiting'
import { RunEndedError } from '../errors.ts'
import type { GeneratedFaults } from '../faults/generated-faults.ts'
import { Conjunction } from './conjunction.ts'
import type { EventuallyCondition } from './eventually.ts'

interface PendingListener {
  /** Is called before a failure is thrown, so that a `catch` in the script cannot hide it. */
  readonly onError: (error: unknown) => void
  /** Is called when a condition has stayed true for its whole stability window. */
  readonly onHeld: (condition: EventuallyCondition) => void
}

export class PendingConditions {
  /** The error of an inconclusive condition. It is thrown last, so that it cannot hide another condition's failure. */
  undecided: RunEndedError | undefined
  /** Whether a condition is being evaluated. Commands that a condition runs do not count as actions of the script. */
  isUpdating = false
  private readonly cluster: Cluster
  private readonly faults: GeneratedFaults
  private readonly listener: PendingListener
  private readonly conjunctions = new Set<Conjunction>()
  /** The subscription to the cluster. It exists only while conditions are being tracked. */
  private subscription: { readonly freshness: StatusFreshness; readonly stop: () => void } | undefined

  constructor(cluster: Cluster, faults: GeneratedFaults, listener: PendingListener) {
    this.listener = listener
    this.cluster = cluster
    this.faults = faults
  }

  get isEmpty(): boolean {
    return this.conjunctions.size === 0
  }

  list(): EventuallyCondition[] {
    return [...this.conjunctions].flatMap(({ members }) => [...members])
  }

  has(condition: EventuallyCondition): boolean {
    for (const { members } of this.conjunctions) if (members.has(condition)) return true
    return false
  }

  /** Starts a wait for each list, without advancing time. A search starts no timed fault meanwhile, to allow recovery. */
  add(...lists: readonly (readonly EventuallyCondition[])[]): void {
    const { cluster } = this
    this.faults.setWaiting(true)
    this.subscription ??= {
      freshness: new StatusFreshness(cluster),
      stop: cluster.clock.addObserver(
        () => this.updateAll(),
        () => this.updateAfterActorStep(),
      ),
    }
    const onInconclusive = (error: RunEndedError): void => {
      this.undecided ??= error
    }
    for (const members of lists) this.conjunctions.add(new Conjunction(members, onInconclusive))
    this.updateAll()
  }

  /** Advances time until `isDecided` returns true. It is asked after every step, because any step can decide a condition. */
  advanceUntil(isDecided: () => boolean): void {
    awaitDecision(this.cluster, isDecided, 'step')
  }

  /**
   * Advances time until every tracked condition has stayed true for its stability window.
   *
   * @throws {RunEndedError} When a condition fails or could not be decided.
   */
  complete(): void {
    if (!this.isEmpty) this.advanceUntil(() => this.isEmpty)
    if (this.undecided !== undefined) throw this.undecided
  }

  /** Stops tracking all conditions, without passing or failing them. */
  clear(): void {
    for (const condition of this.list()) condition.unscheduleTimeout()
    this.conjunctions.clear()
    this.subscription?.stop()
    this.subscription = undefined
    this.undecided = undefined
    this.isUpdating = false
  }

  /** Evaluates all conditions, and forgets those that have held for their stability windows. */
  private updateAll(): void {
    this.runUpdate((freshness, isNested) => {
      freshness.update(this.cluster.now)
      for (const conjunction of this.conjunctions)
        if (this.updateConjunction(conjunction, freshness, isNested)) this.conjunctions.delete(conjunction)
    })
  }

  /**
   * Evaluates only the conditions that read an actor which has just taken a step. The others are left alone, so that the
   * times at which they become true do not depend on their neighbours.
   */
  private updateAfterActorStep(): void {
    for (const conjunction of this.conjunctions) {
      if (!conjunction.hasActorChanged) continue
      this.runUpdate((freshness, isNested) => {
        if (this.updateConjunction(conjunction, freshness, isNested, (condition) => condition.hasActorChanged))
          this.conjunctions.delete(conjunction)
      })
    }
  }

  /** Calls `evaluate`, reports its exception to the run, and stops observing the cluster once no condition is left. */
  private runUpdate(evaluate: (freshness: StatusFreshness, isNested: boolean) => void): void {
    const { subscription, conjunctions } = this
    if (subscription === undefined) return
    // While one condition takes time, the observers go on, because the others have limits and windows of their own.
    const isNested = this.isUpdating
    this.isUpdating = true
    try {
      evaluate(subscription.freshness, isNested)
    } catch (error) {
      this.listener.onError(error)
      throw error
    } finally {
      this.isUpdating = isNested
    }
    if (conjunctions.size > 0) return
    subscription.stop()
    this.subscription = undefined
    this.faults.setWaiting(false)
  }

  /**
   * Evaluates the conditions that `isDue` selects. If all have held for their windows, calls `onHeld` and returns true.
   */
  private updateConjunction(
    conjunction: Conjunction,
    freshness: StatusFreshness,
    isNested: boolean,
    isDue?: (condition: EventuallyCondition) => boolean,
  ): boolean {
    try {
      const isOver = conjunction.update(freshness, isNested, isDue)
      if (!isOver) return false
      for (const condition of conjunction.members) {
        condition.unscheduleTimeout()
        this.listener.onHeld(condition)
      }
      return true
    } catch (error) {
      // An external operator works in real time. If it was still busy, the timeout proves nothing, and the waits start again.
      if (!(error instanceof RunEndedError) || !this.cluster.clock.awaitLateWork()) throw error
      for (const { members } of this.conjunctions) for (const condition of members) condition.restart()
      return false
    }
  }
}

/**
 * Advances time until `isDecided` returns true, without a limit. The clock skips idle time, so a caller with a deadline
 * must announce it with `clock.scheduleObservation`.
 *
 * @param every Whether to ask after each step of an actor, or only when the cluster's observers run.
 * @throws {RunEndedError} When the simulation runs out of events first.
 */
export function awaitDecision(
  { clock }: Cluster,
  isDecided: () => boolean,
  every: 'step' | 'observation' = 'observation',
): void {
  if (clock.advance(isDecided, { every, wakeAtMs: () => Infinity })) return
  const message =
    'the conditions could not be decided, because nothing in the simulation runs any more and simulated time cannot advance'
  throw new RunEndedError('inconclusive', { kind: 'coverage', property: 'undecided conditions', message })
}
