/** Applies a pod's allocated resources to its running containers (`computePodResizeAction`, `doPodResizeAction`). */

import { type Effect, send } from '#actor-model/contract'
import { RESIZE_IN_PROGRESS } from '#api/scheduling/pod-resize'
import { deepEqual } from '#base/collections/equality'
import { type PodRuntimeState, podResizeActor } from '#protocol/kubelet'
import { objectKey, type Pod } from '#protocol/objects'
import { toCriResources } from './container-config.ts'
import type { ContainerToUpdate } from './pod-actions.ts'
import { findLatestContainer, getInitAndRegularContainers } from './runtime-state.ts'
import type { PodWorkerContext } from './worker.ts'

/** Lists the running containers whose resources are not the allocated ones. */
export const listContainersToUpdate = (pod: Pod, runtimeState: PodRuntimeState): ContainerToUpdate[] =>
  getInitAndRegularContainers(pod).flatMap((container) => {
    const last = findLatestContainer(runtimeState, container.name)
    if (last?.state !== 'RUNNING' || last.resources === undefined) return []
    const resources = toCriResources(pod, container)
    return deepEqual(resources, last.resources) ? [] : [{ containerId: last.id, resources }]
  })

/** A relist does not report changed resources, so the worker notes them itself. */
export function markContainerUpdated({ actions, runtimeState }: PodWorkerContext): Partial<PodWorkerContext> {
  const [updated, ...update] = actions.update ?? []
  const containers = runtimeState.containers.map((each) =>
    each.id === updated?.containerId ? { ...each, resources: updated.resources } : each,
  )
  return { actions: { ...actions, update }, runtimeState: { ...runtimeState, containers }, syncRequested: true }
}

/** Tells the pod's resize actor of a new error, or without one, that the resize in progress is complete. */
export function reportResizeOutcome({ parts, pod, resizeConditions }: PodWorkerContext, error?: string): Effect[] {
  const condition = resizeConditions.find(({ type }) => type === RESIZE_IN_PROGRESS)
  if (condition === undefined || (error !== undefined && error === condition.message)) return []
  const event = {
    type: 'resize.actuated',
    generation: condition.observedGeneration,
    ...(error !== undefined && { error }),
  } as const
  return [send(podResizeActor.at(parts.node, objectKey(pod)), event)]
}
