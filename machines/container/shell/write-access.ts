/**
 * Decides whether a command may write to a path. Files have no owners here, and need none: all processes of a container
 * have one user, so the image's own directories are the only ones that belong to someone else.
 */
import { findFileWriteError, findMountForPath, getFileEntry, isWithinPath } from '../files.ts'
import { findImageFacts } from '../images/lookup.ts'
import { lacksSpace, NO_SPACE, recordShellSimulationGap, type ShellRunContext } from './process.ts'
import { assumeDirectoryExists } from './unknown-files.ts'
import { resolveUser } from './user.ts'

export const PERMISSION_DENIED = 'Permission denied'
const WORLD_WRITABLE = ['/tmp', '/var/tmp', '/dev']

/**
 * Returns strerror(3) if the file system or the user's rights forbid a change. Where the image's owners are unknown, it
 * records the assumption that the change is allowed.
 *
 * @param change A user who may `write` in `/tmp` still may not remove that `entry`, or change its mode.
 */
export function findWriteDenial(
  run: ShellRunContext,
  path: string,
  change: 'write' | 'entry' = 'write',
): 'Read-only file system' | typeof PERMISSION_DENIED | undefined {
  if (findFileWriteError(run.files, path) === 'Read-only file system') return 'Read-only file system'
  const { uid } = resolveUser(run.settings)
  const isMounted = findMountForPath(run.files, path) !== undefined || path === run.settings.terminationMessagePath
  if (uid === 0 || isMounted) return undefined
  const allows = (directory: string) => isWithinPath(path, directory) && (change === 'write' || path !== directory)
  const { directoryOwners = {}, profile, shell } = findImageFacts(run.image)
  const ownsPath = Object.entries(directoryOwners).some(([directory, owner]) => owner === uid && allows(directory))
  if (ownsPath || WORLD_WRITABLE.some(allows)) return undefined
  const isStockBusyBox = profile?.toolsOnly === true && shell === 'ash' && !run.hasOtherPrograms
  // The simulator does not follow the link from /var/run to /run, which may lead into a volume.
  const linkedPath = isWithinPath(path, '/var/run') ? path.slice('/var'.length) : `/var${path}`
  const mayBeMounted = /^(?:\/var)?\/run\//.test(path) && findMountForPath(run.files, linkedPath) !== undefined
  if (isStockBusyBox && !mayBeMounted && !isWithinPath(path, '/proc')) return PERMISSION_DENIED
  recordShellSimulationGap(run, 'process-environment', `a user other than root may write in /${path.split('/')[1]}`)
  return undefined
}

/** Like `findWriteDenial`, for creating or replacing a file. It also needs its directory, which may be assumed. */
export function checkFileWrite(
  run: ShellRunContext,
  path: string,
): ReturnType<typeof findWriteDenial> | 'nonexistent directory' {
  const directory = path.slice(0, path.lastIndexOf('/'))
  const lacksDirectory = findFileWriteError(run.files, path) === 'nonexistent directory'
  return lacksDirectory && !assumeDirectoryExists(run, directory) ? 'nonexistent directory' : findWriteDenial(run, path)
}

/** Returns the error for creating an entry on a full disk. An entry that exists can still be opened and truncated. */
export const findCreationError = (run: ShellRunContext, path: string): string | undefined =>
  lacksSpace(run, path) && getFileEntry(run.files, path) === undefined ? NO_SPACE : undefined
