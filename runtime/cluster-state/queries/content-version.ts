/** Tells writes that change what a test reads from heartbeats, which do not. */
import type { MvccKeyChange, MvccStore } from '#machines/control-plane/etcd/mvcc/store'
import { findLogEntry } from './live-list.ts'

const HEARTBEAT_KEY_PATTERN = /^\/registry\/(leases|events|masterleases)\/|^\/masterleases\//

export const isHeartbeat = ({ kv }: MvccKeyChange): boolean => HEARTBEAT_KEY_PATTERN.test(kv.key)

export interface StoreAtRevision {
  readonly store: MvccStore
  readonly revision: number
}

/** Whether etcd's log proves that both have the same objects, stored and removed, apart from Leases and Events. */
export function hasSameContent(last: StoreAtRevision, { store, revision }: StoreAtRevision): boolean {
  if (store === last.store && revision === last.revision) return true
  // A compaction forgets removed objects.
  if (store.compactRevision !== last.store.compactRevision) return false
  // Revisions are reused after a loss of data, so only the very same entry shows a common history.
  const entry = findLogEntry(last.store, last.revision)
  if (entry === undefined || findLogEntry(store, last.revision) !== entry) return false
  let isSame = true
  store.changes.range(Math.min(revision, last.revision) + 1, ({ changes }) => {
    isSame = changes.every(isHeartbeat)
    return isSame
  })
  return isSame
}
