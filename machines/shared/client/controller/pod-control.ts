/**
 * Handles the responses to a sync's pod creations and deletions: updates expectations, records the first error and
 * builds Events (`RealPodControl` in k8s.io/kubernetes/pkg/controller).
 */
import type { ApiResponse } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import type { ApiObject, Pod } from '#protocol/objects'
import { type ControllerExpectations, expectCreation } from './expectations.ts'
import { buildEvent } from './sync.ts'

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
export type PodControlResult = readonly [change: PodBatchState, events: readonly RecordEventMessage[]]

export function handlePodCreateResponse(
  batch: PodBatchState,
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
    [buildEvent(owner, 'Normal', 'SuccessfulCreate', `Created pod: ${reply.object.metadata.name}`)],
  ]
}

export const handlePodCreateFailure = (batch: PodBatchState, owner: ApiObject, message: string): PodControlResult => [
  { ...batch, open: batch.open - 1, failure: batch.failure ?? { message } },
  [buildEvent(owner, 'Warning', 'FailedCreate', `Error creating: ${message}`)],
]

/**
 * Handles the response to a pod deletion. NotFound is not an error, but the expectation is dropped because no watch
 * event will follow.
 */
export function handlePodDeleteResponse(
  batch: PodBatchState,
  owner: ApiObject,
  pod: Pod,
  reply: ApiResponse,
): PodControlResult {
  if (reply.code < 300)
    return [
      { ...batch, open: batch.open - 1 },
      [buildEvent(owner, 'Normal', 'SuccessfulDelete', `Deleted pod: ${pod.metadata.name}`)],
    ]
  if (reply.code !== 404) return handlePodDeleteFailure(batch, owner, pod, reply.status?.message ?? '')
  return [{ ...batch, open: batch.open - 1, expectations: dropExpectedDeletion(batch.expectations, pod) }, []]
}

export const handlePodDeleteFailure = (
  batch: PodBatchState,
  owner: ApiObject,
  pod: Pod,
  message: string,
): PodControlResult => [
  {
    open: batch.open - 1,
    failure: batch.failure ?? { message },
    expectations: dropExpectedDeletion(batch.expectations, pod),
  },
  [buildEvent(owner, 'Warning', 'FailedDelete', `Error deleting: ${message}`)],
]

function dropExpectedDeletion(
  { resourceVersion, deletions, since }: ControllerExpectations,
  { metadata }: Pod,
): ControllerExpectations {
  return { resourceVersion, deletions: deletions.filter(({ uid }) => uid !== metadata.uid), since }
}

const isNamespaceTerminatingError = ({ status }: ApiResponse): boolean =>
  (status?.details?.causes ?? []).some(({ reason }) => reason === 'NamespaceTerminating')
