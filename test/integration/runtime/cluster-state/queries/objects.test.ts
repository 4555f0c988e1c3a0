import { expect, test } from 'vitest'
import { findResourceByName } from '#api/schema/schema'
import { createCluster } from '#runtime/cluster/create'
import { findLatestEtcdStore, findLatestWatchCache, getStoredObject } from '#runtime/cluster-state/queries/objects'

const { system, reader } = createCluster({ nodes: 1 })
const { profile } = reader
const store = findLatestEtcdStore(system, ['etcd/cp-1'])
const getResourceInfo = (name: string) =>
  findResourceByName(profile, name) as NonNullable<ReturnType<typeof findResourceByName>>

test('findLatestEtcdStore ignores members that are not running', () => {
  expect(findLatestEtcdStore(system, ['etcd/cp-9'])).toBeUndefined()
  expect(findLatestEtcdStore(system, ['etcd/cp-9', 'etcd/cp-1'])).toBe(store)
})

test('reads objects with their resourceVersion, from all namespaces or one', () => {
  const allConfigMaps = reader.list('configmaps')
  const systemConfigMaps = reader.list('configmaps', 'kube-system')
  expect(systemConfigMaps.length).toBeGreaterThan(0)
  expect(allConfigMaps.length).toBeGreaterThan(systemConfigMaps.length)
  expect(systemConfigMaps.every(({ metadata }) => metadata.namespace === 'kube-system')).toBe(true)
  expect(getStoredObject(store, getResourceInfo('namespaces'), 'default')?.metadata.resourceVersion).toMatch(/^\d+$/)
  expect(getStoredObject(store, getResourceInfo('namespaces'), 'none')).toBeUndefined()
})

test('findLatestWatchCache ignores API servers that are not running', () => {
  const cache = findLatestWatchCache(system, ['kube-apiserver/cp-9', 'kube-apiserver/cp-1'])
  expect(cache?.revision).toBeGreaterThan(1)
  expect(findLatestWatchCache(system, ['kube-apiserver/cp-9'])).toBeUndefined()
})
