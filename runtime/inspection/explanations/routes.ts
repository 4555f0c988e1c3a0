/** Finds the write after which the ingress controller has no rule for a request. */

import { findHttpRouteEntry } from '#machines/addons/ingress/gateways/http-routing'
import { findIngressRoute } from '#machines/addons/ingress/ingresses/routing'
import { INGRESS_NAMESPACE } from '#machines/addons/ingress/manifests'
import type { RoutedRequest } from '#machines/addons/ingress/request'
import { buildRoutingCaches, ROUTING_RESOURCES } from '#machines/addons/ingress/routing-caches'
import type { ApiObject } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import { TraceSnapshot } from './trace-snapshot.ts'

/** The list of known Gateways comes from `latest`, because it may be written after the deletion that is to blame. */
function hasRoute(snapshot: TraceSnapshot, latest: TraceSnapshot, request: RoutedRequest): boolean {
  const ingressNamespace = latest.read(`namespaces/${INGRESS_NAMESPACE}`)
  const caches = buildRoutingCaches((resource) => {
    const objects: ApiObject[] = snapshot.list(resource)
    return resource === 'namespaces' && ingressNamespace !== undefined ? [...objects, ingressNamespace] : objects
  })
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
