/**
 * The proxy reads all routes again after each change of its caches, although a change seldom concerns more than one.
 * So what it computes from a route is kept for as long as the objects that it was computed from.
 */
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'
import { listServiceSlices } from './backends.ts'
import { HTTP_ROUTES } from './gateways/gateway-api.ts'
import { INGRESSES } from './ingresses/ingress-route.ts'

/** These grow with the application. A change of any other resource counts as a change of every route. */
const APPLICATION_RESOURCES = new Set([INGRESSES, HTTP_ROUTES, 'services', 'endpointslices.discovery.k8s.io', 'pods'])

/** Stands for a list of immutable objects, so that equal lists can share one entry of a WeakMap. */
type ListKey = WeakMap<object, ListKey>
const EMPTY_LIST: ListKey = new WeakMap()
const createKey = (): ListKey => new WeakMap()
const append = (list: ListKey, item: object): ListKey => list.getOrInsertComputed(item, createKey)

const getSettingsKey = memoizeByIdentity((caches: InformerCaches): ListKey => {
  let key = EMPTY_LIST
  for (const [resource, cache] of Object.entries(caches))
    if (cache !== undefined && !APPLICATION_RESOURCES.has(resource)) key = append(key, cache)
  return key
})

/**
 * @param compute Must read no other route, no pod, and no other Service or EndpointSlice than those of `listServiceKeys`.
 * @param listServiceKeys Lists the Services of a route as `namespace/name`.
 */
export function memoizeByRoute<R extends ApiObject, V>(
  compute: (caches: InformerCaches, route: R) => V,
  listServiceKeys: (route: R) => readonly string[] = () => [],
): (caches: InformerCaches, route: R) => V {
  const results = new WeakMap<ListKey, V>()
  const getServiceKeys = memoizeByIdentity(listServiceKeys)
  return (caches, route) => {
    let key = append(getSettingsKey(caches), route)
    for (const serviceKey of getServiceKeys(route)) {
      const service = caches.services?.objects.get(serviceKey)
      if (service !== undefined) key = listServiceSlices(caches, service).reduce(append, append(key, service))
    }
    return results.getOrInsertComputed(key, () => compute(caches, route))
  }
}
