/** The files that containers write to volumes. The runtime stands in for the node's file system. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type Address, atOnce, type Effect, send } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { isVolumePath, VOLUME_ROOT } from '#machines/container/files'
import { isNodeSystemPath } from '#machines/container/program'
import type { ContainerConfig, Mount } from '#protocol/cri'
import { applyVolumeChanges, listVolumeChanges, sendVolumeChange } from '#protocol/volume-changes'
import type { VolumeChanged, VolumeFile, VolumeShared } from '#protocol/workload'
import { type ContainerdContext, getContainerAddress } from './context.ts'
import { findMountFailure, listCreatedPaths } from './mount-sources.ts'
import { type ContainerRecord, persistVolumeFiles } from './records.ts'

/** Mounts with the same key share their files. */
export function getVolumeKey(
  { bootSeed }: ContainerdContext,
  podUid: string,
  { source, volume, isTmpfs }: Pick<Mount, 'source' | 'volume' | 'isTmpfs'>,
): string {
  // A tmpfs outlives the runtime's process, so it is stored like the other volumes, but each boot has its own.
  if (isTmpfs) return `${podUid}/${volume}/${bootSeed}`
  return source?.id ?? `${podUid}/${volume}`
}

/**
 * Reports the mounts of a container that would show some of a volume's files on a real node, under another host or NFS
 * path. A mount of the node's root is left out, because its content counts as unknown.
 */
function reportNestedMounts({ origin, mounts }: ContainerConfig, key: string, files: SortedMap<VolumeFile>): Effect[] {
  if (origin === undefined) return []
  return mounts.flatMap(({ source, volume }) => {
    if (source === undefined || source.id === 'host:') return []
    const isNested = key.startsWith(`${source.id}/`) || source.id.startsWith(`${key}/`)
    const isInMount = ([path, { kind }]: readonly [string, VolumeFile]): boolean => {
      if (!isVolumePath(path)) return false
      if (`${key}${path}` === source.id) return kind === 'file'
      // The node's system directories are assumed to have any directory that a script looks for.
      if (path === VOLUME_ROOT && kind === 'directory' && isNodeSystemPath(source)) return false
      return `${key}${path}`.startsWith(`${source.id}/`)
    }
    if (!isNested || !files.entries().some(isInMount)) return []
    return recordSimulatorAssumption({
      feature: 'nested-path',
      object: origin.object,
      field: origin.field,
      detail: volume,
    })
  })
}

/** Covers the files that were written before a container starts, and the paths that were created for it. */
export function reportEarlierNestedFiles({ volumes }: ContainerdContext, config: ContainerConfig): Effect[] {
  if (config.mounts.every(({ source }) => source === undefined)) return []
  return volumes.entries().flatMap(([key, files]) => reportNestedMounts(config, key, files))
}

/**
 * Whether the changes may have renamed what was at a path. A rename arrives as a copy and a removal, so the removal of a
 * directory counts, and that of a file whose content was written to another path.
 */
function mayRename(previous: SortedMap<VolumeFile>, changes: VolumeChanged['files'], path: string): boolean {
  const index = changes.findIndex((change) => change.path === path && change.file === undefined)
  if (index < 0) return false
  const beforeRemoval = applyVolumeChanges(previous, changes.slice(0, index))
  const removed = beforeRemoval.get(path)
  if (removed?.kind !== 'file') return true
  const isCopy = (file: VolumeFile | undefined): boolean =>
    file?.kind === 'file' && file.size === removed.size && file.content === removed.content
  // The changes from another node are sorted by path, so the copy may follow the removal.
  return changes.some(
    (change, i) => change.path !== path && isCopy(i < index ? beforeRemoval.get(change.path) : change.file),
  )
}

/** Reports the `subPath` mounts that would follow their file or directory to its new name on a real node. */
function reportRenamedSubPaths(
  runtime: ContainerdContext,
  { pod, config: { origin, mounts } }: ContainerRecord,
  { key, files }: Pick<VolumeChanged, 'key' | 'files'>,
): Effect[] {
  const previous = runtime.volumes.get(key)
  if (origin === undefined || previous === undefined) return []
  return mounts.flatMap((mount) => {
    if (!mount.subPath || getVolumeKey(runtime, pod.uid, mount) !== key) return []
    if (!mayRename(previous, files, `/${mount.subPath}`)) return []
    const detail = `the subPath ${mount.subPath} of ${mount.volume} was renamed or removed`
    return recordSimulatorAssumption({ feature: 'nested-path', object: origin.object, field: origin.field, detail })
  })
}

/** Lists the actors besides the runtime that hold a copy of a volume. */
function listHolders(runtime: ContainerdContext, key: string): Address[] {
  const holders = new Set<Address>()
  runtime.containers.forEach(({ id, pod, exit, config }) => {
    if (exit !== undefined) return
    for (const mount of config.mounts) {
      if (getVolumeKey(runtime, pod.uid, mount) !== key) continue
      holders.add(getContainerAddress(runtime, id))
      if (mount.source?.filesystem !== undefined) holders.add(mount.source.filesystem)
    }
  })
  return [...holders]
}

/**
 * Introduces the holders of a container's volumes to each other, after the container was created or has exited. They
 * exchange their writes directly, because a file system does not depend on the runtime's process.
 */
export function announceVolumeHolders(runtime: ContainerdContext, { id, pod, config }: ContainerRecord): Effect[] {
  // Only the kubelet writes the volumes that come with `files`.
  const mounts = config.mounts.filter(({ files }) => files === undefined)
  const keys = new Set(mounts.map((mount) => getVolumeKey(runtime, pod.uid, mount)))
  return [...keys].flatMap((key) => {
    const holders = listHolders(runtime, key)
    // The last container of a remote volume has left, so that the list no longer has the file system.
    const filesystem = mounts.find(({ source }) => source?.id === key)?.source?.filesystem
    if (filesystem !== undefined && holders.length === 0) holders.push(filesystem)
    if (holders.every((holder) => holder === getContainerAddress(runtime, id))) return []
    return holders.map((holder) => atOnce(send<VolumeShared>(holder, { type: 'volume.shared', key, holders })))
  })
}

/** Updates the runtime's copy of a volume, which outlasts the containers and is given to new ones. */
export function storeVolumeChange(runtime: ContainerdContext, event: VolumeChanged) {
  const { key } = event
  const previous = runtime.volumes.get(key) ?? SortedMap.of<VolumeFile>()
  const changes = listVolumeChanges(previous, event)
  const files = applyVolumeChanges(previous, changes)
  const effects: Effect[] = [persistVolumeFiles(key, files)]
  runtime.containers.forEach((record) => {
    if (record.exit !== undefined) return
    effects.push(...reportNestedMounts(record.config, key, files))
    effects.push(...reportRenamedSubPaths(runtime, record, { key, files: changes }))
  })
  return [{ volumes: runtime.volumes.set(key, files) }, effects] as const
}

/** Returns the first failure among the mounts of a container that is about to be created. */
export function checkMountSources(runtime: ContainerdContext, podUid: string, { mounts, metadata }: ContainerConfig) {
  return mounts
    .map((mount) => findMountFailure(mount, metadata.name, runtime.volumes.get(getVolumeKey(runtime, podUid, mount))))
    .find((failure) => failure !== undefined)
}

/** Creates the missing subPaths and host paths of a container that is about to be created. */
export function createMountSources(runtime: ContainerdContext, podUid: string, config: ContainerConfig) {
  let { volumes } = runtime
  const effects: Effect[] = []
  for (const mount of config.mounts) {
    const key = getVolumeKey(runtime, podUid, mount)
    const files = listCreatedPaths(mount, volumes.get(key))
    if (files.length === 0) continue
    const [change, writes] = storeVolumeChange({ ...runtime, volumes }, { type: 'volume.changed', key, files })
    volumes = change.volumes
    const holders = new Set(listHolders(runtime, key))
    if (mount.source?.filesystem !== undefined) holders.add(mount.source.filesystem)
    effects.push(...writes, ...sendVolumeChange([...holders], { key, files }))
  }
  return [{ volumes }, effects] as const
}
