/**
 * Reports what routes ask of their controllers, and the proxy does not do. The other files of this folder list the
 * fields, annotations and custom resources that need no report. Everything else is unmodelled.
 *
 * For example, an Ingress with `alb.ingress.kubernetes.io/scheme: internal` is reported, because the proxy would answer
 * a request from the internet. One with `alb.ingress.kubernetes.io/tags` is not.
 */

import { formatObjectId, type SimulationGapOccurrence } from '#api/assumptions/assumption'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCacheChanged, InformerCaches } from '#protocol/cache'
import type { ApiObject, Service } from '#protocol/objects'
import type { RouteKind } from '../controllers/definition.ts'
import { getHooks, listHooks } from '../controllers/index.ts'
import { INGRESS_CLASSES, recognizeGatewayController, recognizeIngressController } from '../controllers/recognition.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import {
  createCacheLister,
  GATEWAY_CLASSES,
  GATEWAYS,
  type Gateway,
  HTTP_ROUTES,
  type HttpRoute,
  LISTENER_SET_RESOURCES,
  resolveParents,
} from '../gateways/gateway-api.ts'
import { listHttpRouteServiceKeys } from '../gateways/http-matches.ts'
import { getClassName } from '../ingresses/ingress-route.ts'
import { INGRESSES, type Ingress, listIngressServiceKeys } from '../ingresses/routing.ts'
import { memoizeByRoute } from '../memoize-by-route.ts'
import { listAnnotationGaps } from './annotations.ts'
import { findKindOfResource, POLICY_KINDS, REFERENCED_KINDS } from './custom-kinds.ts'
import { type FieldGap, type FieldRule, listFieldGaps } from './field-rules.ts'
import { GATEWAY_API_FIELDS } from './gateway-fields.ts'
import { listReferences, listTargetGaps, type Reference } from './references.ts'

/** An object whose annotations configure a route. */
type Source = readonly [kind: string, object: ApiObject]

/** An Ingress or an HTTPRoute. */
interface Route {
  readonly kind: RouteKind
  readonly object: ApiObject
  readonly controllers: readonly RouteController[]
  /** The route itself, its IngressClass, and the Services of its backends. */
  readonly sources: readonly Source[]
  /** The gaps in its `spec`. */
  readonly gaps: readonly FieldGap[]
}

/** Lists what to report after a change of the caches, which already contain the change. */
export function listUnmodelledSettings(
  caches: InformerCaches,
  { resource, deltas }: Pick<InformerCacheChanged, 'resource' | 'deltas'>,
): SimulationGapOccurrence[] {
  const changed = deltas.flatMap(({ current }) => current ?? [])
  if (resource === INGRESSES || resource === HTTP_ROUTES)
    return changed.flatMap((object) => listRouteGaps(caches, toRoute(caches, resource, object)))
  const listAllRouteGaps = () => listRoutes(caches).flatMap((route) => listRouteGaps(caches, route))
  if (resource === 'services')
    return changed.some(({ metadata }) => metadata.annotations)
      ? listAllRouteGaps()
      : listRoutes(caches).flatMap((route) => listServiceGaps(caches, route))
  if (resource === INGRESS_CLASSES || resource === 'namespaces') return listAllRouteGaps()
  if (resource === GATEWAYS || resource === GATEWAY_CLASSES)
    return [...changed.flatMap((object) => listGatewayGaps(resource, object)), ...listAllRouteGaps()]
  if (LISTENER_SET_RESOURCES.includes(resource)) {
    const rules = GATEWAY_API_FIELDS[resource] as FieldRule
    return changed.flatMap((set) => locate(set.kind, set, [...listSpecGaps(rules, set), ...listAnnotationGaps(set)]))
  }
  const kind = findKindOfResource(caches, resource) ?? ''
  if (kind in REFERENCED_KINDS) return listAllRouteGaps()
  const rule = POLICY_KINDS[kind]
  if (rule === undefined) return []
  return changed.flatMap((policy) => locate(kind.split('.')[0] as string, policy, listSpecGaps(rule, policy)))
}

/**
 * Reports the references of a route to objects that the cluster lacks, and whose effect is therefore unknown. This
 * waits for a request, because a route may be applied before the objects that it refers to.
 */
export const listMissingReferences = (caches: InformerCaches, route: ApiObject): readonly SimulationGapOccurrence[] =>
  indexMissingReferences(caches).get(route) ?? []

const indexMissingReferences = memoizeByIdentity((caches: InformerCaches) => {
  const toGap = ({ object, field, name }: Reference): SimulationGapOccurrence => ({
    feature: 'ingress-feature',
    object,
    field,
    detail: `${name}, which the simulator cannot read`,
  })
  const listMissing = (route: Route) => listRouteReferences(caches, route).filter(({ target }) => target === undefined)
  return new Map(listRoutes(caches).map((route) => [route.object, listMissing(route).map(toGap)]))
})

const locate = (kind: string, { metadata }: ApiObject, gaps: readonly FieldGap[]): SimulationGapOccurrence[] =>
  gaps.map((gap) => ({ ...gap, object: formatObjectId(kind, metadata) }))

const listSpecGaps = (rule: FieldRule, object: ApiObject): FieldGap[] =>
  listFieldGaps(rule, (object as { readonly spec?: unknown }).spec, 'spec')

/** The load balancers of these classes of GKE have a private address, whereas the proxy answers the internet. */
const INTERNAL_CLASS = /^gce-internal$|^gke-l7-.*(rilb|internal)/

const listClassGaps = (field: string, name = ''): FieldGap[] =>
  INTERNAL_CLASS.test(name) ? [{ feature: 'ingress-feature', field, detail: `${name} is internal` }] : []

function listGatewayGaps(resource: string, object: Gateway): SimulationGapOccurrence[] {
  return locate(resource === GATEWAYS ? 'Gateway' : 'GatewayClass', object, [
    ...listSpecGaps(GATEWAY_API_FIELDS[resource] as FieldRule, object),
    ...listAnnotationGaps(object),
    ...listClassGaps('spec.gatewayClassName', object.spec?.gatewayClassName),
  ])
}

const listRoutes = (caches: InformerCaches): Route[] =>
  [INGRESSES, HTTP_ROUTES].flatMap((resource) =>
    createCacheLister(caches)(resource).map((object) => toRoute(caches, resource, object)),
  )

const recallIngress = memoizeByRoute(fromIngress, listIngressServiceKeys)
const recallHttpRoute = memoizeByRoute(fromHttpRoute, listHttpRouteServiceKeys)

const toRoute = (caches: InformerCaches, resource: string, object: ApiObject): Route =>
  resource === INGRESSES ? recallIngress(caches, object) : recallHttpRoute(caches, object)

const findSources = (caches: InformerCaches, kind: string, resource: string, keys: readonly string[]): Source[] =>
  [...new Set(keys)].flatMap((key) => {
    const object = caches[resource]?.objects.get(key)
    return object === undefined ? [] : [[kind, object] as const]
  })

function fromIngress(caches: InformerCaches, ingress: Ingress): Route {
  const { spec } = ingress
  const className = getClassName(ingress)
  const classField = spec?.ingressClassName
    ? 'spec.ingressClassName'
    : 'metadata.annotations[kubernetes.io/ingress.class]'
  const tlsGaps: FieldGap[] = spec?.tls?.length ? [{ feature: 'tls', field: 'spec.tls' }] : []
  return {
    kind: 'Ingress',
    object: ingress,
    controllers: [recognizeIngressController(createCacheLister(caches), ingress)],
    sources: [
      ['Ingress', ingress],
      ...findSources(caches, 'IngressClass', INGRESS_CLASSES, [className ?? '']),
      ...findSources(caches, 'Service', 'services', listIngressServiceKeys(ingress)),
    ],
    gaps: [...tlsGaps, ...listClassGaps(classField, className)],
  }
}

function fromHttpRoute(caches: InformerCaches, route: HttpRoute): Route {
  const list = createCacheLister(caches)
  const controllers = resolveParents(list, route).map(({ gateway }) => recognizeGatewayController(list, gateway))
  return {
    kind: 'HTTPRoute',
    object: route,
    controllers,
    sources: [['HTTPRoute', route], ...findSources(caches, 'Service', 'services', listHttpRouteServiceKeys(route))],
    gaps: [
      ...listSpecGaps(GATEWAY_API_FIELDS[HTTP_ROUTES] as FieldRule, route),
      ...listHooks(controllers).flatMap(({ listHttpRouteGaps }) => listHttpRouteGaps?.(route) ?? []),
    ],
  }
}

const listRouteReferences = (caches: InformerCaches, { sources }: Route): Reference[] =>
  sources.flatMap(([kind, object]) => listReferences(caches, kind, object))

/** The cloud provider reads these annotations of a Service, and the API server reports those that it ignores. */
const isForCloudProvider = ({ field }: FieldGap): boolean =>
  /\[(service\.beta\.kubernetes|networking\.gke)\.io\//.test(field)

/** An IngressClass may name the controller, and the proxy's namespace holds the option `ingress`. */
const isControllerKnown = (caches: InformerCaches): boolean =>
  caches[INGRESS_CLASSES] !== undefined && caches.namespaces !== undefined

/** A change of one Service reports all routes again. `toRoute` returns the same object while nothing concerns it. */
const gapsByRoute = new WeakMap<Route, readonly SimulationGapOccurrence[]>()
const listRouteGaps = (caches: InformerCaches, route: Route) =>
  gapsByRoute.getOrInsertComputed(route, () => findRouteGaps(caches, route))

function findRouteGaps(caches: InformerCaches, route: Route): SimulationGapOccurrence[] {
  const annotationGaps = route.sources.flatMap(([kind, object]) => {
    const gaps = listAnnotationGaps(object).filter((gap) => kind !== 'Service' || !isForCloudProvider(gap))
    return locate(kind, object, gaps)
  })
  const defaultGaps = isControllerKnown(caches) ? listDefaultGaps(route) : []
  return [
    ...annotationGaps,
    ...listServiceGaps(caches, route),
    ...listRouteReferences(caches, route).flatMap(listTargetGaps),
    ...locate(route.kind, route.object, [...route.gaps, ...defaultGaps]),
  ]
}

/**
 * A user cannot remove a controller's defaults from the manifests. If they were unmodelled, no strict test could pass
 * behind that controller, not even with its vendor's own recipe. So they are assumptions.
 */
function listDefaultGaps({ kind, object, controllers }: Route): FieldGap[] {
  const details = listHooks(controllers).flatMap(({ describeDefault }) => describeDefault?.(kind, object) ?? [])
  return details.map((detail) => ({ feature: 'ingress-default', field: 'spec', detail }))
}

function listServiceGaps(
  caches: InformerCaches,
  { kind, object, controllers, sources }: Route,
): SimulationGapOccurrence[] {
  if (!isControllerKnown(caches)) return []
  const gaps = sources.flatMap(([sourceKind, source]) => {
    if (sourceKind !== 'Service') return []
    const found = controllers.map((each) => getHooks(each).findServiceGap?.(each, kind, object, source as Service))
    return found.find((gap) => gap !== undefined) ?? []
  })
  return locate(kind, object, gaps)
}
