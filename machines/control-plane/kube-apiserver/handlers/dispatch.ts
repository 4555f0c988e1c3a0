/** Decides whether a request is rejected, served from the watch cache, or delegated to a handler actor. */

import { type Address, type CallId, type Effect, endStream, pushToStream, respond } from '#actor-model/contract'
import { omitNestedFields } from '#api/schema/omit-fields'
import type { ResourceInfo } from '#api/schema/schema'
import { getSubresourceReleaseHint } from '#api/versions/other-releases'
import type { ApiRequest, ApiResponse, Status, WatchFailed } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { isAuthenticated, isRequestAuthorized, newAuthorizationFailure } from '../auth/authorization.ts'
import { handleReviewRequest, isReviewResource } from '../auth/reviews.ts'
import { isConnectRequest, validateConnectRequest } from '../pod-subresources/connect-validation.ts'
import { findRequestedResource, type ServedApi } from '../served-resources.ts'
import {
  newBadRequest,
  newCrdTerminatingError,
  newMethodNotAllowed,
  newMethodNotSupported,
  newNotFound,
  newResourceNotFound,
  newUnauthorized,
  toErrorResponse,
} from '../statuses.ts'
import { isPaginatedList, validateContinueOption } from '../storage/pagination.ts'
import { getFromWatchCache, listFromWatchCache, parseRequestedRevision } from '../watch-cache/reads.ts'
import {
  isSelectionPredicate,
  MATCH_ALL_PREDICATE,
  parseSelectionPredicate,
} from '../watch-cache/selection-predicate.ts'
import type { WatchCache } from '../watch-cache/watch-cache.ts'
import { validateListOptions } from './list-options.ts'
import { buildSuccessResponse } from './responses.ts'

/**
 * Checks authentication, authorization, the verb and the options. Returns the error Status, or undefined if the request
 * can be served.
 */
export function checkApiRequest(cache: WatchCache, servedApi: ServedApi, request: ApiRequest): Status | undefined {
  const { verb, user } = request
  const resourceInfo = findRequestedResource(servedApi, request)
  if (!isAuthenticated(user)) return newUnauthorized()
  if (!isRequestAuthorized(cache, request)) return newAuthorizationFailure(cache, request)
  if (resourceInfo === undefined) return newResourceNotFound()
  const verbError = validateVerb(resourceInfo, request)
  if (verbError !== undefined) return verbError
  if (resourceInfo.terminating === true && verb === 'create') return newCrdTerminatingError(resourceInfo)
  if (isConnectRequest(request)) return validateConnectRequest(cache, request)
  if (!COLLECTION_VERBS.has(verb)) return verb === 'get' ? validateResourceVersion(request) : undefined
  const selection = parseSelectionPredicate(request, resourceInfo)
  return isSelectionPredicate(selection)
    ? (validateListOptions(request) ?? validateContinueOption(request) ?? validateResourceVersion(request))
    : selection
}
const COLLECTION_VERBS: ReadonlySet<string> = new Set(['list', 'watch', 'deletecollection'])

/** Rewrites the legacy `POST bindings` as `POST pods/<name>/binding`. */
export function normalizeBindingRequest(request: ApiRequest): ApiRequest {
  if (request.resource !== 'bindings') return request
  // Unlike the subresource, this endpoint discards the UID, as any creation does.
  const body = omitNestedFields((request.body ?? {}) as Partial<ApiObject>, 'metadata', 'uid')
  return { ...request, body, resource: 'pods', subresource: 'binding', name: body.metadata?.name ?? '' }
}

const validateResourceVersion = (request: ApiRequest): Status | undefined => {
  const revision = parseRequestedRevision(request)
  if (typeof revision !== 'object') return undefined
  // Upstream's etcd store wraps the error; its watch cache does not.
  const isFromStore = isPaginatedList(request) && request.options?.resourceVersionMatch !== 'NotOlderThan'
  return isFromStore ? newBadRequest(`invalid resource version: ${revision.message}`) : revision
}

function validateVerb(
  resourceInfo: ResourceInfo,
  { verb, subresource, name: objectName = '' }: ApiRequest,
): Status | undefined {
  const hasObjectPath = resourceInfo.verbs.includes('get')
  if (subresource === undefined && !hasObjectPath && !COLLECTION_VERBS.has(verb) && verb !== 'create')
    return newResourceNotFound()
  if (subresource === undefined) return resourceInfo.verbs.includes(verb) ? undefined : newMethodNotAllowed()
  const subresourceInfo = resourceInfo.subresourceInfos.find(({ name }) => name === subresource)
  const isCustom = resourceInfo.custom === true
  if (subresourceInfo === undefined) {
    if (isCustom) return newNotFound(resourceInfo.name, objectName)
    const releaseHint = getSubresourceReleaseHint(resourceInfo.features, resourceInfo.name, subresource)
    return { ...newResourceNotFound(), ...(releaseHint && { releaseHint }) }
  }
  if (!subresourceInfo.verbs.includes(verb))
    return isCustom ? newMethodNotSupported(resourceInfo.name, verb) : newMethodNotAllowed()
  return SERVED_SUBRESOURCES.has(subresource) || isConnectRequest({ subresource }) ? undefined : newResourceNotFound()
}
const SERVED_SUBRESOURCES: ReadonlySet<string> = new Set([
  'status',
  'scale',
  'binding',
  'eviction',
  'finalize',
  'approval',
  'ephemeralcontainers',
  'resize',
  'log',
  'token',
])

/** The server state needed to dispatch a request. */
interface DispatchState {
  readonly cache: WatchCache
  readonly servedApi: ServedApi
}
export const isRequestRejected = ({ cache, servedApi }: DispatchState, request: ApiRequest): boolean =>
  checkApiRequest(cache, servedApi, request) !== undefined

export function rejectInvalidRequest(
  server: DispatchState,
  request: ApiRequest,
  from: Address,
  callId: number,
): readonly Effect[] {
  const status = checkApiRequest(server.cache, server.servedApi, request) as Status
  return rejectRequest(request, from, callId, status)
}

/** Rejects a watch with an ERROR event and the end of its stream, and any other request with an error response. */
export function rejectRequest(
  { verb }: ApiRequest,
  from: Address,
  callId: CallId<ApiResponse | WatchFailed>,
  status: Status,
): readonly Effect[] {
  return verb === 'watch'
    ? [pushToStream(callId, { type: 'watch.failed', status }), endStream(callId)]
    : [respond(from, callId, toErrorResponse(status))]
}

/** A resourceVersion of 0 accepts any cache state; any other requires a cache that is at least that recent. */
export function canServeFromCache(cache: WatchCache, request: ApiRequest): boolean {
  if (request.verb === 'create') return isReviewResource(request.resource)
  if ((request.verb !== 'get' && request.verb !== 'list') || isPaginatedList(request)) return false
  const revision = parseRequestedRevision(request)
  return typeof revision === 'number' && revision <= cache.revision
}

/** @param at The server's clock, in milliseconds. */
export function serveFromCache({ cache, servedApi }: DispatchState, request: ApiRequest, at: number): ApiResponse {
  if (request.verb === 'create') return handleReviewRequest(cache, servedApi, request, at)
  if (request.verb === 'get') {
    const response = getFromWatchCache(cache, request)
    return response.object === undefined ? response : buildSuccessResponse(request, response.object, false, servedApi)
  }
  const resourceInfo = findRequestedResource(servedApi, request)
  const selection = resourceInfo === undefined ? MATCH_ALL_PREDICATE : parseSelectionPredicate(request, resourceInfo)
  return listFromWatchCache(cache, request.resource, isSelectionPredicate(selection) ? selection : MATCH_ALL_PREDICATE)
}
