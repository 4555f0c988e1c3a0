/** Updates an object or its status (`Store.Update`, `rest.BeforeUpdate` and each strategy's `PrepareForUpdate`). */

import type { ResourceInfo } from '#api/schema/schema'
import { deepEqual } from '#base/collections/equality'
import type { Mutable } from '#base/collections/mutable'
import type { ApiObject, Pod } from '#protocol/objects'
import { newConflict, newInternalError } from '../statuses.ts'
import { toEtcdKey } from '../storage/etcd-keys.ts'
import { withoutResourceVersion, withResourceVersion } from '../storage/versioner.ts'
import { getRequestObjectKey } from '../watch-cache/reads.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  type RegistryWriteOutcome,
  rejectWrite,
  toPersistObjectOutcome,
  type WriteRejection,
} from './attempt.ts'
import { decodeRequestObject } from './decoding.ts'
import { getManagedFields, trackManagedFieldsOnUpdate, withManagedFields } from './field-managers.ts'
import { hasNamespaceSpecFinalizers } from './resources/namespaces.ts'
import { getRegistryStrategy } from './strategy.ts'
import { withResizedResources } from './subresources/resize.ts'
import { newInvalidStatus, rejectInvalidUpdate } from './validation.ts'

export function prepareUpdateForAdmission(
  attempt: RegistryWriteAttempt,
  current: ApiObject,
): PreAdmissionObject | WriteRejection {
  const proposed = decodeRequestObject(attempt, current)
  if (proposed.actionType === 'refuse') return proposed
  return checkUpdatePreconditions(attempt, proposed.object, current) ?? proposed
}

/** Optimistic concurrency: a resourceVersion or UID in the request must match the current object. */
export function checkUpdatePreconditions(
  attempt: RegistryWriteAttempt,
  next: ApiObject,
  current: ApiObject,
): WriteRejection | undefined {
  const { request, resourceInfo } = attempt
  const { uid, resourceVersion } = next.metadata
  if (request.verb === 'update' && uid !== undefined && uid !== current.metadata.uid) {
    return rejectWrite(
      newConflict(
        resourceInfo.name,
        next.metadata.name,
        formatUidPreconditionError(toEtcdKey(resourceInfo, getRequestObjectKey(request)), uid, current),
      ),
    )
  }
  if (resourceVersion === undefined || resourceVersion === '' || resourceVersion === '0') {
    if (getRegistryStrategy(resourceInfo).allowsUnconditionalUpdate) return undefined
    return rejectWrite(
      newInvalidStatus(resourceInfo.plural, resourceInfo.group, next.metadata.name, [MISSING_VERSION_CAUSE]),
    )
  }
  if (resourceVersion === current.metadata.resourceVersion) return undefined
  return rejectMalformedVersion(next) ?? rejectWrite(newConflict(resourceInfo.name, next.metadata.name))
}

/** `Store.Update` parses the resourceVersion first, even if it goes on to create the object. */
export function rejectMalformedVersion({ metadata }: ApiObject): WriteRejection | undefined {
  const resourceVersion = metadata?.resourceVersion ?? ''
  if (/^\d*$/.test(resourceVersion)) return undefined
  return rejectWrite(newInternalError(`strconv.ParseUint: parsing ${JSON.stringify(resourceVersion)}: invalid syntax`))
}
const MISSING_VERSION_CAUSE = {
  reason: 'FieldValueInvalid',
  message: 'Invalid value: 0x0: must be specified for an update',
  field: 'metadata.resourceVersion',
}
/** The message of `storage.NewInvalidObjError` in `Preconditions.Check`. */
export const formatPreconditionError = (key: string, field: string, expected: string, actual = ''): string =>
  `StorageError: invalid object, Code: 4, Key: ${key}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: ${field} in precondition: ${expected}, ${field} in object meta: ${actual}`
export const formatUidPreconditionError = (key: string, uid: string, current: ApiObject | undefined): string =>
  formatPreconditionError(key, 'UID', uid, current?.metadata.uid)

/** Validates an admitted update and decides whether to store, keep or remove the object. */
export function computeUpdateOutcome(
  attempt: RegistryWriteAttempt,
  next: ApiObject,
  current: ApiObject,
): RegistryWriteOutcome {
  const { request, resourceInfo } = attempt
  const prepared = applyUpdateStrategy(attempt, next, current)
  const generation =
    request.subresource === 'status' || request.subresource === 'binding'
      ? current.metadata.generation
      : computeNextGeneration(prepared, current, resourceInfo)
  const metadata = preserveSystemFields(prepared, current, generation)
  const withMetadata = metadata === prepared.metadata ? prepared : { ...prepared, metadata }
  const object = trackClientChanges(attempt, next, withMetadata, current)
  const rejection = rejectInvalidUpdate(attempt, object, current)
  if (rejection !== undefined) return rejection
  if (shouldDeleteDuringUpdate(object))
    return { actionType: 'remove', object: copyResourceVersion(withoutResourceVersion(object), current) }
  return deepEqual(object, current)
    ? { actionType: 'keep', object: current }
    : toPersistObjectOutcome(resourceInfo, withoutResourceVersion(object))
}

/** The client owns what it changed itself, not what mutating webhooks changed. */
function trackClientChanges(
  attempt: RegistryWriteAttempt,
  admitted: ApiObject,
  prepared: ApiObject,
  current: ApiObject,
): ApiObject {
  const { request, resourceInfo, beforeWebhooks } = attempt
  const isCustomStatus = resourceInfo.custom === true && request.subresource === 'status'
  if (beforeWebhooks === undefined)
    return isCustomStatus
      ? withManagedFields(prepared, trackCustomStatusUpdate(attempt, admitted, current))
      : trackManagedFieldsOnUpdate(attempt, prepared, current)
  const sent = withManagedFields(beforeWebhooks, getManagedFields(admitted) ?? [])
  const managers = isCustomStatus
    ? trackCustomStatusUpdate(attempt, sent, current)
    : getManagedFields(trackManagedFieldsOnUpdate(attempt, applyUpdateStrategy(attempt, sent, current), current))
  const object = withManagedFields(prepared, managers ?? [])
  // A change that a webhook reverts must not be written, or a controller that repeats it would never settle.
  return deepEqual(withoutManagerTimes(object), withoutManagerTimes(current)) ? current : object
}

/** As in `IgnoreManagedFieldsTimestampsTransformer`. */
const withoutManagerTimes = (object: ApiObject): ApiObject =>
  withManagedFields(
    object,
    (getManagedFields(object) ?? []).map(({ time: _, ...entry }) => entry),
  )

/** Upstream assigns ownership before it discards the request's metadata changes, and exempts only the spec. */
function trackCustomStatusUpdate(attempt: RegistryWriteAttempt, next: ApiObject, current: ApiObject) {
  const { spec } = current as { readonly spec?: unknown }
  return getManagedFields(trackManagedFieldsOnUpdate(attempt, { ...next, spec } as ApiObject, current)) ?? []
}

/**
 * A main or scale update keeps the status, and a status update keeps the spec. A resize keeps all but the resources.
 * Other subresources pass through unchanged.
 */
function applyUpdateStrategy(
  { request: { subresource }, resourceInfo, at }: RegistryWriteAttempt,
  next: ApiObject,
  current: ApiObject,
) {
  const strategy = getRegistryStrategy(resourceInfo)
  if (subresource === 'status') return strategy.prepareForStatus(next, current, at)
  if (subresource === 'resize') return withResizedResources(next as Pod, current as Pod, resourceInfo.features)
  return subresource === undefined || subresource === 'scale' ? strategy.prepareForUpdate(next, current) : next
}

/**
 * Whether a terminating object has no grace period or finalizers left (`Store.shouldDeleteDuringUpdate` and its
 * Namespace variant).
 */
const shouldDeleteDuringUpdate = (object: ApiObject): boolean =>
  object.metadata.deletionTimestamp !== undefined &&
  (object.metadata.deletionGracePeriodSeconds ?? 0) === 0 &&
  (object.metadata.finalizers ?? []).length === 0 &&
  (object.kind !== 'Namespace' || !hasNamespaceSpecFinalizers(object))

const copyResourceVersion = (object: ApiObject, { metadata }: ApiObject): ApiObject =>
  metadata.resourceVersion === undefined ? object : withResourceVersion(object, Number(metadata.resourceVersion))

/**
 * Restores server-owned metadata, such as the creation and deletion timestamps (`rest.BeforeUpdate`). Validation
 * rejects a newly added deletionTimestamp.
 */
function preserveSystemFields(
  next: ApiObject,
  current: ApiObject,
  generation: number | undefined,
): ApiObject['metadata'] {
  if (next.metadata === current.metadata && generation === current.metadata.generation) return next.metadata
  const { uid, resourceVersion, creationTimestamp, deletionTimestamp, deletionGracePeriodSeconds } = current.metadata
  const { creationTimestamp: _, generation: __, selfLink: ___, ...clientMetadata } = next.metadata
  const metadata: Mutable<ApiObject['metadata']> = clientMetadata
  if (uid !== undefined && metadata.uid === undefined) metadata.uid = uid
  if (resourceVersion !== undefined) metadata.resourceVersion = resourceVersion
  if (creationTimestamp !== undefined) metadata.creationTimestamp = creationTimestamp
  if (deletionTimestamp !== undefined) metadata.deletionTimestamp = deletionTimestamp
  if (deletionGracePeriodSeconds !== undefined) metadata.deletionGracePeriodSeconds ??= deletionGracePeriodSeconds
  if (generation !== undefined) metadata.generation = generation
  return metadata
}

/** Increments the generation if the strategy considers the desired state, usually the spec, changed. */
export function computeNextGeneration(
  next: ApiObject,
  current: ApiObject,
  resourceInfo: ResourceInfo,
): number | undefined {
  const { generation } = current.metadata
  if (generation === undefined || !getRegistryStrategy(resourceInfo).hasGeneration) return generation
  return getRegistryStrategy(resourceInfo).shouldBumpGeneration(next, current) ? generation + 1 : generation
}
