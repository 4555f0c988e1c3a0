/** Finds the write after which the ingress controller has no rule for a request. */
import { GATEWAYS, HTTP_ROUTES } from '#addons/ingress/gateway-api'
import { findHttpRouteEntry } from '#addons/ingress/http-routing'
import { findIngressRoute, INGRESSES } from '#addons/ingress/routing'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import { type ApiObject, objectKey } from '#protocol/objects'
import { SortedMap } from '#runtime/sorted-map'
import type { Change } from '../changes/types.ts'
import { TraceSnapshot } from './trace-snapshot.ts'

/** A Gateway may admit routes by the labels of their namespace. */
const ROUTING_RESOURCES = [INGRESSES, HTTP_ROUTES, GATEWAYS, 'namespaces']

function toCache(snapshot: TraceSnapshot, resource: string): InformerCache {
  let objects: SortedMap<ApiObject> = SortedMap.of()
  for (const object of snapshot.list(resource)) objects = objects.set(objectKey(object), object)
  return { view: resource, resourceVersion: '', objects, indexes: {} }
}

function hasRoute(snapshot: TraceSnapshot, host: string, path: string): boolean {
  const entries = ROUTING_RESOURCES.map((resource) => [resource, toCache(snapshot, resource)])
  const caches = Object.fromEntries(entries) as InformerCaches
  return (findIngressRoute(caches, host, path) ?? findHttpRouteEntry(caches, host, path)) !== undefined
}

/** Returns undefined if a rule matches, or if none ever has. */
export function findRouteLoss(snapshot: TraceSnapshot, host: string, path: string): Change | undefined {
  if (hasRoute(snapshot, host, path)) return undefined
  return snapshot.changes.findLast(({ key, revision }) => {
    if (revision === undefined || !ROUTING_RESOURCES.some((resource) => key.startsWith(`${resource}/`))) return false
    return hasRoute(new TraceSnapshot(snapshot.trace, revision.step - 1), host, path)
  })
}
