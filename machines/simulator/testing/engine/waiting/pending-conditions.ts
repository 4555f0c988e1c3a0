/** Tracks the `eventually` conditions that have not yet stayed true for their whole stability window. */
import type { Cluster } from '#cluster/cluster'
import { StatusFreshness } from '#cluster/waits/waiting'
import { RunEndedError } from '../errors.ts'
import type { GeneratedFaults } from '../faults/generated-faults.ts'
import { JointWait } from './conjunction.ts'
import type { Goal } from './eventually.ts'

interface GoalListener {
  /** Is called before a failure is thrown, so that a `catch` in the script cannot hide it. */
  readonly onError: (error: unknown) => void
  /** Is called when a goal has stayed true for its whole stability window. */
  readonly onHeld: (goal: Goal) => void
}

export class OpenGoals {
  /** The error of an inconclusive condition. It is thrown last, so that it cannot hide another condition's failure. */
  undecided: RunEndedError | undefined
  /** Whether a condition is being evaluated. Commands that a condition runs do not count as actions of the script. */
  isUpdating = false
  private readonly cluster: Cluster
  private readonly faults: GeneratedFaults
  private readonly listener: GoalListener
  private readonly waits = new Set<JointWait>()
  /** The subscription to the cluster. It exists only while conditions are being tracked. */
  private watch: { readonly freshness: StatusFreshness; readonly stop: () => void } | undefined

  constructor(cluster: Cluster, faults: GeneratedFaults, listener: GoalListener) {
    this.listener = listener
    this.cluster = cluster
    this.faults = faults
  }

  get isEmpty(): boolean {
    return this.waits.size === 0
  }

  list(): Goal[] {
    return [...this.waits].flatMap(({ goals }) => [...goals])
  }

  has(goal: Goal): boolean {
    for (const { goals } of this.waits) if (goals.has(goal)) return true
    return false
  }

  /** Starts a wait for each list of goals that must hold together. No random fault starts until all conditions are decided. */
  add(...lists: readonly (readonly Goal[])[]): void {
    const { cluster } = this
    this.faults.setWaiting(true)
    this.watch ??= {
      freshness: new StatusFreshness(cluster),
      stop: cluster.clock.addObserver(
        () => this.updateAll(),
        () => this.updateAfterActorStep(),
      ),
    }
    const onInconclusive = (error: RunEndedError): void => {
      this.undecided ??= error
    }
    for (const goals of lists) this.waits.add(new JointWait(goals, onInconclusive))
    this.updateAll()
  }

  /** Like `awaitDecision`, for a question about the goals, which the step of an actor can decide between observations. */
  advanceUntil(isDecided: () => boolean): void {
    awaitDecision(this.cluster, isDecided, 'step')
  }

  /**
   * Advances time until every tracked condition has stayed true for its stability window.
   *
   * @throws {RunEndedError} When a goal fails or could not be decided.
   */
  complete(): void {
    if (!this.isEmpty) this.advanceUntil(() => this.isEmpty)
    if (this.undecided !== undefined) throw this.undecided
  }

  /** Stops tracking all conditions, without passing or failing them. */
  clear(): void {
    for (const goal of this.list()) goal.release()
    this.waits.clear()
    this.watch?.stop()
    this.watch = undefined
    this.undecided = undefined
    this.isUpdating = false
  }

  private updateAll(): void {
    this.update((freshness, isNested) => {
      freshness.update(this.cluster.now)
      for (const wait of this.waits) if (this.isDecided(wait, freshness, isNested)) this.waits.delete(wait)
    })
  }

  /** Leaves the other conditions alone, so that they become true at the same times as without this one. */
  private updateAfterActorStep(): void {
    for (const wait of this.waits) {
      if (!wait.hasActorChanged) continue
      this.update((freshness, isNested) => {
        if (this.isDecided(wait, freshness, isNested, (goal) => goal.hasActorChanged)) this.waits.delete(wait)
      })
    }
  }

  private update(evaluate: (freshness: StatusFreshness, isNested: boolean) => void): void {
    const { watch, waits } = this
    if (watch === undefined) return
    // While one condition takes time, the observers go on, because the others have limits and windows of their own.
    const isNested = this.isUpdating
    this.isUpdating = true
    try {
      evaluate(watch.freshness, isNested)
    } catch (error) {
      this.listener.onError(error)
      throw error
    } finally {
      this.isUpdating = isNested
    }
    if (waits.size > 0) return
    watch.stop()
    this.watch = undefined
    this.faults.setWaiting(false)
  }

  private isDecided(
    wait: JointWait,
    freshness: StatusFreshness,
    isNested: boolean,
    isDue?: (goal: Goal) => boolean,
  ): boolean {
    try {
      const isOver = wait.update(freshness, isNested, isDue)
      if (!isOver) return false
      for (const goal of wait.goals) {
        goal.release()
        this.listener.onHeld(goal)
      }
      return true
    } catch (error) {
      if (!(error instanceof RunEndedError) || !this.cluster.clock.awaitLateWork()) throw error
      for (const { goals } of this.waits) for (const goal of goals) goal.restart()
      return false
    }
  }
}

/**
 * Advances time until `isDecided` returns true. Idle time is skipped, so each deadline needs a scheduled observation.
 *
 * @throws {RunEndedError} When the simulation runs out of events first.
 */
export function awaitDecision(
  { clock }: Cluster,
  isDecided: () => boolean,
  every: 'step' | 'observation' = 'observation',
): void {
  if (clock.advance(isDecided, { every, wakeAtMs: () => Infinity })) return
  const message = 'the simulation ran out of events before the conditions were decided, because nothing runs any more'
  throw new RunEndedError('inconclusive', { kind: 'coverage', property: 'settle period', message })
}
