/** A driver that runs events in time order and uses a seed to break ties between connections. */

import { deriveRandom } from '#actor-model/contract'
import type { EventQueueItem } from '#runtime/actor-system/queue/queue-item'
import type { ActorSystemState } from '#runtime/actor-system/state/state'
import type { SimulationDriver } from '../../../runtime/actor-system/replay/record.ts'

/**
 * Creates a driver that orders simultaneous events by `seed`. Latencies still depend on the actor system's own seed.
 * The driver is stateless, so forks and replays behave identically.
 */
export const createSeededDriver =
  (seed: number): SimulationDriver =>
  (system) => {
    const { internals } = system
    if (internals.pendingChoices.length > 0) return system.step()
    const tied = takeEarliestItems(internals)
    const eligible = filterEligible(tied)
    const item = eligible[deriveRandom(seed, 'tie', internals.steps) % Math.max(1, eligible.length)]
    for (const other of tied) if (other !== item) internals.eventQueue.add(other)
    if (item !== undefined) system.perform(item)
    return item !== undefined
  }

/** Dequeues all items with the earliest due time, in sequence order. */
function takeEarliestItems({ eventQueue }: ActorSystemState): EventQueueItem[] {
  const due = eventQueue.next?.due
  const items: EventQueueItem[] = []
  while (eventQueue.next !== undefined && eventQueue.next.due === due) items.push(eventQueue.take() as EventQueueItem)
  return items
}

/**
 * Returns the items that may run next: the first in-process message if any, otherwise all timers and the head of each
 * link.
 */
function filterEligible(tied: readonly EventQueueItem[]): readonly EventQueueItem[] {
  const inProcess = tied.find(({ link, kind }) => link === '' && kind !== 'timer')
  if (inProcess !== undefined) return [inProcess]
  const seen = new Set<string>()
  return tied.filter(({ link }) => link === '' || (!seen.has(link) && seen.add(link)))
}
