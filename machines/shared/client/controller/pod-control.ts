/**
 * Handles the responses to a sync's pod creations and deletions: updates expectations, records the first error and
 * records Events (`RealPodControl` in k8s.io/kubernetes/pkg/controller).
 */

import type { SendEffect } from '#actor-model/contract'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput } from '#protocol/cache'
import type { ApiObject, Pod } from '#protocol/objects'
import { isNamespaceTerminatingError } from '../requests.ts'
import { type ControllerExpectations, expectCreation } from './expectations.ts'
import { recordEvent } from './sync.ts'

/** The API server's error for a failed pod creation or deletion. */
export interface PodControlError {
  readonly message: string
}
export interface PodBatchState {
  /** The number of requests still in flight. */
  readonly open: number
  readonly failure: PodControlError | undefined
  readonly expectations: ControllerExpectations
}
type PodBatchContext = PodBatchState & Pick<ObjectReconcilerInput, 'recorder'>
type PodControlResult = readonly [change: PodBatchState, effects: readonly SendEffect[]]

export function handlePodCreateResponse(
  batch: PodBatchContext,
  owner: ApiObject,
  reply: ApiResponse,
  at: number,
): PodControlResult {
  const { open, failure, expectations } = batch
  // Creation always fails in a terminating namespace, so neither an error nor an Event is recorded.
  if (isNamespaceTerminatingError(reply)) return [{ ...batch, open: open - 1 }, []]
  if (reply.code >= 300 || reply.object === undefined)
    return handlePodCreateFailure(batch, owner, reply.status?.message ?? '')
  return [
    { open: open - 1, failure, expectations: expectCreation(expectations, reply.object, at) },
    [recordEvent(batch, owner, 'Normal', 'SuccessfulCreate', `Created pod: ${reply.object.metadata.name}`)],
  ]
}

export const handlePodCreateFailure = (batch: PodBatchContext, owner: ApiObject, message: string): PodControlResult => [
  { ...batch, open: batch.open - 1, failure: batch.failure ?? { message } },
  [recordEvent(batch, owner, 'Warning', 'FailedCreate', `Error creating: ${message}`)],
]

/**
 * Handles the response to a pod deletion. NotFound is not an error, but the expectation is dropped because no watch
 * event will follow.
 */
export function handlePodDeleteResponse(
  batch: PodBatchContext,
  owner: ApiObject,
  pod: Pod,
  reply: ApiResponse,
): PodControlResult {
  if (reply.code < 300)
    return [
      { ...batch, open: batch.open - 1 },
      [recordEvent(batch, owner, 'Normal', 'SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`)],
    ]
  if (reply.code !== 404) return handlePodDeleteFailure(batch, owner, pod, reply.status?.message ?? '')
  return [{ ...batch, open: batch.open - 1, expectations: dropExpectedDeletion(batch.expectations, pod) }, []]
}

export const handlePodDeleteFailure = (
  batch: PodBatchContext,
  owner: ApiObject,
  pod: Pod,
  message: string,
): PodControlResult => [
  {
    open: batch.open - 1,
    failure: batch.failure ?? { message },
    expectations: dropExpectedDeletion(batch.expectations, pod),
  },
  [recordEvent(batch, owner, 'Warning', 'FailedDelete', `Error deleting: ${message}`)],
]

function dropExpectedDeletion(
  { resourceVersion, deletions, since }: ControllerExpectations,
  { metadata }: Pod,
): ControllerExpectations {
  return { resourceVersion, deletions: deletions.filter(({ uid }) => uid !== metadata.uid), since }
}
