/**
 * The multi-version store (package mvcc): each change of a key is kept under the revision that made it, until a
 * compaction. One transaction makes one revision, whatever it changes. Persistent: an old store stays valid.
 */
import { Tree } from '../../../runtime/tree.ts'
import { Chronicle } from '../../lib/chronicle.ts'
import type { KeyRange, KeyValue } from '../../protocol/etcd.ts'
import { compacted as compactedAway, futureRevision } from '../failures.ts'
import { type History, pruned, versionAt } from './versions.ts'

/** One key's change, and what it was at the revision before. */
export interface Change {
  readonly kv: KeyValue
  readonly prev: KeyValue | undefined
}
/** What one revision changed, in order. */
export interface Revised {
  readonly revision: number
  readonly changes: readonly Change[]
}
/**
 * Invariants: `changes` holds, for every revision in (compactRevision, revision], what it changed; what
 * `keys` holds for a key at a revision in [compactRevision, revision] is what a read at that revision finds.
 */
export interface Store {
  readonly revision: number
  /** -1 while nothing was compacted. */
  readonly compactRevision: number
  readonly keys: Tree<History>
  readonly changes: Chronicle<Revised>
}

export const emptyStore: Store = {
  revision: 1,
  compactRevision: -1,
  keys: Tree.of<History>(),
  changes: Chronicle.of<Revised>(),
}

/** Where a range ends: exclusive, undefined for "to the end". */
export interface Bounds {
  readonly from: string
  readonly to: string | undefined
}
/** A single key is the range up to its successor, `key + '\0'`. */
export function boundsOf({ key, rangeEnd }: KeyRange): Bounds {
  if (rangeEnd === undefined || rangeEnd === '') return { from: key, to: `${key}\0` }
  return { from: key, to: rangeEnd === '\0' ? undefined : rangeEnd }
}

/** Visits the keys of a range that exist at a revision, in order, until `visit` returns false. */
export function visit(
  keys: Tree<History>,
  { from, to }: Bounds,
  revision: number,
  take: (kv: KeyValue) => boolean | undefined,
): void {
  keys.range(from, to, (history) => {
    const kv = versionAt(history, revision)
    return kv === undefined ? undefined : take(kv)
  })
}

/** Why a read at a revision is impossible; undefined when it is not. */
export function unreadable({ revision, compactRevision }: Store, at: number) {
  if (at > revision) return futureRevision
  return at > 0 && at < compactRevision ? compactedAway : undefined
}

/**
 * Forgets what no read at `revision` or later needs: of each key, versions that were replaced by then, and the key when
 * it was deleted. Only keys changed since the last compaction are looked at. The changes of `revision` itself stay, for
 * a watch from there.
 */
export function compacted(store: Store, revision: number): Store {
  const touched = new Set<string>()
  store.changes.range(0, (one) => {
    if (one.revision > revision) return false
    for (const { kv } of one.changes) touched.add(kv.key)
    return true
  })
  let { keys } = store
  for (const key of touched) keys = keys.update(key, (history) => history && pruned(history, revision))
  return { revision: store.revision, compactRevision: revision, keys, changes: store.changes.since(revision) }
}
