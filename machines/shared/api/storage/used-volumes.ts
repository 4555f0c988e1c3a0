/** Finds the volumes that a pod's containers use (`GetPodVolumeNames` in pkg/volume/util). */
import type { core } from '#protocol/objects'

/**
 * Lists the volumes that a container of any kind mounts, or uses as a device. The kubelet ignores the others, although
 * the scheduler still waits for their claims, and the attach/detach controller still attaches them.
 */
export function listUsedVolumes(spec: core.PodSpec): readonly core.Volume[] {
  const { volumes = [], initContainers = [], containers, ephemeralContainers = [] } = spec
  const all = [...containers, ...initContainers, ...ephemeralContainers]
  return volumes.filter((volume) => {
    const isNamed = ({ name }: { readonly name: string }): boolean => name === volume.name
    return all.some(({ volumeMounts, volumeDevices }) => volumeMounts?.some(isNamed) || volumeDevices?.some(isNamed))
  })
}
