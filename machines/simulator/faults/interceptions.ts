/** Tells a trace which messages a fault has acted on. The runtime reports only those that reach an actor. */

import type { EventObject } from 'xstate'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system'
import type { Address, Effect } from '#runtime/contract'
import type { ServedRequest } from './targets.ts'

export interface Interception {
  readonly faultId: number
  readonly outcome: 'rejected' | 'dropped' | 'delayed'
  readonly client: Address
  readonly request: EventObject
  /** The request itself, its response or a watch event. */
  readonly item: EventQueueItem
  /** What the fault does in place of the server, such as responding. */
  readonly effects?: readonly Effect[] | undefined
}

type InterceptionListener = (interception: Interception) => void

/** Interceptions go to listeners, because reporting them as operations would change the run. Forks inherit none. */
const listeners = new WeakMap<ActorSystem, Set<InterceptionListener>>()

/** Returns a function that unsubscribes. */
export function observeInterceptions(system: ActorSystem, listener: InterceptionListener): () => void {
  const all = listeners.get(system) ?? new Set()
  listeners.set(system, all.add(listener))
  return () => void all.delete(listener)
}

export function reportInterception(system: ActorSystem, interception: Interception): void {
  for (const listener of listeners.get(system) ?? []) listener(interception)
}

type ArrivalListener = (client: Address, request: ServedRequest) => void

const arrivalListeners = new WeakMap<ActorSystem, ArrivalListener>()

/** Sets the listener for each request that a trigger could count. Returns a function that removes it. */
export function observeArrivals(system: ActorSystem, listener: ArrivalListener): () => void {
  arrivalListeners.set(system, listener)
  system.internals.interceptsMessages = true
  return () => void arrivalListeners.delete(system)
}

export const findArrivalListener = (system: ActorSystem): ArrivalListener | undefined => arrivalListeners.get(system)
