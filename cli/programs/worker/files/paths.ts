/**
 * The system calls with which the user's program creates, changes and removes the files of its simulated container by
 * path, such as `mkdir`, `unlink` and `rename`. They fail with Linux's codes: for example, a rename from one volume to
 * another gives `EXDEV`.
 */
import { constants } from 'node:fs'
import { posix } from 'node:path'
import type { ProgramFileChange } from '#protocol/program'
import { getWallClockMs } from '../kernel.ts'
import { applyUmask, moveDescriptors, unlinkEntry } from './descriptors.ts'
import { fail, type PathArgument, toText } from './requests.ts'
import { moveInode } from './status.ts'
import {
  changeEntry,
  changeStored,
  copyEntry,
  type Existing,
  type Location,
  listChildren,
  locate,
  locateLink,
  makeWritable,
  requireEntry,
} from './tree.ts'

export function access(path: PathArgument, mode = 0): void {
  const location = requireEntry(locate(path))
  if (mode & constants.W_OK && location.entry.kind !== 'device') changeStored(location.path, { type: 'check' })
}

export function setAttributes(
  location: Location,
  attributes: (ProgramFileChange & { type: 'attributes' })['attributes'],
): void {
  makeWritable(requireEntry(location))
  changeStored(location.path, { type: 'attributes', attributes })
}

/** With `isRecursive`, returns the first directory that had to be created. */
export function makeDirectory(path: PathArgument, mode: number, isRecursive: boolean): string | undefined {
  const location = locate(path)
  if (isRecursive && location.entry?.kind === 'directory') return undefined
  if (location.entry !== undefined) fail('EEXIST')
  let first: string | undefined
  if (isRecursive && location.error === 'ENOENT') first = makeDirectory(posix.dirname(location.path), mode, true)
  changeEntry(locate(path), { type: 'create', kind: 'directory', mode: applyUmask(mode) })
  return isRecursive ? (first ?? location.path) : undefined
}

export function makeTemporaryDirectory(prefix: PathArgument): string {
  const path = toText(prefix) + Math.random().toString(36).slice(2, 8).padEnd(6, '0')
  makeDirectory(path, 0o700, false)
  return path
}

function remove(location: Existing): void {
  unlinkEntry(location)
  moveInode(location.path)
}

export function unlink(path: PathArgument): void {
  const location = requireEntry(locateLink(path))
  if (location.entry.kind === 'directory') fail('EISDIR')
  remove(location)
}

export function removeDirectory(path: PathArgument): void {
  const location = requireEntry(locateLink(path))
  if (listChildren(location).length > 0) fail('ENOTEMPTY')
  remove(location)
}

export function removeTree(path: PathArgument): void {
  const location = locateLink(path)
  if (location.entry?.kind === 'directory') for (const child of listChildren(location)) removeTree(child.path)
  if (location.entry !== undefined) remove(requireEntry(location))
}

function moveTree(from: Existing, to: string): void {
  copyEntry(from, locateLink(to), { isRename: true })
  if (from.entry.kind === 'directory')
    for (const child of listChildren(from)) moveTree(child, posix.join(to, posix.basename(child.path)))
  changeEntry(from, { type: 'remove' })
  moveDescriptors(from.path, to)
  moveInode(from.path, to)
}

export function rename(oldPath: PathArgument, newPath: PathArgument): void {
  const from = requireEntry(locateLink(oldPath))
  const to = locateLink(newPath)
  if (to.error !== undefined) requireEntry(to)
  if (from.path === to.path) return
  if (from.parent?.entry?.mount !== to.parent?.entry?.mount) fail('EXDEV')
  if (from.entry.mount === from.path) fail('EBUSY')
  if (to.path.startsWith(`${from.path}/`)) fail('EINVAL')
  if (to.entry !== undefined) {
    if (from.entry.kind === 'directory') removeDirectory(to.path)
    else unlink(to.path)
  }
  moveTree(from, to.path)
}

export function copyFile(source: PathArgument, destination: PathArgument, mode = 0): void {
  const from = requireEntry(locate(source))
  const to = locate(destination)
  if (to.entry !== undefined && mode & constants.COPYFILE_EXCL) fail('EEXIST')
  if (from.entry.kind === 'directory' || to.entry?.kind === 'directory') fail('EISDIR')
  copyEntry(from, to)
  changeStored(to.path, { type: 'attributes', attributes: { modifiedMs: getWallClockMs() } })
}
