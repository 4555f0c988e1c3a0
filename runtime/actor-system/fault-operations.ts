/** What a `FaultScheduler` may do to its actor system besides `operate`. None of it is recorded. */
import type { EventObject } from 'xstate'
import type { Address, Effect } from '#actor-model/contract'
import type { ActorSystem, EventQueueItem } from './actor-system.ts'
import { createLocalQueueItem } from './state/scheduling.ts'
import { applyEffect } from './stepping/apply-effects.ts'

type Message = Pick<EventQueueItem, 'from' | 'to' | 'event' | 'number'>

/** Queues an event for the scheduler at the simulated time `atMs`. Of items with the same time, the lowest `seq` is first. */
export function setFaultTimer({ internals }: ActorSystem, event: EventObject, atMs: number, seq: number): void {
  const item = createLocalQueueItem(internals, 'fault', '', { seq, key: '', afterMs: 0, event })
  internals.eventQueue.add({ ...item, due: atMs })
}

/** Queues a message that has already crossed the network, so that it is not intercepted again. */
export function deliverNow({ internals }: ActorSystem, message: Message): void {
  const defaults = createLocalQueueItem(internals, 'message', message.to, { seq: 0, key: '', afterMs: 0, ...message })
  internals.eventQueue.add({ ...defaults, ...message, seq: internals.seq++, due: internals.now, link: '' })
}

/** Performs effects on behalf of an actor, if it is running. Traces attribute them to the delivery numbered `cause`. */
export function performAs({ internals }: ActorSystem, address: Address, effects: readonly Effect[], cause = 0): void {
  internals.cause = cause
  const actor = internals.actors.get(address)
  if (actor !== undefined) for (const effect of effects) applyEffect(internals, address, actor, effect, () => undefined)
}
