/** The pod worker's side of the volume manager. */
import { getOwnProperty } from '#base/collections/own-property'
import type { ContainerConfig } from '#protocol/cri'
import { type ActionResult, type Address, type Effect, send, spawn } from '#runtime/actor/contract'
import { podVolumeActor } from '../volume-manager/pod-volume.ts'
import { listManagedVolumes, toHostPathSource } from '../volume-manager/volumes.ts'
import type { PodWorkerContext } from './worker.ts'

type Context = PodWorkerContext

/** Starts an actor for each PVC and NFS volume, during the first sync only. */
export function startPodVolumes({ parts, pod, mountedVolumes }: Context, self: Address): ActionResult<Context> {
  if (mountedVolumes !== undefined) return [{}, []]
  return [
    { mountedVolumes: {} },
    listManagedVolumes(pod).map((volume) =>
      spawn(podVolumeActor.beside(self, volume.name), 'pod-volume', {
        parts,
        worker: self,
        pod,
        volume,
      }),
    ),
  ]
}

export const arePodVolumesMounted = ({ pod, mountedVolumes = {} }: Context): boolean =>
  listManagedVolumes(pod).every(({ name }) => Object.hasOwn(mountedVolumes, name))

export const unmountPodVolumes = ({ pod, mountedVolumes }: Context, self: Address): Effect[] =>
  mountedVolumes === undefined
    ? []
    : listManagedVolumes(pod).map(({ name }) => send(podVolumeActor.beside(self, name), { type: 'volume.unmount' }))

/** Points the container's mounts at the data that outlives the pod. */
export function withVolumeSources({ pod, mountedVolumes }: Context, config: ContainerConfig): ContainerConfig {
  const mounts = config.mounts.map((mount) => {
    const hostPath = pod.spec.volumes?.find(({ name }) => name === mount.volume)?.hostPath
    const source = hostPath ? toHostPathSource(hostPath.path) : getOwnProperty(mountedVolumes, mount.volume)
    if (source === undefined && Object.hasOwn(mountedVolumes ?? {}, mount.volume))
      return { ...mount, isSourceUnknown: true }
    return source === undefined ? mount : { ...mount, source, readonly: mount.readonly || source.readOnly === true }
  })
  return { ...config, mounts }
}
