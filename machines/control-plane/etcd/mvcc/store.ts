/**
 * The immutable multi-version store (etcd's `mvcc` package). Every change is kept under its revision until compaction,
 * and each writing transaction creates one revision.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { RevisionLog } from '#base/collections/revision-log'
import type { KeyRange, KeyValue } from '#protocol/etcd'
import { ERR_COMPACTED, ERR_FUTURE_REVISION } from '../errors.ts'
import { compactKeyHistory, getKeyAtRevision, type KeyHistory } from './versions.ts'

/** A change to one key, with its value at the previous revision. */
export interface MvccKeyChange {
  readonly kv: KeyValue
  readonly prev: KeyValue | undefined
}
/** The changes made by one revision, in order. */
export interface MvccRevisionChanges {
  readonly revision: number
  readonly changes: readonly MvccKeyChange[]
}
/**
 * The store. `changes` covers every revision in (compactRevision, revision], and `keys` can serve a read at any
 * revision in [compactRevision, revision].
 */
export interface MvccStore {
  readonly revision: number
  /** The last compacted revision, or -1 before the first compaction. */
  readonly compactRevision: number
  readonly keys: SortedMap<KeyHistory>
  readonly changes: RevisionLog<MvccRevisionChanges>
  /** The last restore from a snapshot. Only observers read it: etcd's clients cannot tell. */
  readonly restore: StoreRestore | undefined
}

export interface StoreRestore {
  /** Grows with each restore. Only the revisions of one generation can be compared. */
  readonly generation: number
  /** The highest revision before the restore, which caches may have seen. */
  readonly previousRevision: number
  /** Whether the revision was bumped so far that every watch fails, and its client lists again. */
  readonly invalidatesCaches: boolean
}

export const EMPTY_MVCC_STORE: MvccStore = {
  revision: 1,
  compactRevision: -1,
  keys: SortedMap.of<KeyHistory>(),
  changes: RevisionLog.of<MvccRevisionChanges>(),
  restore: undefined,
}

/** Returns 0 for a store that was never restored. */
export const getStoreGeneration = (store: MvccStore | undefined): number => store?.restore?.generation ?? 0

/** A restored store is newer than the one that it has replaced, even if its revision is lower. */
export function isNewerStore(store: MvccStore, other: MvccStore | undefined): boolean {
  const generations = getStoreGeneration(store) - getStoreGeneration(other)
  return generations === 0 ? store.revision > (other?.revision ?? 0) : generations > 0
}

/** Lists the changes that lead from one store to a later one. Across a restore, these are their differences. */
export function listStoreChanges(before: MvccStore, after: MvccStore): MvccKeyChange[] {
  if (getStoreGeneration(before) === getStoreGeneration(after))
    return after.changes.entries(before.revision + 1).flatMap(({ changes }) => changes)
  return [...new Set([...before.keys.keys(), ...after.keys.keys()])].flatMap((key) => {
    const prev = getCurrentVersion(before, key)
    const kv = getCurrentVersion(after, key)
    if (prev?.value === kv?.value && prev?.modRevision === kv?.modRevision) return []
    return { prev, kv: kv ?? { key, value: undefined, createRevision: 0, modRevision: after.revision, version: 0 } }
  })
}

function getCurrentVersion({ keys, revision }: MvccStore, key: string): KeyValue | undefined {
  const history = keys.get(key)
  return history && getKeyAtRevision(history, revision)
}

/** The key range [from, to). An undefined `to` means no upper bound. */
export interface EtcdKeyBounds {
  readonly from: string
  readonly to: string | undefined
}
/** A single key is the range up to its successor, `key + '\0'`. */
export function toEtcdKeyBounds({ key, rangeEnd }: KeyRange): EtcdKeyBounds {
  if (rangeEnd === undefined || rangeEnd === '') return { from: key, to: `${key}\0` }
  return { from: key, to: rangeEnd === '\0' ? undefined : rangeEnd }
}

/** Visits the keys of a range that exist at a revision, in order, until `visitor` returns false. */
export function visitKeyRange(
  keys: SortedMap<KeyHistory>,
  { from, to }: EtcdKeyBounds,
  revision: number,
  visitor: (kv: KeyValue) => boolean | undefined,
): void {
  keys.range(from, to, (history) => {
    const kv = getKeyAtRevision(history, revision)
    return kv === undefined ? undefined : visitor(kv)
  })
}

/** Returns an error if the revision is compacted or in the future. */
export function checkReadRevision({ revision, compactRevision }: MvccStore, readRevision: number) {
  if (readRevision > revision) return ERR_FUTURE_REVISION
  return readRevision > 0 && readRevision < compactRevision ? ERR_COMPACTED : undefined
}

/**
 * Discards the versions and deleted keys that reads at `revision` or later do not need. Only keys changed since the
 * last compaction are visited. The changes of `revision` itself are kept for watches that start there.
 */
export function compactMvccStore(store: MvccStore, revision: number): Required<MvccStore> {
  const touched = new Set<string>()
  store.changes.range(0, (entry) => {
    if (entry.revision > revision) return false
    for (const { kv } of entry.changes) touched.add(kv.key)
    return true
  })
  let { keys } = store
  for (const key of touched) keys = keys.update(key, (history) => history && compactKeyHistory(history, revision))
  return {
    revision: store.revision,
    compactRevision: revision,
    keys,
    changes: store.changes.since(revision),
    restore: store.restore,
  }
}
