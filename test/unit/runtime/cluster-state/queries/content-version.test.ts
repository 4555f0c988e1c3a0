import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { compactMvccStore, EMPTY_MVCC_STORE, type MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { beginTransaction, commitTransaction, putKey } from '#machines/control-plane/etcd/mvcc/transaction'
import { hasSameContent } from '#runtime/cluster-state/queries/content-version'

function write(store: MvccStore, ...resources: string[]): MvccStore {
  const transaction = beginTransaction(store, SortedMap.of())
  for (const resource of resources) putKey(transaction, `/registry/${resource}/a`, {}, 0)
  return commitTransaction(transaction)
}
const at = (store: MvccStore, revision = store.revision) => ({ store, revision })
const first = write(EMPTY_MVCC_STORE, 'nodes')
const base = write(first, 'pods')

test.each([
  ['nothing', at(base), true],
  ['a new store without a write', at({ ...base }), true],
  ['heartbeats', at(write(write(base, 'leases'), 'events', 'masterleases')), true],
  ['a write before a heartbeat', at(write(write(base, 'pods'), 'leases')), false],
  ['a write after a heartbeat', at(write(write(base, 'leases'), 'pods')), false],
  ['a write with a heartbeat', at(write(base, 'leases', 'pods')), false],
  ['a write in the group events.example.com', at(write(base, 'events.example.com')), false],
  ['a step back', at(base, first.revision), false],
  ['another history of the same length', at(write(first, 'leases')), false],
  ['a restore of an earlier snapshot', at(first), false],
  ['a write to a custom resource named like a heartbeat', at(write(base, 'example.com/registry/events')), false],
  ['a compaction', at(compactMvccStore(base, first.revision)), false],
])('compares the content after %s', (_, next, isSame) => {
  expect(hasSameContent(at(base), next)).toBe(isSame)
})

test('without a log, only the very same store has the same content', () => {
  expect(hasSameContent(at(EMPTY_MVCC_STORE), at(EMPTY_MVCC_STORE))).toBe(true)
  expect(hasSameContent(at(EMPTY_MVCC_STORE), at({ ...EMPTY_MVCC_STORE, keys: base.keys }))).toBe(false)
})
