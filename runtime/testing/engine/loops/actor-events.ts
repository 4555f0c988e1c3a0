/**
 * Tells where an event of a spawned actor has come from. An actor that acts on news from outside is in no loop, however
 * busy it is. For example, the end of an `after` delay is news, whereas the response to the actor's own request is not.
 */

import type { Address } from '#actor-model/contract'
import type { InformerCacheChanged } from '#protocol/cache'
import { EXTERNAL_RESPONSE_TYPES } from '#protocol/external-system'
import { getRootAddress } from '#runtime/actor-system/handles/spawned'
import { ACTOR_START_EVENT, type ActorStepSnapshots, type TraceRecord } from '#runtime/actor-system/observation/trace'
import { findWatchProgress } from '#runtime/inspection/summaries/spawned-actors'

/** An event that a spawned actor or one of its descendants has handled. */
export type ActorEvent =
  /** A `fromWatch` child has seen changes. Whether they are news depends on who has made them. */
  | { readonly kind: 'changes'; readonly changes: InformerCacheChanged }
  /** The actor or one of its descendants has started. */
  | { readonly kind: 'start' }
  /** One of the actor's own calls has been answered. */
  | { readonly kind: 'response' }
  /** A timer has fired, or another process has sent a message. */
  | { readonly kind: 'outside' }
  /** The actor and its descendants have sent an event among themselves. */
  | { readonly kind: 'internal' }

const RESPONSE_EVENTS = ['api.response', 'api.discovered', 'call.lost', 'kubectl.finished', ...EXTERNAL_RESPONSE_TYPES]

/** Classifies the event of a step that the spawned actor `root`, or one of its descendants, has taken. */
export function classifyActorEvent(
  root: Address,
  { event, from }: TraceRecord,
  { after, ordinaryTimer }: ActorStepSnapshots,
): ActorEvent {
  if (event.type === 'cache.changed' && findWatchProgress(after))
    return { kind: 'changes', changes: event as InformerCacheChanged }
  if (event.type === ACTOR_START_EVENT) return { kind: 'start' }
  if (RESPONSE_EVENTS.includes(event.type)) return { kind: 'response' }
  const isFromOutside = ordinaryTimer !== undefined || getRootAddress(from) !== root
  return { kind: isFromOutside ? 'outside' : 'internal' }
}
