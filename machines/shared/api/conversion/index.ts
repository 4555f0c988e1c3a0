/**
 * Converts objects between their storage version and the other versions or groups in which they are served (`Scheme` in
 * apimachinery's pkg/runtime, and the conversion.go files in pkg/apis).
 */

import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { ApiRequest } from '#protocol/api'
import type { ApiObject, ResourceName } from '#protocol/objects'
import { type ApiProfile, findResourceByKind, findResourceByName, type ResourceInfo } from '../schema/schema.ts'
import { convertHpaToV1, convertHpaToV2 } from './autoscalers.ts'
import { convertEventToCore, convertEventToEventsV1 } from './events.ts'

/** The conversions for one non-storage version of a kind. The caller sets `apiVersion`. */
interface Conversion {
  /** The resource under which the objects are stored. */
  readonly storageResource: ResourceName
  readonly toStored: (object: ApiObject) => object
  readonly toRequested: (object: ApiObject) => object
}

/** Versions that differ only in `apiVersion`, such as those of custom resources, need no entry. */
const CONVERSIONS: Readonly<Record<string, Conversion>> = {
  'autoscaling/v1 HorizontalPodAutoscaler': {
    storageResource: 'horizontalpodautoscalers.autoscaling',
    toStored: convertHpaToV2,
    toRequested: convertHpaToV1,
  },
  'events.k8s.io/v1 Event': {
    storageResource: 'events',
    toStored: convertEventToCore,
    toRequested: convertEventToEventsV1,
  },
}
type VersionKind = Pick<ResourceInfo, 'apiVersion' | 'kind'>
const findConversion = memoizeByIdentity(
  ({ apiVersion, kind }: VersionKind): Conversion | undefined => CONVERSIONS[`${apiVersion} ${kind}`],
)

/** Whether this is a version of a built-in kind whose fields differ from those of the stored version. */
export const needsConversion = (version: VersionKind): boolean => findConversion(version) !== undefined

export const getStorageResourceName = (resourceInfo: ResourceInfo): ResourceName =>
  findConversion(resourceInfo)?.storageResource ?? resourceInfo.name

/** Returns the ResourceInfo of the version in which a resource is stored. */
export const getStorageResourceInfo = (profile: ApiProfile, resourceInfo: ResourceInfo): ResourceInfo =>
  findResourceByName(profile, getStorageResourceName(resourceInfo)) ?? resourceInfo

/**
 * Returns the request fields that address a resource version: the storage resource's name, plus `apiVersion` for a
 * non-storage version.
 */
export function toRequestResourceFields(
  profile: ApiProfile,
  resourceInfo: ResourceInfo,
): Pick<ApiRequest, 'resource' | 'apiVersion'> {
  const stored = getStorageResourceInfo(profile, resourceInfo)
  return stored === resourceInfo
    ? { resource: resourceInfo.name }
    : { resource: stored.name, apiVersion: resourceInfo.apiVersion }
}

/**
 * Returns the ResourceInfo of the version that a request uses.
 *
 * @param stored The storage version of the request's resource, or of its subresource if that has its own kind.
 */
export const getRequestedResourceInfo = (
  profile: ApiProfile,
  stored: ResourceInfo,
  { apiVersion }: ApiRequest,
): ResourceInfo =>
  apiVersion === undefined ? stored : (findResourceByKind(profile, apiVersion, stored.kind) ?? stored)

/** Converts an object sent by a client to the storage version. */
export function convertToStorageVersion(requested: ResourceInfo, stored: ResourceInfo, object: ApiObject): ApiObject {
  if (requested === stored) return object
  const { apiVersion } = stored
  return { ...(findConversion(requested)?.toStored(object) ?? object), apiVersion } as ApiObject
}

/**
 * Converts a stored object to the version that the client requested. Objects of another kind, such as Status, are
 * returned unchanged.
 */
export function convertToRequestedVersion(requested: VersionKind, object: ApiObject): ApiObject {
  const { apiVersion, kind } = requested
  if (object.apiVersion === apiVersion || object.kind !== kind) return object
  return { ...(findConversion(requested)?.toRequested(object) ?? object), apiVersion } as ApiObject
}
