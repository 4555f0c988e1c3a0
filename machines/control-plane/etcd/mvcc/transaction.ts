/** Write transactions (mvcc's `storeTxnWrite`). All changes of a transaction share one revision. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { KeyRange, KeyValue } from '#protocol/etcd'
import { attachKeyToLease, detachKeyFromLease, type EtcdLeaseMap } from '../lease/leases.ts'
import { type MvccKeyChange, type MvccStore, toEtcdKeyBounds, visitKeyRange } from './store.ts'
import {
  appendKeyVersion,
  getKeyAtRevision,
  getLatestKeyVersion,
  isLiveKeyVersion,
  type KeyHistory,
} from './versions.ts'

/** An open transaction. It is mutable, so it must not outlive the step that began it. */
export interface WriteTransaction {
  readonly base: MvccStore
  keys: SortedMap<KeyHistory>
  leases: EtcdLeaseMap
  readonly changes: MvccKeyChange[]
}

export const beginTransaction = (base: MvccStore, leases: EtcdLeaseMap): WriteTransaction => ({
  base,
  keys: base.keys,
  leases,
  changes: [],
})

/** Returns the updated store, or the same store if nothing changed. */
export function commitTransaction({ base, keys, changes }: WriteTransaction): MvccStore {
  if (changes.length === 0) return base
  const revision = base.revision + 1
  return {
    revision,
    compactRevision: base.compactRevision,
    keys,
    // The array is retained, so it is copied to drop its spare capacity.
    changes: base.changes.with({ revision, changes: changes.slice() }),
    restore: base.restore,
  } satisfies Required<MvccStore>
}

/** Returns the revision that the transaction's own reads see, which increases by one after its first change. */
export const getTransactionRevision = ({ base, changes }: WriteTransaction): number =>
  base.revision + (changes.length > 0 ? 1 : 0)

export function getCurrentKeyValue({ keys }: WriteTransaction, key: string): KeyValue | undefined {
  return getLiveVersion(keys.get(key))
}
function getLiveVersion(history: KeyHistory | undefined): KeyValue | undefined {
  const latest = history && getLatestKeyVersion(history)
  return latest !== undefined && isLiveKeyVersion(latest) ? latest : undefined
}

export function putKey(transaction: WriteTransaction, key: string, value: unknown, lease: number): void {
  const history = transaction.keys.get(key)
  const before = getLiveVersion(history)
  const modRevision = transaction.base.revision + 1
  const { createRevision, version } = before ?? { createRevision: modRevision, version: 0 }
  const kv = { key, value, createRevision, modRevision, version: version + 1 }
  recordChange(
    transaction,
    history,
    lease === 0 ? kv : { lease, key, value, createRevision, modRevision, version: version + 1 },
  )
  if (before?.lease !== undefined) transaction.leases = detachKeyFromLease(transaction.leases, before.lease, key)
  if (lease !== 0) transaction.leases = attachKeyToLease(transaction.leases, lease, key)
}

/** Deletes a key range and returns the deleted key-values in key order. */
export function deleteKeyRange(transaction: WriteTransaction, range: KeyRange): readonly KeyValue[] {
  const deleted: KeyValue[] = []
  visitKeyRange(transaction.keys, toEtcdKeyBounds(range), Number.POSITIVE_INFINITY, (kv) => {
    deleted.push(kv)
    return true
  })
  for (const kv of deleted) writeTombstone(transaction, kv)
  return deleted
}

function writeTombstone(transaction: WriteTransaction, { key, lease }: KeyValue): void {
  recordChange(transaction, transaction.keys.get(key), {
    key,
    value: undefined,
    createRevision: 0,
    modRevision: transaction.base.revision + 1,
    version: 0,
  })
  if (lease !== undefined) transaction.leases = detachKeyFromLease(transaction.leases, lease, key)
}

function recordChange(transaction: WriteTransaction, history: KeyHistory | undefined, kv: KeyValue): void {
  const prev = history === undefined ? undefined : getKeyAtRevision(history, transaction.base.revision)
  transaction.keys = transaction.keys.set(kv.key, appendKeyVersion(history, kv))
  transaction.changes.push({ kv, prev })
}
