/** Matches requests to the rules of HTTPRoutes. All Gateways share the address of the one proxy. */

import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import { objectKey, type Service } from '#protocol/objects'
import { type Backend, describeMissingPort, findBackendService, resolveEndpoints, type Upstream } from '../backends.ts'
import { adaptBackend } from '../controllers/index.ts'
import { describeController, describeRuleFields } from '../controllers/messages.ts'
import { recognizeGatewayController } from '../controllers/recognition.ts'
import { applyHttpRouteRetries } from '../controllers/retries.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import { getCreationTime } from '../ingresses/order.ts'
import { memoizeByRoute } from '../memoize-by-route.ts'
import type { RoutedRequest } from '../request.ts'
import {
  type BackendRef,
  createCacheLister,
  findGateway,
  getListenerHostname,
  HTTP_ROUTES,
  type HttpRoute,
  type HttpRouteMatch,
  type HttpRouteRule,
  type Listener,
  listItems,
  listMissingListenerSets,
  listRouteHostnames,
  matchesHostname,
  type ParentRef,
  type PathModifier,
  type RequestRedirect,
  type ResolvedParent,
  resolveBackend,
  resolveParents,
} from './gateway-api.ts'
import {
  listHttpRouteServiceKeys,
  listMatches,
  listRules,
  matchesRequest,
  rankMatch,
  unanchorRegexes,
} from './http-matches.ts'
import { hasListenerSetExisted, isGatewayOrClassDeleted } from './known-gateways.ts'
import { findMoreSpecificListener, listMergedListeners, rankHostname, selectListeners } from './listeners.ts'
import { applyRuleTimeouts } from './timeouts.ts'

interface WeightedBackend extends Backend {
  readonly weight: number
}

/** One match of a rule, for one of the route's host names and one of its parents. */
interface RuleMatch {
  readonly route: HttpRoute
  readonly parent: ResolvedParent
  readonly controller: RouteController
  /** Says which controller the route was taken for. */
  readonly classAssumption: SimulationGapOccurrence
  /** Empty for any host. */
  readonly host: string
  readonly match: HttpRouteMatch
  /** Names the route and the rule. */
  readonly description: string
  readonly backends: readonly WeightedBackend[]
  readonly redirect: RequestRedirect | undefined
  readonly rewrite: PathModifier | undefined
}

/** A listener through which a request reaches a route. */
interface Arrival {
  readonly hostname: string
  readonly matchesProtocol: boolean
  readonly matchesPort: boolean
  /** Undefined if the listener is unknown, or if something in front of it has terminated TLS. */
  readonly listenerPort?: number | undefined
  readonly assumptions: readonly SimulationGapOccurrence[]
}

/** The rule that takes a request. Its `host` is narrowed to that of the listener. */
export interface HttpRouteEntry extends RuleMatch, Pick<Arrival, 'assumptions' | 'listenerPort'> {
  /** The criteria of precedence. At the first that differs, the higher number wins. */
  readonly rank: readonly number[]
}

export const findRedirect = ({ filters }: HttpRouteRule) =>
  listItems(filters).find(({ type }) => type === 'RequestRedirect')

function refuseExternalName(route: HttpRoute, service: Service, controller: RouteController): Upstream {
  const reason = `Service ${objectKey(service)} has the type ExternalName, which ${controller.name} does not serve`
  const fix = 'name a Service that has endpoints'
  const object = formatObjectId('HTTPRoute', route.metadata)
  const routeRule = { controller: controller.id, rule: 'external-name', object, reason, fix } as const
  return { kind: 'error', status: 500, reason: `${reason}; ${fix}`, routeRule }
}

function resolveUpstream(
  caches: InformerCaches,
  route: HttpRoute,
  reference: BackendRef,
  controller: RouteController,
): Upstream {
  const { group, kind = 'Service', name, port } = reference
  const { namespace, service, problem } = resolveBackend(createCacheLister(caches), route, reference)
  const fail = (reason: string): Upstream => ({ kind: 'error', status: 500, reason })
  if (problem === 'InvalidKind')
    return fail(`a ${kind} of the group "${group ?? ''}" is not simulated as a backend (${problem})`)
  if (service === undefined) return fail(`Service ${namespace}/${name} does not exist (${problem})`)
  if (problem === 'RefNotPermitted')
    return fail(
      `no ReferenceGrant in ${namespace} admits the HTTPRoutes of ${route.metadata.namespace} to it (${problem})`,
    )
  if (port === undefined) return fail('the backendRef has no port')
  const { type, externalName = '', ports } = service.spec
  if (type === 'ExternalName' && controller.httpRouteRules.refusesExternalNames)
    return refuseExternalName(route, service, controller)
  if (type === 'ExternalName') return { kind: 'external-name', host: externalName, port }
  const servicePort = ports?.find((each) => each.port === port)
  return servicePort ? resolveEndpoints(caches, service, servicePort) : fail(describeMissingPort(service, port))
}

function toBackend(
  caches: InformerCaches,
  route: HttpRoute,
  reference: BackendRef,
  controller: RouteController,
): WeightedBackend {
  const { name = '', namespace = route.metadata.namespace, port = '', weight = 1 } = reference
  const backend = {
    description: `HTTPRoute ${objectKey(route)} → Service ${name}:${port}`,
    routeId: formatObjectId('HTTPRoute', route.metadata),
    service: `Service/${namespace}/${name}`,
    upstream: resolveUpstream(caches, route, reference, controller),
    controller,
  }
  if (backend.upstream.kind === 'error' && backend.upstream.routeRule) return { ...backend, weight }
  const service = findBackendService(caches, backend)
  const servicePort = service?.spec.ports?.find((each) => each.port === port)
  return { ...adaptBackend(caches, backend, { kind: 'HTTPRoute', route, service, port: servicePort }), weight }
}

function listParents(caches: InformerCaches, route: HttpRoute): ResolvedParent[] {
  const list = createCacheLister(caches)
  const parents = resolveParents(list, route).filter(({ gateway }) => !isGatewayOrClassDeleted(caches, gateway))
  // A ListenerSet that has never existed is taken to belong to the platform, as such a Gateway is.
  for (const { key, reference } of listMissingListenerSets(list, route))
    if (!hasListenerSetExisted(caches, key)) parents.push({ gateway: key, status: 'missing', reference })
  return parents
}

/** The fields of a rule that not every controller implements. */
const OPTIONAL_FIELDS = ['timeouts', 'retry'] as const

function toRuleMatches(caches: InformerCaches, route: HttpRoute, parent: ResolvedParent): RuleMatch[] {
  const list = createCacheLister(caches)
  const row = recognizeGatewayController(list, parent.gateway)
  const origin = { object: formatObjectId('HTTPRoute', route.metadata), field: 'spec.parentRefs' }
  return listRules(route).flatMap((rule, i) => {
    const fields = OPTIONAL_FIELDS.filter((field) => rule[field] !== undefined)
    const ignored = fields.filter((field) => row.httpRouteRules.ignoredFields?.includes(field))
    const implemented = { ...rule, ...Object.fromEntries(ignored.map((field) => [field, undefined])) }
    const base = ignored.length > 0 ? { ...row, ignoredRuleFields: ignored } : row
    const withRetries = applyHttpRouteRetries(list, { route, rule: implemented, gateway: parent.gateway }, base)
    const controller = applyRuleTimeouts(withRetries, route, implemented, i)
    const detail = `Gateway ${parent.gateway}: ${describeController(row)}${describeRuleFields(base, fields)}`
    const classAssumption = { ...origin, feature: 'ingress-class', detail } as const
    const filter = findRedirect(rule)
    const common = {
      route,
      parent,
      controller,
      classAssumption,
      description: `HTTPRoute ${objectKey(route)} rule ${i}`,
      backends: listItems(rule.backendRefs)
        .map((reference) => toBackend(caches, route, reference, controller))
        .filter(({ weight }) => Number.isInteger(weight) && weight > 0),
      redirect: filter && (filter.requestRedirect ?? {}),
      rewrite: listItems(rule.filters).find(({ type }) => type === 'URLRewrite')?.urlRewrite?.path,
    }
    const matches = row.httpRouteRules.searchesRegexes ? listMatches(rule).map(unanchorRegexes) : listMatches(rule)
    return matches.flatMap((match) => listRouteHostnames(route).map((host) => ({ ...common, match, host })))
  })
}

const recallRuleMatches = memoizeByRoute(
  (caches, route: HttpRoute) => listParents(caches, route).flatMap((parent) => toRuleMatches(caches, route, parent)),
  listHttpRouteServiceKeys,
)

/** In the order that breaks ties: by the age of the route, by its `namespace/name`, and by the position of the rule. */
export const listRuleMatches = memoizeByIdentity((caches: InformerCaches): readonly RuleMatch[] =>
  (caches[HTTP_ROUTES]?.objects.values() ?? [])
    .toSorted((a, b) => getCreationTime(a) - getCreationTime(b))
    .flatMap((route) => recallRuleMatches(caches, route)),
)

export const listHttpRouteBackends = (caches: InformerCaches): Backend[] =>
  listRuleMatches(caches).flatMap(({ parent, backends }) => (parent.status === 'refused' ? [] : backends))

/** Whether a rule that is attached to one unknown listener would redirect an HTTPS request to its own URL. */
function isForHttpListener({ redirect }: RuleMatch, { sectionName, port }: ParentRef, host: string): boolean {
  if ((sectionName ?? port) === undefined || redirect?.scheme !== 'https') return false
  return (redirect.hostname ?? host) === host && !redirect.path
}

function listArrivals(
  caches: InformerCaches,
  rule: RuleMatch,
  parent: ResolvedParent,
  request: RoutedRequest,
): Arrival[] {
  if (parent.status === 'refused') return []
  const object = formatObjectId('HTTPRoute', rule.route.metadata)
  const ofPlatform = { feature: 'platform-gateway', object, field: 'spec.parentRefs', detail: parent.gateway } as const
  const assumptions = findGateway(caches, parent.gateway) === undefined ? [ofPlatform] : []
  if (parent.status === 'missing') {
    if (request.protocol === 'HTTPS' && isForHttpListener(rule, parent.reference, request.host)) return []
    const matchesPort = (parent.reference.port ?? request.port) === request.port
    return [{ hostname: '', matchesProtocol: true, matchesPort, assumptions: [ofPlatform] }]
  }
  const selected = selectListeners(
    listMergedListeners(createCacheLister(caches), parent.gateway),
    request,
    rule.controller,
  )
  return selected
    .filter(({ listenerSet }) => listenerSet === parent.listenerSet)
    .filter((listener) => parent.listeners.some(({ name }) => name === listener.name))
    .map((listener) => ({
      hostname: getListenerHostname(listener),
      matchesProtocol: listener.protocol === request.protocol,
      matchesPort: listener.port === request.port,
      listenerPort: listener.protocol === request.protocol ? listener.port : undefined,
      assumptions: [...assumptions, ...listListenerDoubts(rule, listener, selected, request)],
    }))
}

/** Reports a listener that gets a request which the specification would keep from it. */
function listListenerDoubts(
  { controller, parent }: RuleMatch,
  listener: Listener,
  selected: readonly Listener[],
  request: RoutedRequest,
): SimulationGapOccurrence[] {
  const origin = { object: `Gateway/${parent.gateway}`, field: 'spec.listeners' }
  const doubts: SimulationGapOccurrence[] = []
  const assume = (detail: string) => doubts.push({ ...origin, feature: 'ingress-class', detail })
  const { name, port, protocol } = listener
  if (protocol !== request.protocol) doubts.push({ ...origin, feature: 'tls-termination' })
  else if (port !== request.port && !controller.httpRouteRules.hasEntryPoints)
    assume(`the platform is assumed to forward port ${request.port} to the listener ${name} on port ${port}`)
  const rival = findMoreSpecificListener(listener, selected)
  if (rival !== undefined)
    assume(`the listener ${name} is assumed to get the requests that no route of ${rival.name} takes`)
  return doubts
}

function toEntry(rule: RuleMatch, parent: ResolvedParent, arrival: Arrival): HttpRouteEntry {
  const { hostname, matchesProtocol, matchesPort, assumptions } = arrival
  const host = rankHostname(hostname) > rankHostname(rule.host) ? hostname : rule.host
  const listenerRank = [Number(matchesProtocol), Number(matchesPort), rankHostname(hostname)]
  const rank = [rankHostname(host), ...listenerRank, ...rankMatch(rule.match)]
  return { ...rule, parent, host, assumptions, rank, listenerPort: arrival.listenerPort }
}

/** A redirect to HTTPS shows which listener of an unknown Gateway takes HTTP, so the request arrives at no other. */
function omitOtherListeners(entries: readonly HttpRouteEntry[], host: string): HttpRouteEntry[] {
  const httpParents = entries.flatMap((entry) => {
    const { parent } = entry
    return parent.status === 'missing' && isForHttpListener(entry, parent.reference, host) ? [parent] : []
  })
  return entries.filter(({ parent }) => {
    const known = httpParents.filter(({ gateway }) => gateway === parent.gateway)
    if (parent.status !== 'missing' || known.length === 0) return true
    const { sectionName, port } = parent.reference
    return known.some(({ reference }) => {
      if (sectionName !== undefined) return sectionName === reference.sectionName
      return port === undefined || port === reference.port
    })
  })
}

const comparePrecedence = (a: HttpRouteEntry, b: HttpRouteEntry): number =>
  b.rank.map((value, i) => value - (a.rank[i] as number)).find((difference) => difference !== 0) ?? 0

export function findHttpRouteEntry(caches: InformerCaches, request: RoutedRequest): HttpRouteEntry | undefined {
  const entries: HttpRouteEntry[] = []
  for (const rule of listRuleMatches(caches)) {
    if (!matchesHostname(rule.host, request.host) || !matchesRequest(rule.match, request)) continue
    const { parent } = rule
    entries.push(...listArrivals(caches, rule, parent, request).map((arrival) => toEntry(rule, parent, arrival)))
  }
  const ranked = omitOtherListeners(entries, request.host).sort(comparePrecedence)
  const [best] = ranked
  return best && { ...best, assumptions: [...best.assumptions, ...detectRivalGateway(best, ranked)] }
}

/** Reports a Gateway that would give the request for the same host name to another route, at an address of its own. */
function detectRivalGateway(best: HttpRouteEntry, ranked: readonly HttpRouteEntry[]): SimulationGapOccurrence[] {
  const ownGateways = ranked.filter(({ route }) => route === best.route).map(({ parent }) => parent.gateway)
  const rival = ranked.find(({ host, parent }) => host === best.host && !ownGateways.includes(parent.gateway))
  if (rival === undefined) return []
  const object = formatObjectId('HTTPRoute', best.route.metadata)
  return [
    { feature: 'shared-gateway', object, field: 'spec.parentRefs', detail: `also Gateway ${rival.parent.gateway}` },
  ]
}

/** Successive multiples of this number, modulo 1, are spread evenly, so that even a few requests follow the weights. */
const GOLDEN_RATIO_FRACTION = 0.618_033_988_749_895

/** Returns the backend for the rule's nth request. */
export function pickBackend({ backends }: HttpRouteEntry, turn: number): WeightedBackend | undefined {
  let position = ((turn * GOLDEN_RATIO_FRACTION) % 1) * backends.reduce((sum, { weight }) => sum + weight, 0)
  return backends.find(({ weight }) => (position -= weight) < 0)
}
