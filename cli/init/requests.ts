/** Lists the requests with which a test could reach a workload: through a route from outside, or through a Service. */

import { findController } from '#machines/addons/ingress/controllers'
import {
  getListenerHostname,
  type HttpRoute,
  type ListObjects,
  listItems,
  listRouteHostnames,
  resolveParents,
} from '#machines/addons/ingress/gateway-api'
import { isCanary } from '#machines/addons/ingress/ingress-paths'
import { getClassName } from '#machines/addons/ingress/recognition'
import type { Ingress } from '#machines/addons/ingress/routing'
import { findClosingAnnotation } from '#machines/addons/ingress/unmodelled/closed-listeners'
import { isNear } from '#manifests/platform-objects'
import type { ApiObject, core, Service } from '#protocol/objects'
import { selectsPod } from '#runtime/cluster-state/queries/pod-templates'
import { isMetricsPort } from '#runtime/cluster-state/queries/ports'
import { filterByKind, listServicesOf, listWorkloads, type Workload } from './workloads.ts'

const GATEWAY_GROUP = 'gateway.networking.k8s.io'

export interface TestRequest {
  readonly url: string
  /** Whether the request comes from outside the cluster, through an Ingress or an HTTPRoute. */
  readonly isRouted: boolean
  /** Whether the manifests leave open that the request should succeed, so that its failure would prove nothing. */
  readonly isGuess: boolean
}

/** A rule of an Ingress or an HTTPRoute. The host may be empty or have a wildcard, and the path may be a pattern. */
interface Route {
  readonly scheme: 'http' | 'https'
  readonly host: string
  readonly path: string
  readonly namespace: string | undefined
  readonly service: string | undefined
  /** Whether another scheme or host may be the right one. */
  readonly isGuess?: boolean
}

/**
 * Lists the routes to the workload, the shortest first, and then the ports of its Services.
 *
 * A workload without a Service or a route gets those that miss it by a probable mistake. Otherwise a misspelt selector
 * or backend would give tests that send nothing that way, and pass.
 */
export function listRequests(workload: Workload, objects: readonly ApiObject[]): TestRequest[] {
  const ownServices = listServicesOf(workload, objects)
  const services = ownServices.length > 0 ? ownServices : listServicesMeantFor(workload, objects)
  const routes = [
    ...filterByKind<Ingress>(objects, 'Ingress', 'networking.k8s.io').flatMap(listIngressRoutes),
    ...filterByKind<HttpRoute>(objects, 'HTTPRoute', GATEWAY_GROUP).flatMap((each) => listHttpRoutes(each, objects)),
  ]
  const isDangling = (route: Route) => !filterByKind<Service>(objects, 'Service').some((each) => leadsTo(route, each))
  const ownRoutes = routes.filter((route) => services.some((each) => leadsTo(route, each)))
  const meantRoutes = routes.filter((route) => isDangling(route) && services.some((each) => mayMean(route, each)))
  const routed = (ownRoutes.length > 0 ? ownRoutes : meantRoutes).flatMap(toRoutedRequest)
  return [...routed.sort(compareRoutedRequests), ...services.flatMap(listServiceRequests)]
}

const leadsTo = ({ namespace, service }: Route, { metadata }: Service): boolean =>
  metadata.namespace === namespace && metadata.name === service

const mayMean = ({ namespace, service }: Route, { metadata }: Service): boolean =>
  metadata.namespace === namespace && service !== undefined && isNear(metadata.name ?? '', service)

/** Lists the Services that select no pod, and have the workload's name or almost its labels. */
function listServicesMeantFor({ object, pod }: Workload, objects: readonly ApiObject[]): Service[] {
  const pods = listWorkloads(objects).map((each) => each.pod)
  const labels = Object.entries(pod.metadata.labels ?? {})
  const isAlmostLabel = ([key, value]: [string, string]) =>
    labels.some((label) => isNear(label.join('='), `${key}=${value}`))
  return filterByKind<Service>(objects, 'Service').filter((service) => {
    const { name, namespace } = service.metadata
    const selector = Object.entries(service.spec?.selector ?? {})
    if (namespace !== object.metadata.namespace || selector.length === 0) return false
    if (pods.some((each) => selectsPod(service, each))) return false
    return name === object.metadata.name || selector.every(isAlmostLabel)
  })
}

/** Puts `example.com/` before `admin.example.com/`, and both before `example.com/api`. */
export function compareRoutedRequests(a: TestRequest, b: TestRequest): number {
  const [first, second] = [new URL(a.url), new URL(b.url)]
  return first.pathname.length - second.pathname.length || first.host.length - second.host.length
}

function toRoutedRequest({ scheme, host, path, isGuess = false }: Route): TestRequest[] {
  // The start of a pattern often matches it, as `/api` matches `/api(/|$)(.*)`.
  const start = path.replace(/^\^|^\/~(?=\/)/, '').replace(/(\.[*+]|[([{*+?$|\\#])[^]*/, '')
  const exampleHost = (host || '*.example.com').replace('*', 'any')
  const url = `${scheme}://${exampleHost}${start.startsWith('/') ? start : `/${start}`}`
  if (!URL.canParse(url)) return []
  return [{ url, isRouted: true, isGuess: isGuess || start !== path || exampleHost !== host }]
}

function listIngressRoutes(ingress: Ingress): Route[] {
  if (isCanary(ingress)) return []
  const { namespace } = ingress.metadata
  const { rules = [], tls = [], defaultBackend } = ingress.spec ?? {}
  const controller = findController([getClassName(ingress), ...Object.keys(ingress.metadata.annotations ?? {})])
  const isHttpsOnly = findClosingAnnotation(ingress, controller?.id ?? 'unknown', 'HTTP') !== undefined
  const hasCertificate = (host: string) => tls.some(({ hosts }) => hosts?.includes(host) ?? true)
  const getScheme = (host: string) => (isHttpsOnly || hasCertificate(host) ? 'https' : 'http')
  const routes = rules.flatMap(({ host = '', http }) =>
    (http?.paths ?? []).map(({ path = '/', backend }): Route => {
      // With this port, the AWS Load Balancer Controller takes an action, such as a redirect, from an annotation.
      const service = backend?.service?.port?.name === 'use-annotation' ? undefined : backend?.service?.name
      return { scheme: getScheme(host), host, path, namespace, service }
    }),
  )
  const host = rules[0]?.host ?? ''
  const isRootTaken = routes.some((route) => route.host === host && route.path === '/')
  if (isRootTaken) return routes
  return [...routes, { scheme: getScheme(host), host, path: '/', namespace, service: defaultBackend?.service?.name }]
}

function listHttpRoutes(route: HttpRoute, objects: readonly ApiObject[]): Route[] {
  const entrances = listEntrances(route, objects)
  return listItems(route.spec?.rules).flatMap(({ matches, backendRefs }) => {
    const conditions = listItems(matches)
    const paths = (conditions.length > 0 ? conditions : [{}])
      .filter(
        ({ method = 'GET', headers, queryParams }) => method === 'GET' && !headers?.length && !queryParams?.length,
      )
      .map(({ path }) => String(path?.value ?? '/'))
    const backends = listItems(backendRefs).filter(({ kind = 'Service', weight }) => kind === 'Service' && weight !== 0)
    return backends.flatMap(({ name, namespace = route.metadata.namespace }) =>
      paths.flatMap((path) => entrances.map((entrance) => ({ ...entrance, path, namespace, service: name }))),
    )
  })
}

type Entrance = Pick<Route, 'scheme' | 'host' | 'isGuess'>

/** Lists the schemes and hosts on which a route's Gateways accept its requests. */
function listEntrances(route: HttpRoute, objects: readonly ApiObject[]): Entrance[] {
  const hosts = listRouteHostnames(route)
  const list: ListObjects = (resource) =>
    resource === 'namespaces' ? filterByKind(objects, 'Namespace') : filterByKind(objects, 'Gateway', GATEWAY_GROUP)
  return resolveParents(list, route).flatMap((parent): Entrance[] => {
    if (parent.status !== 'accepted')
      return hosts.flatMap((host) => [
        { scheme: 'https', host, isGuess: true } as const,
        { scheme: 'http', host } as const,
      ])
    return parent.listeners.flatMap((listener) => {
      const scheme = listener.protocol === 'HTTPS' ? 'https' : 'http'
      const ownHost = getListenerHostname(listener)
      // A listener may narrow the route's host, or accept only some of its hosts.
      return hosts.map((host) => ({
        scheme,
        host: /^(\*|$)/.test(host) ? ownHost || host : host,
        isGuess: hosts.length > 1 && ownHost !== '',
      }))
    })
  })
}

/** The clients of a headless Service choose their pods themselves, so a test cannot say what they would lose. */
function listServiceRequests({ metadata, spec }: Service): TestRequest[] {
  if (spec.clusterIP === 'None' || spec.type === 'ExternalName') return []
  const ports = (spec.ports ?? []).filter((port) => (port.protocol ?? 'TCP') === 'TCP' && !isMetricsPort(port))
  const toAddress = ({ port }: core.ServicePort) => `${metadata.name}.${metadata.namespace}:${port}`
  const mayServeHttp = ({ name = 'http', appProtocol = name }: core.ServicePort) => /http(?!s)|web/i.test(appProtocol)
  const toHttp = (port: core.ServicePort) => ({ url: `http://${toAddress(port)}/`, isRouted: false, isGuess: true })
  const toTcp = (port: core.ServicePort) => ({ url: `tcp://${toAddress(port)}`, isRouted: false, isGuess: false })
  // If HTTP fails, TCP on the same port comes next, so that a working port does not hide a wrong targetPort.
  return [
    ...ports.filter(mayServeHttp).flatMap((port) => [toHttp(port), toTcp(port)]),
    ...ports.filter((port) => !mayServeHttp(port)).map(toTcp),
  ]
}
