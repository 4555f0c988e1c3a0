import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { DEFAULT_APISERVER_FLAGS } from '#machines/control-plane/kube-apiserver/flags'
import {
  type ApiRequestDispatchState,
  spawnDeleteCollectionHandler,
  spawnReadHandler,
  spawnWriteHandler,
} from '#machines/control-plane/kube-apiserver/handlers/request-delegation'
import type { ApiRequest } from '#protocol/api'
import { BUILT_IN_API } from '#test/support/profile'
import { makeWatchCache } from '../fixtures.ts'

const server: ApiRequestDispatchState = {
  etcd: ['etcd/cp-1', 'etcd/cp-2'],
  flags: DEFAULT_APISERVER_FLAGS,
  member: 1,
  dialFailures: 0,
  servedApi: BUILT_IN_API,
  cache: makeWatchCache(),
  drawCounts: SortedMap.of(),
  eventLease: undefined,
  evaluators: SortedMap.of(),
}
const callInfo = { from: 'kubectl/w/1', self: 'kube-apiserver/cp-1', call: 5 }
const get: ApiRequest = {
  type: 'api.request',
  user: { name: 'a', groups: [] },
  verb: 'get',
  resource: 'pods',
  name: 'p',
}

test('names each handler after its call ID and lists the connected etcd member first', () => {
  expect(spawnReadHandler(server, get, callInfo)).toMatchObject({
    address: 'request/cp-1/5',
    machine: 'api-read',
    input: { etcd: ['etcd/cp-2', 'etcd/cp-1'], revision: 10 },
  })
  expect(spawnDeleteCollectionHandler(server, get, callInfo)).toMatchObject({
    machine: 'api-collection-deletion',
    input: { client: 'kubectl/w/1', call: 5 },
  })
  expect(spawnWriteHandler(server, { ...get, verb: 'delete' }, callInfo, 7, 0)).toMatchObject([
    {},
    [{ machine: 'api-request', input: { seed: 7, ordinal: 0 } }],
  ])
})

test('counts generated names per prefix and ignores explicit names', () => {
  const createRequest = (metadata: object): ApiRequest => ({ ...get, verb: 'create', body: { metadata } })
  const [change] = spawnWriteHandler(server, createRequest({ generateName: 'web-' }), callInfo, 7, 0)
  expect(change.drawCounts?.entries()).toEqual([['pods  web-', 1]])
  expect(
    spawnWriteHandler(server, createRequest({ generateName: 'web-', name: 'fixed' }), callInfo, 7, 0)[0].drawCounts,
  ).toBe(server.drawCounts)
})

test('reuses the Event lease until its reuse period or object limit is reached', () => {
  const event: ApiRequest = { ...get, verb: 'create', resource: 'events', body: {} }
  const leaseAt = (at: number, remainingUses: number) =>
    spawnWriteHandler(
      { ...server, eventLease: { id: 77, reuseUntil: 100, remainingUses } },
      event,
      callInfo,
      7,
      at,
    )[1][0]?.input
  expect(leaseAt(99, 1)).toMatchObject({ lease: 77 })
  expect(leaseAt(100, 1)).toMatchObject({ lease: undefined })
  expect(leaseAt(99, 0)).toMatchObject({ lease: undefined })
})

test('spawns one quota evaluator per namespace, on the first request that can consume quota', () => {
  const cache = makeWatchCache({ 'resourcequotas/default/q': { metadata: { name: 'q', namespace: 'default' } } })
  const createRequest: ApiRequest = { ...get, verb: 'create', namespace: 'default', body: {} }
  const [change, spawned] = spawnWriteHandler({ ...server, cache }, createRequest, callInfo, 7, 0)
  expect(spawned.map(({ address }) => address)).toEqual(['quota-evaluator/cp-1/default', 'request/cp-1/5'])
  const [, later] = spawnWriteHandler(
    { ...server, cache, evaluators: change.evaluators as SortedMap<true> },
    createRequest,
    callInfo,
    7,
    0,
  )
  expect(later.length).toBe(1)
})
