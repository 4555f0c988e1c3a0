/** Gives a program synchronous access to its container's files. */
import type { ProgramFiles } from '#protocol/program'
import {
  type ContainerFileSystem,
  findFileWriteError,
  getFileEntry,
  listDirectory,
  withContainerFile,
} from '../files.ts'
import type { FileWrite } from '../shell/process.ts'

/** `files` sees its own writes, which it appends to `writes`. */
export function openProgramFiles(initial: ContainerFileSystem): { files: ProgramFiles; writes: readonly FileWrite[] } {
  let current = initial
  const writes: FileWrite[] = []
  const files: ProgramFiles = {
    get: (path) => getFileEntry(current, path),
    list: (directory) => listDirectory(current, directory),
    set(path, entry) {
      const error = findFileWriteError(current, path)
      if (error !== undefined) return error === 'Read-only file system' ? 'EROFS' : 'ENOENT'
      const file = entry && { ...entry, size: entry.content.length }
      current = withContainerFile(current, path, file)[0]
      writes.push({ path, file })
      return undefined
    },
  }
  return { files, writes }
}
