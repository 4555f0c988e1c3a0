/** Decides whether a container's user may execute or read a file. */

import type { Mount } from '#protocol/cri'
import { findMountForPath, getFileEntry, getFileMode, resolveAbsolutePath, UNKNOWN_CONTENT_KEY } from '../files.ts'
import type { ProcessSettings, ShellRunContext } from './process.ts'
import { resolveUser } from './user.ts'

type FileAccessContext = Pick<ShellRunContext, 'files' | 'settings'>

const OWNER_BITS = 0o700
const GROUP_BITS = 0o070
const OTHER_BITS = 0o007
const READ_BITS = 0o444
const EXECUTE_BITS = 0o111

/** Whether the file or directory at an absolute path exists, and has an execute bit that applies to the user. */
export function mayExecute({ files, settings }: FileAccessContext, path: string): boolean {
  const file = getFileEntry(files, path)
  if (file === undefined) return false
  const mount = findMountForPath(files, path)
  // A program that is not simulated, and was reported as such, may have changed the mode.
  if ((mount ?? files).files.has(UNKNOWN_CONTENT_KEY)) return true
  return (getFileMode(file) & EXECUTE_BITS & selectPermissionBits(settings, mount?.ownerGroup)) !== 0
}

/** Whether a command names a known file that cannot be executed. */
export function isExecutionDenied(context: FileAccessContext, name: string, directory = '/'): boolean {
  const path = resolveAbsolutePath(name, directory)
  return name.includes('/') && getFileEntry(context.files, path)?.kind === 'file' && !mayExecute(context, path)
}

/** @param ownerGroup The group of a file that belongs to root. Any other file counts as the user's own. */
function selectPermissionBits(settings: ProcessSettings, ownerGroup: number | undefined): number {
  if (resolveUser(settings).uid === 0) return OWNER_BITS | GROUP_BITS | OTHER_BITS
  if (ownerGroup === undefined) return OWNER_BITS
  // Runtimes give the group 0 to a user that the image does not list.
  const { runAsGroup = 0, supplementalGroups = [] } = settings
  return runAsGroup === ownerGroup || supplementalGroups.includes(ownerGroup) ? GROUP_BITS : OTHER_BITS
}

/** Whether a volume that the kubelet has filled holds a file that the real container could not read. */
export function hasUnreadableFile(settings: ProcessSettings, { modes = {}, fsGroup = 0 }: Mount): boolean {
  if (resolveUser(settings).uid === 0) return false
  return Object.values(modes).some((mode) => (mode & READ_BITS & selectPermissionBits(settings, fsGroup)) === 0)
}
