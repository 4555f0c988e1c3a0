/** Gives a program synchronous access to its container's files. */

import { hashString } from '#actor-model/contract'
import type { ProgramFileChange, ProgramFileStatus, ProgramFiles } from '#protocol/program'
import {
  createFile,
  getContentSize,
  isContentKnown,
  readContent,
  truncateContent,
  writeContent,
} from '../file-content.ts'
import {
  type ContainerFileSystem,
  DIRECTORY_ENTRY,
  type FileEntry,
  findFileWriteError,
  findMountForPath,
  getFileEntry,
  getFileMode,
  isOnNodeDisk,
  listDirectory,
  STANDARD_DIRECTORIES,
  withContainerFile,
} from '../files.ts'
import type { FileWrite } from '../shell/process.ts'
import { isUnknownProgramFile } from '../shell/unknown-files.ts'
import { findSkippedWrite } from '../volume-marks.ts'

const findEntry = (fileSystem: ContainerFileSystem, path: string): FileEntry | undefined =>
  getFileEntry(fileSystem, path) ?? (STANDARD_DIRECTORIES.has(path) ? DIRECTORY_ENTRY : undefined)

function getStatus(fileSystem: ContainerFileSystem, path: string): ProgramFileStatus | undefined {
  const file = findEntry(fileSystem, path)
  if (file === undefined) return undefined
  return {
    kind: file.kind,
    size: getContentSize(file),
    mode: getFileMode(file),
    modifiedMs: file.modifiedMs,
    contentHash: file.modifiedMs === undefined ? hashString(file.content) : undefined,
    mount: findMountForPath(fileSystem, path)?.path,
  }
}

/** Returns what is at `path` after the change. */
function applyChange(
  fileSystem: ContainerFileSystem,
  path: string,
  change: Exclude<ProgramFileChange, { type: 'check' }>,
  atMs: number,
): FileEntry | undefined | 'unknown-content' {
  if (change.type === 'remove') return undefined
  if (change.type === 'create') return { kind: change.kind, content: '', size: 0, mode: change.mode, modifiedMs: atMs }
  if (change.type === 'copy') return findEntry(fileSystem, change.from)
  const file = findEntry(fileSystem, path)
  if (file === undefined) return 'unknown-content'
  if (change.type === 'attributes') return { ...file, ...change.attributes }
  const discardsContent = change.type === 'truncate' && change.size === 0
  if (!discardsContent && !isContentKnown(file)) return 'unknown-content'
  if (change.type === 'truncate') return createFile(truncateContent(file, change.size), getFileMode(file), atMs)
  return createFile(writeContent(file, change.position, change.bytes), getFileMode(file), atMs)
}

/** Bytes that replace others in place need no space, and neither does the hole that `truncate` adds. */
function needsSpace(fileSystem: ContainerFileSystem, path: string, change: ProgramFileChange): boolean {
  if (change.type === 'copy') return !change.isRename
  if (change.type !== 'write') return change.type === 'create'
  return change.position + change.bytes.length > (getStatus(fileSystem, path)?.size ?? 0)
}

const FNV_PRIME = 0x01000193

/** Hashes what changes rather than the resulting file, which may be far larger. */
function hashChange(previousHash: number, path: string, change: ProgramFileChange): number {
  let hash = hashString(JSON.stringify([previousHash, path, { ...change, bytes: undefined }]))
  if (change.type !== 'write') return hash
  const { bytes } = change
  for (let i = 0; i < bytes.length; i++) hash = Math.imul(hash ^ (bytes[i] as number), FNV_PRIME)
  return hash
}

/**
 * `files` sees its own writes, which it appends to `writes`. `unknownPaths` lists what it has assumed to be absent, and
 * `skippedWrites` what it has assumed of the commands that a script did not run.
 */
export function openProgramFiles(initial: ContainerFileSystem, isDiskFull = false) {
  let current = initial
  let writesHash = 0
  const writes: FileWrite[] = []
  const unknownPaths: string[] = []
  const skippedWrites: string[] = []
  const files: ProgramFiles = {
    stat: (path) => getStatus(current, path),
    list: (directory) => listDirectory(current, directory),
    read(path, position, length) {
      const file = findEntry(current, path)
      const skippedWrite = findSkippedWrite(current, path)
      if (skippedWrite !== undefined && !skippedWrites.includes(skippedWrite)) skippedWrites.push(skippedWrite)
      return file && isContentKnown(file) ? readContent(file, position, length) : undefined
    },
    reportMissing(path) {
      if (isUnknownProgramFile({ files: current, hasOtherPrograms: true }, path)) unknownPaths.push(path)
    },
    change(path, change, atMs) {
      if (findFileWriteError(current, path) === 'Read-only file system') return 'EROFS'
      if (change.type === 'check') return undefined
      if (change.type === 'remove' && findMountForPath(current, path)?.path === path) return 'EBUSY'
      if (isDiskFull && isOnNodeDisk(current, path) && needsSpace(current, path, change)) return 'ENOSPC'
      const file = applyChange(current, path, change, atMs)
      if (file === 'unknown-content') return file
      current = withContainerFile(current, path, file)[0]
      writesHash = hashChange(writesHash, path, change)
      // Nothing else runs during an input, so nobody can see a file between two writes to it.
      if (change.type === 'write' && writes.at(-1)?.path === path) writes.pop()
      writes.push({ path, file })
      return undefined
    },
  }
  return { files, writes, unknownPaths, skippedWrites, getWritesHash: () => writesHash }
}
