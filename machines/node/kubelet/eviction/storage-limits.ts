/** A pod's own limits on local storage (`localStorageEviction` in pkg/kubelet/eviction). */

import type { Effect } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import { getContainerManifestSource } from '#api/assumptions/origin'
import { parseQuantityValue } from '#api/meta/quantity'
import { type Features, isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import type { core, Pod } from '#protocol/objects'
import { computePodResourceUsage } from '../node/admission.ts'
import { isSidecar } from '../pod/runtime-state.ts'
import { formatBytes, getPodUsageBytes, getVolumeBytes, isTmpfsVolume, type MeasuredPod } from './stats.ts'

const exceeds = (bytes: number, limit: string | undefined): boolean =>
  parseQuantityValue(limit) > 0 && bytes > parseQuantityValue(limit)

/** Limits add up by the same rule as requests. Containers without a limit add nothing. */
function getPodStorageLimit(pod: Pod): number {
  const toRequests = (container: core.Container) => ({
    ...container,
    resources: { requests: container.resources?.limits ?? {} },
  })
  const spec = {
    containers: pod.spec.containers.map(toRequests),
    initContainers: (pod.spec.initContainers ?? []).map(toRequests),
  }
  return computePodResourceUsage({ ...pod, spec }).amounts['ephemeral-storage'] ?? 0
}

/** Returns the eviction message for the first exceeded limit: that of an emptyDir, the pod, or a container. */
export function findExceededStorageLimit({ pod, stats }: MeasuredPod, features: Features): string | undefined {
  for (const volume of pod.spec.volumes ?? []) {
    const limit = volume.emptyDir?.sizeLimit
    if (!isTmpfsVolume(volume) && exceeds(getVolumeBytes(stats, volume), limit))
      return `Usage of EmptyDir volume "${volume.name}" exceeds the limit "${limit}". `
  }
  const podLimit = getPodStorageLimit(pod)
  if (podLimit > 0 && getPodUsageBytes({ pod, stats }, 'diskBytes') > podLimit)
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${formatBytes(podLimit)}. `
  const containers = [...pod.spec.containers]
  if (isEnabled(features, 'SidecarStorageLimits')) containers.push(...(pod.spec.initContainers ?? []).filter(isSidecar))
  for (const { name, resources } of containers) {
    const limit = resources?.limits?.['ephemeral-storage']
    if (exceeds(getOwnProperty(stats.containers, name)?.diskBytes ?? 0, limit))
      return `Container ${name} exceeded its local ephemeral storage limit "${limit}". `
  }
  return undefined
}

/** Reports memory-backed volumes that hold more than the kernel would have allowed. */
export const reportOverfullTmpfsVolumes = ({ pod, stats }: MeasuredPod): Effect[] =>
  (pod.spec.volumes ?? []).filter(isTmpfsVolume).flatMap((volume) => {
    const bytes = getVolumeBytes({ ...stats, ...stats.nextMeasurement }, volume)
    const writer = [...(pod.spec.initContainers ?? []), ...pod.spec.containers].find(
      ({ volumeMounts = [], resources }) =>
        volumeMounts.some(({ name }) => name === volume.name) &&
        [volume.emptyDir?.sizeLimit, resources?.limits?.['memory'], pod.spec.resources?.limits?.['memory']].some(
          (limit) => exceeds(bytes, limit),
        ),
    )
    if (writer === undefined) return []
    const { object, field } = getContainerManifestSource(pod, writer)
    return [recordSimulatorAssumption({ feature: 'tmpfs-limit', object, field, detail: volume.name })]
  })
