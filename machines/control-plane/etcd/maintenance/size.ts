/** Estimates the database size. */
import type { KeyValue } from '#protocol/etcd'
import { estimateEtcdValueBytes } from '#protocol/etcd-value-size'
import type { MvccKeyChange, MvccStore } from '../mvcc/store.ts'
import { forEachKeyVersion } from '../mvcc/versions.ts'

/** The bytes in use and the size of the database file, which only defragmentation shrinks. */
export interface EtcdBackendSize {
  readonly inUse: number
  readonly file: number
}
/** Pages that even an empty database has. */
const EMPTY_DATABASE_BYTES = 20_480
export const EMPTY_BACKEND_SIZE: EtcdBackendSize = { inUse: EMPTY_DATABASE_BYTES, file: EMPTY_DATABASE_BYTES }

/** The disk key of the size after the last compaction or defragmentation. A restart does not shrink the file. */
export const BACKEND_SIZE_DISK_KEY = 'backend-size'

/** The storage overhead of one key revision, in bytes. */
const RECORD_OVERHEAD = 64
/** The file also has free and partly filled pages. Fitted to a recording of a real etcd. */
const PAGE_OVERHEAD_FACTOR = 1.2
const recordSize = ({ key, value }: KeyValue): number =>
  Math.ceil((RECORD_OVERHEAD + key.length + estimateEtcdValueBytes(value)) * PAGE_OVERHEAD_FACTOR)

export function growEtcdBackendSize(
  { inUse, file }: EtcdBackendSize,
  changes: readonly MvccKeyChange[],
): EtcdBackendSize {
  const total = changes.reduce((sum, { kv }) => sum + recordSize(kv), inUse)
  return { inUse: total, file: Math.max(file, total) }
}

/** Recomputes the bytes in use, for example after a compaction. The file does not shrink. */
export function measureEtcdBackendSize({ file }: EtcdBackendSize, { keys }: MvccStore): EtcdBackendSize {
  let inUse = EMPTY_DATABASE_BYTES
  const count = (version: KeyValue): void => {
    inUse += recordSize(version)
  }
  keys.forEach((history) => forEachKeyVersion(history, count))
  return { inUse, file: Math.max(file, inUse) }
}
export const defragmentBackend = ({ inUse }: EtcdBackendSize): EtcdBackendSize => ({ inUse, file: inUse })

/** Whether `cost` more bytes fit within the quota (`backendQuota.Available`). A zero cost always fits. */
export const fitsBackendQuota = ({ file }: EtcdBackendSize, cost: number, quotaBytes: number): boolean =>
  cost === 0 || file + cost < quotaBytes
