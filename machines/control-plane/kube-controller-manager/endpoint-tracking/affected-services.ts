/** Finds the Services affected by a pod change (`GetServicesToUpdateOnPodChange` in endpointslice/util). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { objectKey, type Pod, type Service } from '#protocol/objects'
import { detectPodEndpointChanges } from './pod.ts'
import { findServicesSelectingLabels, hasServiceWithSelector } from './selector-cache.ts'

interface PodChange {
  readonly previous: Pod | undefined
  readonly current: Pod | undefined
}

/**
 * Returns the keys of the Services whose endpoints may need an update. `services` must be those of the pod's namespace.
 */
export function getServicesToUpdateOnPodChange(
  services: SortedMap<Service> | undefined,
  { previous, current }: PodChange,
): readonly string[] {
  if (!hasServiceWithSelector(services)) return []
  const getServiceKeys = (pod: Pod): readonly string[] =>
    findServicesSelectingLabels(services, pod.metadata.labels).map(objectKey)
  if (previous === undefined || current === undefined) {
    const pod = current ?? previous
    return pod === undefined ? [] : getServiceKeys(pod)
  }
  const changed = detectPodEndpointChanges(previous, current)
  if (!changed.labels) return changed.pod ? getServiceKeys(current) : []
  const before = getServiceKeys(previous)
  const after = getServiceKeys(current)
  if (changed.pod) return [...new Set([...before, ...after])]
  return [...before.filter((key) => !after.includes(key)), ...after.filter((key) => !before.includes(key))]
}
