/** The `pods/portforward` subresource: validates the upgrade and maps each forwarded HTTP request to an API request. */
import type { ApiRequest, Status } from '#protocol/api'
import { validateConnectRequest } from '../../pod-subresources/connect-validation.ts'
import type { PodProxyOptions } from '../../pod-subresources/proxy-location.ts'
import { newBadRequest } from '../../statuses.ts'
import type { WatchCache } from '../../watch-cache/watch-cache.ts'
import { parseRequestTarget } from '../request/url.ts'
import type { HttpRequest } from '../types.ts'

/** The WebSocket subprotocol that kubectl uses for port forwarding from v1.31 on. Earlier versions use plain SPDY. */
export const PORT_FORWARD_PROTOCOL = 'SPDY/3.1+portforward.k8s.io'

export const toPortForwardRequest = (
  request: ApiRequest,
  port: number,
  path: string,
  message?: PodProxyOptions['message'],
): ApiRequest => ({
  ...request,
  body: { port, path, message } satisfies PodProxyOptions,
})

/**
 * Returns an error Status if port forwarding cannot start. A closed port is detected only by the first forwarded
 * request.
 */
export function validatePortForward(
  cache: WatchCache,
  request: ApiRequest,
  { headers, path }: HttpRequest,
): Status | undefined {
  const error = validateConnectRequest(cache, toPortForwardRequest(request, 0, '/'))
  const offeredProtocols = (headers['sec-websocket-protocol'] ?? '').split(/,\s*/)
  if (error !== undefined || offeredProtocols.includes(PORT_FORWARD_PROTOCOL)) return error
  if (headers['upgrade']?.toLowerCase() !== 'websocket') return undefined
  const ports = getForwardedPorts(path)
  if (ports.length === 0) return newBadRequest('query parameter "port" is required')
  const invalid = ports.find((port) => !/^\d+$/.test(port) || Number(port) < 1 || Number(port) > 65_535)
  return invalid === undefined ? undefined : newBadRequest(`unable to parse ${JSON.stringify(invalid)} as a port`)
}

/** Returns the `ports` in a request's query. SPDY clients name a port on each stream instead. */
export const getForwardedPorts = (target: string): readonly string[] =>
  parseRequestTarget(target)
    .query.getAll('ports')
    .flatMap((list) => list.split(','))
