/** A StatefulSet's operations on pods and PVCs, and the Events they emit (`recordPodEvent`, `recordClaimEvent`). */

import { capitalize } from '#base/encoding/capitalize'
import { buildEvent } from '#client/controller/sync'
import type { ApiRequest } from '#protocol/api'
import type { RecordEventMessage } from '#protocol/cache'
import type { StatefulSet } from '#protocol/objects'

export type PodOperationVerb = 'create' | 'update' | 'delete'
export interface PodOrPvcOperation {
  readonly verb: PodOperationVerb
  /** The name of the pod that the operation is for. */
  readonly pod: string
  /** The PVC's name, if this is a PVC operation. */
  readonly claim?: string
  /** For a PVC operation, the pod operation to report as failed if this one fails. */
  readonly podVerb?: PodOperationVerb
  readonly request: ApiRequest
}
/** The ordered operations for one StatefulSet pod. */
export interface StatefulPodTask {
  readonly operations: readonly PodOrPvcOperation[]
  /** Events emitted when the task starts. */
  readonly events?: readonly RecordEventMessage[]
  /** Set if the task cannot proceed, e.g. because a PVC is being deleted. This fails the sync. */
  readonly isBlocked?: true
  /** With OrderedReady pod management, whether later tasks must wait for a future sync. */
  readonly stopsOrderedSync: boolean
}

/** Returns the Events for a successful operation. PVC updates emit none. */
export function buildPodOrPvcOperationSuccessEvents(
  set: StatefulSet,
  { verb, pod, claim }: PodOrPvcOperation,
): readonly RecordEventMessage[] {
  if (claim === undefined) return [buildStatefulPodEvent(set, verb, pod)]
  if (verb !== 'create') return []
  const message = `create Claim ${claim} Pod ${pod} in StatefulSet ${set.metadata.name} success`
  return [buildEvent(set, 'Normal', 'SuccessfulCreate', message)]
}

/**
 * Returns the Events for a failed operation. AlreadyExists on a create usually means a stale cache, and a Conflict on a
 * pod update is retried by the next sync, so neither emits an Event for that object.
 */
export function buildPodOrPvcOperationFailureEvents(
  set: StatefulSet,
  operation: PodOrPvcOperation,
  reason: string,
  error: string,
): readonly RecordEventMessage[] {
  const { verb, pod, claim, podVerb } = operation
  const alreadyExists = verb === 'create' && reason === 'AlreadyExists'
  const isConflict = verb === 'update' && reason === 'Conflict'
  if (claim === undefined) return alreadyExists || isConflict ? [] : [buildStatefulPodEvent(set, verb, pod, error)]
  const message = `create Claim ${claim} for Pod ${pod} in StatefulSet ${set.metadata.name} failed error: ${error}`
  return [
    ...(verb === 'create' && !alreadyExists ? [buildEvent(set, 'Warning', 'FailedCreate', message)] : []),
    ...(podVerb === undefined
      ? []
      : [buildStatefulPodEvent(set, podVerb, pod, `${PVC_ERROR_MESSAGES[verb](claim)}: ${error}`)]),
  ]
}
const PVC_ERROR_MESSAGES: Readonly<Record<PodOperationVerb, (claim: string) => string>> = {
  create: (claim) => `failed to create PVC ${claim}`,
  update: (claim) => `could not update claim ${claim} for delete policy ownerRefs`,
  delete: (claim) => `could not delete claim ${claim}`,
}

/**
 * Builds the Event for a pod operation.
 *
 * @param error The error message; omit it on success.
 */
export function buildStatefulPodEvent(
  set: StatefulSet,
  verb: PodOperationVerb,
  pod: string,
  error?: string,
): RecordEventMessage {
  const summary = `${verb} Pod ${pod} in StatefulSet ${set.metadata.name}`
  const reason = capitalize(verb)
  return error === undefined
    ? buildEvent(set, 'Normal', `Successful${reason}`, `${summary} successful`)
    : buildEvent(set, 'Warning', `Failed${reason}`, `${summary} failed error: ${error}`)
}
