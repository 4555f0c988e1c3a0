/** Classifies errors by their data, as apimachinery's `pkg/api/errors` does. */

import { rejectArgumentsBeyondIndex } from '#actor-model/contract'
import type { Status } from '#protocol/api'
import type { TransportFailureReason } from '#protocol/kubectl'

interface StatusCarrier {
  readonly status?: Status | undefined
  readonly reason?: string | undefined
}

const asCarrier = (error: unknown): StatusCarrier => (typeof error === 'object' && error !== null ? error : {})

/** A Status without a reason, such as a webhook's denial, is classified by its code. */
function hasReason(error: unknown, reason: string, code?: number): boolean {
  const { status } = asCarrier(error)
  if (status === undefined) return false
  return status.reason === '' ? status.code === code : status.reason === reason
}

/** Whether a `KubectlError`, `KubectlResult` or `ApiError` says that the object does not exist (404). */
export function isNotFound(error: unknown): boolean {
  rejectArgumentsBeyondIndex('isNotFound(error)', arguments)
  return hasReason(error, 'NotFound', 404)
}
/** Whether the error says that an object of that name exists (409). */
export function isAlreadyExists(error: unknown): boolean {
  rejectArgumentsBeyondIndex('isAlreadyExists(error)', arguments)
  return hasReason(error, 'AlreadyExists')
}
/** Whether the error says that the object changed since it was read (409). */
export function isConflict(error: unknown): boolean {
  rejectArgumentsBeyondIndex('isConflict(error)', arguments)
  return hasReason(error, 'Conflict', 409)
}
/** Whether the error says that the object failed validation (422). `status.details.causes` lists the fields. */
export function isInvalid(error: unknown): boolean {
  rejectArgumentsBeyondIndex('isInvalid(error)', arguments)
  return hasReason(error, 'Invalid', 422)
}
/** Whether the error says that authorization or admission refused the request (403). */
export function isForbidden(error: unknown): boolean {
  rejectArgumentsBeyondIndex('isForbidden(error)', arguments)
  return hasReason(error, 'Forbidden', 403)
}

const TRANSPORT_FAILURES: readonly unknown[] = [
  'ConnectionRefused',
  'ConnectionReset',
  'RequestTimeout',
] satisfies TransportFailureReason[]
const UNAVAILABLE_CODES = [429, 503, 504]

/**
 * Whether an error is temporary, so that the same request may succeed later. That is so if no response arrived, the
 * status is 429, 503 or 504, the API server asks for a retry, or it could not reach etcd, a kubelet or a webhook. Any
 * other status 500 is not temporary, as in client-go.
 */
export function isUnavailable(error: unknown): boolean {
  rejectArgumentsBeyondIndex('isUnavailable(error)', arguments)
  const { status, reason } = asCarrier(error)
  if (status === undefined) return TRANSPORT_FAILURES.includes(reason)
  const asksForRetry = status.code >= 500 && status.details?.retryAfterSeconds !== undefined
  return UNAVAILABLE_CODES.includes(status.code) || asksForRetry || status.unavailableBackend !== undefined
}
