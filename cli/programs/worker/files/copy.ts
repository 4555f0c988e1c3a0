/** The parts of `fs.cp` that Node has in C++, in src/node_file.cc. */
import { cpSync, statSync } from 'node:fs'
import { posix } from 'node:path'
import { copyFile, makeDirectory, setAttributes, unlink } from './paths.ts'
import { locate, requireEntry } from './tree.ts'

function refuse(code: string, message: string): never {
  throw Object.assign(new Error(message), { code })
}

export function checkCopyPaths(source: string, destination: string, _dereference: boolean, isRecursive: boolean): void {
  const from = requireEntry(locate(source))
  const to = locate(destination)
  const isDirectory = from.entry.kind === 'directory'
  if (from.path === to.path) refuse('ERR_FS_CP_EINVAL', `src and dest cannot be the same ${destination}`)
  if (isDirectory && to.entry?.kind === 'file')
    refuse('ERR_FS_CP_DIR_TO_NON_DIR', `Cannot overwrite non-directory ${destination} with directory ${source}`)
  if (!isDirectory && to.entry?.kind === 'directory')
    refuse('ERR_FS_CP_NON_DIR_TO_DIR', `Cannot overwrite directory ${destination} with non-directory ${source}`)
  if (isDirectory && to.path.startsWith(`${from.path}/`))
    refuse('ERR_FS_CP_EINVAL', `Cannot copy ${source}/ to a subdirectory of self ${destination}`)
  if (isDirectory && !isRecursive)
    refuse('ERR_FS_EISDIR', `Recursive option not enabled, cannot copy a directory: ${source}/`)
  makeDirectory(posix.dirname(to.path), 0o777, true)
}

export function overwriteFile(source: string, destination: string, mode: number, preserveTimestamps: boolean): void {
  unlink(destination)
  copyFile(source, destination, mode)
  if (preserveTimestamps) setAttributes(locate(destination), { modifiedMs: statSync(source).mtimeMs })
}

export function copyDirectory(
  source: string,
  destination: string,
  ...flags: [boolean, boolean, boolean, boolean, boolean]
): void {
  const [force, dereference, errorOnExist, verbatimSymlinks, preserveTimestamps] = flags
  const options = { force, dereference, errorOnExist, verbatimSymlinks, preserveTimestamps }
  // With a filter, Node walks the directory in JavaScript.
  cpSync(source, destination, { ...options, recursive: true, filter: () => true })
}
