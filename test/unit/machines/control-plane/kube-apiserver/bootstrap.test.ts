import { expect, test } from 'vitest'
import { apiserverBootstrapMachine } from '#machines/control-plane/kube-apiserver/bootstrap'
import { EMPTY_WATCH_CACHE } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { PutRequest, TxnRequest } from '#protocol/etcd'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { makeWatchCache } from './fixtures.ts'

const input = { server: 'kube-apiserver/cp-1', etcd: ['etcd/cp-1', 'etcd/cp-2'], ip: '192.0.2.1' }
const emptyCacheResponse = { type: 'cache.revisionReached', cache: EMPTY_WATCH_CACHE }
const txnResponse = (succeeded: boolean) => ({
  type: 'etcd.response',
  revision: 7,
  reply: { type: 'etcd.Txn', succeeded, replies: [] },
})
const startWithEmptyCache = () => startMachine(apiserverBootstrapMachine, input).on(emptyCacheResponse)

test('writes the first object alone, then the rest concurrently', () => {
  const first = startWithEmptyCache()
  expect((first.effectsOfType('call')[0]?.event as TxnRequest).success).toMatchObject([
    { key: '/registry/namespaces/kube-system' },
  ])
  let actor = first.on(txnResponse(true))
  const remainingWrites = actor.effectsOfType('call').length
  expect(remainingWrites).toBeGreaterThan(100)
  for (let i = 1; i < remainingWrites; i++) actor = actor.on(txnResponse(true))
  expect(actor.done).toBe(false)
  expect(actor.on(txnResponse(false)).done).toBe(true)
})

test('rereads the cache at the new revision if another server wrote first', () => {
  const actor = startWithEmptyCache().on(txnResponse(false))
  expect(actor.state).toBe('waitingToRetry')
  expect(actor.after('retry delay').effectsOfType('call')).toMatchObject([
    { event: { type: 'cache.waitForRevision', revision: 7 } },
  ])
})

test('retries on the next etcd member after an error, a lost connection or a timeout', () => {
  const failed = { type: 'etcd.failed', code: 14, error: 'no leader' }
  const lost = { type: 'call.lost', channel: 'etcd', reason: 'reset' }
  const failures = [
    startWithEmptyCache().on(txnResponse(true)).on(failed),
    startWithEmptyCache().on(lost),
    startWithEmptyCache().after('response timeout'),
  ]
  for (const actor of failures) {
    expect(actor.effectsOfType('closeChannel')).toHaveLength(1)
    expect(actor.after('retry delay').on(emptyCacheResponse).effectsOfType('call')[0]?.to).toBe('etcd/cp-2')
  }
  const readingCache = startMachine(apiserverBootstrapMachine, input)
  expect([readingCache.on(lost).state, readingCache.after('response timeout').state]).toEqual([
    'waitingToRetry',
    'waitingToRetry',
  ])
})

test('writes nothing if all objects exist', () => {
  const { writes } = startWithEmptyCache().context
  const objects = writes.flatMap(({ success }) => success as readonly PutRequest[])
  const cache = makeWatchCache(
    Object.fromEntries(objects.map(({ key, value }) => [key.slice('/registry/'.length), value])),
  )
  expect(startMachine(apiserverBootstrapMachine, input).on({ type: 'cache.revisionReached', cache }).done).toBe(true)
})

expectFullCoverage(apiserverBootstrapMachine)
