/** Files that the simulator lacks but the real container may have, from its image or from an unknown program. */
import {
  findFileWriteError,
  findMountForPath,
  getFileEntry,
  markContentUnknown,
  UNKNOWN_CONTENT_KEY,
} from '../files.ts'
import { UnsupportedScriptError } from './limits.ts'
import { lacksSpace, NO_SPACE, recordShellSimulationGap, type ShellProcess, type ShellRunContext } from './process.ts'
import { resolveUser } from './user.ts'

const WORLD_WRITABLE = /^(?:\/var)?\/tmp(?:\/|$)|^\/dev\//
const INITIALLY_EMPTY = /^(?:\/var)?\/(?:tmp|run)\/|^\/dev\/shm\//
const IN_EVERY_IMAGE =
  /^\/(?:proc|sys)\/|^\/etc\/(?:passwd|group|os-release)$|^\/bin\/(?:sh|busybox)$|^\/dev\/(?:zero|u?random)$/

/** @param path An absolute path. */
export function isUnknownFile(
  { files, hasOtherPrograms }: Pick<ShellRunContext, 'files' | 'hasOtherPrograms'>,
  path: string,
): boolean {
  if (getFileEntry(files, path) !== undefined || files.deletedPaths?.has(path)) return false
  const mount = findMountForPath(files, path)
  // The kubelet's links, such as `..data`, are not modelled.
  if (mount?.ownerGroup !== undefined && path.startsWith(`${mount.path}/..`)) return true
  if ((mount ?? files).files.has(UNKNOWN_CONTENT_KEY)) return true
  return mount === undefined && (hasOtherPrograms ? !INITIALLY_EMPTY.test(path) : IN_EVERY_IMAGE.test(path))
}

/** @throws {UnsupportedScriptError} When the file is unknown, because the script's outcome depends on it. */
export function rejectUnknownFile(run: ShellRunContext, process: ShellProcess, path: string): void {
  // `kubectl exec` sees only the simulator's files, but must not be told that one of every image is missing,
  // nor one of a volume that is mounted for the files it comes with.
  const isExpected = IN_EVERY_IMAGE.test(path) || findMountForPath(run.files, path)?.hasUnknownContent
  const mayBeMissing = process.isUserCommand && !isExpected
  if (!mayBeMissing && isUnknownFile(run, path)) throw new UnsupportedScriptError(path, 'image-file')
}

/** Whether an unknown file is assumed to exist, in which case the assumption is recorded. */
export function assumeFileExists(run: ShellRunContext, path: string): boolean {
  if (!isUnknownFile(run, path)) return false
  recordShellSimulationGap(run, 'image-file', path)
  return true
}

/** Like `findFileWriteError`, but assumes that an unknown directory exists, and that the user may write to it. */
export function checkFileWrite(run: ShellRunContext, path: string): ReturnType<typeof findFileWriteError> {
  const error = findFileWriteError(run.files, path)
  if (error !== 'Read-only file system') assumeWritePermission(run, path)
  return error === 'nonexistent directory' && assumeFileExists(run, path.slice(0, path.lastIndexOf('/')))
    ? undefined
    : error
}

/** Returns the error for creating an entry on a full disk. An entry that exists can still be opened and truncated. */
export const findCreationError = (run: ShellRunContext, path: string): string | undefined =>
  lacksSpace(run, path) && getFileEntry(run.files, path) === undefined ? NO_SPACE : undefined

/** Files have no owners here, whereas the directories of an image usually belong to root. */
export function assumeWritePermission(run: ShellRunContext, path: string): void {
  const isInImage = findMountForPath(run.files, path) === undefined && !WORLD_WRITABLE.test(path)
  if (isInImage && resolveUser(run.settings).uid !== 0)
    recordShellSimulationGap(run, 'process-environment', `a user other than root may write in /${path.split('/')[1]}`)
}

export function recordUnknownWrites(run: ShellRunContext, path?: string): void {
  const [files, changes] = markContentUnknown(run.files, path)
  run.files = files
  run.changes.push(...changes)
}
