/**
 * Follows the `after` timers of a model-based test during or after a generated fault, which is one that a fault search
 * has injected. For example, a paused controller may rightly act long after the model's 30 seconds. So, unlike
 * `BoundedStep`, this class lets no time fail the test, other than the limit of the wait.
 */

import type { EventObject } from 'xstate'
import type { EventuallyRequest } from '../../engine/run-conditions.ts'
import type { ModelNode } from '../../graph/step.ts'
import { isTimerEvent } from '../paths/path.ts'
import { ConditionWatch } from './condition-watch.ts'
import { TimedStep, type TimerState } from './timed-step.ts'
import { limitWindow, selectOwnConditions, type Timer } from './timer-bounds.ts'

/** A step during or after a generated fault. Faults shift times, so no bound applies, and a state may be missed. */
export class DisturbedStep extends TimedStep {
  hasMissedState({ timers }: TimerState): boolean {
    return timers.some((timer) => this.hasFired(timer, this.targets))
  }

  /** The fault may have delayed the previous step, so an overrun is no mistake of the model. */
  protected reportOverrun(): void {}

  /** The fault may have delayed the system, so only the limit of the wait applies. */
  protected requireUpperBound(): void {}

  protected adaptRequest(key: string, timers: readonly Timer[]): Partial<EventuallyRequest> {
    return { ...limitWindow(timers), isWaived: () => this.hasReachedTargetUnderFaults(key, timers) }
  }

  /** A fault may have made the system start over, so it gets all of its time again. */
  protected getWaitStartMs(due: Timer): number {
    return due.latestStartMs
  }

  /** A state can come and go while the run waits for a generated fault to end. Its timer's target then stands in. */
  private hasReachedTargetUnderFaults(key: string, timers: readonly Timer[]): boolean {
    const visited = new Set<string>()
    const leadsToPresent = (from: ModelNode, event: EventObject): boolean => {
      if (!isTimerEvent(event) || visited.has(event.type)) return false
      visited.add(event.type)
      const node = this.send(from, event)
      const conditions = this.listConditions(node.snapshot)
      if (conditions.length > 0 && conditions.every((each) => new ConditionWatch(this.run, each).update())) return true
      return [...node.pending.values()].some(
        ({ effect }) => effect.do === 'setTimer' && leadsToPresent(node, effect.event),
      )
    }
    const ending = timers.filter((timer) => selectOwnConditions(timer, this.targets).some(({ name }) => name === key))
    return ending.some(({ event }) => leadsToPresent(this.node, event))
  }
}
