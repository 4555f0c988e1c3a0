import { expect, test } from 'vitest'
import { nodeLeaseMachine } from '#machines/node/kubelet/node-lease'
import { apiFailure, apiSuccess, callLostEvent, KUBELET_DEPENDENCIES } from '#test/support/fixtures/kubelet'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const startLeaseController = () =>
  startMachine(
    nodeLeaseMachine,
    { apiserver: KUBELET_DEPENDENCIES.apiserver, user: KUBELET_DEPENDENCIES.user, node: 'node-1', uid: 'n1' },
    'node-lease/node-1',
  )
const LEASE = { kind: 'Lease', metadata: { name: 'node-1', resourceVersion: '7' }, spec: {} }
const startWithLease = () => startLeaseController().on(apiFailure(404, 'NotFound')).on(apiSuccess(LEASE))

test('creates a missing Lease with the Node as owner', () => {
  const actor = startLeaseController().on(apiFailure(404, 'NotFound'))
  expect(actor.effectsOfType('call')).toMatchObject([
    {
      event: {
        verb: 'create',
        namespace: 'kube-node-lease',
        body: {
          metadata: { ownerReferences: [{ kind: 'Node', name: 'node-1', uid: 'n1' }] },
          spec: { holderIdentity: 'node-1', leaseDurationSeconds: 40 },
        },
      },
    },
  ])
  expect(actor.on(apiSuccess(LEASE)).state).toBe('waitingForRenewal')
  expect(actor.on(apiFailure(404, 'NotFound')).state).toBe('ensuring.backingOff')
})

test('renews an existing Lease immediately', () => {
  expect(startLeaseController().on(apiSuccess(LEASE)).effectsOfType('call')).toMatchObject([
    { event: { verb: 'update' } },
  ])
})

test('renews the cached Lease every 10 s', () => {
  const actor = startWithLease().after('renew interval')
  expect(actor.state).toBe('renewing')
  expect(actor.effectsOfType('call')).toMatchObject([
    { event: { verb: 'update', body: { metadata: { resourceVersion: '7' } } } },
  ])
  expect(actor.on(apiSuccess(LEASE)).state).toBe('waitingForRenewal')
})

test('reads the Lease again after a conflict', () => {
  expect(startWithLease().after('renew interval').on(apiFailure(409, 'Conflict')).state).toBe('ensuring.getting')
})

test('creates a deleted Lease again, but only while the Node exists', () => {
  const notFound = apiFailure(404, 'NotFound')
  const gettingOwner = startWithLease().after('renew interval').on(apiFailure(409, 'Conflict')).on(notFound)
  const creating = gettingOwner.on(apiSuccess({ kind: 'Node', metadata: { name: 'node-1', uid: 'n2' } }))
  const [create] = creating.effectsOfType('call')
  expect(create).toMatchObject({ event: { verb: 'create', body: { metadata: { ownerReferences: [{ uid: 'n2' }] } } } })
  expect(create).not.toHaveProperty('event.body.metadata.resourceVersion')
  expect(gettingOwner.on(notFound).state).toBe('waitingForRenewal')
})

const failureModes = [
  (actor: ReturnType<typeof startWithLease>) => actor.on(apiFailure(500, 'InternalError')),
  (actor: ReturnType<typeof startWithLease>) => actor.on(callLostEvent('lease')),
  (actor: ReturnType<typeof startWithLease>) => actor.after('request timeout'),
]
const failFiveTimes = (actor: ReturnType<typeof startWithLease>, fail: (typeof failureModes)[number]) => {
  let failed = actor
  for (let i = 1; i < 5; i++) failed = fail(failed)
  expect(failed.state).toBe('renewing')
  return fail(failed)
}
test('reads the Lease again after five failed updates, and waits for the next renewal after five more', () => {
  for (const fail of failureModes) {
    const exhausted = failFiveTimes(startWithLease().after('renew interval'), fail)
    expect(exhausted.state).toBe('ensuring.getting')
    const again = failFiveTimes(exhausted.on(apiSuccess(LEASE)), fail)
    expect(again.state).toBe('waitingForRenewal')
    expect(again.after('renew interval').state).toBe('ensuring.getting')
  }
})

test('retries with backoff when the API server is unavailable', () => {
  for (const actor of [
    startLeaseController().on(apiFailure(503, 'Unavailable')),
    startLeaseController().on(callLostEvent('lease')),
    startLeaseController().after('request timeout'),
  ]) {
    expect(actor.state).toBe('ensuring.backingOff')
    expect(actor.after('retry backoff').state).toBe('ensuring.getting')
  }
})

expectFullCoverage(nodeLeaseMachine)
