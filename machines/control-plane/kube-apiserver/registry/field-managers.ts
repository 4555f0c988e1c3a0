/** Maintains `metadata.managedFields`. Only objects that an external client created or applied are tracked. */
import { convertToRequestedVersion, getRequestedResourceInfo } from '#api/conversion/index'
import { omitFields } from '#api/schema/omit-fields'
import { formatRfc3339 } from '#base/time/time'
import type { ApiRequest, UserInfo } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { isManagedFieldsEntryDecodable } from '../managed-fields/decodable.ts'
import type { ManagedFieldsEntry } from '../managed-fields/entry.ts'
import { updateManagedFields } from '../managed-fields/managers.ts'
import type { RegistryWriteAttempt } from './attempt.ts'

type Managers = readonly ManagedFieldsEntry[]

export const getManagedFields = (object: Partial<ApiObject> | undefined): Managers | undefined =>
  object?.metadata?.managedFields as Managers | undefined

export function withManagedFields(object: ApiObject, managers: Managers): ApiObject {
  const { managedFields: _, ...metadata } = object.metadata
  return {
    ...object,
    metadata: managers.length === 0 ? metadata : { ...metadata, managedFields: managers as never },
  }
}

/**
 * Builds the requester's managedFields entry. An entry for the scale subresource has no time (`ScaleHandler.ToParent`).
 */
export function buildManagedFieldsEntry(
  attempt: RegistryWriteAttempt,
  operation: ManagedFieldsEntry['operation'],
): ManagedFieldsEntry {
  const { request, at } = attempt
  const { options, user, subresource } = request
  return {
    manager: options?.fieldManager ?? getDefaultFieldManager(user),
    operation,
    apiVersion: getRequestedVersionInfo(attempt).apiVersion,
    ...(subresource === 'scale' ? {} : { time: formatRfc3339(at) }),
    ...(subresource === undefined ? {} : { subresource }),
  }
}

/** Field paths are recorded in the API version of the request. */
export const getRequestedVersionInfo = ({ profile, resourceInfo, request }: RegistryWriteAttempt) =>
  getRequestedResourceInfo(profile, resourceInfo, request)

/** Components send no field manager, so it defaults to the name of their binary. */
const getDefaultFieldManager = ({ name }: UserInfo): string =>
  MANAGER_BY_USER_PREFIX.find(([user]) => name.startsWith(user))?.[1] ?? (name.split(':').at(-1) as string)
const MANAGER_BY_USER_PREFIX = [
  ['system:serviceaccount:kube-system:kwok-controller', 'kwok'],
  ['system:serviceaccount:kube-system:', 'kube-controller-manager'],
  ['system:node:', 'kubelet'],
  ['system:apiserver', 'kube-apiserver'],
] as const

/** Assigns all fields of a new object to its creator, if the request names a field manager. */
export function trackManagedFieldsOnCreate(attempt: RegistryWriteAttempt, object: ApiObject): ApiObject {
  if (attempt.request.options?.fieldManager === undefined || isApplyRequest(attempt.request)) return object
  const resourceInfo = getRequestedVersionInfo(attempt)
  const requested = convertToRequestedVersion(resourceInfo, object)
  const owned = resourceInfo.subresources.includes('status') ? omitFields({ ...requested }, 'status') : requested
  return withManagedFields(
    object,
    updateManagedFields(resourceInfo.schema, [], buildManagedFieldsEntry(attempt, 'Update'), {}, owned),
  )
}

export const isApplyRequest = ({ patchType }: ApiRequest): boolean => patchType === 'apply'

/**
 * Updates managedFields for an update or patch; bindings are not tracked. A client can replace or reset managedFields,
 * but omitting them keeps the stored ones (`decodeLiveOrNew`).
 */
export function trackManagedFieldsOnUpdate(
  attempt: RegistryWriteAttempt,
  next: ApiObject,
  current: ApiObject,
): ApiObject {
  const [sent, stored] = [getManagedFields(next), getManagedFields(current)]
  const { subresource } = attempt.request
  if ((sent === undefined && stored === undefined) || subresource === 'binding' || isApplyRequest(attempt.request))
    return next
  if (isReset(sent ?? getManagedFields(attempt.request.body as ApiObject | undefined)))
    return withManagedFields(next, [])
  const managers =
    (subresource === undefined && sent?.length && (sent === stored || sent.every(isManagedFieldsEntryDecodable))
      ? sent
      : stored) ?? []
  if (
    subresource === 'scale' &&
    !managers.some((entry) => managesReplicas(entry, attempt.resourceInfo.scale?.specReplicasPath))
  )
    return next
  const resourceInfo = getRequestedVersionInfo(attempt)
  const [oldObject, newObject] = [
    convertToRequestedVersion(resourceInfo, current),
    convertToRequestedVersion(resourceInfo, next),
  ]
  return withManagedFields(
    next,
    updateManagedFields(
      resourceInfo.schema,
      managers,
      buildManagedFieldsEntry(attempt, 'Update'),
      oldObject,
      newObject,
    ),
  )
}

/** An empty list or a single empty entry resets managedFields. */
const isReset = (managers: Managers | undefined): boolean =>
  Array.isArray(managers) && managers.length <= 1 && Object.keys(managers[0] ?? {}).length === 0

/**
 * A Scale carries only the managers of `spec.replicas`, and is not tracked if there are none (`skipNonAppliedManager`).
 */
const managesReplicas = ({ fieldsV1 }: ManagedFieldsEntry, path = '.spec.replicas'): boolean =>
  path
    .split('.')
    .slice(1)
    .reduce((fields, name) => fields?.[`f:${name}`], fieldsV1) !== undefined
