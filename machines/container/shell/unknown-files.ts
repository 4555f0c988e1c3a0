/** Files that the simulator lacks but the real container may have, from its image or from an unknown program. */
import { findMountForPath, getFileEntry, markContentUnknown, UNKNOWN_CONTENT_KEY } from '../files.ts'
import { findImageFacts } from '../images/lookup.ts'
import { UnsupportedScriptError } from './limits.ts'
import { recordShellSimulationGap, type ShellProcess, type ShellRunContext } from './process.ts'

const INITIALLY_EMPTY = /^(?:\/var)?\/(?:tmp|run)\/|^\/dev\/shm\//
const IN_EVERY_IMAGE =
  /^\/(?:proc|sys)\/|^\/etc\/(?:passwd|group|os-release)$|^\/bin\/(?:sh|busybox)$|^\/dev\/(?:zero|u?random)$/
/** What the packages of a Linux distribution fill. */
const IN_PACKAGES = /^\/(?:etc|lib\w*|usr|var\/(?:cache|lib|spool))\//
/** The directories of the Filesystem Hierarchy Standard that not every image has. */
const DISTRIBUTION_DIRECTORY =
  /^\/(?:boot|lib\w*|media|mnt|opt|srv|usr\/(?:lib|local|local\/s?bin|sbin|share)|var\/(?:cache|lib|local|lock|mail|opt|spool))$/
/** Packages create these for their sockets and PID files. */
const RUNTIME_DIRECTORY = /^(?:\/var)?\/run\/[^/]+$/

type ImageContext = Pick<ShellRunContext, 'files' | 'hasOtherPrograms'>

function isUnknownPath({ files }: ImageContext, path: string, mayBeInImage: boolean): boolean {
  if (getFileEntry(files, path) !== undefined || files.deletedPaths?.has(path)) return false
  const mount = findMountForPath(files, path)
  // The kubelet's links, such as `..data`, are not modelled.
  if (mount?.ownerGroup !== undefined && path.startsWith(`${mount.path}/..`)) return true
  if ((mount ?? files).files.has(UNKNOWN_CONTENT_KEY)) return true
  return mount === undefined && mayBeInImage
}

/** Like `isUnknownFile`, for a program or its data. A base image has none besides its standard tools. */
export const isUnknownProgramFile = (context: ImageContext, path: string): boolean =>
  isUnknownPath(context, path, context.hasOtherPrograms ? !INITIALLY_EMPTY.test(path) : IN_EVERY_IMAGE.test(path))

/** Like `isUnknownFile`, but leaves out what the packages of a base image may contain. */
export function isLikelyDirectory(run: ShellRunContext, path: string): boolean {
  const { directoryOwners } = findImageFacts(run.image)
  const isInBaseImage = directoryOwners === undefined ? DISTRIBUTION_DIRECTORY.test(path) : path in directoryOwners
  return isUnknownProgramFile(run, path) || isUnknownPath(run, path, isInBaseImage)
}

const hasPackages = ({ image }: ShellRunContext): boolean => findImageFacts(image).directoryOwners === undefined

/** @param path An absolute path. */
export const isUnknownFile = (run: ShellRunContext, path: string): boolean =>
  isLikelyDirectory(run, path) || isUnknownPath(run, path, hasPackages(run) && IN_PACKAGES.test(path))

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

/** Like `assumeFileExists`, for the directory in which a command writes. */
export function assumeDirectoryExists(run: ShellRunContext, path: string): boolean {
  const isUnknown =
    isUnknownFile(run, path) || isUnknownPath(run, path, hasPackages(run) && RUNTIME_DIRECTORY.test(path))
  if (isUnknown) recordShellSimulationGap(run, 'image-file', path)
  return isUnknown
}

export function recordUnknownWrites(run: ShellRunContext, path?: string): void {
  const [files, changes] = markContentUnknown(run.files, path)
  run.files = files
  run.changes.push(...changes)
}
