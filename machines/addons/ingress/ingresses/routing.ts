/**
 * Matches requests to the rules of Ingresses, as each rule's controller does. `listIngressRoutes` reads the rules with
 * the controller's row and hooks, `listRoutesOfHost` puts them in its order, and the first match wins.
 */

import { formatObjectId } from '#api/assumptions/assumption'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import { type ApiObject, type core, type networking, objectKey, type Service } from '#protocol/objects'
import { type Backend, describeMissingPort, resolveEndpoints, type Upstream } from '../backends.ts'
import { adaptBackend, adaptIngressRoutes } from '../controllers/index.ts'
import { describeController } from '../controllers/messages.ts'
import { INGRESS_CLASSES, isKnownIngressNginx, recognizeIngressController } from '../controllers/recognition.ts'
import { applyIngressRetries } from '../controllers/retries.ts'
import type { RouteController } from '../controllers/route-controller.ts'
import { createCacheLister, matchesHostname } from '../gateways/gateway-api.ts'
import { memoizeByRoute } from '../memoize-by-route.ts'
import { applyRewriteTarget, isSupportedRewriteTarget } from '../proxy/rewrites.ts'
import { listObjectsOfKind } from '../unmodelled/custom-kinds.ts'
import {
  getClassName,
  INGRESSES,
  type Ingress,
  type IngressRoute,
  type IngressRule,
  isActive,
} from './ingress-route.ts'
import { sortRoutes } from './order.ts'
import { matchesPath, type PathMatcher, readPath, toNginxPattern } from './paths.ts'
import { findRefusal, spreadBlockingRefusals } from './refusals.ts'

export { INGRESS_CLASSES } from '../controllers/recognition.ts'
export { INGRESSES, type Ingress }

export const listIngresses = (caches: InformerCaches) =>
  (caches[INGRESSES]?.objects.values() ?? []) as readonly Ingress[]

/** The port `use-annotation` makes the name that of an action of the AWS Load Balancer Controller. */
const getServiceBackend = (backend: networking.IngressBackend | undefined) =>
  backend?.service?.port?.name === 'use-annotation' ? undefined : backend?.service

/** Lists the Services that the default backend and the rules of an Ingress name. */
export function listIngressBackends({ spec }: Ingress): networking.IngressServiceBackend[] {
  const paths = spec?.rules?.flatMap(({ http }) => http?.paths ?? []) ?? []
  return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)].flatMap((each) => getServiceBackend(each) ?? [])
}

export const listIngressServiceKeys = (ingress: Ingress): string[] =>
  listIngressBackends(ingress).map(({ name }) => `${ingress.metadata.namespace}/${name}`)

/** Like `serviceEndpoints` of ingress-nginx, this accepts the `targetPort` of a port as well as its number or name. */
export function isIngressBackendPort(
  { name, port, targetPort }: core.ServicePort,
  backend: networking.IngressServiceBackend | undefined,
): boolean {
  const wanted = backend?.port?.name || backend?.port?.number
  return wanted !== undefined && [name, port, targetPort].includes(wanted)
}

/** One port's `targetPort` may be the number of another port, which then comes first. */
function findServicePort(service: Service | undefined, backend: networking.IngressServiceBackend) {
  const wanted = backend.port?.name || backend.port?.number
  const ports = service?.spec.ports?.filter((port) => isIngressBackendPort(port, backend))
  return ports?.find(({ name, port }) => wanted === name || wanted === port) ?? ports?.[0]
}

const toUnavailable = (reason: string): Upstream => ({ kind: 'error', status: 503, reason })

function resolveUpstream(caches: InformerCaches, key: string, backend: networking.IngressServiceBackend): Upstream {
  const service = caches.services?.objects.get(key)
  if (service === undefined) return toUnavailable(`Service ${key} does not exist`)
  const { type, externalName = '' } = service.spec
  const wanted = backend.port?.name || backend.port?.number
  const servicePort = findServicePort(service, backend)
  if (type === 'ExternalName') {
    // As in `externalNamePorts` of ingress-nginx, a port number need not be among the Service's ports.
    const port = [servicePort?.targetPort, servicePort?.port, wanted].find((each) => typeof each === 'number')
    if (port !== undefined) return { kind: 'external-name', host: externalName, port }
  }
  return servicePort
    ? resolveEndpoints(caches, service, servicePort)
    : toUnavailable(describeMissingPort(service, wanted))
}

function toBackend(
  caches: InformerCaches,
  rule: IngressRule,
  backend: networking.IngressServiceBackend | undefined,
  controller: RouteController,
): Backend & Pick<IngressRoute, 'refusal'> {
  const { ingress } = rule
  const source = `Ingress ${objectKey(ingress)}`
  const routeId = formatObjectId('Ingress', ingress.metadata)
  if (backend === undefined)
    return {
      description: source,
      routeId,
      service: undefined,
      upstream: toUnavailable('a backend other than a Service is not simulated'),
      controller,
    }
  const key = `${ingress.metadata.namespace}/${backend.name}`
  const resolved = {
    description: `${source} → Service ${backend.name}:${backend.port?.name || backend.port?.number}`,
    routeId,
    service: `Service/${key}`,
    upstream: resolveUpstream(caches, key, backend),
    controller,
  }
  const service = caches.services?.objects.get(key)
  const refusal = findRefusal({ ...rule, controller, backend, service })
  if (refusal !== undefined) {
    const { consequence: _, ...routeRule } = refusal
    const upstream = { kind: 'error', status: 503, reason: `${refusal.reason}; ${refusal.fix}`, routeRule } as const
    return { ...resolved, upstream, refusal }
  }
  return adaptBackend(caches, resolved, {
    kind: 'Ingress',
    route: ingress,
    service,
    port: findServicePort(service, backend),
  })
}

/** The group in the parameters of an Ingress's class wins over that of its annotation. */
function getLoadBalancerKey(
  caches: InformerCaches,
  ingress: Ingress,
  { ingressRules }: RouteController,
): string | undefined {
  if (ingressRules.separates !== 'groups') return ingressRules.separates && objectKey(ingress)
  const ingressClass: (ApiObject & Pick<networking.IngressClass, 'spec'>) | undefined = caches[
    INGRESS_CLASSES
  ]?.objects.get(getClassName(ingress) ?? '')
  const { kind, apiGroup, name } = ingressClass?.spec?.parameters ?? {}
  const parameters: (ApiObject & { readonly spec?: { readonly group?: { readonly name?: string } } }) | undefined =
    listObjectsOfKind(caches, `${kind}.${apiGroup}`).find(({ metadata }) => metadata.name === name)
  return (
    parameters?.spec?.group?.name ??
    ingress.metadata.annotations?.['alb.ingress.kubernetes.io/group.name'] ??
    objectKey(ingress)
  )
}

function toRoutes(caches: InformerCaches, ingress: Ingress): IngressRoute[] {
  const { metadata, spec = {} } = ingress
  const list = createCacheLister(caches)
  const row = recognizeIngressController(list, ingress)
  const controller = applyIngressRetries(list, ingress, row)
  const object = formatObjectId('Ingress', metadata)
  const assumption = {
    feature: 'ingress-class',
    object,
    field: 'spec.ingressClassName',
    detail: `${getClassName(ingress) ?? 'no class'}: ${describeController(row)}`,
  } as const
  const assumptions = isKnownIngressNginx(list, ingress) ? [] : [assumption]
  const loadBalancer = getLoadBalancerKey(caches, ingress, controller)
  const toRoute = (rule: IngressRule, backend: networking.IngressBackend, matcher: PathMatcher): IngressRoute => ({
    ...toBackend(caches, rule, getServiceBackend(backend), controller),
    ...rule,
    matcher,
    loadBalancer,
    assumptions,
  })
  const { rules = [], defaultBackend } = spec
  const routes = rules.flatMap(({ host = '', http }, ruleIndex) =>
    (http?.paths ?? []).map(({ path, pathType, backend }) => {
      const rule = { ingress, host, path: path || '/', pathType, ruleIndex }
      return toRoute(rule, backend, readPath(controller.ingressRules, path, pathType))
    }),
  )
  if (defaultBackend === undefined) return routes
  const hosts = new Set(rules.map(({ host = '' }) => host))
  if (hosts.size === 0 || controller.ingressRules.defaultBackend !== 'own-hosts') hosts.add('')
  const defaults = [...hosts].map((host) => {
    const rule = { ingress, host, path: '', pathType: '', ruleIndex: rules.length }
    return toRoute(rule, defaultBackend, { kind: 'default', value: '' })
  })
  return [...routes, ...defaults]
}

/** Returns the path that the backend of a rule receives. */
export function rewriteIngressPath({ path, rewriteTarget = '' }: IngressRoute, requested: string): string {
  if (!isSupportedRewriteTarget(rewriteTarget)) return requested
  return applyRewriteTarget(requested, toNginxPattern(path), rewriteTarget)
}

const recallRoutes = memoizeByRoute(toRoutes, listIngressServiceKeys)

/** Lists the rules of all Ingresses, also those that their controllers refuse. */
export const listIngressRoutes = memoizeByIdentity((caches: InformerCaches): readonly IngressRoute[] => {
  const routes = listIngresses(caches).flatMap((ingress) => recallRoutes(caches, ingress))
  return spreadBlockingRefusals(adaptIngressRoutes(routes))
})

/** Lists the rules whose `host` matches, also those that their controllers would not use for it. */
export function listRoutesForHostname(caches: InformerCaches, host: string): IngressRoute[] {
  const matching = listIngressRoutes(caches).filter((route) => matchesHostname(route.host, host))
  const isTooDeep = (route: IngressRoute): boolean =>
    route.host.startsWith('*') &&
    route.host !== host.replace(/^[^.]+/, '*') &&
    route.controller.ingressRules.deeperHosts !== 'match'
  const rejecting = matching
    .filter((route) => isActive(route) && isTooDeep(route) && route.controller.ingressRules.deeperHosts === 'rejected')
    .map(({ controller }) => controller.name)
  return matching.filter((route) =>
    route.host === '' ? !rejecting.includes(route.controller.name) : !isTooDeep(route),
  )
}

/** Lists the rules that are tried for a request to the host, in the order in which they are tried. */
export function listRoutesOfHost(caches: InformerCaches, host: string): IngressRoute[] {
  const active = sortRoutes(listRoutesForHostname(caches, host).filter(isActive), 'longest-path')
  const [first] = active
  if (first === undefined) return []
  const { triesOtherHosts, order, defaultBackend } = first.controller.ingressRules
  const isTried = ({ host: ruleHost, path, controller, loadBalancer }: IngressRoute): boolean => {
    if (ruleHost === first.host) return true
    if (loadBalancer !== first.loadBalancer) return false
    const isOwnController = controller.id === first.controller.id
    if (path === '' && ruleHost === '') return isOwnController && defaultBackend !== 'other-hosts'
    return triesOtherHosts && controller.ingressRules.triesOtherHosts
  }
  const tried = active.filter(isTried)
  // Real controllers have addresses of their own, so no controller's order applies to the rules of another.
  const hasOneOrder = tried.every(({ controller }) => controller.ingressRules.order === order)
  if (!hasOneOrder || order === 'longest-path') return tried
  return sortRoutes(
    listRoutesForHostname(caches, host).filter((route) => tried.includes(route)),
    order,
  )
}

/** Traffic asks for the same few hosts again and again, and sorting their rules costs more than matching them. */
const getRoutesByHost = memoizeByIdentity((_: InformerCaches) => new Map<string, readonly IngressRoute[]>())

function recallRoutesOfHost(caches: InformerCaches, host: string): readonly IngressRoute[] {
  const routesByHost = getRoutesByHost(caches)
  return routesByHost.getOrInsertComputed(host, () => listRoutesOfHost(caches, host))
}

export const findIngressRoute = (caches: InformerCaches, host: string, path: string): IngressRoute | undefined =>
  recallRoutesOfHost(caches, host).find(({ matcher }) => matchesPath(matcher, path))

/** Whether a rule of an Ingress wins over that of an HTTPRoute. A rule for the host wins over one for any host. */
export const takesPrecedence = (route: IngressRoute, entry: { readonly host: string } | undefined): boolean =>
  route.host !== '' || !entry?.host

/**
 * Finds the rule for `/docs/` if the request is for `/docs`, and no rule has that path. nginx then redirects the client,
 * even if a shorter prefix matches (`auto_redirect` in `ngx_http_core_find_static_location`).
 */
export function findSlashRedirect(caches: InformerCaches, host: string, path: string): IngressRoute | undefined {
  const routes = recallRoutesOfHost(caches, host)
  const route = routes.find((each) => each.controller.ingressRules.redirectsToSlash && each.path === `${path}/`)
  const isRedirected = route?.matcher.kind !== 'regex' && !routes.some((each) => each.path === path)
  return isRedirected ? route : undefined
}
