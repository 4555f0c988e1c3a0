/** Computes the `Location` of a redirect. */
import type { RequestRedirect } from '../gateways/gateway-api.ts'
import { getPathMatch } from '../gateways/http-matches.ts'
import type { HttpRouteEntry } from '../gateways/http-routing.ts'
import type { RoutedRequest } from '../request.ts'
import { applyPathModifier } from './rewrites.ts'

export const formatSlashLocation = ({ protocol, host, path, query = '' }: RoutedRequest): string =>
  `${protocol.toLowerCase()}://${host}${path}/${query}`

/** Whatever an HTTPRoute's filter does not replace is taken from the request, except that the port is the listener's. */
export function formatLocation(request: RoutedRequest, entry: HttpRouteEntry, redirect: RequestRedirect): string {
  const scheme = redirect.scheme || request.protocol.toLowerCase()
  const usualPort = scheme === 'https' ? 443 : 80
  const arrivalPort = entry.controller.httpRouteRules.hasEntryPoints
    ? request.port
    : (entry.listenerPort ?? request.port)
  const port = redirect.port ?? (redirect.scheme ? usualPort : arrivalPort)
  const host = redirect.hostname || request.host
  const authority = port === usualPort ? host : `${host}:${port}`
  const path = applyPathModifier(request.path, getPathMatch(entry.match).value, redirect.path)
  return `${scheme}://${authority}${path}${request.query ?? ''}`
}
