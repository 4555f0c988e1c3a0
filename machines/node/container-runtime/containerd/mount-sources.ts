/**
 * Checks and creates the paths that a container mounts. A real kubelet does this (`makeMounts`, and `checkType` in
 * pkg/volume/hostpath), but here the runtime holds the node's files.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { createTextFile, DIRECTORY_ENTRY, UNKNOWN_CONTENT_KEY, VOLUME_ROOT } from '#machines/container/files'
import { isNodeSystemPath } from '#machines/container/program'
import type { CriErrorResponse, Mount } from '#protocol/cri'
import type { VolumeChanged, VolumeFile } from '#protocol/workload'

type Files = SortedMap<VolumeFile>
const NO_FILES: Files = SortedMap.of()

/** What the kubelet's messages call each type of host path other than a directory. */
const FILE_TYPES: ReadonlyMap<string, string> = new Map([
  ['File', 'file'],
  ['FileOrCreate', 'file'],
  ['Socket', 'socket file'],
  ['CharDevice', 'character device'],
  ['BlockDevice', 'block device'],
])

function findKind(files: Files, path: string): VolumeFile['kind'] | undefined {
  const hasChildren = () => files.keys().some((key) => key.startsWith(`${path}/`))
  return files.get(path)?.kind ?? (hasChildren() ? 'directory' : undefined)
}

/** Lists `/a` and `/a/b` for the subPath `a/b`. */
const listPathsTo = (subPath: string | undefined): string[] =>
  subPath ? subPath.split('/').map((_, i, names) => `/${names.slice(0, i + 1).join('/')}`) : []

/** Returns why the kubelet would not get as far as creating the container. What is unknown is assumed to be right. */
export function findMountFailure(
  { volume, source, subPath }: Mount,
  container: string,
  files = NO_FILES,
): Pick<CriErrorResponse, 'error' | 'mountFailure'> | undefined {
  if (source?.hostPathType) {
    const expected = FILE_TYPES.get(source.hostPathType) ?? 'directory'
    const actual = findKind(files, VOLUME_ROOT) ?? expected
    const problem = `hostPath type check failed: ${source.id.replace('host:', '')} is not a ${expected}`
    if (actual !== expected)
      return { mountFailure: 'volume', error: `MountVolume.SetUp failed for volume "${volume}" : ${problem}` }
  }
  if (!subPath || files.has(UNKNOWN_CONTENT_KEY) || findKind(files, `/${subPath}`) !== undefined) return undefined
  const subject = `volumeMount "${volume}" of container "${container}"`
  if (listPathsTo(subPath).some((path) => files.get(path)?.kind === 'file'))
    return { mountFailure: 'subPath', error: `failed to prepare subPath for ${subject}` }
  if (source?.isNew && isMountedReadOnly(source))
    return { mountFailure: 'subPath', error: `failed to create subPath directory for ${subject}` }
  return undefined
}

/** A directory of the node is read-only just for the container, and not for the kubelet. */
const isMountedReadOnly = (source: Mount['source']): boolean =>
  source?.readOnly === true && source.filesystem !== undefined

/** Lists the missing files and directories that the kubelet creates for a mount. */
export function listCreatedPaths(mount: Mount, files = NO_FILES): VolumeChanged['files'] {
  const { source, subPath, directoryMode: mode } = mount
  if (mount.files !== undefined || mount.image !== undefined || isMountedReadOnly(source)) return []
  // A path among unknown files may exist already, and need not be a directory.
  if (isNodeSystemPath(source) || files.has(UNKNOWN_CONTENT_KEY)) return []
  const created = new Map<string, VolumeFile>()
  // A provisioner has created the directory of a new volume.
  if (!source?.isNew) {
    if (source?.hostPathType === 'FileOrCreate') created.set(VOLUME_ROOT, createTextFile(''))
    if (source?.hostPathType === 'DirectoryOrCreate') created.set(VOLUME_ROOT, DIRECTORY_ENTRY)
  }
  // Each directory of a subPath gets the mode of the volume (`SafeMakeDir`).
  const directory = files.get(VOLUME_ROOT) ?? { ...DIRECTORY_ENTRY, ...(mode !== undefined && { mode }) }
  for (const path of listPathsTo(subPath)) created.set(path, directory)
  return [...created].filter(([path]) => findKind(files, path) === undefined).map(([path, file]) => ({ path, file }))
}
