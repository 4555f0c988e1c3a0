import { expect, test } from 'vitest'
import {
  applyRaftProposal,
  EMPTY_ETCD_REPLICATED_STATE,
  type EtcdReplicatedState,
} from '#machines/control-plane/etcd/apply'
import { hashStoreAtRevision } from '#machines/control-plane/etcd/maintenance/hash'
import type { RaftWriteRequest } from '#protocol/raft'

const applyAll = (requests: readonly RaftWriteRequest[]): EtcdReplicatedState =>
  requests.reduce(
    (replica, request) => applyRaftProposal(replica, { origin: 'etcd/a', incarnation: 1, number: 1, request }).replica,
    EMPTY_ETCD_REPLICATED_STATE,
  )
const put = (key: string, value: unknown): RaftWriteRequest => ({ type: 'etcd.Put', key, value })

test('equal histories hash equally, and a different value, key, order or revision changes the hash', () => {
  const store = applyAll([put('a', 1), put('b', 2)]).store
  expect(hashStoreAtRevision(applyAll([put('a', 1), put('b', 2)]).store, 3)).toBe(hashStoreAtRevision(store, 3))
  const others = [
    hashStoreAtRevision(store, 2),
    hashStoreAtRevision(applyAll([put('a', 1), put('b', 3)]).store, 3),
    hashStoreAtRevision(applyAll([put('b', 2), put('a', 1)]).store, 3),
    hashStoreAtRevision(applyAll([put('a', 1), put('c', 2)]).store, 3),
  ]
  expect(new Set([hashStoreAtRevision(store, 3), ...others]).size).toBe(5)
})

test('later writes do not change the hash of an earlier revision', () => {
  expect(hashStoreAtRevision(applyAll([put('a', 1), put('b', 2), put('a', 3)]).store, 3)).toBe(
    hashStoreAtRevision(applyAll([put('a', 1), put('b', 2)]).store, 3),
  )
})
