/** The parts of the Gateway API that decide where a request goes. A placeholder CRD sets no defaults, so these do. */
import { CRD_RESOURCE, type CustomResourceDefinition, isCrdConditionTrue } from '#api/crd/crd'
import { matchesLabelSelector } from '#api/selectors/selector'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, Service } from '#protocol/objects'

const GROUP = 'gateway.networking.k8s.io'
export const HTTP_ROUTES = `httproutes.${GROUP}`
export const GATEWAYS = `gateways.${GROUP}`
export const GATEWAY_CLASSES = `gatewayclasses.${GROUP}`
export const REFERENCE_GRANTS = `referencegrants.${GROUP}`

/** The Gateway API consists of custom resources, which can be watched only once their CRDs are established. */
export const listEstablishedResources = (caches: InformerCaches, resources: readonly string[]): string[] =>
  resources.filter((resource) => {
    const crd = caches[CRD_RESOURCE]?.objects.get(resource) as CustomResourceDefinition | undefined
    return crd !== undefined && isCrdConditionTrue(crd, 'Established')
  })

interface Reference {
  readonly group?: string
  readonly kind?: string
  readonly namespace?: string
  readonly name?: string
}
export interface BackendRef extends Reference {
  readonly port?: number
  readonly weight?: number
}
interface ParentRef extends Reference {
  readonly sectionName?: string
  readonly port?: number
}
export interface HttpRouteMatch {
  readonly path?: { readonly type?: string; readonly value?: string }
  readonly method?: string
  readonly headers?: readonly unknown[]
  readonly queryParams?: readonly unknown[]
}
export interface HttpRouteRule {
  readonly matches?: readonly HttpRouteMatch[]
  readonly filters?: readonly { readonly type?: string; readonly requestRedirect?: { readonly statusCode?: number } }[]
  readonly backendRefs?: readonly BackendRef[]
}
export interface HttpRoute extends ApiObject {
  readonly spec?: {
    readonly parentRefs?: readonly ParentRef[]
    readonly hostnames?: readonly string[]
    readonly rules?: readonly HttpRouteRule[]
  }
}
interface Listener {
  readonly name?: string
  readonly port?: number
  readonly protocol?: string
  readonly hostname?: string
  readonly allowedRoutes?: {
    readonly namespaces?: { readonly from?: string; readonly selector?: Parameters<typeof matchesLabelSelector>[0] }
  }
}
export interface Gateway extends ApiObject {
  readonly spec?: { readonly gatewayClassName?: string; readonly listeners?: readonly Listener[] }
}
interface ReferenceGrant extends ApiObject {
  readonly spec?: { readonly from?: readonly Reference[]; readonly to?: readonly Reference[] }
}

/** Lists the objects of a resource, or none if it is not served. */
export type ListObjects = (resource: string) => readonly ApiObject[]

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

function intersectHostnames(hostnames: readonly string[], listener = ''): string[] {
  return hostnames.flatMap((each) =>
    matchesHostname(listener, each) ? each : matchesHostname(each, listener) ? listener : [],
  )
}

/** The host names for which a parent accepts a route, or else the `reason` of its `Accepted` condition. */
export interface Attachment {
  readonly gateway: string
  readonly hostnames: readonly string[]
  readonly reason?: 'NoMatchingParent' | 'NotAllowedByListeners' | 'NoMatchingListenerHostname'
  /** Whether the labels of the route's namespace took part in the decision. */
  readonly usesSelector?: boolean
}

/** A Gateway that does not exist is taken to belong to the platform, and to accept the route. */
export function listAttachments(list: ListObjects, { metadata, spec }: HttpRoute): Attachment[] {
  const own = Array.isArray(spec?.hostnames) && spec.hostnames.length > 0 ? spec.hostnames.map(String) : ['']
  const parents = listItems(spec?.parentRefs).filter(({ kind = 'Gateway' }) => kind === 'Gateway')
  return parents.map(({ name, namespace = metadata.namespace, sectionName, port }): Attachment => {
    const gateway = `${namespace}/${name}`
    const parent = findObject(list, GATEWAYS, name, namespace) as Gateway | undefined
    if (parent === undefined) return { gateway, hostnames: own }
    const named = listItems(parent.spec?.listeners).filter(
      (listener) => (sectionName ?? listener.name) === listener.name && (port ?? listener.port) === listener.port,
    )
    if (named.length === 0) return { gateway, hostnames: [], reason: 'NoMatchingParent' }
    const usesSelector = named.some(({ allowedRoutes }) => allowedRoutes?.namespaces?.from === 'Selector')
    const allowing = named.filter(({ protocol = '', allowedRoutes }) => {
      const { from = 'Same', selector } = allowedRoutes?.namespaces ?? {}
      if (['TCP', 'UDP', 'TLS'].includes(protocol)) return false
      if (from !== 'Selector') return from === 'All' || namespace === metadata.namespace
      const labels = findObject(list, 'namespaces', metadata.namespace)?.metadata.labels
      return selector !== undefined && matchesLabelSelector(selector, labels)
    })
    if (allowing.length === 0) return { gateway, hostnames: [], reason: 'NotAllowedByListeners', usesSelector }
    const hostnames = allowing.flatMap(({ hostname }) => intersectHostnames(own, hostname && String(hostname)))
    return { gateway, hostnames, usesSelector, ...(hostnames.length === 0 && { reason: 'NoMatchingListenerHostname' }) }
  })
}

export interface ResolvedBackend {
  readonly namespace: string | undefined
  readonly service: Service | undefined
  /** `InvalidKind`, `BackendNotFound` and `RefNotPermitted` are reasons of the `ResolvedRefs` condition. */
  readonly problem?: 'InvalidKind' | 'BackendNotFound' | 'RefNotPermitted' | 'PortNotFound'
}

export function resolveBackend(list: ListObjects, { metadata }: HttpRoute, reference: BackendRef): ResolvedBackend {
  const { group = '', kind = 'Service', name, namespace = metadata.namespace, port } = reference
  if (group !== '' || kind !== 'Service') return { namespace, service: undefined, problem: 'InvalidKind' }
  const service = findObject(list, 'services', name, namespace) as Service | undefined
  if (service === undefined) return { namespace, service, problem: 'BackendNotFound' }
  const permits = ({ metadata: grant, spec }: ReferenceGrant) =>
    grant.namespace === namespace &&
    listItems(spec?.from).some(
      (from) => from.group === GROUP && from.kind === 'HTTPRoute' && from.namespace === metadata.namespace,
    ) &&
    listItems(spec?.to).some((to) => !to.group && to.kind === 'Service' && (to.name ?? name) === name)
  if (namespace !== metadata.namespace && !list(REFERENCE_GRANTS).some(permits))
    return { namespace, service, problem: 'RefNotPermitted' }
  const hasPort = service.spec.type === 'ExternalName' || service.spec.ports?.some((each) => each.port === port)
  return { namespace, service, ...(!hasPort && { problem: 'PortNotFound' }) }
}
