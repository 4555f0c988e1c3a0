/** The files that containers write to volumes. The runtime stands in for the node's file system. */
import type { Mount } from '#protocol/cri'
import type { RemoteVolumeChanged } from '#protocol/storage'
import type { VolumeChanged, VolumeFile } from '#protocol/workload'
import { type ActionResult, type Effect, type EventDeliveryMetadata, send, syncDisk } from '#runtime/contract'
import { SortedMap } from '#runtime/sorted-map'
import { type ContainerdContext, getContainerAddress } from './context.ts'
import { persistVolumeFiles } from './records.ts'

/** Mounts with the same key share their files. */
export const getVolumeKey = (podUid: string, { source, volume }: Pick<Mount, 'source' | 'volume'>): string =>
  source?.id ?? `${podUid}/${volume}`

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
    const mounts = config.mounts.filter((mount) => getVolumeKey(pod.uid, mount) === key)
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

/** Handles a container's write. Writes to a volume that outlives the pod are durable. */
export function propagateVolumeChange(
  runtime: ContainerdContext,
  event: VolumeChanged,
  { from }: EventDeliveryMetadata,
): ActionResult<ContainerdContext> {
  const container = runtime.containers.get(from.slice(from.lastIndexOf('/') + 1))
  if (container === undefined) return [{}, []]
  const { id, pod, config } = container
  const mount = config.mounts.find(({ volume }) => volume === event.volume)
  const [change, effects] = writeVolume(runtime, getVolumeKey(pod.uid, mount ?? event), event.files, {
    id,
    volume: event.volume,
  })
  if (mount?.source === undefined) return [change, effects]
  return [
    change,
    [
      ...effects,
      mount.source.filesystem === undefined ? syncDisk() : send<VolumeChanged>(mount.source.filesystem, event),
    ],
  ]
}

export function applyRemoteVolumeChange(
  runtime: ContainerdContext,
  { volume, files, isFullList }: RemoteVolumeChanged,
): ActionResult<ContainerdContext> {
  const stalePaths = isFullList ? (runtime.volumes.get(volume)?.keys() ?? []) : []
  return writeVolume(runtime, volume, [...stalePaths.map((path) => ({ path, file: undefined })), ...files])
}
