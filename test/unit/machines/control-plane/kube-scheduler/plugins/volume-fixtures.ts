/** Fixtures for the volume plugin tests. */

import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { upsertCachedPod } from '#machines/control-plane/kube-scheduler/cache/cache'
import { applyStorageChange, STORAGE_RESOURCES } from '#machines/control-plane/kube-scheduler/cache/storage'
import type { Node, Pod } from '#protocol/objects'
import { makeSchedulerCache } from '#test/support/fixtures/scheduler'

type StorageResource = (typeof STORAGE_RESOURCES)[number]

/** Builds a scheduler cache with storage objects, given by resource. PVCs are in the `default` namespace. */
export function makeCacheWithStorage(
  nodes: readonly Node[],
  pods: readonly Pod[],
  objects: Partial<Record<StorageResource, readonly object[]>>,
): SchedulerCache {
  let cache = makeSchedulerCache(nodes)
  for (const resource of STORAGE_RESOURCES)
    for (const object of objects[resource] ?? []) {
      const current = { apiVersion: 'v1', kind: 'Any', spec: {}, ...object } as never as Pod
      const key = resource === 'persistentvolumeclaims' ? `default/${current.metadata.name}` : current.metadata.name
      cache = { ...cache, storage: applyStorageChange(cache.storage, resource, { key, previous: undefined, current }) }
    }
  return pods.reduce(upsertCachedPod, cache)
}
export const makeNamespacedObject = (name: string, overrides: object = {}) => ({
  metadata: { name, namespace: 'default' },
  ...overrides,
})
export const makeSpecWithClaims = (...names: readonly string[]) => ({
  volumes: names.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
})
