/** Reads a cluster's objects directly from the most up-to-date etcd member, without API requests. */

import type { ResourceInfo } from '#api/schema/schema'
import type { MvccStore } from '#control-plane/etcd/mvcc/store'
import { getLatestKeyVersion, isLiveKeyVersion } from '#control-plane/etcd/mvcc/versions'
import type { CustomResourceList } from '#control-plane/kube-apiserver/served-resources'
import { ETCD_REGISTRY_PREFIX, getStoragePrefix, toEtcdKey } from '#control-plane/kube-apiserver/storage/etcd-keys'
import { withResourceVersion } from '#control-plane/kube-apiserver/storage/versioner'
import { getResourceCache, type WatchCache } from '#control-plane/kube-apiserver/watch-cache/watch-cache'
import { getPrefixRangeEnd } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system'
import { SortedMap } from '#runtime/sorted-map'

/** Returns the store with the highest revision among the running etcd members, if any. */
export function findLatestEtcdStore(system: ActorSystem, members: readonly string[]): MvccStore | undefined {
  let newest: MvccStore | undefined
  for (const member of members) {
    const context = system.snapshot(member)?.context as { readonly replica: { readonly store: MvccStore } } | undefined
    if (context !== undefined && context.replica.store.revision > (newest?.revision ?? 0))
      newest = context.replica.store
  }
  return newest
}

/**
 * Returns the most up-to-date API server watch cache, or undefined until one has synced. Used with an external etcd.
 */
export function findLatestWatchCache(system: ActorSystem, apiservers: readonly string[]): WatchCache | undefined {
  const caches = apiservers.flatMap((address) => {
    const context = system.snapshot(address)?.context as { readonly cache: WatchCache } | undefined
    return context === undefined || context.cache.revision === 0 ? [] : [context.cache]
  })
  return caches.sort((a, b) => b.revision - a.revision)[0]
}

/** Returns the custom resources served by the most up-to-date API server, or undefined if none is running. */
export function findServedCustomResources(
  system: ActorSystem,
  apiservers: readonly string[],
): CustomResourceList | undefined {
  let newest: Pick<ApiServerState, 'cache' | 'customResources'> | undefined
  for (const address of apiservers) {
    const context = system.snapshot(address)?.context as ApiServerState | undefined
    if (context !== undefined && context.cache.revision >= (newest?.cache.revision ?? 0)) newest = context
  }
  return newest?.customResources
}
interface ApiServerState {
  readonly cache: WatchCache
  readonly customResources: CustomResourceList
}

/** Lists a resource's objects in a watch cache, optionally in one namespace, sorted by `namespace/name`. */
export function listCachedObjects(
  cache: WatchCache | undefined,
  resourceInfo: ResourceInfo,
  namespace?: string,
): SortedMap<ApiObject> {
  const objects = cache === undefined ? SortedMap.of<ApiObject>() : getResourceCache(cache, resourceInfo.name).objects
  return namespace === undefined ? objects : filterByPrefix(objects, `${namespace}/`)
}

function filterByPrefix(objects: SortedMap<ApiObject>, prefix: string): SortedMap<ApiObject> {
  let matching = SortedMap.of<ApiObject>()
  objects.range(prefix, getPrefixRangeEnd(prefix), (object, path) => {
    matching = matching.set(path, object)
    return true
  })
  return matching
}

/** Reads one object from an etcd store. `path` is `namespace/name`, or `name` for a cluster-scoped object. */
export function getStoredObject(
  store: MvccStore | undefined,
  resourceInfo: ResourceInfo,
  path: string,
): ApiObject | undefined {
  const history = store?.keys.get(toEtcdKey(resourceInfo, path))
  const latest = history && getLatestKeyVersion(history)
  return latest === undefined || !isLiveKeyVersion(latest)
    ? undefined
    : withResourceVersion(latest.value as ApiObject, latest.modRevision)
}

/** Lists a resource's objects in an etcd store, optionally in one namespace, sorted by `namespace/name`. */
export function listStoredObjects(
  store: MvccStore | undefined,
  resourceInfo: ResourceInfo,
  namespace?: string,
): SortedMap<ApiObject> {
  const prefix = `${ETCD_REGISTRY_PREFIX}${getStoragePrefix(resourceInfo)}/`
  const from = namespace === undefined ? prefix : `${prefix}${namespace}/`
  let objects = SortedMap.of<ApiObject>()
  store?.keys.range(from, undefined, (history, key) => {
    if (!key.startsWith(from)) return false
    const latest = getLatestKeyVersion(history)
    if (isLiveKeyVersion(latest))
      objects = objects.set(
        key.slice(prefix.length),
        withResourceVersion(latest.value as ApiObject, latest.modRevision),
      )
    return true
  })
  return objects
}
