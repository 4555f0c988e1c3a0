import { expect, test } from 'vitest'
import { apiReadMachine, type ReadHandlerInput } from '#machines/control-plane/kube-apiserver/handlers/read'
import { getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import { buildWatchCache } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest, ApiResponse } from '#protocol/api'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { BUILT_IN_API } from '#test/support/profile'

const user = { name: 'kubernetes-admin', groups: ['system:masters'] }
const get: ApiRequest = { type: 'api.request', user, verb: 'get', resource: 'nodes', name: 'node-1' }
const { name: _, ...list } = { ...get, verb: 'list' as const }
const startHandler = (request: ApiRequest, etcd = ['etcd/cp-1', 'etcd/cp-2']) => {
  const server = 'kube-apiserver/cp-1'
  const input: ReadHandlerInput = {
    request,
    client: 'kubectl/workstation/1',
    call: 5,
    server,
    etcd,
    servedApi: BUILT_IN_API,
    revision: 10,
  }
  return startMachine(apiReadMachine, input, 'request/cp-1/5')
}
const node = { apiVersion: 'v1', kind: 'Node', metadata: { name: 'node-1' } }
const kv = { key: '/registry/minions/node-1', value: node, createRevision: 3, modRevision: 3, version: 1 }
const rangeResponse = (...kvs: readonly (typeof kv)[]) => ({
  type: 'etcd.response',
  revision: 12,
  reply: { kvs, count: kvs.length, more: false },
})
const cache = buildWatchCache([kv], 12, getServedResources(BUILT_IN_API).prefixes)
const getResponse = (actor: ReturnType<typeof startHandler>): ApiResponse =>
  actor.effectsOfType('respond')[0]?.event as ApiResponse

test('a get without a resourceVersion is a quorum read', () => {
  const actor = startHandler(get)
  expect(actor.effectsOfType('call')[0]).toMatchObject({ to: 'etcd/cp-1', event: { type: 'etcd.Range', key: kv.key } })
  expect(getResponse(actor.on(rangeResponse(kv)))).toMatchObject({
    code: 200,
    object: { metadata: { resourceVersion: '3' } },
  })
  expect(getResponse(actor.on(rangeResponse())).status?.message).toBe('nodes "node-1" not found')
})

test('without a connection to etcd, a read waits for one', () => {
  const waiting = startHandler(get, [])
  expect(waiting.effectsOfType('call')).toMatchObject([{ event: { type: 'storage.waitForReady' } }])
  const connected = waiting.on({ type: 'storage.ready', etcd: ['etcd/cp-2'] })
  expect(connected.effectsOfType('call')).toMatchObject([{ to: 'etcd/cp-2' }])
})

test('a list without a resourceVersion waits for the cache to reach the etcd revision', () => {
  const actor = startHandler(list).on(rangeResponse())
  expect(actor.effectsOfType('call')[0]).toMatchObject({
    to: 'kube-apiserver/cp-1',
    event: { type: 'cache.waitForRevision', revision: 12 },
  })
  const done = actor.on({ type: 'cache.revisionReached', cache })
  expect(getResponse(done).list?.objects.keys()).toEqual(['node-1'])
  expect(done.done).toBe(true)
})

test('a resourceVersion ahead of the cache waits until the freshness timeout', () => {
  const actor = startHandler({ ...get, options: { resourceVersion: '99' } })
  expect(actor.state).toBe('reading.waitingForCache')
  expect(getResponse(actor.on({ type: 'cache.revisionReached', cache })).object).toMatchObject(node)
  const timedOut = actor.after('watch cache catch-up timeout')
  expect(getResponse(timedOut).status?.message).toBe('Timeout: Too large resource version: 99, current: 10')
  expect(timedOut.effectsOfType('send')[0]?.event).toEqual({ type: 'cache.cancelWait', revision: 99 })
})

test('a page is read from etcd at its revision', () => {
  const actor = startHandler({ ...list, options: { limit: 1 } })
  expect(actor.effectsOfType('call')[0]?.event).toMatchObject({
    key: '/registry/minions/',
    rangeEnd: '/registry/minions0',
  })
  const { list: page } = getResponse(actor.on(rangeResponse(kv, { ...kv, key: '/registry/minions/node-2' })))
  expect([page?.objects.keys(), page?.remainingItemCount]).toEqual([['node-1'], 1])
  expect(page?.continue).toBeDefined()
})

test('tries the next etcd member after a lost connection, and fails after the last', () => {
  const lost = { type: 'call.lost', channel: 'etcd', reason: 'reset' }
  const retrying = startHandler(get).on(lost)
  expect(retrying.effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
  expect(getResponse(retrying.on(lost)).code).toBe(500)
})

test('relays etcd errors and reports a compacted revision as Expired', () => {
  const failed = { type: 'etcd.failed', code: 14, error: 'etcdserver: no leader' }
  expect(getResponse(startHandler(get).on(failed)).status?.message).toBe('etcdserver: no leader')
  const compacted = { ...failed, code: 11, error: 'etcdserver: mvcc: required revision has been compacted' }
  expect(getResponse(startHandler(list).on(compacted)).status).toMatchObject({ code: 410, reason: 'Expired' })
})

test('responds 504 after the request timeout', () => {
  expect(getResponse(startHandler(get).after('request timeout')).code).toBe(504)
})

expectFullCoverage(apiReadMachine)
