/**
 * A wait for `eventually` conditions that must hold together, such as those of a model's active states. A scenario's
 * wait has only one. A condition's window is its stability window: the time for which it must stay true.
 */
import type { StatusFreshness } from '#runtime/cluster/waits/status-freshness'
import { RunEndedError } from '../errors.ts'
import type { EventuallyCondition } from './eventually.ts'

/** All windows start when the last condition has become true, and start again if one turns false within its window. */
export class Conjunction {
  readonly members: Set<EventuallyCondition>
  /** The conditions whose windows have not ended. */
  private unfinished: readonly EventuallyCondition[]
  /** When the windows began. Undefined while some condition is false. */
  private sinceMs: number | undefined
  private isUpdating = false
  private readonly onInconclusive: (error: RunEndedError) => void

  /** @param onInconclusive Called for a condition that cannot be decided. The wait goes on, because another may still fail. */
  constructor(members: readonly EventuallyCondition[], onInconclusive: (error: RunEndedError) => void) {
    this.members = new Set(members)
    this.unfinished = members
    this.onInconclusive = onInconclusive
  }

  /** Whether an actor that an unfinished condition has read has taken a step since. */
  get hasActorChanged(): boolean {
    return this.unfinished.some((member) => member.hasActorChanged)
  }

  /**
   * Evaluates the conditions, and returns whether the wait is over.
   *
   * @param freshness Tells whether the control plane can still update the statuses that the conditions read.
   * @param isNested Whether a condition of this or another wait is in the middle of a call that takes time.
   * @param isDue Selects the conditions to evaluate. Default: all.
   * @throws {RunEndedError} When a condition has failed.
   */
  update(
    freshness: StatusFreshness,
    isNested: boolean,
    isDue: (member: EventuallyCondition) => boolean = () => true,
  ): boolean {
    const evaluate = (member: EventuallyCondition): boolean =>
      this.members.has(member) && this.checkOrDrop(member, () => member.update(freshness, isNested))
    const wasUpdating = this.isUpdating
    this.isUpdating = true
    try {
      const evaluated = this.unfinished.filter(isDue).filter(evaluate)
      // A condition that sends a request causes nested updates. They must not end the wait before its result is known.
      return !wasUpdating && this.updateWindows(freshness, evaluated, evaluate)
    } finally {
      this.isUpdating = wasUpdating
    }
  }

  /**
   * Starts all windows again if some condition has been false since they began, and returns whether all have ended.
   *
   * @param evaluated The conditions that have just been evaluated. Only their windows can end now.
   */
  private updateWindows(
    freshness: StatusFreshness,
    evaluated: EventuallyCondition[],
    evaluate: (member: EventuallyCondition) => boolean,
  ): boolean {
    const isInterrupted =
      this.sinceMs === undefined || this.unfinished.some((member) => member.trueSinceMs !== this.sinceMs)
    if (isInterrupted) {
      evaluated.push(...this.reopenEndedWindows().filter(evaluate))
      this.sinceMs = undefined
      if (this.unfinished.some((member) => member.trueSinceMs === undefined)) return false
      for (const member of this.unfinished) member.restartWindow()
      this.sinceMs = this.unfinished[0]?.trueSinceMs
    }
    const held = evaluated.filter((member) => this.checkOrDrop(member, () => member.hasHeld(freshness)))
    this.unfinished = this.unfinished.filter((member) => !held.includes(member))
    return this.unfinished.length === 0
  }

  /** Makes the conditions whose windows had ended unfinished again, since all must hold together. Returns only those. */
  private reopenEndedWindows(): EventuallyCondition[] {
    const ended = [...this.members].filter((member) => !this.unfinished.includes(member))
    for (const member of ended) member.condition.skipHistory()
    this.unfinished = [...this.members]
    return ended
  }

  /** Returns the result of `check`, or drops the condition and returns false if it is inconclusive. */
  private checkOrDrop(member: EventuallyCondition, check: () => boolean): boolean {
    try {
      return check()
    } catch (error) {
      if (!(error instanceof RunEndedError) || error.outcome !== 'inconclusive') throw error
      this.onInconclusive(error)
      this.members.delete(member)
      this.unfinished = this.unfinished.filter((each) => each !== member)
      return false
    }
  }
}
