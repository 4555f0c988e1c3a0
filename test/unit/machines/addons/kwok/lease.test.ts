import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { formatRfc3339Micro } from '#base/time/time'
import { kwokLeaseMachine } from '#machines/addons/kwok/lease'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { KWOK_CLIENT, makeCallLost, makeErrorResponse, makeOkResponse } from './fixtures.ts'

const AT = 86_400_000
const lease = (holderIdentity: string, renewedAt: number, rest: object = {}) => ({
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  metadata: { name: 'kwok-node-0', namespace: 'kube-node-lease', resourceVersion: '7' },
  spec: { holderIdentity, leaseDurationSeconds: 40, renewTime: formatRfc3339Micro(renewedAt), ...rest },
})
const cacheResponse = (...leases: ReturnType<typeof lease>[]) => ({
  type: 'cache.response',
  resource: 'leases.coordination.k8s.io',
  cache: {
    view: 'leases@1',
    resourceVersion: '1',
    objects: SortedMap.of(leases.map((item) => [`kube-node-lease/${item.metadata.name}`, item])),
    indexes: {},
  },
})
const start = () =>
  startMachine(
    kwokLeaseMachine,
    { ...KWOK_CLIENT, leases: 'reflector', identity: 'kwok_1', node: 'kwok-node-0', uid: 'u', parent: 'node' },
    'kwok-lease/kwok/kwok-node-0',
  )
const acquireLease = () =>
  start()
    .on(cacheResponse())
    .on(makeOkResponse(lease('kwok_1', AT)))

test('creates a missing Lease owned by the node and reports the acquisition', () => {
  const actor = start().on(cacheResponse())
  expect(actor.state).toBe('creating')
  expect(actor.effectsOfType('call')).toMatchObject([
    {
      event: {
        verb: 'create',
        namespace: 'kube-node-lease',
        body: {
          metadata: { ownerReferences: [{ kind: 'Node', uid: 'u' }] },
          spec: { holderIdentity: 'kwok_1', leaseDurationSeconds: 40 },
        },
      },
    },
  ])
  const held = actor.on(makeOkResponse(lease('kwok_1', AT)))
  expect(held.state).toBe('held')
  expect(held.effectsOfType('send')).toMatchObject([{ to: 'node', event: { type: 'fakeLease.acquired' } }])
})

test('renews the Lease periodically without reporting the acquisition again', () => {
  const renewing = acquireLease().after('renew interval')
  expect(renewing.state).toBe('renewing')
  expect(renewing.effectsOfType('call')).toMatchObject([
    { event: { verb: 'update', body: { metadata: { resourceVersion: '7' } } } },
  ])
  expect(renewing.on(makeOkResponse(lease('kwok_1', AT))).effectsOfType('send')).toEqual([])
})

test('rechecks a Lease held by another instance and takes it over when it expires', () => {
  const heldByOther = start().on(cacheResponse(lease('kwok_2', AT - 39_000)))
  expect(heldByOther.state).toBe('heldByOther')
  expect(heldByOther.effectsOfType('send')).toEqual([])
  const expired = heldByOther
    .after('renew interval')
    .on(cacheResponse(lease('kwok_2', AT - 41_000, { leaseTransitions: 2 })))
  expect(expired.effectsOfType('call')).toMatchObject([
    { event: { verb: 'update', body: { spec: { holderIdentity: 'kwok_1', leaseTransitions: 3 } } } },
  ])
})

test('a Lease without a holder, renew time or duration can be acquired', () => {
  for (const spec of [{ holderIdentity: '' }, { renewTime: undefined }, { leaseDurationSeconds: undefined }])
    expect(start().on(cacheResponse(lease('kwok_2', AT, spec))).state).toBe('renewing')
})

test('notifies the node actor when another instance takes the Lease', () => {
  const failed = acquireLease().after('renew interval').on(makeErrorResponse(409, 'Conflict'))
  expect(failed.state).toBe('failed')
  const gone = failed.after('renew interval').on(cacheResponse(lease('kwok_2', AT)))
  expect(gone.effectsOfType('send')).toMatchObject([{ to: 'node', event: { type: 'fakeLease.lost' } }])
})

test('retries the creation while the namespace is missing', () => {
  const missing = start().on(cacheResponse()).on(makeErrorResponse(404, 'NotFound'))
  expect(missing.state).toBe('waitingForNamespace')
  expect(missing.after('namespace retry delay').state).toBe('creating')
})

test('does not retry a failure before the next renew interval', () => {
  const [creating, renewing] = [start().on(cacheResponse()), acquireLease().after('renew interval')]
  for (const actor of [creating, renewing])
    for (const failed of [
      actor.on(makeErrorResponse(500, 'InternalError')),
      actor.on(makeCallLost('reset', 'lease')),
      actor.after('request timeout'),
    ])
      expect(failed.state).toBe('failed')
  expect(start().on(makeCallLost('reset', 'cache')).state).toBe('failed')
})

expectFullCoverage(kwokLeaseMachine)
