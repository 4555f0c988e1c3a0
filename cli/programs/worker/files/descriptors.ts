/**
 * The file descriptors of the user's program: `open`, `read`, `write` and `close` on the files of its simulated
 * container. A descriptor holds a path and a position, and tree.ts has the content. As on Linux, a file that the
 * program renames or removes stays usable through the descriptors that are open on it.
 */
import { constants } from 'node:fs'
import { requireBuiltin } from '../internals.ts'
import { DEVICES } from './devices.ts'
import { readTextOnHost } from './host-disk.ts'
import { fail, type PathArgument, toBuffer } from './requests.ts'
import {
  changeEntry,
  changeStored,
  type Existing,
  locate,
  makeWritable,
  readBytes,
  requireEntry,
  throwUnknownContent,
} from './tree.ts'

const { O_APPEND, O_CREAT, O_DIRECTORY, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY } = constants

/** A file that has lost its name, and lives on for the descriptors that are open on it. */
interface UnlinkedFile {
  readonly location: Existing
  bytes: Buffer
}

interface Descriptor {
  path: string
  readonly flags: number
  position: number
  unlinked?: UnlinkedFile
}

/** Node passes null or -1 for the descriptor's own position. */
export type Position = number | bigint | null | undefined

/** Node itself holds the descriptors below this one. */
const FIRST_FREE_FD = 17
const CHUNK_BYTES = 65_536

const descriptors = new Map<number, Descriptor>([
  [0, { path: '/dev/stdin', flags: O_RDONLY, position: 0 }],
  [1, { path: '/dev/stdout', flags: O_WRONLY, position: 0 }],
  [2, { path: '/dev/stderr', flags: O_WRONLY, position: 0 }],
])

const isWritable = (flags: number): boolean => (flags & (O_WRONLY | O_RDWR)) !== 0
const isExplicit = (position: Position): boolean => (position ?? -1) >= 0
export const applyUmask = (mode: number): number => mode & 0o7777 & ~process.umask()

export function getDescriptor(fd: number): Descriptor {
  // Node leaves this check of the argument to the binding.
  requireBuiltin<{ getValidatedFd(fd: number): void }>('internal/fs/utils').getValidatedFd(fd)
  return descriptors.get(fd) ?? fail('EBADF')
}

export function locateDescriptor(fd: number): Existing {
  const { path, unlinked } = getDescriptor(fd)
  if (unlinked !== undefined) return { path, entry: { ...unlinked.location.entry, size: unlinked.bytes.length } }
  return { path, entry: locate(path).entry ?? throwUnknownContent(path) }
}

function openExisting(location: Existing, flags: number): void {
  const { kind } = location.entry
  if (flags & O_CREAT && flags & O_EXCL) fail('EEXIST')
  if (flags & O_DIRECTORY && kind !== 'directory') fail('ENOTDIR')
  if (!isWritable(flags) || kind === 'device') return
  if (kind === 'directory') fail('EISDIR')
  makeWritable(location)
  if (flags & O_TRUNC) changeStored(location.path, { type: 'truncate', size: 0 })
}

export function open(path: PathArgument, flags: number, mode = 0o666): number {
  const location = locate(path)
  const isNew = location.entry === undefined && flags & O_CREAT
  if (isNew) changeEntry(location, { type: 'create', kind: 'file', mode: applyUmask(mode) })
  else openExisting(requireEntry(location), flags)
  let fd = FIRST_FREE_FD
  while (descriptors.has(fd)) fd++
  descriptors.set(fd, { path: location.path, flags, position: 0 })
  return fd
}

export function close(fd: number): void {
  getDescriptor(fd)
  descriptors.delete(fd)
}

function readChunk(fd: number, length: number, position?: Position): Uint8Array {
  const descriptor = getDescriptor(fd)
  if (descriptor.flags & O_WRONLY) fail('EBADF', 'read')
  const from = isExplicit(position) ? Number(position) : descriptor.position
  const bytes =
    descriptor.unlinked?.bytes.subarray(from, from + length) ??
    DEVICES.get(descriptor.path)?.read(from, length) ??
    readBytes(locateDescriptor(fd), from, length)
  if (!isExplicit(position)) descriptor.position += bytes.length
  return bytes
}

/** Fills the targets in order, and returns the number of bytes read. */
export function read(fd: number, targets: readonly ArrayBufferView[], position: Position): number {
  const length = targets.reduce((sum, target) => sum + target.byteLength, 0)
  const bytes = toBuffer(readChunk(fd, length, position))
  let count = 0
  for (const target of targets) count += bytes.copy(toBuffer(target), 0, count)
  return count
}

export function write(fd: number, bytes: Uint8Array, position?: Position): number {
  const descriptor = getDescriptor(fd)
  const { path, flags, unlinked } = descriptor
  if (!isWritable(flags)) fail('EBADF', 'write')
  if (bytes.length === 0) return 0
  let from = isExplicit(position) ? Number(position) : descriptor.position
  if (flags & O_APPEND) from = locateDescriptor(fd).entry.size
  const end = from + bytes.length
  if (unlinked !== undefined) {
    if (end > unlinked.bytes.length) truncate(fd, end)
    unlinked.bytes.set(bytes, from)
  } else if (DEVICES.has(path)) {
    DEVICES.get(path)?.write(from, bytes)
  } else {
    // A message would carry the whole buffer behind a view, which may be the memory of a WebAssembly module.
    changeStored(path, { type: 'write', position: from, bytes: new Uint8Array(bytes) })
  }
  if (!isExplicit(position)) descriptor.position = end
  return bytes.length
}

export function truncate(fd: number, size: number): void {
  const { path, flags, unlinked } = getDescriptor(fd)
  if (!isWritable(flags) || DEVICES.has(path)) fail('EINVAL')
  if (unlinked === undefined) changeStored(path, { type: 'truncate', size })
  else unlinked.bytes = Buffer.concat([unlinked.bytes], size)
}

export function readFile(file: PathArgument | number, flags: number): Buffer {
  const fd = typeof file === 'number' ? file : open(file, flags)
  try {
    const { kind, size } = locateDescriptor(fd).entry
    if (kind !== 'device') return toBuffer(readChunk(fd, size))
    const chunks: Uint8Array[] = []
    while (chunks.at(-1)?.length !== 0) chunks.push(readChunk(fd, CHUNK_BYTES))
    return Buffer.concat(chunks)
  } finally {
    if (fd !== file) close(fd)
  }
}

/** Modules are read in this way, so a file of the image takes only one call to the host. */
export function readTextFile(file: PathArgument | number, flags: number = O_RDONLY): string {
  const hostPath = typeof file !== 'number' && flags === O_RDONLY ? locate(file).entry?.hostPath : undefined
  return (hostPath && readTextOnHost(hostPath)) ?? readFile(file, flags).toString()
}

export function writeFile(
  file: PathArgument | number,
  data: string | ArrayBufferView,
  flags: number,
  mode: number,
): void {
  const fd = typeof file === 'number' ? file : open(file, flags, mode)
  try {
    write(fd, typeof data === 'string' ? Buffer.from(data) : toBuffer(data))
  } finally {
    if (fd !== file) close(fd)
  }
}

const listOpenOn = (path: string): Descriptor[] =>
  [...descriptors.values()].filter((each) => each.path === path && each.unlinked === undefined)

export function moveDescriptors(from: string, to: string): void {
  for (const descriptor of listOpenOn(from)) descriptor.path = to
}

/** Removes an entry. The descriptors that are open on a file keep its content. */
export function unlinkEntry(location: Existing): void {
  const affected = location.entry.kind === 'file' ? listOpenOn(location.path) : []
  const unlinked = { location, bytes: Buffer.from(affected.length > 0 ? readBytes(location) : []) }
  changeEntry(location, { type: 'remove' })
  for (const descriptor of affected) descriptor.unlinked = unlinked
}
