/** Finds the step of a counterexample in which a timer fires before one that simulated time would fire first. */

import { formatElapsedTime } from '#actor-model/options/duration'
import type { ActorSystem } from '../../actor-system.ts'
import type { EventQueueItem } from '../../queue/queue-item.ts'
import { roundToMicroseconds } from '../../state/network.ts'
import { type ExplorationChoice, formatExplorationChoice } from '../choices.ts'

/** The timer that a step fires, and the timers that were pending then. */
export interface TimerRace {
  readonly winner: EventQueueItem
  /** Includes the winner. */
  readonly pending: readonly EventQueueItem[]
  /** The pending timers of paused processes, which are late in simulated time too. */
  readonly held: readonly EventQueueItem[]
}

/** Returns undefined unless `choice`, which is one of the `enabled` choices of `system`, fires a timer. */
export function findTimerRace(
  system: ActorSystem,
  choice: ExplorationChoice,
  enabled: readonly ExplorationChoice[],
): TimerRace | undefined {
  const [winner] = listTimers([choice])
  if (winner === undefined) return undefined
  const pending = listTimers(enabled)
  const held = pending.filter(({ to }) => system.internals.paused.has(system.incarnation(to)?.process ?? ''))
  return { winner, pending, held }
}

const listTimers = (choices: readonly ExplorationChoice[]): EventQueueItem[] =>
  choices.flatMap((choice) => (choice.kind === 'deliver' && choice.item.kind === 'timer' ? [choice.item] : []))

/**
 * Returns the lines of a report for the first timer that fires out of turn, or none. The clock of a search stands still,
 * so this follows the time that the path would take if only its timers took any.
 *
 * @param races One entry for each step of the path.
 * @param startMs The simulated time at which the search began.
 */
export function describeReorderedTimers(races: readonly (TimerRace | undefined)[], startMs: number): string[] {
  const deadlinesBySeq = new Map<number, number>()
  const getDeadlineMs = ({ seq }: EventQueueItem): number => deadlinesBySeq.get(seq) as number
  let elapsedMs = 0
  for (const [index, race] of races.entries()) {
    if (race === undefined) continue
    const { winner, pending, held } = race
    // Rounding keeps a timer of 0.3 ms level with one of 0.1 ms that is followed by one of 0.2 ms.
    for (const { seq, due } of pending)
      if (!deadlinesBySeq.has(seq)) deadlinesBySeq.set(seq, roundToMicroseconds(elapsedMs + due - startMs))
    const rivals = pending.filter((timer) => !held.includes(timer))
    const [first] = rivals.sort((a, b) => getDeadlineMs(a) - getDeadlineMs(b))
    if (first !== undefined && getDeadlineMs(first) < getDeadlineMs(winner)) {
      const overtaken = formatExplorationChoice({ kind: 'deliver', item: first })
      return [
        `Timers fire out of order: the timer of step ${index + 1} is due after ${formatElapsedTime(getDeadlineMs(winner))}, but fires before "${overtaken}", which is due after ${formatElapsedTime(getDeadlineMs(first))}.`,
        'The search ignores delays. If the machines rely on them, run the machines in a scenario with "seeds", where timers fire in the order of their delays.',
      ]
    }
    elapsedMs = Math.max(elapsedMs, getDeadlineMs(winner))
  }
  return []
}
