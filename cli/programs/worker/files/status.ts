/** What `stat` tells about a file. Nothing but the size comes from the host. */
import { constants } from 'node:fs'
import { getWallClockMs, start } from '../kernel.ts'
import type { Existing } from './tree.ts'

const TYPE_BITS = {
  file: constants.S_IFREG,
  directory: constants.S_IFDIR,
  link: constants.S_IFLNK,
  device: constants.S_IFCHR,
}
const BLOCK_BYTES = 4_096
const SECTOR_BYTES = 512

/** Files are numbered in the order in which the process looks at them. */
const inodes = new Map<string, number>()
let lastInode = 0
const sightings = new Map<string, { readonly contentHash: number; readonly atMs: number }>()

function getInode(path: string): number {
  const inode = inodes.get(path) ?? ++lastInode
  inodes.set(path, inode)
  return inode
}

/** Without `to`, the file has been removed. */
export function moveInode(from: string, to?: string): void {
  if (to !== undefined) inodes.set(to, getInode(from))
  inodes.delete(from)
}

/** The kubelet and scripts record no time, so their files count as modified when the process first sees the content. */
function getModifiedMs({ path, entry: { modifiedMs = 0, contentHash } }: Existing): number {
  if (contentHash === undefined) return modifiedMs
  let sighting = sightings.get(path)
  if (sighting?.contentHash !== contentHash) sighting = { contentHash, atMs: getWallClockMs() }
  sightings.set(path, sighting)
  return sighting.atMs
}

/** The order is that of `FsStatsOffset` in Node's src/node_file.h. */
export function toStatValues(location: Existing, isBigInt: boolean): Float64Array | BigInt64Array {
  const { kind, mode } = location.entry
  const size = kind === 'directory' ? BLOCK_BYTES : location.entry.size
  const fields = {
    dev: 1,
    mode: TYPE_BITS[kind] | mode,
    nlink: 1,
    uid: start.uid,
    gid: 0,
    rdev: 0,
    blksize: BLOCK_BYTES,
    ino: getInode(location.path),
    size,
    blocks: Math.ceil(size / SECTOR_BYTES),
  }
  const modifiedMs = getModifiedMs(location)
  const time = [Math.floor(modifiedMs / 1_000), Math.round((modifiedMs % 1_000) * 1e6)]
  const values = Object.values(fields).concat(time, time, time, time)
  return isBigInt ? new BigInt64Array(values.map(BigInt)) : new Float64Array(values)
}
