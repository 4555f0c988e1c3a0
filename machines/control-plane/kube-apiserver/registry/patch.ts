/** Applies a patch to the current object (endpoints/handlers/patch.go). */

import { convertToRequestedVersion, convertToStorageVersion, getRequestedResourceInfo } from '#api/conversion/index'
import { applyDefaults } from '#api/defaults/defaults'
import { applyJsonPatch } from '#api/patch/json'
import { applyJsonMergePatch } from '#api/patch/merge'
import type { PatchFailure } from '#api/patch/result'
import { serializePatchedDocument } from '#api/patch/serialize'
import { applyStrategicMergePatch } from '#api/patch/strategic'
import { decodeObject } from '#api/schema/decoding'
import { omitNestedFields } from '#api/schema/omit-fields'
import type { ResourceInfo } from '#api/schema/schema'
import { findUnstructuredConversionError, wrapIntegers } from '#api/schema/unstructured-error'
import { isRecord } from '#base/collections/records'
import { formatGoValue, quoteGoString } from '#base/encoding/go-format'
import type { ApiRequest, PatchType, Status } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { NAMESPACE_MISMATCH_MESSAGE, newBadRequest, newFailureStatus, newInternalError } from '../statuses.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from './attempt.ts'
import { checkNameMatchesUrl } from './decoding.ts'
import { checkKindConversion, checkTypeMeta } from './kinds.ts'
import { checkTemplateGeneration } from './resources/daemon-sets.ts'
import { checkUpdatePreconditions } from './update.ts'

export function preparePatchForAdmission(
  attempt: RegistryWriteAttempt,
  current: ApiObject,
): PreAdmissionObject | WriteRejection {
  const { request, profile } = attempt
  const resourceInfo = getRequestedResourceInfo(profile, attempt.resourceInfo, request)
  const type = request.patchType ?? 'strategic'
  if (type === 'strategic' && resourceInfo.custom === true) return rejectWrite(newUnsupportedPatchType())
  const original = convertToRequestedVersion(resourceInfo, current)
  const body = type === 'strategic' ? wrapIntegers(resourceInfo.schema, request.body) : request.body
  const patched = applyPatchByType(type, original, body, resourceInfo)
  if (patched.error !== undefined) return rejectWrite(toPatchFailureStatus(patched.error))
  const next = decodePatchResult(attempt, type, patched.value, original)
  if (next.actionType === 'refuse') return next
  const generationError = resourceInfo.name === 'daemonsets.apps' && checkTemplateGeneration(next.object.metadata ?? {})
  if (generationError) return rejectWrite(newInternalError(generationError))
  const { name, namespace = '' } = next.object.metadata ?? {}
  if (resourceInfo.namespaced && namespace !== '' && namespace !== current.metadata.namespace) {
    return rejectWrite(newBadRequest(NAMESPACE_MISMATCH_MESSAGE))
  }
  const nameError = name === current.metadata.name ? undefined : checkNameMatchesUrl(name, request)
  if (nameError !== undefined) return rejectWrite(newBadRequest(nameError))
  const result = restoreNamespace(current, next.object)
  return checkUpdatePreconditions(attempt, result, current) ?? toPreAdmissionObject(result)
}

/** Returns a warning for each unknown field that a write adds. A request over HTTP gets these as it is decoded. */
export function getUnknownFieldWarnings(
  resourceInfo: ResourceInfo,
  request: ApiRequest,
  current: ApiObject | undefined,
): string[] {
  const { subresource, patchType = 'strategic', body } = request
  if (subresource === 'scale' || patchType === 'apply') return []
  const listUnknown = (object: unknown) => decodeObject(resourceInfo.schema, object ?? {}, resourceInfo.custom).unknown
  const toWarning = (path: string) => `unknown field ${JSON.stringify(path)}`
  if (request.verb === 'create') return listUnknown(body).map(toWarning)
  if (current === undefined) return []
  const stored = convertToRequestedVersion(resourceInfo, current)
  const { value } = applyPatchByType(patchType, stored, body, resourceInfo)
  // The stored object may have fields of an older schema, which are no mistake of this patch.
  const added = listUnknown(value).filter((path) => !listUnknown(stored).includes(path))
  return added.map(toWarning)
}

/** Restores the namespace, or its absence (`rest.EnsureObjectNamespaceMatchesRequestNamespace`). */
function restoreNamespace({ metadata: { namespace } }: ApiObject, object: ApiObject): ApiObject {
  if (namespace === undefined) return omitNestedFields(object, 'metadata', 'namespace')
  return namespace === object.metadata.namespace ? object : { ...object, metadata: { ...object.metadata, namespace } }
}

/** Decodes the patched document. A strategic merge patch cannot change its kind or apiVersion. */
function decodePatchResult(
  attempt: RegistryWriteAttempt,
  type: PatchType,
  document: unknown,
  previous: ApiObject,
): PreAdmissionObject | WriteRejection {
  const { request, resourceInfo: storageInfo, profile } = attempt
  const resourceInfo = getRequestedResourceInfo(profile, storageInfo, request)
  const { value, error, unknown } = decodeObject(
    resourceInfo.schema,
    document,
    resourceInfo.custom,
    resourceInfo === storageInfo ? previous : undefined,
  )
  if (type === 'strategic') {
    if (error !== undefined)
      return rejectWrite(
        newInvalidPatchError(
          formatGoValue(request.body),
          findUnstructuredConversionError(resourceInfo.schema, document) ?? error,
        ),
      )
    const { apiVersion, kind } = resourceInfo
    const object = value as ApiObject
    const hasExpectedType = object.kind === kind && object.apiVersion === apiVersion
    return toPreAdmissionObject(
      toStorageVersion(resourceInfo, storageInfo, hasExpectedType ? object : { ...object, apiVersion, kind }, previous),
    )
  }
  // Upstream decodes a document without apiVersion as its internal type, which has no `metadata` field.
  const isUnversioned = isRecord(document) && !document['apiVersion'] && resourceInfo.custom !== true
  if (isUnversioned && checkTypeMeta(document) === undefined)
    return rejectWrite(newBadRequest(checkNameMatchesUrl(undefined, request) as string))
  const strict =
    request.options?.fieldValidation === 'Strict' && unknown.length > 0 ? formatStrictDecodingError(unknown) : undefined
  const reason =
    checkTypeMeta(document) ??
    checkKindConversion(document as Partial<ApiObject>, resourceInfo, profile) ??
    error ??
    strict
  return reason === undefined
    ? toPreAdmissionObject(toStorageVersion(resourceInfo, storageInfo, value as ApiObject, previous))
    : rejectWrite(newInvalidPatchError(serializePatchedDocument(resourceInfo.schema, document, previous), reason))
}
const toStorageVersion = (
  requestedInfo: ResourceInfo,
  storageInfo: ResourceInfo,
  object: ApiObject,
  previous: ApiObject,
): ApiObject =>
  applyDefaults(
    storageInfo,
    convertToStorageVersion(requestedInfo, storageInfo, object),
    requestedInfo === storageInfo ? previous : undefined,
  )
const formatStrictDecodingError = (unknown: readonly string[]): string =>
  `strict decoding error: ${unknown.map((field) => `unknown field ${JSON.stringify(field)}`).join(', ')}`

/** The 422 Status, with no kind, for a patch whose result cannot be decoded. */
export function newInvalidPatchError(patchText: string, reason: string): Status {
  const message = `Invalid value: ${quoteGoString(patchText)}: ${reason}`
  const causes = [{ reason: 'FieldValueInvalid', message, field: 'patch' }]
  return newFailureStatus(422, 'Invalid', ` "" is invalid: patch: ${message}`, { causes })
}

export function applyPatchByType(type: PatchType, document: unknown, patch: unknown, resourceInfo: ResourceInfo) {
  if (type === 'json') return applyJsonPatch(document, patch)
  return type === 'merge'
    ? applyJsonMergePatch(document, patch)
    : applyStrategicMergePatch(resourceInfo.schema, document, patch)
}

export const toPatchFailureStatus = ({ code, reason, message }: PatchFailure): Status =>
  reason === 'Invalid' ? newFailureStatus(code, reason, message, {}) : newFailureStatus(code, reason, message)

const newUnsupportedPatchType = (): Status =>
  newFailureStatus(
    415,
    'UnsupportedMediaType',
    'the body of the request was in an unknown format - accepted media types include: application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml',
    {},
  )
