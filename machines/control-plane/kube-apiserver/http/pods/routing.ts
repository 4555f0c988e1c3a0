/** Routes the subresources that reach into a Pod: log, exec, attach, portforward and proxy. */

import type { ApiRequest, Status } from '#protocol/api'
import { omitHopByHopHeaders, type ProxiedMessage } from '#protocol/network'
import { resolveExecLocation } from '../../pod-subresources/exec-location.ts'
import type { PodProxyOptions } from '../../pod-subresources/proxy-location.ts'
import type { WatchCache } from '../../watch-cache/watch-cache.ts'
import { parseRequestTarget } from '../request/url.ts'
import type { HttpRequest, RoutedApiRequest } from '../types.ts'
import { parsePodExecOptions } from './exec.ts'
import { parsePodLogOptions } from './log.ts'
import { validatePortForward } from './port-forward.ts'

type PodRoute = Pick<RoutedApiRequest, 'actionType' | 'request'>

/** The API server removes the client's credentials once it has authenticated the request. */
function toProxiedMessage({ method, headers, body }: HttpRequest): ProxiedMessage {
  const entries = Object.entries(headers).filter(([name]) => !/^(?:authorization$|impersonate-)/.test(name))
  const text = body?.length ? new TextDecoder().decode(body) : undefined
  return { method, headers: omitHopByHopHeaders(Object.fromEntries(entries)), body: text }
}

/**
 * @param proxyPath The part of the path after `/proxy`.
 * @returns The route, an error Status, or undefined for any other subresource.
 */
export function routePodSubresource(
  cache: WatchCache,
  apiRequest: ApiRequest,
  request: HttpRequest,
  proxyPath = '/',
): PodRoute | Status | undefined {
  const { subresource, verb } = apiRequest
  const [, search = ''] = request.path.split('?', 2)
  const query = parseRequestTarget(request.path).query
  switch (subresource) {
    case 'log':
      return verb === 'get'
        ? { actionType: 'log', request: { ...apiRequest, body: parsePodLogOptions(query) } }
        : undefined
    case 'exec':
    case 'attach': {
      const body = parsePodExecOptions(request, query)
      // These connections are accepted before the first API request, so a rejection must be found here.
      const location =
        subresource === 'attach' || body.stdin ? resolveExecLocation(cache, { ...apiRequest, body }) : undefined
      if (location !== undefined && 'code' in location && location.code < 500) return location
      return { actionType: body.isUpgrade ? subresource : 'call', request: { ...apiRequest, body } }
    }
    case 'proxy': {
      const body: PodProxyOptions = {
        path: `${proxyPath}${search === '' ? '' : `?${search}`}`,
        message: toProxiedMessage(request),
      }
      return { actionType: 'call', request: { ...apiRequest, body } }
    }
    case 'portforward':
      return validatePortForward(cache, apiRequest, request) ?? { actionType: 'forward', request: apiRequest }
    default:
      return undefined
  }
}
