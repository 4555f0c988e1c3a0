/**
 * Hashes the store (mvcc's `HashByRev`). Members that applied the same entries get the same hash, but it differs from
 * real etcd's, which is a checksum of stored bytes.
 */

import { hashString, mixHashes } from '#actor-model/contract'
import type { KeyValue } from '#protocol/etcd'
import type { MvccStore } from '../mvcc/store.ts'
import { forEachKeyVersion } from '../mvcc/versions.ts'

/** Hashes every retained key version up to `revision`. */
export function hashStoreAtRevision({ keys, compactRevision }: MvccStore, revision: number): number {
  let hash = mixHashes(compactRevision, 0)
  const addVersion = (version: KeyValue): void => {
    if (version.modRevision <= revision) hash = mixHashes(hash, hashKeyValue(version))
  }
  keys.forEach((history) => forEachKeyVersion(history, addVersion))
  return hash
}

function hashKeyValue({ key, value, createRevision, modRevision, version, lease = 0 }: KeyValue): number {
  const numbers = [createRevision, modRevision, version, lease % 2 ** 32]
  return numbers.reduce(mixHashes, mixHashes(hashString(key), hashString(JSON.stringify(value) ?? '')))
}
