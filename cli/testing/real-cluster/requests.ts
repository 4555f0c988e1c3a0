/** Translates the API requests of a test to HTTP, and the responses back. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiResponse, PatchType } from '#protocol/api'
import { type ApiObject, objectKey } from '#protocol/objects'
import type { AdminRequest } from '#runtime/cluster/commands/command-effects'
import type { ResourceReference } from '#runtime/cluster/real-connection/connection'
import { excludeHidden } from './names.ts'
import { isNamespaceResource, toCollectionPath } from './paths.ts'
import type { NamespaceNames, RestRequest, RestResponse } from './protocol.ts'
import { createGuardError, requireOwnNamespace } from './refusals.ts'
import { renameInComparison, renameInValue } from './rename.ts'

const METHODS = {
  get: 'GET',
  list: 'GET',
  create: 'POST',
  update: 'PUT',
  patch: 'PATCH',
  delete: 'DELETE',
  deletecollection: 'DELETE',
}
const PATCH_MEDIA_TYPES: Readonly<Record<PatchType, string>> = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
}
const STREAMING_SUBRESOURCES: readonly unknown[] = ['log', 'exec', 'attach', 'portforward', 'proxy']

export const describeRequest = ({ verb, resource, name, subresource }: AdminRequest): string =>
  `The request to ${verb} ${[resource, name, subresource].filter(Boolean).join('/')}`

/** @throws {RealClusterError} When the request is refused. */
export function toRestRequest(resource: ResourceReference, request: AdminRequest, names: NamespaceNames): RestRequest {
  const { namespace, alias } = names
  const { verb, subresource } = request
  if (verb === 'watch' || STREAMING_SUBRESOURCES.includes(subresource))
    throw createGuardError(describeRequest(request), 'only a kubectl command can read a stream')
  if (resource.namespaced) requireOwnNamespace(describeRequest(request), request.namespace, alias)
  const { dryRun, gracePeriodSeconds, propagationPolicy, preconditions, ...parameters } = request.options ?? {}
  const query = new URLSearchParams()
  for (const [key, value] of Object.entries(parameters)) if (value !== undefined) query.set(key, String(value))
  if (parameters.fieldSelector) query.set('fieldSelector', renameInComparison(parameters.fieldSelector, names))
  if (dryRun) query.set('dryRun', 'All')

  let path = toCollectionPath(resource, namespace, request.apiVersion)
  if (verb === 'list' || verb === 'deletecollection')
    query.set('labelSelector', excludeHidden(parameters.labelSelector))
  else if (verb !== 'create' || subresource !== undefined) {
    // Without a name, a deletion would be one of the whole collection.
    if (!request.name) throw createGuardError(describeRequest(request), 'it names no object')
    const isOwnNamespace = isNamespaceResource(resource) && request.name === alias
    path += `/${isOwnNamespace ? namespace : encodeURIComponent(request.name)}`
  }
  if (subresource !== undefined) path += `/${subresource}`

  const method = METHODS[verb]
  let body = renameInValue(request.body, names)
  // The server ignores the query's `dryRun` when a deletion has a body.
  if (method === 'DELETE')
    body = { gracePeriodSeconds, propagationPolicy, preconditions, ...(dryRun && { dryRun: ['All'] }) }
  const contentType = verb === 'patch' ? PATCH_MEDIA_TYPES[request.patchType ?? 'strategic'] : 'application/json'
  return { method, path: `${path}?${query}`, headers: { 'content-type': contentType }, body: JSON.stringify(body) }
}

export function toApiResponse({ code, body, warnings }: RestResponse): ApiResponse {
  const response = { type: 'api.response' as const, code, ...(warnings.length > 0 && { warnings }) }
  // A path that no handler serves is answered in plain text.
  if (!body.startsWith('{'))
    return {
      ...response,
      status: { kind: 'Status', apiVersion: 'v1', status: 'Failure', reason: '', code, message: body },
    }
  const value = JSON.parse(body)
  if (value.kind === 'Status') return { ...response, status: { reason: '', message: '', code, ...value } }
  if (!value.kind?.endsWith('List') || value.metadata.name !== undefined) return { ...response, object: value }
  const type = { apiVersion: value.apiVersion, kind: value.kind.slice(0, -'List'.length) }
  const items: ApiObject[] = value.items ?? []
  const objects = SortedMap.of(items.map((item) => [objectKey(item), { ...type, ...item }] as const))
  return { ...response, list: { ...value.metadata, view: `${type.kind}@${value.metadata.resourceVersion}`, objects } }
}
