/** Finds the rule that claims the same requests as another rule of an Ingress or HTTPRoute. */

import { isCanary } from '#machines/addons/ingress/ingresses/paths'
import { listIngressRoutes } from '#machines/addons/ingress/ingresses/routing'
import { buildRoutingCaches, ROUTING_RESOURCES } from '#machines/addons/ingress/routing-caches'
import { listAnnotationGaps } from '#machines/addons/ingress/unmodelled/annotations'
import type { ApiObject } from '#protocol/objects'
import { createLister } from '#runtime/cluster-state/queries/object-reader'
import { getId } from '#runtime/cluster-state/queries/pod-templates'
import type { ClusterView } from './objects.ts'
import { listRouteRules, type RouteRule } from './route-rules.ts'

const hasUnmodelledAnnotation = (route: ApiObject): boolean =>
  listAnnotationGaps(route).some(({ feature }) => feature === 'ingress-feature')

/** Traefik's annotations can keep one route to HTTP and another to HTTPS. */
function listTlsAnnotations(route: ApiObject): string[] {
  const fields = listAnnotationGaps(route).flatMap(({ feature, field }) => (feature === 'tls' ? [field] : []))
  return Object.entries(route.metadata.annotations ?? {})
    .filter(([key]) => fields.includes(`metadata.annotations[${key}]`))
    .map((entry) => entry.join('='))
    .sort()
}

/** Whether a real controller may tell the requests of two routes apart, by something that the simulated one ignores. */
function mayBeSeparate({ reader }: ClusterView, a: ApiObject, b: ApiObject): boolean {
  const rules = listIngressRoutes(buildRoutingCaches(createLister(reader), [...ROUTING_RESOURCES, 'services']))
  const [ofA, ofB] = [a, b].map((route) => rules.find(({ routeId }) => routeId === getId(route)))
  if (ofA?.loadBalancer !== ofB?.loadBalancer) return true
  if (ofA?.controller.ingressRules.hasCanaries) return isCanary(a) || isCanary(b)
  return [a, b].some(hasUnmodelledAnnotation) || listTlsAnnotations(a).join() !== listTlsAnnotations(b).join()
}

/** Whether a rule of `winner` gives the Service `service` the very requests that `rule` of `route` is meant to take. */
export function claimsSameRequests(
  cluster: ClusterView,
  { route, rule }: { readonly route: ApiObject; readonly rule: RouteRule },
  { winner, service }: { readonly winner: ApiObject; readonly service: string },
): boolean {
  // The backends of one rule share its requests.
  const isOwnBackend = getId(winner) === getId(route) && rule.backends.some(({ name }) => name === service)
  if (rule.isFallback || isOwnBackend) return false
  const isRival = ({ entrance, description, match, backends }: RouteRule): boolean =>
    entrance === rule.entrance &&
    description === rule.description &&
    match === rule.match &&
    backends.some(({ name }) => name === service)
  return listRouteRules(createLister(cluster.reader), winner).some(isRival) && !mayBeSeparate(cluster, route, winner)
}
