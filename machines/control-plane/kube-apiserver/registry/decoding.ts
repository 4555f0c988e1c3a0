/** Decodes a request body into an API object, dropping unknown fields and applying defaults. */

import { convertToStorageVersion, getRequestedResourceInfo } from '#api/conversion/index'
import { applyDefaults } from '#api/defaults/defaults'
import { decodeObject } from '#api/schema/decoding'
import { omitNestedFields } from '#api/schema/omit-fields'
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { NAMESPACE_MISMATCH_MESSAGE, newBadRequest } from '../statuses.ts'
import {
  type PreAdmissionObject,
  type RegistryWriteAttempt,
  rejectWrite,
  toPreAdmissionObject,
  type WriteRejection,
} from './attempt.ts'
import { checkBodyKind, checkCustomResourceKind } from './kinds.ts'
import { checkTemplateGeneration } from './resources/daemon-sets.ts'

/** Decodes the body in the requested API version and returns it in the storage version. */
export function decodeRequestObject(
  attempt: Pick<RegistryWriteAttempt, 'request' | 'resourceInfo' | 'profile'>,
  previous?: ApiObject,
): PreAdmissionObject | WriteRejection {
  const { request, resourceInfo: storageInfo, profile } = attempt
  const resourceInfo = getRequestedResourceInfo(profile, storageInfo, request)
  const { body } = request
  const { apiVersion, kind } = (body ?? {}) as Partial<ApiObject>
  const hasExpectedType = kind === resourceInfo.kind && apiVersion === resourceInfo.apiVersion
  const checkKind = resourceInfo.custom === true ? checkCustomResourceKind : checkBodyKind
  const reason = hasExpectedType ? undefined : checkKind(body, resourceInfo, profile)
  if (reason !== undefined) return rejectWrite(newBadRequest(reason))
  const { value, error } = decodeObject(
    resourceInfo.schema,
    body,
    resourceInfo.custom,
    resourceInfo === storageInfo ? previous : undefined,
  )
  if (error !== undefined) return rejectWrite(newDecodeError(resourceInfo, error))
  const object = value as Partial<ApiObject>
  const metadata = object.metadata ?? ({} as ApiObject['metadata'])
  const conversionError = resourceInfo.name === 'daemonsets.apps' ? checkTemplateGeneration(metadata) : undefined
  if (conversionError !== undefined) return rejectWrite(newDecodeError(resourceInfo, conversionError))
  const mismatch = checkNamespaceAndName(metadata, request, resourceInfo)
  if (mismatch !== undefined) return rejectWrite(newBadRequest(mismatch))
  const sent = withTypeAndMetadata(object, withRequestNamespace(metadata, request, resourceInfo), resourceInfo)
  return toPreAdmissionObject(
    applyDefaults(
      resourceInfo.custom === true ? resourceInfo : storageInfo,
      convertToStorageVersion(resourceInfo, storageInfo, sent),
      previous,
    ),
  )
}

/** Sets apiVersion, kind and metadata, without copying if they already match. */
function withTypeAndMetadata(object: Partial<ApiObject>, metadata: ApiObject['metadata'], resourceInfo: ResourceInfo) {
  const { apiVersion } = resourceInfo
  // Validation, not decoding, reports a custom resource with the wrong kind.
  const kind = resourceInfo.custom === true ? (object.kind as string) : resourceInfo.kind
  const isComplete = object.metadata === metadata && object.kind === kind && object.apiVersion === apiVersion
  return (isComplete ? object : { ...object, apiVersion, kind, metadata }) as ApiObject
}

/** Sets the namespace from the request URL, or clears that of a cluster-scoped object. */
function withRequestNamespace(
  metadata: ApiObject['metadata'],
  request: ApiRequest,
  resourceInfo: ResourceInfo,
): ApiObject['metadata'] {
  if (!resourceInfo.namespaced) return omitNestedFields({ metadata }, 'metadata', 'namespace').metadata
  const namespace = request.namespace ?? 'default'
  return namespace === metadata.namespace ? metadata : { ...metadata, namespace }
}

const newDecodeError = ({ kind, version }: ResourceInfo, error: string) =>
  newBadRequest(`${kind} in version "${version}" cannot be handled as a ${kind}: ${error}`)

/**
 * The namespace and name in the body must match the URL (endpoints/handlers and `rest.EnsureObjectNamespaceMatches`).
 */
function checkNamespaceAndName(
  metadata: ApiObject['metadata'],
  request: ApiRequest,
  resourceInfo: ResourceInfo,
): string | undefined {
  const { name, namespace } = metadata
  if (resourceInfo.namespaced && namespace !== undefined && namespace !== '' && namespace !== request.namespace) {
    return NAMESPACE_MISMATCH_MESSAGE
  }
  return request.verb === 'create' ? undefined : checkNameMatchesUrl(name, request)
}

/** Returns an error message if the object's name is missing or differs from the URL (`checkName`). */
export function checkNameMatchesUrl(name: string | undefined, request: ApiRequest): string | undefined {
  if (!name) return `the name of the object (${request.name} based on URL) was undeterminable: name must be provided`
  if (name === request.name) return undefined
  return `the name of the object (${name}) does not match the name on the URL (${request.name})`
}
