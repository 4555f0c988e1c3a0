/** Lets code outside the proxy, which has no informers, ask which rule takes a request. */
import { SortedMap } from '#actor-model/base/sorted-map'
import type { InformerCache, InformerCaches } from '#protocol/cache'
import { type ApiObject, objectKey } from '#protocol/objects'
import {
  GATEWAY_CLASSES,
  GATEWAYS,
  HTTP_ROUTES,
  LISTENER_SET_RESOURCES,
  type ListObjects,
} from './gateways/gateway-api.ts'
import { INGRESS_CLASSES, INGRESSES } from './ingresses/routing.ts'

/** What decides the rule of a request, and its controller. A Gateway may admit routes by the labels of their namespace. */
export const ROUTING_RESOURCES = [
  INGRESSES,
  INGRESS_CLASSES,
  HTTP_ROUTES,
  GATEWAYS,
  GATEWAY_CLASSES,
  ...LISTENER_SET_RESOURCES,
  'namespaces',
]

function toCache(resource: string, items: readonly ApiObject[]): InformerCache {
  let objects: SortedMap<ApiObject> = SortedMap.of()
  for (const object of items) objects = objects.set(objectKey(object), object)
  return { view: resource, resourceVersion: '', objects, indexes: {} }
}

export const buildRoutingCaches = (list: ListObjects, resources = ROUTING_RESOURCES): InformerCaches =>
  Object.fromEntries(resources.map((resource) => [resource, toCache(resource, list(resource))])) as InformerCaches
