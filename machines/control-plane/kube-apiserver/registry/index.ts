/**
 * Dispatches a write by verb and subresource in two phases: prepare a draft, then, after admission, compute the
 * outcome.
 */

import { convertToRequestedVersion } from '#api/conversion/index'
import { omitNestedFields } from '#api/schema/omit-fields'
import { stringOrEmpty } from '#base/encoding/go-format'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject, Pod } from '#protocol/objects'
import { newBadRequest, newConflict, newNotFoundForRequest } from '../statuses.ts'
import { toEtcdKey } from '../storage/etcd-keys.ts'
import { getRequestObjectKey } from '../watch-cache/reads.ts'
import { prepareServerSideApply } from './apply.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  type RegistryWriteOutcome,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from './attempt.ts'
import { computeCreateOutcome, prepareCreateForAdmission } from './create.ts'
import { enterRequestedVersion, toStorageOutcome } from './custom-resource-versions.ts'
import { decodeRequestObject } from './decoding.ts'
import { computeDeleteOutcome } from './deletion.ts'
import { dedupOwnerReferences } from './duplicate-owners.ts'
import { isApplyRequest } from './field-managers.ts'
import { checkBodyKind, EVICTION_GVK } from './kinds.ts'
import { preparePatchForAdmission } from './patch.ts'
import { prepareNamespaceFinalize } from './resources/namespaces.ts'
import { getRegistryStrategy } from './strategy.ts'
import { prepareCsrApproval } from './subresources/approval.ts'
import { preparePodBinding } from './subresources/binding.ts'
import { withEphemeralContainers } from './subresources/ephemeral-containers.ts'
import { checkEvictionOptions, hasEvictionNameMismatch, isEvictionRequest } from './subresources/eviction.ts'
import { prepareScaleUpdate } from './subresources/scale.ts'
import { completeTokenRequest, prepareTokenRequest, type TokenRequest } from './subresources/token.ts'
import { computeUpdateOutcome, formatUidPreconditionError, prepareUpdateForAdmission } from './update.ts'

/** Whether the request creates an object, so that there is no current object to read. */
export const isCreateRequest = ({ verb, subresource }: ApiRequest): boolean =>
  verb === 'create' && subresource === undefined
const isDeleteRequest = (request: ApiRequest): boolean => request.verb === 'delete' || isEvictionRequest(request)

/** Builds the object that the client wants to write, before admission. */
export function prepareWriteForAdmission(
  attempt: RegistryWriteAttempt,
  current: ApiObject | undefined,
): PreAdmissionObject | WriteRejection {
  if (attempt.resourceInfo.storageSchema === undefined || isDeleteRequest(attempt.request))
    return prepareWrite(attempt, current)
  const draft = prepareWrite(...enterRequestedVersion(attempt, current))
  return draft.actionType === 'refuse'
    ? draft
    : toPreAdmissionObject(convertToRequestedVersion(attempt.resourceInfo, draft.object))
}

function prepareWrite(
  attempt: RegistryWriteAttempt,
  current: ApiObject | undefined,
): PreAdmissionObject | WriteRejection {
  const { request, resourceInfo, profile } = attempt
  if (isApplyRequest(request) && current !== undefined)
    return restrictToSubresource(attempt, prepareServerSideApply(attempt, current), current)
  if (isApplyRequest(request) && request.subresource === undefined) return prepareServerSideApply(attempt, current)
  if (isCreateRequest(request)) return prepareCreateForAdmission(attempt)
  const kindError = isEvictionRequest(request) ? checkBodyKind(request.body, EVICTION_GVK, profile) : undefined
  if (kindError !== undefined) return rejectWrite(newBadRequest(kindError))
  if (hasEvictionNameMismatch(request))
    return rejectWrite(newBadRequest('name in URL does not match name in Eviction object'))
  const optionsError = checkEvictionOptions(request)
  if (optionsError !== undefined) return rejectWrite(optionsError)
  if (current === undefined) {
    const creates =
      request.verb === 'update' &&
      request.subresource === undefined &&
      getRegistryStrategy(resourceInfo).allowsCreateOnUpdate
    const uid = request.verb === 'update' ? stringOrEmpty((request.body as Partial<ApiObject>)?.metadata?.uid) : ''
    // A UID is a precondition, so an update does not bring back an object that was deleted.
    if (creates && uid === '') return prepareCreateForAdmission(attempt)
    const decodeResult =
      request.verb === 'update' && request.subresource !== 'scale' ? decodeRequestObject(attempt) : undefined
    if (decodeResult?.actionType === 'refuse') return decodeResult
    if (uid === '') return rejectWrite(newNotFoundForRequest(request))
    const key = toEtcdKey(resourceInfo, getRequestObjectKey(request))
    return rejectWrite(
      newConflict(resourceInfo.name, request.name ?? '', formatUidPreconditionError(key, uid, undefined)),
    )
  }
  if (isDeleteRequest(request)) return toPreAdmissionObject(current)
  if (request.subresource === 'binding') return preparePodBinding(attempt, current as Pod)
  if (request.subresource === 'token') return prepareTokenRequest(attempt, current)
  if (request.subresource === 'scale') return prepareScaleUpdate(attempt, current)
  const changed =
    request.verb === 'patch' ? preparePatchForAdmission(attempt, current) : prepareUpdateForAdmission(attempt, current)
  return restrictToSubresource(attempt, changed, current)
}

/** Discards the changes that the request's subresource cannot make. The strategy does this for `status`. */
function restrictToSubresource(
  attempt: RegistryWriteAttempt,
  changed: PreAdmissionObject | WriteRejection,
  current: ApiObject,
): PreAdmissionObject | WriteRejection {
  const { request } = attempt
  if (changed.actionType === 'refuse') return changed
  if (request.subresource === 'finalize') return prepareNamespaceFinalize(attempt, changed.object, current)
  if (request.subresource === 'approval') return prepareCsrApproval(attempt, changed.object, current)
  return request.subresource === 'ephemeralcontainers'
    ? toPreAdmissionObject(withEphemeralContainers(changed.object as Pod, current as Pod))
    : changed
}

/** Validates an admitted object and decides whether to store, keep, remove or reject it. */
export function computeWriteOutcome(
  attempt: RegistryWriteAttempt,
  object: ApiObject,
  current: ApiObject | undefined,
): RegistryWriteOutcome {
  const merged = isDeleteRequest(attempt.request) ? undefined : dedupOwnerReferences(object, attempt.request)
  if (merged !== undefined)
    return { ...computeWriteOutcome(attempt, merged.object, current), warnings: [merged.warning] }
  if (attempt.resourceInfo.storageSchema === undefined || isDeleteRequest(attempt.request))
    return computeOutcome(attempt, object, current)
  const [requested, visible] = enterRequestedVersion(attempt, current)
  const outcome = computeOutcome(requested, convertToRequestedVersion(requested.resourceInfo, object), visible)
  return toStorageOutcome(attempt, outcome, attempt.isNew ? undefined : current)
}

function computeOutcome(
  attempt: RegistryWriteAttempt,
  admitted: ApiObject,
  current: ApiObject | undefined,
): RegistryWriteOutcome {
  // A mutating webhook may have set a namespace again.
  const object = attempt.resourceInfo.namespaced ? admitted : omitNestedFields(admitted, 'metadata', 'namespace')
  if (current === undefined || isCreateRequest(attempt.request)) return computeCreateOutcome(attempt, object)
  if (attempt.request.subresource === 'token') return completeTokenRequest(attempt, object as TokenRequest, current)
  return isDeleteRequest(attempt.request)
    ? computeDeleteOutcome(attempt, current)
    : computeUpdateOutcome(attempt, object, current)
}
