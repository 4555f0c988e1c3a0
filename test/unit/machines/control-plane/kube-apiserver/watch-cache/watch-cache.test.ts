import { describe, expect, test } from 'vitest'
import { getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import {
  applyEtcdEvents,
  buildWatchCache,
  getBoundNodeName,
  getCacheEventsSince,
  getResourceCache,
  type WatchCache,
} from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { EtcdWatchEvent } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import { BUILT_IN_API } from '#test/support/profile'

const { prefixes } = getServedResources(BUILT_IN_API)
const pod = (name: string, nodeName?: string): ApiObject =>
  Object.freeze({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: 'default' },
    spec: { nodeName },
  }) as ApiObject
const key = (name: string) => `/registry/pods/default/${name}`
const put = (name: string, modRevision: number, nodeName?: string): EtcdWatchEvent => ({
  type: 'PUT',
  kv: { key: key(name), value: pod(name, nodeName), createRevision: 1, modRevision, version: 1 },
})
const remove = (name: string, modRevision: number): EtcdWatchEvent => ({
  type: 'DELETE',
  kv: { key: key(name), value: undefined, createRevision: 0, modRevision, version: 0 },
})
const applyEvents = (cache: WatchCache, at: number, ...events: readonly EtcdWatchEvent[]) =>
  applyEtcdEvents(cache, events, events.at(-1)?.kv.modRevision ?? 0, at, prefixes)
const emptyCache = buildWatchCache([], 10, prefixes)

describe('the watch cache', () => {
  test('sets the resourceVersion of each object to its mod revision', () => {
    const cache = buildWatchCache([put('a', 7).kv], 10, prefixes)
    expect(getResourceCache(cache, 'pods').objects.get('default/a')?.metadata.resourceVersion).toBe('7')
    expect(
      buildWatchCache([{ ...put('a', 7).kv, key: '/registry/masterleases/192.0.2.1' }], 10, prefixes).resources.keys(),
    ).toEqual([])
  })
  test('emits ADDED, MODIFIED and DELETED events with the revision of each change', () => {
    const [cache, eventsByResource] = applyEvents(
      emptyCache,
      0,
      put('a', 11),
      put('a', 12),
      remove('a', 13),
      remove('b', 14),
    )
    expect(
      eventsByResource['pods']?.map(({ change }) => [change.type, change.object.metadata.resourceVersion]),
    ).toEqual([
      ['ADDED', '11'],
      ['MODIFIED', '12'],
      ['DELETED', '13'],
    ])
    expect([getResourceCache(cache, 'pods').objects.size, cache.revision]).toEqual([0, 14])
  })
  test('indexes pods by node', () => {
    const [afterBinding] = applyEvents(emptyCache, 0, put('a', 11), put('a', 12, 'node-1'), put('b', 13, 'node-1'))
    expect(getResourceCache(afterBinding, 'pods').byNode.get('node-1')?.keys()).toEqual(['default/a', 'default/b'])
    const [afterMove] = applyEvents(afterBinding, 0, remove('a', 14), put('b', 15, 'node-2'))
    expect(getResourceCache(afterMove, 'pods').byNode.keys()).toEqual(['node-2'])
    expect(getBoundNodeName(undefined)).toBeUndefined()
  })
})

describe('the event history', () => {
  test('returns the events after a revision', () => {
    const [cache] = applyEvents(emptyCache, 0, put('a', 11), put('b', 12), put('c', 13))
    expect(getCacheEventsSince(getResourceCache(cache, 'pods'), 11).map(({ revision }) => revision)).toEqual([12, 13])
    expect(getCacheEventsSince(getResourceCache(cache, 'pods'), 13)).toEqual([])
  })
  test('is complete from the revision of the list', () => {
    expect(getResourceCache(emptyCache, 'pods').completeFrom).toBe(10)
  })
  test('drops events older than 75 s once there are 100 newer ones', () => {
    let cache = emptyCache
    const run = (from: number, at: number) => {
      for (let revision = from; revision < from + 100; revision++) [cache] = applyEvents(cache, at, put('a', revision))
    }
    run(11, 0)
    run(111, 80_000)
    expect(getResourceCache(cache, 'pods').completeFrom).toBe(10)
    run(211, 160_000)
    expect(getResourceCache(cache, 'pods').completeFrom).toBe(110)
    expect(getCacheEventsSince(getResourceCache(cache, 'pods'), 110)).toHaveLength(200)
  })
})
