/**
 * What the simulator remembers about a path of a volume. A mark is stored among the volume's files, so that it follows
 * them to other nodes and into snapshots. Its key is no path, so no directory lists it and no command can read it.
 */
import {
  type ContainerFileSystem,
  type FileEntry,
  findMountForPath,
  getFileEntry,
  isWithinPath,
  type MountedVolume,
  toVolumePath,
  type VolumeFileChange,
} from './files.ts'

/** `database`: a server has initialized its data here. `skipped-script`: commands that did not run may write here. */
type MarkKind = 'database' | 'skipped-script'

interface VolumeLocation {
  readonly mount: MountedVolume
  /** The path within the volume, which is empty for its root. */
  readonly path: string
}

/** Returns undefined for the container's own files, which end with it. */
export function locateInPodVolume(fileSystem: ContainerFileSystem, path: string): VolumeLocation | undefined {
  const mount = findMountForPath(fileSystem, path)
  if (mount === undefined || mount.isImageVolume) return undefined
  return { mount, path: toVolumePath(mount, path) }
}

export function listVolumeMarks({ files }: MountedVolume, kind: MarkKind) {
  const prefix = `${kind} `
  const marks: { readonly path: string; readonly entry: FileEntry }[] = []
  files.range(prefix, undefined, (entry, key) => {
    if (!key.startsWith(prefix)) return false
    marks.push({ path: key.slice(prefix.length), entry })
    return true
  })
  return marks
}

/** Returns the change that sets a mark, or removes it if `entry` is undefined. */
export const setVolumeMark = (
  { mount, path }: VolumeLocation,
  kind: MarkKind,
  entry: FileEntry | undefined,
): VolumeFileChange => ({ volume: mount.volume, path: `${kind} ${path}`, file: entry })

/**
 * Returns the detail of the assumption `skipped-write` if commands that did not run may have changed what a path holds.
 *
 * @param exceptWorkload The workload whose own scripts do not count.
 */
export function findSkippedWrite(
  fileSystem: ContainerFileSystem,
  path: string,
  exceptWorkload?: string,
): string | undefined {
  const location = locateInPodVolume(fileSystem, path)
  if (location === undefined) return undefined
  const mark = listVolumeMarks(location.mount, 'skipped-script').find(({ path: written, entry }) => {
    if (exceptWorkload !== undefined && entry.content.startsWith(`${exceptWorkload} `)) return false
    if (!isWithinPath(written, location.path) && !isWithinPath(location.path, written)) return false
    // A file that a Node.js program has written since then is known again. The shell's writes have no time.
    const file = getFileEntry(fileSystem, path)
    return file?.kind !== 'file' || (file.modifiedMs ?? 0) <= (entry.modifiedMs ?? 0)
  })
  return mark && `the volume ${location.mount.volume} was read after a script of ${mark.entry.content}`
}
