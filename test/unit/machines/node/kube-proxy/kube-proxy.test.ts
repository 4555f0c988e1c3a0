import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { resolveFeatures } from '#api/versions/features'
import { type KubeProxyInput, kubeProxyMachine } from '#machines/node/kube-proxy/kube-proxy'
import type { ApiObject } from '#protocol/objects'
import { createPacket } from '#protocol/packet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const at = 1_000_000
const input: KubeProxyInput = {
  node: 'node-1',
  nodeIP: '10.0.0.1',
  apiserver: 'load-balancer/lb',
}
const SLICES = 'endpointslices.discovery.k8s.io'
const web = {
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { namespace: 'a', name: 'web' },
  spec: { clusterIP: '10.96.0.9', ports: [{ port: 80 }] },
}
const slice = (ip: string) => ({
  apiVersion: 'discovery.k8s.io/v1',
  kind: 'EndpointSlice',
  metadata: { namespace: 'a', name: 'web-1', labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4',
  ports: [{ port: 8080 }],
  endpoints: [{ addresses: [ip] }],
})
const cacheChangedEvent = (
  resource: string,
  key: string,
  previous: ApiObject | undefined,
  now: ApiObject | undefined,
  filled = false,
) => ({
  type: 'cache.changed',
  resource,
  cache: {},
  deltas: [{ key, previous, current: now }],
  isInitialList: filled,
})
const emptyCacheEvent = (resource: string) => ({
  type: 'cache.changed',
  resource,
  cache: {},
  deltas: [],
  isInitialList: true,
})

const startKubeProxy = () => startMachine(kubeProxyMachine, input, 'kube-proxy/node-1', { at })
const startWithSyncedCaches = () =>
  startKubeProxy()
    .on(cacheChangedEvent('services', 'a/web', undefined, web, true))
    .on(cacheChangedEvent(SLICES, 'a/web-1', undefined, slice('10.244.1.2'), true))

test('writes no rules until both caches have synced', () => {
  const waiting = startKubeProxy().on(emptyCacheEvent('services')).on(emptyCacheEvent('services'))
  expect(waiting.state).toBe('waitingForCaches')
  const syncing = waiting.on(emptyCacheEvent(SLICES))
  expect(syncing.state).toBe('syncing')
  const synced = syncing.after('rule write time')
  expect(synced.effectsOfType('send')[0]).toMatchObject({
    to: 'netfilter/node-1',
    event: { type: 'rules.written', view: 'rules@1' },
  })
  expect(synced.state).toBe('synced')
  expect(synced.effectsOfType('setTimer')).toEqual([])
})

test('syncs a change immediately and limits a burst to one sync per second', () => {
  const ip = (actor: ReturnType<typeof startWithSyncedCaches>) =>
    actor.context.rules.byService.get('a/web')?.[0]?.cluster[0]?.ip
  const synced = startWithSyncedCaches().after('rule write time', { at: at + 30 })
  expect(ip(synced)).toBe('10.244.1.2')
  const again = synced.on(cacheChangedEvent(SLICES, 'a/web-1', slice('10.244.1.2'), slice('10.244.1.3')), {
    at: at + 100,
  })
  expect(again.state).toBe('syncing')
  const during = again.on(cacheChangedEvent(SLICES, 'a/web-1', slice('10.244.1.3'), slice('10.244.1.4')))
  expect(ip(during)).toBe('10.244.1.3')
  const dirty = during.after('rule write time', { at: at + 130 })
  expect(dirty.state).toBe('dirty')
  expect(dirty.effectsOfType('setTimer')[0]?.afterMs).toBe(870)
  const sliceDeleted = dirty.on(cacheChangedEvent(SLICES, 'a/web-1', slice('10.244.1.4'), undefined))
  const last = sliceDeleted.after('remaining minSyncPeriod', { at: at + 1_000 }).after('rule write time')
  expect(last.context.rules.byService.get('a/web')).toMatchObject([{ hasAnyEndpoints: false }])
})

test.each([
  ['1.33', 1, 'syncing', 30],
  ['1.34', 0, 'dirty', 1_000],
  ['1.34', 500, 'dirty', 500],
  ['1.34', 1_000, 'syncing', 30],
] as const)('in %s, a change %i ms after a sync leaves it %s for %i ms', (kubernetesVersion, gapMs, state, waitMs) => {
  const actor = startWithSyncedCaches()
    .after('rule write time', { at: at + 30, environment: resolveFeatures({ kubernetesVersion }) })
    .on(cacheChangedEvent('services', 'a/web', web, undefined), { at: at + 30 + gapMs })
  expect(actor.state).toBe(state)
  expect(actor.effectsOfType('setTimer').at(-1)?.afterMs).toBe(waitMs)
})

test('removes the rules of a deleted Service', () => {
  const actor = startWithSyncedCaches()
    .after('rule write time')
    .on(cacheChangedEvent('services', 'a/web', web, undefined))
  expect(actor.context.rules.byFrontend.size).toBe(0)
})

const nodeChangedEvent = (node: object) => ({
  ...emptyCacheEvent('nodes'),
  cache: { objects: SortedMap.of([['node-1', node]]) },
})

test('watches its Node once a hint appears, and then prefers its zone', () => {
  const endpoints = ['1', '2'].map((name) => ({ addresses: [`10.244.1.${name}`], hints: { forZones: [{ name }] } }))
  const hinted = { ...slice(''), endpoints }
  const watching = startWithSyncedCaches().on(cacheChangedEvent(SLICES, 'a/web-1', undefined, hinted))
  expect(watching.effectsOfType('spawn')).toMatchObject([{ input: { resource: 'nodes' } }])
  const synced = watching
    .on(nodeChangedEvent({ metadata: { labels: { 'topology.kubernetes.io/zone': '2' } } }))
    .after('rule write time')
  expect(synced.context.rules.byService.get('a/web')).toMatchObject([{ cluster: [{ ip: '10.244.1.2' }] }])
})

test.each([
  ['/healthz', 'other', 200],
  ['/healthz', 'ToBeDeletedByClusterAutoscaler', 503],
  ['/livez', 'ToBeDeletedByClusterAutoscaler', 200],
  ['/', 'other', 404],
])('%s on a node with the taint %s responds with %d', (path, key, status) => {
  const header = { protocol: 'TCP', sourceIp: '10.0.0.2', destinationIp: '10.0.0.1', port: 10_256 } as const
  const actor = startWithSyncedCaches()
    .on(nodeChangedEvent({ metadata: {}, spec: { taints: [{ key }] } }))
    .on({ ...createPacket('lb/cloud', 1, header, { kind: 'http', host: '', path }) })
  expect(actor.effectsOfType('send')).toMatchObject([{ event: { outcome: { status } } }])
})

expectFullCoverage(kubeProxyMachine)
