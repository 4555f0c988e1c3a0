/** The parts of the Gateway API that decide where a request goes. A placeholder CRD sets no defaults, so these do. */
import { CRD_RESOURCE, type CustomResourceDefinition, isCrdConditionTrue } from '#api/crd/crd'
import { formatLabelSelector, matchesLabelSelector } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import { type ApiObject, objectKey, type Service } from '#protocol/objects'

export const GROUP = 'gateway.networking.k8s.io'
export const HTTP_ROUTES = `httproutes.${GROUP}`
export const GATEWAYS = `gateways.${GROUP}`
export const GATEWAY_CLASSES = `gatewayclasses.${GROUP}`
export const REFERENCE_GRANTS = `referencegrants.${GROUP}`
export const LISTENER_SETS = `listenersets.${GROUP}`
/** By kind. Before version 1.5, the kind was experimental. */
const LISTENER_SET_KINDS = new Map([
  ['ListenerSet', LISTENER_SETS],
  ['XListenerSet', 'xlistenersets.gateway.networking.x-k8s.io'],
])
export const LISTENER_SET_RESOURCES = [...LISTENER_SET_KINDS.values()]
/** These routes carry no traffic here, but count as attached to their listeners. */
export const OTHER_ROUTES = ['grpcroutes', 'tlsroutes', 'tcproutes', 'udproutes'].map((plural) => `${plural}.${GROUP}`)
/** The resources that the ingress controller serves. */
export const GATEWAY_API_RESOURCES = [
  GATEWAY_CLASSES,
  GATEWAYS,
  REFERENCE_GRANTS,
  HTTP_ROUTES,
  ...LISTENER_SET_RESOURCES,
]

/** The Gateway API consists of custom resources, which can be watched only once their CRDs are established. */
export const listEstablishedResources = (caches: InformerCaches, resources: readonly string[]): string[] =>
  resources.filter((resource) => {
    const crd = caches[CRD_RESOURCE]?.objects.get(resource) as CustomResourceDefinition | undefined
    return crd !== undefined && isCrdConditionTrue(crd, 'Established')
  })

export interface Reference {
  readonly group?: string
  readonly kind?: string
  readonly namespace?: string
  readonly name?: string
}
export interface BackendRef extends Reference {
  readonly port?: number
  readonly weight?: number
}
export interface ParentRef extends Reference {
  readonly sectionName?: string
  readonly port?: number
}
export interface ValueMatch {
  readonly type?: string
  readonly name?: string
  readonly value?: string
}
export interface PathModifier {
  readonly replaceFullPath?: string
  readonly replacePrefixMatch?: string
}
export interface HttpRouteFilter {
  readonly type?: string
  readonly extensionRef?: Reference
  readonly requestRedirect?: RequestRedirect
  readonly urlRewrite?: { readonly hostname?: string; readonly path?: PathModifier }
}
export interface RequestRedirect {
  readonly scheme?: string
  readonly hostname?: string
  readonly path?: PathModifier
  readonly port?: number
  readonly statusCode?: number
}
export interface HttpRouteMatch {
  readonly path?: ValueMatch
  readonly method?: string
  readonly headers?: readonly ValueMatch[]
  readonly queryParams?: readonly ValueMatch[]
}
export interface HttpRouteRule {
  readonly matches?: readonly HttpRouteMatch[]
  readonly filters?: readonly HttpRouteFilter[]
  readonly backendRefs?: readonly BackendRef[]
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string }
  readonly retry?: { readonly attempts?: number }
}
export interface HttpRoute extends ApiObject {
  readonly spec?: {
    readonly parentRefs?: readonly ParentRef[]
    readonly hostnames?: readonly string[]
    readonly rules?: readonly HttpRouteRule[]
  }
}
interface AllowedNamespaces {
  readonly from?: string
  readonly selector?: Parameters<typeof matchesLabelSelector>[0]
}
export interface Listener {
  readonly name?: string
  readonly port?: number
  readonly protocol?: string
  readonly hostname?: string
  readonly tls?: { readonly mode?: string; readonly certificateRefs?: readonly Reference[] }
  readonly allowedRoutes?: {
    readonly kinds?: readonly Reference[]
    readonly namespaces?: AllowedNamespaces
  }
}
export interface Gateway extends ApiObject {
  readonly spec?: {
    readonly gatewayClassName?: string
    readonly listeners?: readonly Listener[]
    readonly allowedListeners?: { readonly namespaces?: AllowedNamespaces }
  }
}
/** Further listeners of a Gateway, in an object of their own. */
export interface ListenerSet extends ApiObject {
  readonly spec?: { readonly parentRef?: Reference; readonly listeners?: readonly Listener[] }
}
interface ReferenceGrant extends ApiObject {
  readonly spec?: { readonly from?: readonly Reference[]; readonly to?: readonly Reference[] }
}

/** Lists the objects of a resource, or none if it is not served. */
export type ListObjects = (resource: string) => readonly ApiObject[]

/** Each route asks for the same lists. */
const listCachedObjects = memoizeByIdentity(({ objects }: InformerCache): readonly ApiObject[] => objects.values())

export const createCacheLister =
  (caches: InformerCaches): ListObjects =>
  (resource) => {
    const cache = caches[resource]
    return cache === undefined ? [] : listCachedObjects(cache)
  }

/** @param key `namespace/name` */
export const findGateway = (caches: InformerCaches, key: string): Gateway | undefined =>
  caches[GATEWAYS]?.objects.get(key)

const omitNulls = <T extends object>(item: T): T =>
  Object.fromEntries(Object.entries(item).filter(([, value]) => value !== null)) as T

/** Without the schema of the real CRD, a list may hold anything, and null fields are not pruned. */
export const listItems = <T extends object>(items: readonly T[] | undefined): readonly T[] =>
  Array.isArray(items) ? items.filter((item) => typeof item === 'object' && item !== null).map(omitNulls) : []

const findObject = (list: ListObjects, resource: string, name: string | undefined, namespace?: string) =>
  list(resource).find(({ metadata }) => metadata.name === name && metadata.namespace === namespace)

/** `''` matches every host, and `*.example.com` those with one or more further labels. */
export const matchesHostname = (pattern: string, host: string): boolean =>
  pattern === '' || pattern === host || (pattern.startsWith('*.') && host.endsWith(pattern.slice(1)))

/** Returns `['']` for a route that takes every host. */
export const listRouteHostnames = ({ spec }: HttpRoute): string[] =>
  Array.isArray(spec?.hostnames) && spec.hostnames.length > 0 ? spec.hostnames.map(String) : ['']

export const getListenerHostname = ({ hostname = '' }: Listener): string => String(hostname)

type RefusalReason = 'NoMatchingParent' | 'NotAllowedByListeners' | 'NoMatchingListenerHostname'

/** What a Gateway, given as `namespace/name`, makes of a route that names it. */
export type ResolvedParent = {
  readonly gateway: string
  /** Set if the route names this ListenerSet of the Gateway. */
  readonly listenerSet?: ListenerSet
} & (
  | { readonly status: 'accepted'; readonly listeners: readonly Listener[] }
  | { readonly status: 'missing'; readonly reference: ParentRef }
  | {
      readonly status: 'refused'
      /** The reason of the route's `Accepted` condition. */
      readonly reason: RefusalReason
      /** Completes a sentence that begins with "The Gateway". */
      readonly message: string
      /** Whether the labels of the route's namespace took part in the decision. */
      readonly usesSelector: boolean
    }
)

/** The kinds of route that each protocol can carry. The first is the default. */
export const ROUTE_KINDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['HTTP', ['HTTPRoute', 'GRPCRoute']],
  ['HTTPS', ['HTTPRoute', 'GRPCRoute']],
  ['TLS', ['TLSRoute', 'TCPRoute']],
  ['TCP', ['TCPRoute']],
  ['UDP', ['UDPRoute']],
  // The protocol of Istio's waypoints.
  ['HBONE', ['HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute']],
])

/** Says why a namespace is not among the allowed ones, after a subject such as "its allowedRoutes". */
function findNamespaceObjection(
  list: ListObjects,
  { from = 'Same', selector }: AllowedNamespaces,
  own: string | undefined,
  other: string | undefined,
): string | undefined {
  if (from === 'All') return undefined
  if (from === 'None') return 'admit no namespace'
  if (from !== 'Selector') return own === other ? undefined : `admit only the namespace ${own}`
  if (selector === undefined) return 'lack a selector'
  const labels = findObject(list, 'namespaces', other)?.metadata.labels ?? {}
  if (matchesLabelSelector(selector, labels)) return undefined
  const actual = formatLabelSelector({ matchLabels: labels }) || 'no labels'
  return `admit only namespaces with ${formatLabelSelector(selector)}, and ${other} has ${actual}`
}

/** Says why a listener of a Gateway or a ListenerSet does not admit a route. Returns undefined if it does. */
function findObjection(list: ListObjects, owner: ApiObject, listener: Listener, route: HttpRoute): string | undefined {
  const { name, protocol = '', allowedRoutes } = listener
  const { kind: routeKind = 'HTTPRoute', metadata } = route
  if (ROUTE_KINDS.get(protocol)?.includes(routeKind) === false)
    return `the listener ${name} has the protocol ${protocol}, not HTTP or HTTPS`
  const kinds = listItems(allowedRoutes?.kinds)
  if (kinds.length > 0 && !kinds.some(({ group = GROUP, kind }) => group === GROUP && kind === routeKind))
    return `the allowedRoutes of ${name} admit only other kinds`
  const allowed = omitNulls(allowedRoutes?.namespaces ?? {})
  const objection = findNamespaceObjection(list, allowed, owner.metadata.namespace, metadata.namespace)
  return objection && `the allowedRoutes of ${name} ${objection}`
}

/** Returns the Gateway of a ListenerSet as `namespace/name`. */
export const getParentKey = ({ metadata, spec }: ListenerSet): string =>
  `${spec?.parentRef?.namespace ?? metadata.namespace}/${spec?.parentRef?.name}`

/** Says why a Gateway does not allow a ListenerSet. By default, it allows none. */
export function findListenerSetObjection(list: ListObjects, gateway: Gateway, set: ListenerSet): string | undefined {
  const allowed = { from: 'None', ...omitNulls(gateway.spec?.allowedListeners?.namespaces ?? {}) }
  const objection = findNamespaceObjection(list, allowed, gateway.metadata.namespace, set.metadata.namespace)
  return (
    objection &&
    `does not allow the ListenerSet ${objectKey(set)}, because its allowedListeners ${objection}; set allowedListeners.namespaces.from to Same, Selector or All, so that they admit ${set.metadata.namespace}`
  )
}

function sharesHostname(listener: Listener, route: HttpRoute): boolean {
  const hostname = getListenerHostname(listener)
  return listRouteHostnames(route).some((each) => matchesHostname(hostname, each) || matchesHostname(each, hostname))
}

function resolveParent(list: ListObjects, route: HttpRoute, reference: ParentRef): ResolvedParent | undefined {
  const { kind = 'Gateway', name, namespace = route.metadata.namespace } = reference
  if (kind === 'Gateway') {
    const gateway = `${namespace}/${name}`
    const parent = findObject(list, GATEWAYS, name, namespace)
    return parent ? attachRoute(list, route, reference, parent, gateway) : { gateway, status: 'missing', reference }
  }
  const resource = LISTENER_SET_KINDS.get(kind)
  const listenerSet: ListenerSet | undefined = resource ? findObject(list, resource, name, namespace) : undefined
  if (listenerSet === undefined) return undefined
  const gateway = getParentKey(listenerSet)
  const parent: Gateway | undefined = list(GATEWAYS).find((each) => objectKey(each) === gateway)
  const message = parent && findListenerSetObjection(list, parent, listenerSet)
  if (message === undefined) return { ...attachRoute(list, route, reference, listenerSet, gateway), listenerSet }
  const usesSelector = parent?.spec?.allowedListeners?.namespaces?.from === 'Selector'
  return { gateway, listenerSet, status: 'refused', reason: 'NoMatchingParent', message, usesSelector }
}

function attachRoute(
  list: ListObjects,
  route: HttpRoute,
  { sectionName, port }: ParentRef,
  parent: Gateway | ListenerSet,
  gateway: string,
): ResolvedParent {
  const named = listItems(parent.spec?.listeners).filter(
    (listener) => (sectionName ?? listener.name) === listener.name && (port ?? listener.port) === listener.port,
  )
  const usesSelector = named.some(({ allowedRoutes }) => allowedRoutes?.namespaces?.from === 'Selector')
  const refuse = (reason: RefusalReason, message: string): ResolvedParent => ({
    gateway,
    status: 'refused',
    reason,
    message,
    usesSelector,
  })
  if (named.length === 0) return refuse('NoMatchingParent', 'has no listener with that sectionName and port')
  const objections = named.map((listener) => findObjection(list, parent, listener, route))
  const allowing = named.filter((_, i) => objections[i] === undefined)
  if (allowing.length === 0)
    return refuse('NotAllowedByListeners', `does not admit the route, because ${objections.join(', and ')}`)
  const listeners = allowing.filter((listener) => sharesHostname(listener, route))
  if (listeners.length === 0) return refuse('NoMatchingListenerHostname', "has no listener for the route's hostnames")
  return { gateway, status: 'accepted', listeners }
}

/**
 * Resolves each of the `parentRefs` that names a Gateway, or a ListenerSet that exists. Others, such as a mesh's
 * Service, are left out.
 */
export const resolveParents = (list: ListObjects, route: HttpRoute): ResolvedParent[] =>
  listItems(route.spec?.parentRefs).flatMap((reference) => resolveParent(list, route, reference) ?? [])

/** Lists the ListenerSets that a route names, and that do not exist, each with its `namespace/name`. */
export const listMissingListenerSets = (list: ListObjects, route: HttpRoute) =>
  listItems(route.spec?.parentRefs)
    .filter((reference) => LISTENER_SET_KINDS.has(reference.kind ?? '') && !resolveParent(list, route, reference))
    .map((reference) => ({ key: `${reference.namespace ?? route.metadata.namespace}/${reference.name}`, reference }))

export interface ResolvedBackend {
  readonly namespace: string | undefined
  readonly service: Service | undefined
  /** `InvalidKind`, `BackendNotFound` and `RefNotPermitted` are reasons of the `ResolvedRefs` condition. */
  readonly problem?: 'InvalidKind' | 'BackendNotFound' | 'RefNotPermitted' | 'PortNotFound'
}

/** Whether a route or Gateway may refer to an object of the core group. Another namespace needs a ReferenceGrant. */
export function isReferencePermitted(
  list: ListObjects,
  source: ApiObject,
  { kind, name, namespace }: Readonly<Record<'kind' | 'name' | 'namespace', string | undefined>>,
): boolean {
  const isSource = (from: Reference): boolean =>
    from.group === GROUP && from.kind === source.kind && from.namespace === source.metadata.namespace
  const isTarget = (to: Reference): boolean => !to.group && to.kind === kind && (to.name ?? name) === name
  const permits = ({ metadata, spec }: ReferenceGrant): boolean =>
    metadata.namespace === namespace && listItems(spec?.from).some(isSource) && listItems(spec?.to).some(isTarget)
  return namespace === source.metadata.namespace || list(REFERENCE_GRANTS).some(permits)
}

export function resolveBackend(list: ListObjects, route: HttpRoute, reference: BackendRef): ResolvedBackend {
  const { group = '', kind = 'Service', name, namespace = route.metadata.namespace, port } = reference
  if (group !== '' || kind !== 'Service') return { namespace, service: undefined, problem: 'InvalidKind' }
  const service = findObject(list, 'services', name, namespace) as Service | undefined
  if (service === undefined) return { namespace, service, problem: 'BackendNotFound' }
  if (!isReferencePermitted(list, route, { kind, name, namespace }))
    return { namespace, service, problem: 'RefNotPermitted' }
  const hasPort = service.spec.type === 'ExternalName' || service.spec.ports?.some((each) => each.port === port)
  return { namespace, service, ...(!hasPort && { problem: 'PortNotFound' }) }
}
