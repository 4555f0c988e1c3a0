/**
 * Keeps checking the `eventually` conditions of a run that have not passed yet, whichever call advances simulated time.
 *
 * An `eventually` must become true, and then stay true for its stability window, which is a minute by default. The call
 * usually returns as soon as the condition is true, so the condition is still pending while the test script goes on:
 *
 *     eventually('web is up', …)     // add, advanceUntil: returns at 5s, when web is up. web stays pending.
 *     eventually('db is up', …)      // add, advanceUntil: returns at 20s. web is checked meanwhile.
 *     kubectl('delete service db')   // complete: first advances to 80s, when both windows have ended.
 *
 * `RunConditions` makes the calls on the right. This file only decides when the conditions are evaluated: it observes
 * the cluster's clock for as long as any condition is pending. Whether a condition has passed or timed out is decided
 * in eventually.ts. A `Conjunction` groups the conditions that must hold together, such as those of a model's active
 * states. In the example, each condition is a conjunction of its own.
 *
 * Updates can nest. A condition that sends a request advances the clock, whose observers start another update before
 * that condition has returned. The inner update has `isNested` set.
 */

import type { Cluster } from '#runtime/cluster/cluster'
import { StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { RunEndedError } from '../errors.ts'
import type { GeneratedFaults } from '../faults/generated-faults.ts'
import { Conjunction } from './conjunction.ts'
import type { EventuallyCondition } from './eventually.ts'

/** How the run learns what has become of its conditions. */
interface PendingListener {
  /** Is called before a failure is thrown, so that a `catch` in the script cannot hide it. */
  readonly onError: (error: unknown) => void
  /** Is called when a condition has stayed true for its whole stability window. */
  readonly onHeld: (condition: EventuallyCondition) => void
}

/** The `eventually` conditions of one run whose stability windows have not ended. */
export class PendingConditions {
  /**
   * The error of the first condition that can neither pass nor fail, as when etcd is down and statuses are out of date.
   * `complete` throws it only after the other conditions have passed, so that it cannot hide a failure.
   */
  undecided: RunEndedError | undefined
  /** Whether a condition is being evaluated. Commands that a condition runs do not count as actions of the script. */
  isUpdating = false
  private readonly cluster: Cluster
  private readonly faults: GeneratedFaults
  private readonly listener: PendingListener
  private readonly conjunctions = new Set<Conjunction>()
  /**
   * Exists only while a condition is pending. `freshness` tells whether the control plane can still update the statuses
   * that the conditions read, and `stop` removes the observer from the clock.
   */
  private subscription: { readonly freshness: StatusFreshness; readonly stop: () => void } | undefined

  constructor(cluster: Cluster, faults: GeneratedFaults, listener: PendingListener) {
    this.listener = listener
    this.cluster = cluster
    this.faults = faults
  }

  /**
   * Starts to track conditions, and evaluates them at once. It does not wait for them: `advanceUntil` and `complete`
   * do.
   *
   * @param groups Each group is a list of conditions that must hold together.
   */
  add(...groups: readonly (readonly EventuallyCondition[])[]): void {
    const { cluster } = this
    // While a condition is pending, a fault search starts no timed fault, so that the cluster gets a chance to recover.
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
    for (const members of groups) this.conjunctions.add(new Conjunction(members, onInconclusive))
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

  /**
   * Evaluates all conditions, and forgets those that have held for their stability windows. The clock calls this after
   * each API write, fault or command, and about every 50 ms of simulated time that it does not skip.
   */
  private updateAll(): void {
    this.runUpdate((freshness, isNested) => {
      freshness.update(this.cluster.system.now)
      for (const conjunction of this.conjunctions) this.updateConjunction(conjunction, freshness, isNested)
    })
  }

  /**
   * Evaluates only the conditions that read an actor which has just taken a step. The clock calls this after the steps
   * for which it does not call `updateAll`. The other conditions are left alone, so that the times at which they become
   * true do not depend on which conditions are pending beside them.
   */
  private updateAfterActorStep(): void {
    for (const conjunction of this.conjunctions) {
      if (!conjunction.hasActorChanged) continue
      this.runUpdate((freshness, isNested) => {
        this.updateConjunction(conjunction, freshness, isNested, (condition) => condition.hasActorChanged)
      })
    }
  }

  /**
   * Evaluates the conditions of one conjunction, and forgets the conjunction if all have held for their windows.
   *
   * @param isDue Selects the conditions to evaluate. Default: all.
   * @throws {RunEndedError} When a condition has timed out.
   */
  private updateConjunction(
    conjunction: Conjunction,
    freshness: StatusFreshness,
    isNested: boolean,
    isDue?: (condition: EventuallyCondition) => boolean,
  ): void {
    try {
      const isOver = conjunction.update(freshness, isNested, isDue)
      if (!isOver) return
      for (const condition of conjunction.members) {
        condition.unscheduleTimeout()
        this.listener.onHeld(condition)
      }
      this.conjunctions.delete(conjunction)
    } catch (error) {
      // An external operator works in real time, so a simulated timeout can expire before the operator's own timers
      // fire. `awaitLateWork` gives it more real time. If the operator then acts, the timeout proves nothing.
      const wasOperatorLate = error instanceof RunEndedError && this.cluster.clock.awaitLateWork()
      if (!wasOperatorLate) throw error
      for (const { members } of this.conjunctions) for (const condition of members) condition.restart()
    }
  }

  /**
   * Does what both kinds of update need around `evaluate`: sets `isUpdating`, reports an exception to the run, and
   * stops observing the clock once no condition is left.
   */
  private runUpdate(evaluate: (freshness: StatusFreshness, isNested: boolean) => void): void {
    const { subscription, conjunctions } = this
    if (subscription === undefined) return
    // A nested update is not skipped, because the other conditions' timeouts and windows run on during a request.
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
