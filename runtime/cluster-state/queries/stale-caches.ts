/** Finds out whether the caches of running components have missed a restore of etcd. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'
import { type ApiProfile, findResourceByName, type ResourceInfo } from '#api/schema/schema'
import type { MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { getLatestKeyVersion } from '#machines/control-plane/etcd/mvcc/versions'
import { toEtcdKey } from '#machines/control-plane/kube-apiserver/storage/etcd-keys'
import {
  isSelectionPredicate,
  MATCH_ALL_PREDICATE,
  matchesSelectionPredicate,
  parseSelectionPredicate,
  type SelectionPredicate,
} from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import { getResourceCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest } from '#protocol/api'
import type { ReflectorInput } from '#protocol/cache'
import { getPrefixRangeEnd } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { readContext } from './actor-context.ts'
import type { ObjectReader } from './object-reader.ts'
import { getStoredObject } from './objects.ts'

interface Cache {
  /** 0 until the first list. */
  readonly revision: number
  /** Undefined in a cache of another resource. */
  readonly pods?: { readonly objects: SortedMap<ApiObject>; readonly selection: SelectionPredicate }
}

/**
 * A cache that is ahead of etcd learns of no write. When the revision has caught up, the cache gets events again, but
 * never those that it has missed. From then on only pods are compared, because the status of workloads follows from them.
 */
export function hasStaleCaches(system: ActorSystem, reader: ObjectReader): boolean {
  const { store } = reader
  if (store?.restore === undefined || store.restore.invalidatesCaches) return false
  const { profile } = reader
  const podResource = reader.resolve('pods')
  const hasCaughtUp = store.revision >= store.restore.previousRevision
  return system.addresses.some((address) => {
    const cache = readCache(system, profile, address)
    if (!cache?.revision) return false
    return cache.revision > store.revision ? !hasCaughtUp : hasMissedPodChange(cache, store, podResource)
  })
}

function readCache(system: ActorSystem, profile: ApiProfile, address: Address): Cache | undefined {
  const machine = system.machineId(address)
  const apiserver = machine === 'kube-apiserver' && readContext<'kube-apiserver'>(system, address)
  if (apiserver) {
    const { objects } = getResourceCache(apiserver.cache, 'pods')
    return { revision: apiserver.cache.revision, pods: { objects, selection: MATCH_ALL_PREDICATE } }
  }
  const reflector = machine === 'reflector' && readContext<'reflector'>(system, address)
  if (!reflector) return undefined
  const revision = Number(reflector.cache.resourceVersion)
  if (reflector.resource !== 'pods') return { revision }
  return { revision, pods: { objects: reflector.cache.objects, selection: getReflectorSelection(profile, reflector) } }
}

function hasMissedPodChange({ revision, pods }: Cache, store: MvccStore, podResource: ResourceInfo): boolean {
  if (pods === undefined) return false
  const prefix = toEtcdKey(podResource, '')
  const paths = new Set(pods.objects.keys())
  store.keys.range(prefix, getPrefixRangeEnd(prefix), (history, key) => {
    const isEventUnderWay = getLatestKeyVersion(history).modRevision > revision
    if (isEventUnderWay) paths.delete(key.slice(prefix.length))
    else paths.add(key.slice(prefix.length))
    return true
  })
  return [...paths].some((path) => {
    const stored = getStoredObject(store, podResource, path)
    const expected = stored && matchesSelectionPredicate(pods.selection, stored) ? stored.metadata : undefined
    const cached = pods.objects.get(path)?.metadata
    return cached?.uid !== expected?.uid || cached?.resourceVersion !== expected?.resourceVersion
  })
}

/** Returns which objects of its resource a reflector watches. */
export function getReflectorSelection(
  profile: ApiProfile,
  { resource, namespace, fieldSelector, labelSelector }: ReflectorInput,
): SelectionPredicate {
  const resourceInfo = findResourceByName(profile, resource)
  if (resourceInfo === undefined) return MATCH_ALL_PREDICATE
  const options = { ...(fieldSelector ? { fieldSelector } : {}), ...(labelSelector ? { labelSelector } : {}) }
  const request = { ...(namespace === undefined ? {} : { namespace }), options } as unknown as ApiRequest
  const selection = parseSelectionPredicate(request, resourceInfo)
  return isSelectionPredicate(selection) ? selection : MATCH_ALL_PREDICATE
}
