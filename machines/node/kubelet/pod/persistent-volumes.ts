/** The pod worker's side of the volume manager. */

import { type ActionResult, type Address, type Effect, send, spawn } from '#actor-model/contract'
import { getOwnProperty } from '#base/collections/own-property'
import type { ContainerConfig } from '#protocol/cri'
import type { VolumeSource } from '#protocol/cri/containers'
import { podVolumeActor } from '../volume-manager/pod-volume.ts'
import { listManagedVolumes, toHostPathSource } from '../volume-manager/volumes.ts'
import type { PodWorkerContext } from './worker.ts'

type Context = PodWorkerContext

/** Starts an actor for each PVC and NFS volume that has none. An ephemeral container may be the first to use one. */
export function startPodVolumes({ parts, pod, startedVolumes }: Context, self: Address): ActionResult<Context> {
  const added = listManagedVolumes(pod).filter(({ name }) => !startedVolumes.includes(name))
  if (added.length === 0) return [{}, []]
  return [
    { startedVolumes: [...startedVolumes, ...added.map(({ name }) => name)] },
    added.map((volume) =>
      spawn(podVolumeActor.beside(self, volume.name), 'pod-volume', {
        parts,
        worker: self,
        pod,
        volume,
      }),
    ),
  ]
}

export const arePodVolumesMounted = ({ startedVolumes, mountedVolumes }: Context): boolean =>
  startedVolumes.every((name) => Object.hasOwn(mountedVolumes, name))

export const unmountPodVolumes = ({ startedVolumes }: Context, self: Address): Effect[] =>
  startedVolumes.map((name) => send(podVolumeActor.beside(self, name), { type: 'volume.unmount' }))

/** Points the container's mounts at the data that outlives the pod, and adds the groups of the pod's volumes. */
export function withVolumeSources({ pod, mountedVolumes }: Context, config: ContainerConfig): ContainerConfig {
  const mounts = config.mounts.map((mount) => {
    const hostPath = pod.spec.volumes?.find(({ name }) => name === mount.volume)?.hostPath
    const source = hostPath ? toHostPathSource(hostPath) : getOwnProperty(mountedVolumes, mount.volume)
    if (source === undefined)
      return Object.hasOwn(mountedVolumes, mount.volume) ? { ...mount, isSourceUnknown: true } : mount
    const directoryMode = getPersistentDirectoryMode(source, mount.fsGroup)
    return { ...mount, source, readonly: mount.readonly || source.readOnly === true, directoryMode }
  })
  const gids = Object.values(mountedVolumes).flatMap((source) => source?.gid ?? [])
  if (gids.length === 0) return { ...config, mounts }
  return { ...config, mounts, supplementalGroups: [...new Set([...(config.supplementalGroups ?? []), ...gids])] }
}

/** local-path-provisioner opens its directories to everyone, and `fsGroup` opens a volume to that group. */
function getPersistentDirectoryMode(source: VolumeSource, fsGroup: number | undefined): number | undefined {
  if (source.isNew && source.hostPathType !== undefined) return 0o777
  return fsGroup !== undefined && source.supportsFsGroup && !source.readOnly ? 0o2775 : undefined
}
