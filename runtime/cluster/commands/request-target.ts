/**
 * Completes the API request that a test passes to `kubectl.request`, as a real client would. For example,
 * `{ verb: 'update', resource: 'deploy', body }` gets the full name of its resource, and takes the API version and the
 * object's name from `body`.
 */

import * as v from 'valibot'
import { SortedMap } from '#actor-model/base/sorted-map'
import { closedObject } from '#actor-model/options/schema'
import { UsageError } from '#actor-model/options/usage-error'
import { getStorageResourceName, toRequestResourceFields } from '#api/conversion/index'
import { type ApiProfile, findResourceByKind, type ResourceInfo } from '#api/schema/schema'
import { toServedObject } from '#machines/kubectl/printing'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import type { AdminRequest } from './command-effects.ts'

/** The `apiVersion` of a request for one of these may be that of its body, such as `policy/v1` for an Eviction. */
const SUBRESOURCES_WITH_OWN_KIND = new Set<AdminRequest['subresource']>(['binding', 'eviction', 'scale', 'token'])

/**
 * Returns the request with the fields that a real client puts into the URL: the resource, its version and the name.
 *
 * @throws {UsageError} When the API does not serve the resource, or not in the given `apiVersion`.
 */
export function resolveRequestTarget(reader: ObjectReader, request: AdminRequest): AdminRequest {
  const { profile } = reader
  const named = reader.resolve(request.resource)
  const body = request.body as Partial<ApiObject> | undefined
  // The body of a subresource, such as a Scale, has a version of its own.
  const isBodyOfResource = (body?.kind ?? named.kind) === named.kind
  const apiVersion = request.apiVersion ?? (isBodyOfResource ? body?.apiVersion : undefined)
  const version = apiVersion === undefined ? named : findVersion(profile, named, apiVersion)
  const { apiVersion: explicitVersion, ...target } = request
  if (version === undefined && explicitVersion !== undefined && !SUBRESOURCES_WITH_OWN_KIND.has(request.subresource))
    throw new UsageError(
      `kubectl.request: the API does not serve ${named.name} in the version ${apiVersion}; use for example ${named.apiVersion}`,
    )
  // A new object is posted to its collection, whereas an Eviction is posted to its pod.
  const isForCollection = request.verb === 'create' && request.subresource === undefined
  const name = request.name ?? (isForCollection ? undefined : body?.metadata?.name)
  // The API server rejects a body whose version it does not serve.
  return { ...target, ...toRequestResourceFields(profile, version ?? named), ...(name && { name }) }
}

/** A response inside the simulation holds the stored objects. This returns them in the version of the request. */
export function toRequestedVersion(reader: ObjectReader, request: AdminRequest, response: ApiResponse): ApiResponse {
  const { apiVersion, resource, subresource = 'status' } = request
  if (apiVersion === undefined || subresource !== 'status') return response
  const version = findVersion(reader.profile, reader.resolve(resource), apiVersion)
  if (version === undefined) return response
  const { object, list } = response
  const entries = list?.objects.entries().map(([key, item]) => [key, toServedObject(version, item)] as const)
  return {
    ...response,
    ...(object && { object: toServedObject(version, object) }),
    ...(list && { list: { ...list, objects: SortedMap.of(entries) } }),
  }
}

function findVersion(profile: ApiProfile, named: ResourceInfo, apiVersion: string): ResourceInfo | undefined {
  const found = findResourceByKind(profile, apiVersion, named.kind)
  return found && getStorageResourceName(found) === getStorageResourceName(named) ? found : undefined
}

const anyValue = v.optional(v.unknown())
const IN_OPTIONS = 'write it in options, as in { options: { labelSelector } }'

/** The fields of a script's request. The API server checks their values. */
export const requestSchema = closedObject(
  {
    verb: anyValue,
    resource: anyValue,
    apiVersion: anyValue,
    subresource: anyValue,
    namespace: anyValue,
    name: anyValue,
    body: anyValue,
    patchType: anyValue,
    options: anyValue,
    userAgent: anyValue,
    helmCommand: anyValue,
    isFromProgram: anyValue,
    wantsWarnings: anyValue,
    isFromWebhookHandler: anyValue,
    staleRevision: anyValue,
  } satisfies Record<Exclude<keyof ApiRequest, 'type' | 'user'>, unknown>,
  { labelSelector: IN_OPTIONS, fieldSelector: IN_OPTIONS, dryRun: IN_OPTIONS },
)
