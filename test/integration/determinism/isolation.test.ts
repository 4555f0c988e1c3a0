/** Nothing that one cluster does may be visible to another cluster, or to a machine that runs outside any cluster. */
import { expect, test } from 'vitest'
import { currentEventDeliveryMetadata } from '#actor-model/contract'
import { withEventDeliveryMetadata } from '#actor-model/with-delivery'
import { leaderElectorMachine } from '#client/leader-election/leader-elector'
import { createFakeNode } from '#machines/addons/kwok/fake-node'
import { applyInitialEtcdMember, EMPTY_ETCD_REPLICATED_STATE } from '#machines/control-plane/etcd/apply'
import { startInterpretedMachine, stepInterpretedMachine } from '#runtime/actor-system/engines/interpreter'
import { createCluster } from '#runtime/cluster/create'

test('a standalone leader elector does not read the clock of a cluster', () => {
  const createLease = () => {
    const { snapshot } = startInterpretedMachine(leaderElectorMachine, {
      apiserver: 'apiserver/a',
      lease: 'lock',
      identity: 'a',
    })
    const notFound = { type: 'api.response', code: 404, status: { reason: 'NotFound' } }
    return JSON.stringify(stepInterpretedMachine(leaderElectorMachine, snapshot, notFound).effects)
  }
  const before = createLease()
  createCluster({ nodes: 0 })
  expect(createLease()).toBe(before)
  expect(before).toContain('"acquireTime":"1970-01-01T00:00:00.000000Z"')
})

test('a nested step that throws restores the delivery of the outer step', () => {
  const fail = () => {
    throw new Error(`failed at ${currentEventDeliveryMetadata.at}`)
  }
  withEventDeliveryMetadata({ ...currentEventDeliveryMetadata, at: 1 }, () => {
    expect(() => withEventDeliveryMetadata({ ...currentEventDeliveryMetadata, at: 2 }, fail)).toThrow('failed at 2')
    expect(currentEventDeliveryMetadata.at).toBe(1)
  })
})

test('an option array that is modified between two clusters is read again', () => {
  const objects = [createFakeNode('node', 1, {})]
  const first = createCluster({ objects, ready: false })
  objects.push(createFakeNode('node', 2, {}))
  expect(createCluster({ objects, ready: false }).options.nodes).toBe(2)
  expect(first.options.objects).toHaveLength(1)
})

test('etcd clusters with the same member names do not share their data', () => {
  applyInitialEtcdMember(EMPTY_ETCD_REPLICATED_STATE, 'etcd/a')
  const store = { ...EMPTY_ETCD_REPLICATED_STATE.store, revision: 7 }
  expect(applyInitialEtcdMember({ ...EMPTY_ETCD_REPLICATED_STATE, store }, 'etcd/a').store).toBe(store)
})
