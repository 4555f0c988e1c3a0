/** Pod status helpers for controllers (k8s.io/kubernetes/pkg/api/v1/pod, pkg/controller/controller_utils.go). */

import { findStatusCondition, isStatusConditionTrue } from '#api/meta/conditions'
import { parseTime } from '#base/time/time'
import type { CacheDelta, InformerCache } from '#protocol/cache'
import { type ApiObject, type core, objectKey, type Pod } from '#protocol/objects'
import type { EnqueueRequest } from './definition.ts'
import { resolveControllerRef } from './owner-references.ts'

/** Whether the pod has succeeded or failed (`IsPodTerminal`). */
export const isPodTerminal = ({ status }: Pod): boolean => status?.phase === 'Succeeded' || status?.phase === 'Failed'

/** Whether the pod is neither in a terminal phase nor being deleted (`IsPodActive`). */
export const isPodActive = ({ metadata, status }: Pod): boolean =>
  metadata.deletionTimestamp === undefined && status?.phase !== 'Succeeded' && status?.phase !== 'Failed'

export const isPodReady = ({ status }: Pod): boolean => isStatusConditionTrue(status, 'Ready')

/**
 * Returns when the pod became ready, in ms: undefined if it is not ready, NaN if the condition has no transition time.
 */
export function getPodReadyTime({ status }: Pod): number | undefined {
  const condition = findStatusCondition(status, 'Ready')
  return condition?.status === 'True' ? parseTime(condition.lastTransitionTime ?? '') : undefined
}

/** Whether the pod has been ready for `minReadySeconds` (`IsPodAvailable`). */
export function isPodAvailable(pod: Pod, minReadySeconds: number, at: number): boolean {
  const since = getPodReadyTime(pod)
  return since !== undefined && (minReadySeconds === 0 || since + minReadySeconds * 1_000 < at)
}

/**
 * Returns the delay until the next of `pods` becomes available (`FindMinNextPodAvailabilityCheck`).
 *
 * @param available How many of them the status counts as available, which may be fewer than are available by now.
 */
export function getNextAvailabilityDelayMs(
  pods: readonly Pod[],
  available: number,
  minReadySeconds: number,
  at: number,
): number | undefined {
  const next = pods.flatMap((pod) => getPodReadyTime(pod) ?? []).sort((a, b) => a - b)[available]
  // A pod is available only after that time.
  return next === undefined ? undefined : Math.max(0, next + minReadySeconds * 1_000 - at) + 1
}

/** Returns the highest restart count among regular containers, and among sidecars. */
export function maxContainerRestarts(pod: Pod): readonly [container: number, sidecar: number] {
  const sidecars = new Set(
    (pod.spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always').map(({ name }) => name),
  )
  const counts = (pod.status?.containerStatuses ?? []).map(({ restartCount }) => restartCount)
  const sidecarCounts = (pod.status?.initContainerStatuses ?? [])
    .filter(({ name }) => sidecars.has(name))
    .map(({ restartCount }) => restartCount)
  return [Math.max(0, ...counts), Math.max(0, ...sidecarCounts)]
}

/**
 * Enqueues the owner `minReadySeconds` after its pod becomes ready, plus one second because timestamps are truncated to
 * seconds.
 */
export function enqueueWhenAvailable(
  { previous, current }: CacheDelta<Pod>,
  owners: InformerCache<ApiObject & { readonly spec: { readonly minReadySeconds?: number } }> | undefined,
): readonly EnqueueRequest[] {
  const becameReady = previous !== undefined && current !== undefined && !isPodReady(previous) && isPodReady(current)
  const owner = becameReady ? resolveControllerRef(current, owners) : undefined
  if (owner === undefined) return []
  const minReadySeconds = owner.spec.minReadySeconds ?? 0
  return minReadySeconds === 0 ? [] : [{ key: objectKey(owner), afterMs: minReadySeconds * 1_000 + 1_000 }]
}

/**
 * Lists init, regular and ephemeral containers, in reporting order. Tolerates a template whose `containers` is null.
 */
export const listAllContainers = (spec: core.PodSpec): readonly core.Container[] => [
  ...(spec.initContainers ?? []),
  ...((spec.containers as readonly core.Container[] | null) ?? []),
  ...((spec.ephemeralContainers ?? []) as readonly core.Container[]),
]

/** Returns the status of a regular, init or ephemeral container. */
export function findContainerStatus(pod: Pod | undefined, container: string): core.ContainerStatus | undefined {
  const { containerStatuses, initContainerStatuses, ephemeralContainerStatuses } = pod?.status ?? {}
  return [containerStatuses, initContainerStatuses, ephemeralContainerStatuses]
    .flat()
    .find((each) => each?.name === container)
}
