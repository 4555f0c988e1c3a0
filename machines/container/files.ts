/**
 * A container's immutable file system: its writable layer with volumes mounted over it. Paths are absolute. A directory
 * is stored only if it was created explicitly; otherwise it is implied by the files in it.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { cleanPath } from '#base/clean-path'
import type { VolumeFile } from '#protocol/workload'
import type { FileBlocks } from './file-blocks.ts'

export interface FileEntry extends VolumeFile {
  /** Binary or very long data. `content` is then empty. */
  readonly blocks?: FileBlocks
  /** When a program last changed the file, on the wall clock. */
  readonly modifiedMs?: number
}
export interface MountedVolume {
  readonly path: string
  readonly volume: string
  /** The volume's key on the node, if that is not its name. Two volumes with the same host path have the same key. */
  readonly key?: string
  /** The mount's `subPath` with a leading slash, or empty for the whole volume. */
  readonly subPath: string
  /** The file that the `subPath` named until it was removed or replaced. A bind mount stays on that file. */
  readonly unlinkedFile?: FileEntry
  readonly readOnly: boolean
  /** Set for a `VOLUME` of the image. The runtime creates it for this container alone, so it ends with the container. */
  readonly isImageVolume?: true
  /** Set for a volume in memory or on remote storage, which a full disk of the node does not affect. */
  readonly isOffNodeDisk?: true
  /** Set if the kubelet wrote the files. They then belong to root and to this group. */
  readonly ownerGroup?: number
  /** Set if the storage is older than the simulation, so that a real one need not be empty. */
  readonly mayHaveEarlierFiles?: true
  /** The mode of the mount point, unless it is 0755 or `files` has an entry for it. */
  readonly directoryMode?: number
  /** Set if `fsGroup` has opened the earlier files of a real volume to its group, which is not simulated. */
  readonly hasFsGroupModes?: true
  /** Set for an image volume, and for the node's own files. */
  readonly hasUnknownContent?: true
  /** Set if the mount point need not be a directory, so that it is itself an unknown file. */
  readonly mayBeFile?: true
  /** The files by their path within the volume, such as `/key`. */
  readonly files: SortedMap<FileEntry>
}
export interface ContainerFileSystem {
  readonly readOnly: boolean
  /** What the runtime mounts writable over a read-only root. */
  readonly writablePaths?: readonly string[]
  readonly files: SortedMap<FileEntry>
  /** Paths that were deleted, so that they are not assumed to exist. */
  readonly deletedPaths?: SortedMap<true>
  /** For the paths that `tail` follows. Files have no inodes by which it could notice that one was replaced. */
  readonly removals?: SortedMap<FileRemovals>
  readonly mounts: readonly MountedVolume[]
}
/** How often a path has been removed, and what the file held the last time. */
export interface FileRemovals {
  readonly count: number
  readonly lastContent: string
}
/** A write to a volume that other containers may share. An undefined `file` is a deletion. */
export interface VolumeFileChange {
  readonly volume: string
  readonly path: string
  readonly file: FileEntry | undefined
}

export const createTextFile = (content: string): FileEntry => ({ kind: 'file', content, size: content.length })
export const DIRECTORY_ENTRY: FileEntry = { kind: 'directory', content: '', size: 0 }

/** The defaults are those that the umask 022 gives. */
export const getFileMode = ({ kind, mode }: FileEntry): number => mode ?? (kind === 'directory' ? 0o755 : 0o644)

export const emptyFileSystem: ContainerFileSystem = { readOnly: false, files: SortedMap.of<FileEntry>(), mounts: [] }

/** Resolves a path against a directory: `a/../b` in `/w` is `/w/b`. */
export function resolveAbsolutePath(path: string, directory: string): string {
  return cleanPath(path.startsWith('/') ? path : `${directory}/${path}`)
}

/** Whether a clean path is `directory` or lies below it. */
export const isWithinPath = (path: string, directory: string): boolean =>
  directory === '/' || `${path}/`.startsWith(`${directory}/`)

export function getFileEntry(fileSystem: ContainerFileSystem, path: string): FileEntry | undefined {
  const mount = findMountForPath(fileSystem, path)
  if (mount?.unlinkedFile !== undefined) return path === mount.path ? mount.unlinkedFile : undefined
  const [files, key] = mount === undefined ? [fileSystem.files, path] : [mount.files, toVolumePath(mount, path)]
  const entry = files.get(key)
  if (entry !== undefined) return entry
  if (mount?.path === path && mount.mayBeFile) return undefined
  if (mount?.path === path && mount.directoryMode !== undefined)
    return { ...DIRECTORY_ENTRY, mode: mount.directoryMode }
  return isImplicitDirectory(fileSystem, files, key) || fileSystem.mounts.some(isMountedUnder(path))
    ? DIRECTORY_ENTRY
    : undefined
}

/** Returns the sorted names of a directory's entries. */
export function listDirectory(fileSystem: ContainerFileSystem, path: string): readonly string[] {
  const mount = findMountForPath(fileSystem, path)
  if (mount?.unlinkedFile !== undefined) return []
  const prefix = `${(mount === undefined ? path : toVolumePath(mount, path)).replace(/\/$/, '')}/`
  const names = new Set<string>()
  ;(mount?.files ?? fileSystem.files).range(prefix, undefined, (_, key) => {
    if (!key.startsWith(prefix)) return false
    names.add(key.slice(prefix.length).split('/', 1)[0] as string)
    return true
  })
  for (const { path: mountPath } of fileSystem.mounts) {
    if (mountPath.startsWith(`${path.replace(/\/$/, '')}/`))
      names.add(mountPath.slice(path.length).split('/').filter(Boolean)[0] as string)
  }
  return [...names].sort()
}

/** Returns the error for writing to a path, or undefined if the path is writable. */
export function findFileWriteError(
  fileSystem: ContainerFileSystem,
  path: string,
): 'Read-only file system' | 'Is a directory' | 'nonexistent directory' | undefined {
  const mount = findMountForPath(fileSystem, path)
  const isRuntimeMount = fileSystem.writablePaths?.some((writable) => `${path}/`.startsWith(`${writable}/`))
  if (mount === undefined ? fileSystem.readOnly && !isRuntimeMount : mount.readOnly) return 'Read-only file system'
  const parent = path.slice(0, path.lastIndexOf('/'))
  if (parent !== '' && getFileEntry(fileSystem, parent)?.kind !== 'directory' && !STANDARD_DIRECTORIES.has(parent))
    return 'nonexistent directory'
  return undefined
}

/** The kernel's file systems. The kubelet mounts a file of its own directory as the termination log. */
const KERNEL_PATH = /^\/(?:dev(?!\/termination-log$)|proc|sys)(?:\/|$)/

/** Whether a file takes space on the node's disk, as those of the writable layer, an emptyDir or a host path do. */
export function isOnNodeDisk(fileSystem: ContainerFileSystem, path: string): boolean {
  const mount = findMountForPath(fileSystem, path)
  return mount === undefined ? !KERNEL_PATH.test(path) : mount.isOffNodeDisk !== true
}

/** Directories assumed to exist in every image. */
export const STANDARD_DIRECTORIES: ReadonlySet<string> = new Set(
  '/bin /dev /etc /home /proc /root /run /sbin /sys /tmp /usr /var /var/log /var/run /var/tmp /usr/bin'.split(' '),
)

/** Writes or deletes a file. Returns the new file system and, if the path is on a volume, the change to that volume. */
export function withContainerFile(
  fileSystem: ContainerFileSystem,
  path: string,
  file: FileEntry | undefined,
): readonly [ContainerFileSystem, VolumeFileChange | undefined] {
  const mount = findMountForPath(fileSystem, path)
  if (mount === undefined)
    return [countRemovals(fileSystem, { ...fileSystem, files: fileSystem.files.update(path, () => file) }), undefined]
  if (mount.unlinkedFile !== undefined) {
    if (path !== mount.path || file === undefined) return [fileSystem, undefined]
    const mounts = fileSystem.mounts.map((each) => (each === mount ? { ...mount, unlinkedFile: file } : each))
    return [{ ...fileSystem, mounts }, undefined]
  }
  const change: VolumeFileChange = { volume: mount.volume, path: toVolumePath(mount, path), file }
  return [withVolumeFile(fileSystem, change), change]
}

export const getMountKey = ({ key, volume }: MountedVolume): string => key ?? volume

/** Applies a change to every mount of its volume. */
export function withVolumeFile(
  fileSystem: ContainerFileSystem,
  { volume, path, file }: VolumeFileChange,
): ContainerFileSystem {
  const target = fileSystem.mounts.find((mount) => mount.volume === volume)
  const key = target && getMountKey(target)
  const mounts = fileSystem.mounts.map((mount) =>
    getMountKey(mount) === key ? withMountFile(mount, path, file) : mount,
  )
  return countRemovals(fileSystem, { ...fileSystem, mounts })
}

function withMountFile(mount: MountedVolume, path: string, file: FileEntry | undefined): MountedVolume {
  const changed = { ...mount, files: mount.files.update(path, () => file) }
  const removesSource = file === undefined && path === mount.subPath && mount.unlinkedFile === undefined
  const removed = removesSource ? mount.files.get(path) : undefined
  return removed?.kind === 'file' ? { ...changed, unlinkedFile: removed } : changed
}

function countRemovals(before: ContainerFileSystem, after: ContainerFileSystem): ContainerFileSystem {
  if (before.removals === undefined) return after
  let { removals } = before
  before.removals.range('/', undefined, ({ count }, path) => {
    const previous = getFileEntry(before, path)
    if (previous !== undefined && getFileEntry(after, path) === undefined)
      removals = removals.set(path, { count: count + 1, lastContent: previous.content })
    return true
  })
  return { ...after, removals }
}

export const toVolumePath = ({ path: mountPath, subPath }: MountedVolume, path: string): string =>
  subPath + path.slice(mountPath.length)

/** Returns the innermost mount that contains the path. */
export function findMountForPath({ mounts }: ContainerFileSystem, path: string): MountedVolume | undefined {
  let innermost: MountedVolume | undefined
  for (const mount of mounts) {
    if (path !== mount.path && !path.startsWith(`${mount.path}/`)) continue
    if (innermost === undefined || mount.path.length > innermost.path.length) innermost = mount
  }
  return innermost
}

const isMountedUnder = (path: string) => (mount: MountedVolume) =>
  mount.path === path || mount.path.startsWith(`${path === '/' ? '' : path}/`)

function isImplicitDirectory(_: ContainerFileSystem, files: SortedMap<FileEntry>, path: string): boolean {
  const prefix = path === '/' ? '/' : `${path}/`
  let implied = path === '/'
  files.range(prefix, undefined, (_file, key) => {
    implied ||= key.startsWith(prefix)
    return false
  })
  return implied
}

/** The path of a volume's root among its files. The root of a hostPath may be a file. */
export const VOLUME_ROOT = ''

/** Whether a key among a volume's files is a path. The others are `UNKNOWN_CONTENT_KEY` and those of volume-marks.ts. */
export const isVolumePath = (key: string): boolean => key === VOLUME_ROOT || key.startsWith('/')

/** Present in a volume or writable layer that may hold unknown files. It is no path, so no directory lists it. */
export const UNKNOWN_CONTENT_KEY = 'unknown'

/** Records that unknown files may have been written: to the volume or layer of `path`, or by default anywhere. */
export function markContentUnknown(
  fileSystem: ContainerFileSystem,
  path?: string,
): readonly [ContainerFileSystem, readonly VolumeFileChange[]] {
  const target = path === undefined ? undefined : findMountForPath(fileSystem, path)
  const changes = fileSystem.mounts
    .filter(
      (mount) => (path === undefined || mount === target) && !mount.readOnly && !mount.files.has(UNKNOWN_CONTENT_KEY),
    )
    .map(({ volume }): VolumeFileChange => ({ volume, path: UNKNOWN_CONTENT_KEY, file: DIRECTORY_ENTRY }))
  const marked = changes.reduce(withVolumeFile, fileSystem)
  if (target !== undefined || marked.files.has(UNKNOWN_CONTENT_KEY)) return [marked, changes]
  return [{ ...marked, files: marked.files.set(UNKNOWN_CONTENT_KEY, DIRECTORY_ENTRY) }, changes]
}
