/** Says why neither an Ingress nor an HTTPRoute takes a request. */
import type { InformerCaches } from '#protocol/cache'
import { objectKey } from '#protocol/objects'
import { recognizeGatewayController } from '../controllers/recognition.ts'
import {
  createCacheLister,
  findGateway,
  GATEWAYS,
  HTTP_ROUTES,
  type HttpRoute,
  type HttpRouteMatch,
  type Listener,
  listItems,
  listMissingListenerSets,
  listRouteHostnames,
  matchesHostname,
  type ResolvedParent,
  resolveParents,
} from '../gateways/gateway-api.ts'
import { getPathMatch, isSupportedMatch, listMatches, listRules, matchesRequest } from '../gateways/http-matches.ts'
import { findRedirect } from '../gateways/http-routing.ts'
import { isGatewayOrClassDeleted } from '../gateways/known-gateways.ts'
import { getArrivalProtocol, listMergedListeners, selectListeners } from '../gateways/listeners.ts'
import type { IngressRoute } from '../ingresses/ingress-route.ts'
import { isUnsupportedRegex } from '../ingresses/paths.ts'
import { listIngresses, listRoutesOfHost } from '../ingresses/routing.ts'
import type { RoutedRequest } from '../request.ts'

const MAX_LISTED = 5
const UNSUPPORTED = '(which is not simulated)'

function formatList(items: readonly string[], separator = ', '): string {
  const distinct = [...new Set(items)]
  const listed = distinct.slice(0, MAX_LISTED).join(separator) || 'none'
  return distinct.length > MAX_LISTED ? `${listed} and ${distinct.length - MAX_LISTED} more` : listed
}

function formatListener({ name, protocol, port, hostname }: Listener): string {
  return `${name} (${protocol} ${hostname ?? '*'}:${port})`
}

function formatMatch(match: HttpRouteMatch): string {
  const { type, value } = getPathMatch(match)
  const parts = [type, value]
  if (match.method !== undefined) parts.push(`for ${match.method}`)
  // The values may be secret.
  for (const { name } of listItems(match.headers)) parts.push(`with a certain header ${name}`)
  for (const { name } of listItems(match.queryParams)) parts.push(`with a certain query parameter ${name}`)
  if (!isSupportedMatch(match)) parts.push(UNSUPPORTED)
  return parts.join(' ')
}

function explainParent(caches: InformerCaches, route: string, parent: ResolvedParent, request: RoutedRequest): string {
  const name = `Gateway ${parent.gateway}`
  const gateway = findGateway(caches, parent.gateway)
  if (isGatewayOrClassDeleted(caches, parent.gateway)) {
    if (gateway === undefined) return `${name}, the parent of ${route}, was deleted`
    return `GatewayClass ${gateway.spec?.gatewayClassName} of ${name} was deleted`
  }
  if (parent.status === 'missing') return `${route} only redirects HTTP to HTTPS`
  const listeners = listMergedListeners(createCacheLister(caches), parent.gateway)
  const existing = `its listeners are ${formatList(listeners.map(formatListener))}`
  if (parent.status === 'refused')
    return `${name} refuses ${route} (${parent.reason}): it ${parent.message}; ${existing}`
  const controller = recognizeGatewayController(createCacheLister(caches), parent.gateway)
  const selected = selectListeners(listeners, request, controller).map(formatListener)
  if (selected.length === 0)
    return `${name} has no ${getArrivalProtocol(listeners, request)} listener for ${request.host}; ${existing}`
  const attached = formatList(parent.listeners.map(formatListener))
  return `the request arrives at the listener ${formatList(selected)} of ${name}, but ${route} is attached only to ${attached}`
}

/** Explains a route that has a rule for the request, and so must lack a listener for it. */
function explainDetachedRoute(caches: InformerCaches, route: HttpRoute, request: RoutedRequest): string[] {
  const name = `HTTPRoute ${objectKey(route)}`
  const parents = resolveParents(createCacheLister(caches), route)
  if (parents.length === 0)
    return [
      `${name} names no Gateway in its parentRefs${listMissingListenerSets(createCacheLister(caches), route)
        .map(({ key }) => `, and ListenerSet ${key} was deleted`)
        .join('')}`,
    ]
  return parents.map((parent) => explainParent(caches, name, parent, request))
}

const formatIngressPath = ({ pathType, path, matcher }: IngressRoute): string =>
  isUnsupportedRegex(matcher) ? `${pathType} ${path} ${UNSUPPORTED}` : `${pathType} ${path}`

function explainUnknownHost(caches: InformerCaches, routes: readonly HttpRoute[], host: string): string {
  const list = createCacheLister(caches)
  const ingresses = listIngresses(caches)
  if (ingresses.length + routes.length === 0) {
    const gateways = list(GATEWAYS).map(objectKey)
    if (gateways.length > 0) return `no HTTPRoute is attached to Gateway ${formatList(gateways)}`
    return 'the cluster has neither an Ingress nor an HTTPRoute'
  }
  const kinds = []
  if (routes.length + list(GATEWAYS).length > 0) kinds.push('HTTPRoute')
  if (ingresses.length > 0) kinds.push('Ingress')
  const rules = ingresses.flatMap(({ spec }) => spec?.rules ?? []).filter(({ http }) => http !== undefined)
  const hosts = [...routes.flatMap(listRouteHostnames), ...rules.flatMap((rule) => rule.host ?? [])]
  return `no ${kinds.join(' or ')} has a rule for the host ${host}; there are rules for ${formatList(hosts)}`
}

const redirectsToHttps = (route: HttpRoute): boolean =>
  listRules(route).every((rule) => findRedirect(rule)?.requestRedirect?.scheme === 'https')

function listReasons(caches: InformerCaches, routes: readonly HttpRoute[], request: RoutedRequest): string[] {
  const { host, method, path } = request
  const reasons: string[] = []
  const otherPaths = listRoutesOfHost(caches, host).map(formatIngressPath)
  const otherHosts: string[] = []
  let isHostNamed = false
  for (const route of routes) {
    const hostname = listRouteHostnames(route).find((each) => matchesHostname(each, host))
    const matches = listRules(route).flatMap(listMatches)
    if (hostname) isHostNamed = true
    if (hostname === undefined) otherHosts.push(...listRouteHostnames(route))
    else if (matches.some((match) => matchesRequest(match, request)))
      reasons.push(...explainDetachedRoute(caches, route, request))
    else otherPaths.push(...matches.map(formatMatch))
  }
  // The routes for other paths are not named, because they may have nothing to do with the request.
  if (otherPaths.length > 0)
    reasons.push(`${method} ${path} matches none of the rules for this host: ${formatList(otherPaths)}`)
  // A route for every host must not hide a misspelt host name in another route.
  if (reasons.length > 0 && !isHostNamed && otherHosts.length > 0)
    reasons.push(`the other HTTPRoutes are for the hosts ${formatList(otherHosts)}`)
  return reasons
}

function explainRoutes(caches: InformerCaches, request: RoutedRequest): string {
  const all = createCacheLister(caches)(HTTP_ROUTES)
  // A redirect to HTTPS is not meant for HTTPS requests, so it is named only if there is no other route.
  const intended = all.filter((route) => request.protocol === 'HTTP' || !redirectsToHttps(route))
  const routes = intended.length > 0 ? intended : all
  const reasons = listReasons(caches, routes, request)
  if (reasons.length > 0) return formatList(reasons, '; ')
  const reason = explainUnknownHost(caches, routes, request.host)
  return routes.length < all.length ? `${reason} (not counting redirects to HTTPS)` : reason
}

export const explainUnroutedRequest = (caches: InformerCaches, request: RoutedRequest): string =>
  `no route takes ${request.host}${request.path}: ${explainRoutes(caches, request)}`
