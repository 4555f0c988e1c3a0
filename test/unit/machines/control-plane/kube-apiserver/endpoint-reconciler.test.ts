import { expect, test } from 'vitest'
import { buildEndpointFields } from '#machines/control-plane/kube-apiserver/bootstrap/server-objects'
import { endpointReconcilerMachine } from '#machines/control-plane/kube-apiserver/endpoint-reconciler'
import type { TxnRequest } from '#protocol/etcd'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const start = () => startMachine(endpointReconcilerMachine, { etcd: ['etcd/cp-1', 'etcd/cp-2'], ip: 'a' })
type Reconciler = ReturnType<typeof start>

/** Builds etcd's response from the revision of each lease, and the listed endpoints if those exist. */
function read(revisions: Record<string, number>, listed?: string[]) {
  const kvs = Object.entries(revisions).map(([value, modRevision]) => ({
    key: `/masterleases/${value}`,
    value,
    modRevision,
  }))
  const objects = buildEndpointFields(listed ?? []).map((value) => ({
    kvs: listed ? [{ key: 'object', modRevision: 1, value }] : [],
  }))
  return { type: 'etcd.response', reply: { succeeded: true, replies: [{}, { kvs }, ...objects] } }
}
const written = (succeeded: boolean) => ({ type: 'etcd.response', reply: { succeeded } })
const listOperations = (actor: Reconciler) =>
  actor.effectsOfType('call').flatMap(({ event }) => (event as TxnRequest).success)
const runRound = (actor: Reconciler, a: number, b: number) =>
  actor.after('reconcile interval').on(read({ a, b }, ['a', 'b']))
const finishFirstInterval = () => runRound(start().on(read({ a: 0, b: 2 }, ['a', 'b'])), 1, 2)
const missOneRound = () => runRound(finishFirstInterval(), 3, 2)
const DELETION = { type: 'etcd.DeleteRange', key: '/masterleases/b' }

test('removes a peer after two missed rounds, but not after one', () => {
  expect(missOneRound().state).toBe('idle')
  expect(runRound(missOneRound(), 4, 5).state).toBe('idle')
  const updating = runRound(missOneRound(), 4, 2)
  expect(listOperations(updating)).toMatchObject([DELETION, ...buildEndpointFields(['a']).map((value) => ({ value }))])
  expect(updating.on(written(true)).state).toBe('idle')
})

test('reads again after the bootstrap and after a conflict, which counts as no round', () => {
  const leases = { a: 1, b: 2 }
  const updating = start()
    .on(read(leases))
    .after('bootstrap delay')
    .on(read(leases, ['a']))
  const repeating = updating.on(written(false)).on(read(leases, ['a']))
  expect(listOperations(repeating)).toMatchObject(buildEndpointFields(['a', 'b']).map((value) => ({ value })))
})

test('deletes the lease of a withdrawn peer at once, and never erases all endpoints', () => {
  const reading = missOneRound().on({ type: 'endpoint.withdrawn', ip: 'b' })
  expect(listOperations(reading)[0]).toEqual(DELETION)
  expect(reading.on(read({ a: 3 }, ['a', 'b'])).state).toBe('reconciling.updating')
  expect(reading.on(read({}, ['b'])).state).toBe('idle')
})

test('counts rounds anew after a failure, and leaves an etcd member that does not respond', () => {
  const reading = missOneRound().after('reconcile interval')
  const failures = [
    reading.on({ type: 'etcd.failed' }),
    reading.on({ type: 'call.lost' }),
    reading.after('request timeout'),
  ]
  const members = failures.map((failed) => failed.after('reconcile interval').effectsOfType('call')[0]?.to)
  expect(members).toEqual(['etcd/cp-1', 'etcd/cp-2', 'etcd/cp-2'])
  for (const failed of failures) expect(runRound(failed, 4, 2).state).toBe('idle')
})

expectFullCoverage(endpointReconcilerMachine)
