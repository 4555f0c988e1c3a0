import { expect, test } from 'vitest'
import { findResourceByName } from '#api/schema/schema'
import { createCluster } from '#cluster/create'
import {
  findLatestEtcdStore,
  findLatestWatchCache,
  getStoredObject,
  listCachedObjects,
  listStoredObjects,
} from '#cluster-core/queries/objects'

const { system, profile } = createCluster({ nodes: 1 })
const store = findLatestEtcdStore(system, ['etcd/cp-1'])
const getResourceInfo = (name: string) =>
  findResourceByName(profile, name) as NonNullable<ReturnType<typeof findResourceByName>>

test('findLatestEtcdStore ignores members that are not running', () => {
  expect(findLatestEtcdStore(system, ['etcd/cp-9'])).toBeUndefined()
  expect(findLatestEtcdStore(system, ['etcd/cp-9', 'etcd/cp-1'])).toBe(store)
})

test('reads objects with their resourceVersion, from all namespaces or one', () => {
  const allConfigMaps = listStoredObjects(store, getResourceInfo('configmaps'))
  const systemConfigMaps = listStoredObjects(store, getResourceInfo('configmaps'), 'kube-system')
  expect(systemConfigMaps.size).toBeGreaterThan(0)
  expect(allConfigMaps.size).toBeGreaterThan(systemConfigMaps.size)
  expect(systemConfigMaps.keys().every((key) => key.startsWith('kube-system/'))).toBe(true)
  expect(getStoredObject(store, getResourceInfo('namespaces'), 'default')?.metadata.resourceVersion).toMatch(/^\d+$/)
  expect(getStoredObject(store, getResourceInfo('namespaces'), 'none')).toBeUndefined()
  expect(listStoredObjects(undefined, getResourceInfo('namespaces')).size).toBe(0)
})

test('the watch cache has the same objects as the etcd store', () => {
  const cache = findLatestWatchCache(system, ['kube-apiserver/cp-9', 'kube-apiserver/cp-1'])
  expect(cache?.revision).toBeGreaterThan(1)
  expect(findLatestWatchCache(system, ['kube-apiserver/cp-9'])).toBeUndefined()
  for (const namespace of [undefined, 'kube-system', 'kube-s'])
    expect(listCachedObjects(cache, getResourceInfo('configmaps'), namespace).entries()).toEqual(
      listStoredObjects(store, getResourceInfo('configmaps'), namespace).entries(),
    )
  expect(listCachedObjects(undefined, getResourceInfo('namespaces')).size).toBe(0)
})
