/** Messages from an object actor to its controller and its event recorder. */

import { type SendEffect, send } from '#actor-model/contract'
import type { ObjectReconcilerInput, RecordEventMessage, SyncFinished } from '#protocol/cache'
import { type ApiObject, toObjectReference } from '#protocol/objects'

/**
 * Returns the effect that reports a sync's outcome. Send exactly one per `sync.requested`.
 *
 * @param requeueAfterMs After a failure, pass it only if upstream sets the timer regardless of errors.
 */
export const finishSync = (
  { supervisor, key }: ObjectReconcilerInput,
  outcome: SyncFinished['outcome'],
  requeueAfterMs?: number,
  periodic?: SyncFinished['periodic'],
): SendEffect =>
  send(supervisor, {
    type: 'sync.finished',
    key,
    outcome,
    ...(requeueAfterMs === undefined ? {} : { requeueAfterMs }),
    ...(periodic === undefined ? {} : { periodic }),
  })

/** Builds the message that makes an event recorder write an Event about `object`. */
export const buildEvent = (
  object: ApiObject,
  kind: RecordEventMessage['kind'],
  reason: string,
  message: string,
): RecordEventMessage => ({ type: 'event.record', involvedObject: toObjectReference(object), kind, reason, message })

/** Returns the effect that records an Event about `object`. */
export const recordEvent = (
  { recorder }: Pick<ObjectReconcilerInput, 'recorder'>,
  object: ApiObject,
  kind: RecordEventMessage['kind'],
  reason: string,
  message: string,
): SendEffect => send(recorder, buildEvent(object, kind, reason, message))

/** client-go's error messages for requests that get no response. */
export const TRANSPORT_ERROR_MESSAGES: Readonly<Record<'refused' | 'reset' | 'late', string>> = {
  refused: 'connection refused',
  reset: 'unexpected EOF',
  late: 'context deadline exceeded',
}
