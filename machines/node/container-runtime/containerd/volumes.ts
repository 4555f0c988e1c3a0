/** The files that containers write to volumes. The runtime stands in for the node's file system. */

import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { deepEqual } from '#base/collections/equality'
import type { ContainerConfig, Mount } from '#protocol/cri'
import type { RemoteVolumeChanged } from '#protocol/storage'
import type { ContainerInspectResponse, VolumeChanged, VolumeFile } from '#protocol/workload'
import { type ActionResult, type Effect, type EventDeliveryMetadata, send } from '#runtime/actor/contract'
import { SortedMap } from '#runtime/base/sorted-map'
import { type ContainerdContext, getContainerAddress } from './context.ts'
import { findMountFailure, listCreatedPaths } from './mount-sources.ts'
import { persistVolumeFiles } from './records.ts'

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
    const isContent = (path: string): boolean => path.startsWith('/') || files.get(path)?.kind === 'file'
    const isBelowMount = (path: string): boolean => isContent(path) && `${key}${path}`.startsWith(`${source.id}/`)
    if (!isNested || !files.keys().some(isBelowMount)) return []
    return recordSimulatorAssumption({
      feature: 'nested-path',
      object: origin.object,
      field: origin.field,
      detail: volume,
    })
  })
}

/** Covers the files that were written before a container starts. */
export function reportEarlierNestedFiles({ volumes }: ContainerdContext, config: ContainerConfig): Effect[] {
  if (config.mounts.every(({ source }) => source === undefined)) return []
  return volumes.entries().flatMap(([key, files]) => reportNestedMounts(config, key, files))
}

/** Stores changes, and passes them to the containers that mount the volume, except for the mount that made them. */
function writeVolume(
  runtime: ContainerdContext,
  key: string,
  changes: VolumeChanged['files'],
  writer?: { readonly id: string; readonly volume: string },
) {
  const files = changes.reduce(
    (all, { path, file }) => all.update(path, () => file),
    runtime.volumes.get(key) ?? SortedMap.of<VolumeFile>(),
  )
  const effects: Effect[] = [persistVolumeFiles(key, files)]
  runtime.containers.forEach(({ id, pod, exit, config }) => {
    if (exit !== undefined) return
    effects.push(...reportNestedMounts(config, key, files))
    const mounts = config.mounts.filter((mount) => getVolumeKey(runtime, pod.uid, mount) === key)
    for (const volume of new Set(mounts.map((mount) => mount.volume)))
      if (id !== writer?.id || volume !== writer.volume)
        effects.push(
          send(getContainerAddress(runtime, id), {
            type: 'volume.changed',
            volume,
            files: changes,
          } satisfies VolumeChanged),
        )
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
export function createMountSources(runtime: ContainerdContext, podUid: string, config: ContainerConfig): VolumeUpdate {
  let { volumes } = runtime
  const effects: Effect[] = []
  for (const mount of config.mounts) {
    const key = getVolumeKey(runtime, podUid, mount)
    const files = listCreatedPaths(mount, volumes.get(key))
    if (files.length === 0) continue
    const [change, writes] = writeVolume({ ...runtime, volumes }, key, files)
    volumes = change.volumes
    effects.push(...writes)
    const filesystem = mount.source?.filesystem
    if (filesystem !== undefined)
      effects.push(send<VolumeChanged>(filesystem, { type: 'volume.changed', volume: mount.volume, files }))
  }
  return [{ volumes }, effects]
}

/** Handles a container's write. */
export const propagateVolumeChange = (
  runtime: ContainerdContext,
  event: VolumeChanged,
  { from }: EventDeliveryMetadata,
): ActionResult<ContainerdContext> => applyContainerWrite(runtime, from.slice(from.lastIndexOf('/') + 1), event)

type VolumeUpdate = readonly [Pick<ContainerdContext, 'volumes'>, readonly Effect[]]

function applyContainerWrite(runtime: ContainerdContext, id: string, event: VolumeChanged): VolumeUpdate {
  const container = runtime.containers.get(id)
  if (container === undefined) return [{ volumes: runtime.volumes }, []]
  const mount = container.config.mounts.find(({ volume }) => volume === event.volume)
  const key = getVolumeKey(runtime, container.pod.uid, mount ?? event)
  const [change, effects] = writeVolume(runtime, key, event.files, { id, volume: event.volume })
  const filesystem = mount?.source?.filesystem
  if (filesystem === undefined) return [change, effects]
  return [change, [...effects, send<VolumeChanged>(filesystem, event)]]
}

/** Stores what a container wrote while the runtime was down. */
export function recoverVolumeWrites(
  runtime: ContainerdContext,
  { id, mounts = [] }: ContainerInspectResponse,
): VolumeUpdate {
  const container = runtime.containers.get(id)
  let { volumes } = runtime
  const effects: Effect[] = []
  for (const { volume, files: current } of mounts) {
    const mount = container?.config.mounts.find((each) => each.volume === volume)
    if (container === undefined || mount === undefined) continue
    // A comparison with the latest files would undo the writes of the containers that were recovered earlier.
    const known = runtime.volumesAtStart.get(getVolumeKey(runtime, container.pod.uid, mount))
    const files = [...new Set([...(known?.keys() ?? []), ...current.keys()])]
      .map((path) => ({ path, file: current.get(path) }))
      .filter(({ path, file }) => !deepEqual(file, known?.get(path)))
    if (files.length === 0) continue
    const [change, writes] = applyContainerWrite({ ...runtime, volumes }, id, { type: 'volume.changed', volume, files })
    volumes = change.volumes
    effects.push(...writes)
  }
  return [{ volumes }, effects]
}

export function applyRemoteVolumeChange(
  runtime: ContainerdContext,
  { volume, files, isFullList }: RemoteVolumeChanged,
): ActionResult<ContainerdContext> {
  const stalePaths = isFullList ? (runtime.volumes.get(volume)?.keys() ?? []) : []
  return writeVolume(runtime, volume, [...stalePaths.map((path) => ({ path, file: undefined })), ...files])
}
