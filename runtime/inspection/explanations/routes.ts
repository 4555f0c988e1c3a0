/** Finds the write after which the ingress controller has no rule for a request. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { GATEWAY_CLASSES, GATEWAYS, HTTP_ROUTES } from '#machines/addons/ingress/gateway-api'
import { findHttpRouteEntry } from '#machines/addons/ingress/http-routing'
import { INGRESS_NAMESPACE } from '#machines/addons/ingress/manifests'
import type { RoutedRequest } from '#machines/addons/ingress/request'
import { findIngressRoute, INGRESS_CLASSES, INGRESSES } from '#machines/addons/ingress/routing'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import { type ApiObject, objectKey } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import { TraceSnapshot } from './trace-snapshot.ts'

/** A Gateway may admit routes by the labels of their namespace. */
const ROUTING_RESOURCES = [INGRESSES, INGRESS_CLASSES, HTTP_ROUTES, GATEWAYS, GATEWAY_CLASSES, 'namespaces']

function toCache(resource: string, items: readonly ApiObject[]): InformerCache {
  let objects: SortedMap<ApiObject> = SortedMap.of()
  for (const object of items) objects = objects.set(objectKey(object), object)
  return { view: resource, resourceVersion: '', objects, indexes: {} }
}

/** The list of known Gateways comes from `latest`, because it may be written after the deletion that is to blame. */
function hasRoute(snapshot: TraceSnapshot, latest: TraceSnapshot, request: RoutedRequest): boolean {
  const ingressNamespace = latest.read(`namespaces/${INGRESS_NAMESPACE}`)
  const entries = ROUTING_RESOURCES.map((resource) => {
    const objects: ApiObject[] = snapshot.list(resource)
    if (resource === 'namespaces' && ingressNamespace !== undefined) objects.push(ingressNamespace)
    return [resource, toCache(resource, objects)]
  })
  const caches = Object.fromEntries(entries) as InformerCaches
  return (findIngressRoute(caches, request.host, request.path) ?? findHttpRouteEntry(caches, request)) !== undefined
}

/** Returns undefined if a rule matches, or if none ever has. */
export function findRouteLoss(snapshot: TraceSnapshot, request: RoutedRequest): Change | undefined {
  if (hasRoute(snapshot, snapshot, request)) return undefined
  return snapshot.changes.findLast(({ key, revision }) => {
    if (revision === undefined || !ROUTING_RESOURCES.some((resource) => key.startsWith(`${resource}/`))) return false
    return hasRoute(new TraceSnapshot(snapshot.trace, revision.step - 1), snapshot, request)
  })
}
