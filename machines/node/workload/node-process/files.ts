/** Gives a program synchronous access to its container's files. */
import type { ProgramFiles } from '#protocol/program'
import {
  type ContainerFileSystem,
  DIRECTORY_ENTRY,
  findFileWriteError,
  findMountForPath,
  getFileEntry,
  listDirectory,
  STANDARD_DIRECTORIES,
  withContainerFile,
} from '../files.ts'
import type { FileWrite } from '../shell/process.ts'
import { isUnknownFile } from '../shell/unknown-files.ts'

/** `files` sees its own writes, which it appends to `writes`. `unknownPaths` lists what it has assumed to be absent. */
export function openProgramFiles(initial: ContainerFileSystem) {
  let current = initial
  const writes: FileWrite[] = []
  const unknownPaths: string[] = []
  const files: ProgramFiles = {
    get: (path) => getFileEntry(current, path) ?? (STANDARD_DIRECTORIES.has(path) ? DIRECTORY_ENTRY : undefined),
    list: (directory) => listDirectory(current, directory),
    findMount: (path) => findMountForPath(current, path)?.path,
    reportMissing(path) {
      if (isUnknownFile({ files: current, hasOtherPrograms: true }, path)) unknownPaths.push(path)
    },
    set(path, entry) {
      if (findFileWriteError(current, path) === 'Read-only file system') return 'EROFS'
      if (entry === undefined && files.findMount(path) === path) return 'EBUSY'
      const file = entry && { kind: entry.kind, content: entry.content, size: entry.content.length }
      current = withContainerFile(current, path, file)[0]
      writes.push({ path, file })
      return undefined
    },
  }
  return { files, writes, unknownPaths }
}
