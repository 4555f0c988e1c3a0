/** Names the timers of spawned actors, so that a fault can start just before one fires, or last until one has fired. */

import type { AnyEventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import { formatElapsedTime } from '#actor-model/options/duration'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { ActorSnapshot } from '#runtime/actor-system/engines/logic'
import { DELAYED_SEND, isXStateSnapshot } from '#runtime/actor-system/engines/xstate/snapshot'
import { StubLogic } from '#runtime/actor-system/engines/xstate/stub'

/** XState's event for an `after` has the delay, as milliseconds or as its name, and then the ID of the state. */
const AFTER_EVENT = /^xstate\.after\.(\d+(?:\.\d+)?|[^.]+)\.(.+)$/

/**
 * Returns a name such as `after 40m in renewer.valid`, `delayed tick` or `stub backup`. Returns undefined for a timer
 * that the user has not written, such as the timeout of a request in `fromClient`.
 *
 * @param snapshot The snapshot of the actor that has set the timer.
 */
export function findTimerName(snapshot: ActorSnapshot | undefined, event: AnyEventObject): string | undefined {
  if (!isXStateSnapshot(snapshot)) return undefined
  const { logic } = snapshot.identity
  // A stub's timer stands for the work of a promise or a callback, which a crash interrupts like any other wait.
  if (logic instanceof StubLogic) return `stub ${logic.name}`
  if (logic !== undefined) return undefined
  if (event.type === DELAYED_SEND) return `delayed ${event['event'].type}`
  const [, delay, state] = AFTER_EVENT.exec(event.type) ?? []
  if (delay === undefined) return `delayed ${event.type}`
  const delayMs = Number(delay)
  return `after ${Number.isNaN(delayMs) ? delay : formatElapsedTime(delayMs)} in ${state}`
}

/** Lists the milliseconds until each pending timer of an actor fires. Only the timers that the user has written count. */
export function listRemainingDelays(system: ActorSystem, address: Address): number[] {
  const actor = system.internals.actors.get(address)
  if (actor === undefined) return []
  return actor.timers
    .filter(({ event }) => findTimerName(actor.snapshot, event) !== undefined)
    .map(({ due }) => due - system.now)
}
