/** Informer cache keys start with the namespace, so each namespace is a contiguous key range and needs no index. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import type { InformerCache } from '#protocol/cache'
import type { ApiObject } from '#protocol/objects'

/**
 * Returns the namespace's objects as a SortedMap, so that aggregates over them stay memoized. If the cache holds only
 * this namespace, returns the cache's own map.
 */
export function getObjectsInNamespace<T extends ApiObject>(
  cache: InformerCache<T> | undefined,
  namespace: string | undefined,
): SortedMap<T> | undefined {
  if (cache === undefined || namespace === undefined) return undefined
  if (cache.objects.size === 0) return cache.objects
  const byNamespace = getNamespaceMemo(cache.objects) as Map<string, SortedMap<T>>
  let objects = byNamespace.get(namespace)
  if (objects === undefined) {
    objects = cache.objects.between(`${namespace}/`, `${namespace}${AFTER_SLASH}`)
    byNamespace.set(namespace, objects)
  }
  return objects
}
/** The character after `/` in ASCII, used as the exclusive end of a namespace's key range. */
const AFTER_SLASH = '0'

const getNamespaceMemo = memoizeByIdentity((_: SortedMap<ApiObject>) => new Map<string, SortedMap<ApiObject>>())
