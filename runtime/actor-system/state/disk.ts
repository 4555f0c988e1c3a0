/**
 * The immutable state of one process's disk. A process crash loses no writes. A power loss preserves all synced writes
 * and a prefix of the unsynced ones.
 */
import { SortedMap } from '#actor-model/base/sorted-map'

export interface Disk {
  /** The contents as the process reads them, including unsynced writes. */
  readonly written: SortedMap<unknown>
  /** The contents guaranteed to survive a power loss. */
  readonly synced: SortedMap<unknown>
  /** The writes that have not been synced, oldest first. */
  readonly unsynced: readonly DiskWrite[]
  /** The total number of writes ever made. */
  readonly writeCount: number
}
interface DiskWrite {
  readonly key: string
  readonly value: unknown
}

/**
 * Thrown by a sync on a full disk. It crashes the process, but counts as an injected fault rather than a machine bug.
 */
export class DiskFullError extends Error {
  override name = 'DiskFullError'
  constructor() {
    super('no space left on device')
  }
}

export const EMPTY_DISK: Disk = { written: SortedMap.of(), synced: SortedMap.of(), unsynced: [], writeCount: 0 }

/** Adds an unsynced write to the disk. A value of `undefined` deletes the key. */
export const applyDiskWrite = (disk: Disk, key: string, value: unknown): Disk => ({
  written: put(disk.written, { key, value }),
  synced: disk.synced,
  unsynced: [...disk.unsynced, { key, value }],
  writeCount: disk.writeCount + 1,
})

/** Makes the first `upTo` writes in the disk's history durable. */
export function syncDiskUpTo(disk: Disk, upTo: number): Disk {
  const newlySynced = upTo - (disk.writeCount - disk.unsynced.length)
  if (newlySynced <= 0) return disk
  if (newlySynced >= disk.unsynced.length)
    return { written: disk.written, synced: disk.written, unsynced: [], writeCount: disk.writeCount }
  return {
    ...disk,
    synced: disk.unsynced.slice(0, newlySynced).reduce(put, disk.synced),
    unsynced: disk.unsynced.slice(newlySynced),
  }
}

/** Returns the disk after a power loss: the synced contents plus the first `survivingWrites` unsynced writes. */
export function applyPowerLoss(disk: Disk, survivingWrites: number): Disk {
  const contents = disk.unsynced.slice(0, survivingWrites).reduce(put, disk.synced)
  return { written: contents, synced: contents, unsynced: [], writeCount: disk.writeCount }
}

const put = (contents: SortedMap<unknown>, { key, value }: DiskWrite): SortedMap<unknown> =>
  value === undefined ? contents.delete(key) : contents.set(key, value)
