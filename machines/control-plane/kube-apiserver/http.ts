/**
 * Translates between HTTP and API requests, without I/O. The owner of the socket calls `routeHttpRequest`, sends the
 * resulting API request to the cluster, and writes what `toHttpResponse` or `encodeWatchFrames` returns.
 * Upstream: apiserver/pkg/endpoints (request info, negotiation, handlers) and pkg/server/routes.
 */

import { mapValues } from '#actor-model/base/collections'
import { SIMULATION_SIGNING_KEY } from '#api/authentication/service-account-token'
import { toRequestResourceFields } from '#api/conversion/index'
import { API_SERVICE_RESOURCE, listUnavailableGroupVersions } from '#api/meta/api-service'
import type { ApiProfile } from '#api/schema/schema'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiRequest, ApiRouteRequest, ApiRouteResponse, Status, Subresource, UserInfo } from '#protocol/api'
import { VERBS_BY_METHOD } from '#protocol/http-verbs'
import { authorize, authorizeExternalRequest, authorizePodStream, newForbiddenPath } from './auth/authorization.ts'
import type { TokenVerifier } from './auth/token-authenticator.ts'
import { ANONYMOUS_USER, authenticateHttpRequest } from './http/authentication.ts'
import { serveApiDiscovery } from './http/discovery.ts'
import { routeHealthCheck } from './http/health.ts'
import { resolveImpersonation } from './http/impersonation.ts'
import { serveOpenApi } from './http/openapi/index.ts'
import { routePodSubresource } from './http/pods/routing.ts'
import { parseRequestBody } from './http/request/body.ts'
import { applyFieldValidation, getValidatedBodyInfo, HTTP_WRITE_METHODS } from './http/request/field-validation.ts'
import { isBuiltInApiGroup, parseApiPath, type ResourcePath } from './http/request/path.ts'
import { parseQueryBoolean, parseQueryOptions, withDeleteOptions } from './http/request/query.ts'
import { decodeTypedRequestBody } from './http/request/typed-body.ts'
import { parseRequestTarget, rejectInvalidName, rejectMalformedUrl } from './http/request/url.ts'
import { validateRequestOptions } from './http/request/validate-options.ts'
import {
  createNotAcceptableStatus,
  createUnsupportedFormatStatus,
  createUnsupportedWatchFormatStatus,
} from './http/response/errors.ts'
import {
  createTextResponse,
  getDeprecationWarnings,
  SERVICE_UNAVAILABLE_RESPONSE,
  statusToHttpResponse,
  withWarnings,
} from './http/response/index.ts'
import { negotiateMediaType, negotiateResponseFormat } from './http/response/negotiation.ts'
import type { HttpRequest, HttpResponse, HttpRoutingResult, ResponseFormat } from './http/types.ts'
import { authorizeUnknownResource } from './http/unknown-resources.ts'
import { serveVersionInfo } from './http/version.ts'
import { listFieldReleaseHints, listKindReleaseHints } from './http/version-hints.ts'
import { findUnmodelledPath } from './request-assumptions.ts'
import { newMethodNotAllowed, newResourceNotFound } from './statuses.ts'
import { getResourceCache } from './watch-cache/watch-cache.ts'

export { formatPodLog, type PodLogOptions } from '#api/printers/pod-log'
export { ANONYMOUS_USER } from './http/authentication.ts'
export { decodeExecStdin, encodeExecOutput } from './http/pods/exec.ts'
export { createPodLogResponse, isLogContainerRunning } from './http/pods/log.ts'
export { getForwardedPorts, PORT_FORWARD_PROTOCOL, toPortForwardRequest } from './http/pods/port-forward.ts'
export { statusToHttpResponse, toHttpResponse } from './http/response/index.ts'
export { encodeWatchFrames, getWatchHeaders } from './http/response/watch-frames.ts'
export type { HttpRequest, HttpResponse, HttpRoutingResult, RoutedApiRequest } from './http/types.ts'

/** The API server state that is needed to route an HTTP request. */
export interface HttpRoutingContext extends TokenVerifier {
  readonly profile: ApiProfile
}

/**
 * Authenticates, authorizes and decodes an HTTP request into an immediate response or an API request.
 *
 * @param certificateUser The user named by the client certificate, or `ANONYMOUS_USER` without one.
 */
export function routeHttpRequest(
  server: HttpRoutingContext,
  request: HttpRequest,
  certificateUser: UserInfo,
): HttpRoutingResult {
  const { profile, cache } = server
  const { path, query } = parseRequestTarget(request.path)
  const malformed = rejectMalformedUrl(path, query)
  if (malformed !== undefined) return respondWith(malformed)
  const authenticatedUser = authenticateHttpRequest(request.headers, certificateUser, server)
  if ('code' in authenticatedUser) return rejectWith(authenticatedUser)
  const user = resolveImpersonation(cache, request, authenticatedUser)
  if ('headers' in user) return respondWith(user)
  if ('code' in user) return rejectWith(user)
  const resourcePath = parseApiPath(profile, path)
  if (typeof resourcePath === 'object') {
    const route = routeResourceRequest(server, request, resourcePath, query, user)
    return route.actionType === 'respond'
      ? respondWith(withWarnings(route.response, getDeprecationWarnings(resourcePath.resourceInfo)))
      : route
  }
  const forbiddenStatus =
    resourcePath === 'nonResourceUrl' ? undefined : authorizeUnknownResource(cache, user, request.method, path)
  if (forbiddenStatus !== undefined) return rejectWith(forbiddenStatus)
  if (resourcePath === 'noSuchResource')
    return respondWith(withWarnings(statusToHttpResponse(newResourceNotFound()), listKindReleaseHints(profile, path)))
  if (!authorize(cache, user, { verb: request.method.toLowerCase(), path }).allowed)
    return rejectWith(newForbiddenPath(user, request.method, path))
  if (isOfUnavailableApiService(server, path)) return respondWith(SERVICE_UNAVAILABLE_RESPONSE)
  return routeNonResourceRequest(profile, request, path, query, resourcePath === 'noSuchGroup')
}

export interface HttpRouted extends ApiRouteResponse {
  readonly route: HttpRoutingResult
}

/** Routes a request from a pod, which has no client certificate and presents a token that the simulation has signed. */
export function routeInClusterRequest(
  server: Omit<HttpRoutingContext, 'tokenKey'>,
  { method, path, headers = {}, body = '' }: ApiRouteRequest,
): HttpRouted {
  const request = {
    method,
    path,
    headers: mapValues(headers, (value) => String(value)),
    body: new TextEncoder().encode(body),
  }
  const route = routeHttpRequest({ ...server, tokenKey: SIMULATION_SIGNING_KEY }, request, ANONYMOUS_USER)
  return { type: 'api.routed', view: `${method} ${path}: ${route.actionType}`, route }
}

const respondWith = (response: HttpResponse): HttpRoutingResult => ({ actionType: 'respond', response })
const rejectWith = (status: Status, format?: Partial<ResponseFormat>): HttpRoutingResult =>
  respondWith(statusToHttpResponse(status, format))

/** Routes the non-resource URLs: health checks, discovery, OpenAPI and /version. */
function routeNonResourceRequest(
  profile: ApiProfile,
  { method, headers }: HttpRequest,
  path: string,
  query: URLSearchParams,
  noSuchGroup: boolean,
): HttpRoutingResult {
  const accept = headers['accept'] ?? ''
  const healthRoute = routeHealthCheck(path, query)
  if (healthRoute !== undefined) return healthRoute
  const document = noSuchGroup
    ? undefined
    : (serveApiDiscovery(profile, path, { accept, serverAddress: headers['host'] ?? headers[':authority'] ?? '' }) ??
      serveOpenApi(profile, path, accept) ??
      serveVersionInfo(path, profile))
  if (document !== undefined) return method === 'GET' ? respondWith(document) : rejectWith(newMethodNotAllowed())
  if (isBuiltInGroupPath(profile, path)) return rejectWith(newResourceNotFound())
  if (findUnmodelledPath(path) !== undefined)
    return {
      actionType: 'respond',
      response: withWarnings(PAGE_NOT_FOUND, [`${path} is not simulated`]),
      unmodelledPath: path,
    }
  return respondWith(withWarnings(PAGE_NOT_FOUND, listKindReleaseHints(profile, path)))
}

const PAGE_NOT_FOUND = createTextResponse(404, '404 page not found\n')

function isOfUnavailableApiService({ cache, profile }: HttpRoutingContext, path: string): boolean {
  if (isBuiltInGroupPath(profile, path)) return false
  const unavailable = listUnavailableGroupVersions(getResourceCache(cache, API_SERVICE_RESOURCE).objects.values())
  return unavailable.some((groupVersion) => `${path}/`.startsWith(`/apis/${groupVersion}/`))
}

/**
 * An unknown version of a built-in API group gets a NotFound Status, whereas an unknown group gets a plain-text 404.
 */
function isBuiltInGroupPath(profile: ApiProfile, path: string): boolean {
  const [root, group = '', version] = path.split('/').slice(1)
  if (root === 'api') return group !== ''
  return root === 'apis' && version !== undefined && isBuiltInApiGroup(profile, group)
}

function routeResourceRequest(
  { profile, cache }: HttpRoutingContext,
  request: HttpRequest,
  resourcePath: ResourcePath,
  query: URLSearchParams,
  user: UserInfo,
): HttpRoutingResult {
  const { resourceInfo, namespace, name, subresource } = resourcePath
  const verb = resolveVerb(request.method, resourcePath, query)
  const format = negotiateResponseFormat(request.headers, query, {
    isWatch: verb === 'watch',
    hasProtobuf: resourceInfo.custom !== true && resourceInfo.servedBy === undefined,
  })
  if (negotiateMediaType(request.headers['accept'] ?? '') === undefined)
    return rejectWith(resourceInfo.custom === true ? createUnsupportedFormatStatus() : createNotAcceptableStatus())
  if ('code' in format) return rejectWith(format)
  if (verb === 'watch' && format.media === 'application/yaml')
    return rejectWith(createUnsupportedWatchFormatStatus(), format)
  if (verb === undefined) return rejectWith(newMethodNotAllowed(), format)
  const queryOptions = parseQueryOptions(query)
  const baseRequest = {
    type: 'api.request' as const,
    user,
    verb,
    ...toRequestResourceFields(profile, resourceInfo),
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined || verb === 'watch' ? {} : { name }),
    ...(subresource === undefined ? {} : { subresource: subresource as Subresource }),
    options: verb === 'watch' && name !== undefined ? withNameSelector(queryOptions, name) : queryOptions,
  }
  const forbidden =
    authorizeExternalRequest(cache, baseRequest) ?? authorizePodStream(cache, baseRequest, profile.features)
  if (forbidden !== undefined) return rejectWith(forbidden, format)
  // The body and the query of a proxied request are the pod's to read.
  const proxyRoute =
    subresource === 'proxy'
      ? (rejectInvalidName(baseRequest.name) ??
        routePodSubresource(cache, baseRequest, request, resourcePath.proxyPath))
      : undefined
  if (proxyRoute !== undefined)
    return 'code' in proxyRoute ? rejectWith(proxyRoute, format) : { ...proxyRoute, resourceInfo, format, warnings: [] }
  const parsed = parseRequestBody(request, profile, resourceInfo, subresource)
  const decodedBody = 'code' in parsed ? parsed : decodeTypedRequestBody(profile, request.method, resourcePath, parsed)
  if ('code' in decodedBody) return rejectWith(decodedBody, format)
  const optionsError =
    validateRequestOptions({ ...resourcePath, method: request.method, query, ...decodedBody }) ??
    rejectInvalidName(baseRequest.name)
  if (optionsError !== undefined) return rejectWith(optionsError, format)
  const bodyInfo = getValidatedBodyInfo(profile, resourcePath)
  const warnings =
    bodyInfo === undefined
      ? []
      : applyFieldValidation(query.get('fieldValidation') ?? '', bodyInfo, { method: request.method, ...parsed })
  if ('code' in warnings)
    return respondWith(
      withWarnings(statusToHttpResponse(warnings, format), listFieldReleaseHints(resourceInfo, decodedBody.body)),
    )
  const isDeletion = request.method === 'DELETE'
  const isWrite = HTTP_WRITE_METHODS.includes(request.method)
  const requestOptions = isWrite
    ? { fieldManager: prefixFromUserAgent(request.headers), ...queryOptions }
    : baseRequest.options
  const apiRequest: ApiRequest = {
    ...baseRequest,
    ...(isDeletion || decodedBody.body === undefined ? {} : { body: decodedBody.body }),
    ...(decodedBody.patchType === undefined ? {} : { patchType: decodedBody.patchType }),
    ...(isWrite || isDeletion ? { wantsWarnings: true as const } : {}),
    options: isDeletion ? withDeleteOptions(requestOptions, decodedBody.body) : requestOptions,
  }
  const podRoute = routePodSubresource(cache, apiRequest, request)
  if (podRoute !== undefined)
    return 'code' in podRoute ? rejectWith(podRoute, format) : { ...podRoute, resourceInfo, format, warnings }
  return { actionType: verb === 'watch' ? 'watch' : 'call', request: apiRequest, resourceInfo, format, warnings }
}

/** Derives the default field manager from the program name in the User-Agent header. */
const prefixFromUserAgent = (headers: HttpRequest['headers']): string =>
  (headers['user-agent'] ?? '')
    .split('/')[0]
    ?.replace(/\P{ASCII}|\p{C}/gu, '')
    .slice(0, 128) || 'unknown'

/** Restricts a watch to one object with a `metadata.name` field selector. */
const withNameSelector = (
  options: NonNullable<ApiRequest['options']>,
  name: string,
): NonNullable<ApiRequest['options']> => ({
  ...options,
  fieldSelector: [
    ...(options.fieldSelector === undefined ? [] : [options.fieldSelector]),
    `metadata.name=${name}`,
  ].join(','),
})

/** Maps an HTTP method to an API verb. Returns undefined if the path does not allow it, such as PUT on a collection. */
function resolveVerb(
  method: string,
  { resourceInfo, namespace, name, subresource, isWatchPath }: ResourcePath,
  query: URLSearchParams,
) {
  const verbs = method === 'HEAD' ? undefined : getOwnProperty(VERBS_BY_METHOD, method)
  if (verbs === undefined) return undefined
  if (name === undefined) {
    if (method === 'PUT' || method === 'PATCH') return undefined
    const isAllNamespaces = resourceInfo.namespaced && namespace === undefined
    if (isAllNamespaces && (method === 'POST' || method === 'DELETE')) return undefined
  } else if (method === 'POST' && subresource === undefined) return undefined
  const isWatchRequested =
    isWatchPath || (name === undefined && query.has('watch') && parseQueryBoolean(query.get('watch') ?? ''))
  if (method === 'GET' && isWatchRequested && subresource === undefined) return 'watch'
  return verbs[name === undefined ? 1 : 0]
}
