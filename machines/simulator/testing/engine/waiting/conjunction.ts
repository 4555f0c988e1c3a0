/** A wait for conditions that must hold together, such as those of a model's active states. */
import type { StatusFreshness } from '#cluster/waits/waiting'
import { RunEndedError } from '../errors.ts'
import type { Goal } from './eventually.ts'

/**
 * The stability windows of all goals start when the last has become true. If one turns false within its window, they all
 * start again. A scenario's `eventually` is a wait with one goal.
 */
export class JointWait {
  readonly goals: Set<Goal>
  /** The goals whose windows have not ended. */
  private open: readonly Goal[]
  /** When the windows began. Undefined while some condition is false. */
  private sinceMs: number | undefined
  private isUpdating = false
  private readonly onInconclusive: (error: RunEndedError) => void

  /** @param onInconclusive Called for a goal that cannot be decided. The wait goes on, because another may still fail. */
  constructor(goals: readonly Goal[], onInconclusive: (error: RunEndedError) => void) {
    this.goals = new Set(goals)
    this.open = goals
    this.onInconclusive = onInconclusive
  }

  get hasActorChanged(): boolean {
    return this.open.some((goal) => goal.hasActorChanged)
  }

  /**
   * Evaluates the conditions, and returns whether the wait is over.
   *
   * @param isNested Whether a condition of this or another wait is in the middle of a call that takes time.
   * @param isDue Selects the conditions to evaluate. Default: all.
   * @throws {RunEndedError} When a goal has failed.
   */
  update(freshness: StatusFreshness, isNested: boolean, isDue: (goal: Goal) => boolean = () => true): boolean {
    const evaluate = (goal: Goal): boolean =>
      this.goals.has(goal) && this.decide(goal, () => goal.update(freshness, isNested))
    const wasUpdating = this.isUpdating
    this.isUpdating = true
    try {
      const evaluated = this.open.filter(isDue).filter(evaluate)
      // While one of the conditions has yet to return, the others are only watched.
      return !wasUpdating && this.updateWindows(freshness, evaluated, evaluate)
    } finally {
      this.isUpdating = wasUpdating
    }
  }

  private updateWindows(freshness: StatusFreshness, evaluated: Goal[], evaluate: (goal: Goal) => boolean): boolean {
    const isInterrupted = this.sinceMs === undefined || this.open.some((goal) => goal.trueSinceMs !== this.sinceMs)
    if (isInterrupted) {
      evaluated.push(...this.reopen().filter(evaluate))
      this.sinceMs = undefined
      if (this.open.some((goal) => goal.trueSinceMs === undefined)) return false
      for (const goal of this.open) goal.restartWindow()
      this.sinceMs = this.open[0]?.trueSinceMs
    }
    const held = evaluated.filter((goal) => this.decide(goal, () => goal.hasHeld(freshness)))
    this.open = this.open.filter((goal) => !held.includes(goal))
    return this.open.length === 0
  }

  /** Requires the goals whose windows had ended again, and returns them. */
  private reopen(): Goal[] {
    const ended = [...this.goals].filter((goal) => !this.open.includes(goal))
    for (const goal of ended) goal.condition.skipHistory()
    this.open = [...this.goals]
    return ended
  }

  /** Returns the result of `check`, or drops the goal and returns false if it is inconclusive. */
  private decide(goal: Goal, check: () => boolean): boolean {
    try {
      return check()
    } catch (error) {
      if (!(error instanceof RunEndedError) || error.outcome !== 'inconclusive') throw error
      this.onInconclusive(error)
      this.goals.delete(goal)
      this.open = this.open.filter((each) => each !== goal)
      return false
    }
  }
}
