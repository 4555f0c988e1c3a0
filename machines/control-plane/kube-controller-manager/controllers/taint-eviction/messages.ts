/** Messages between the taint eviction controller and its per-pod eviction actors. */

import { defineChildActor, type Recipient } from '#actor-model/contract'
import type { ControllerInput } from '#protocol/cache'

export interface PodEvictionInput extends ControllerInput {
  /** The pod's key, `namespace/name`. */
  readonly pod: string
  readonly uid: string
  /** How long the pod tolerates the taints. */
  readonly afterMs: number
  readonly controller: Recipient<TaintEvictionEndedEvent>
}

export interface PodEvictionProtocol {
  readonly machine: 'pod-eviction'
  readonly input: PodEvictionInput
  readonly events: TolerationEndedEvent | EvictionCancelledEvent
}
export const podEvictionActor = defineChildActor<PodEvictionProtocol>()

/** The pod no longer tolerates its node's taints and must be evicted immediately. */
export interface TolerationEndedEvent {
  readonly type: 'toleration.ended'
}
/** The pod now tolerates the taints indefinitely, or the taints or the pod were removed. */
export interface EvictionCancelledEvent {
  readonly type: 'eviction.cancelled'
}
export interface TaintEvictionEndedEvent {
  readonly type: 'eviction.ended'
  readonly pod: string
  readonly uid: string
}
