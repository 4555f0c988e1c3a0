/**
 * The `RestartAllContainers` action. One sync kills the pod's containers. The next one removes them, so that the pod
 * starts over from its first init container, with the same sandbox and volumes.
 */

import { couldAllContainersRestart, findRestartAction } from '#api/meta/restart-policy'
import type { PodRuntimeState } from '#protocol/kubelet'
import { type core, isTerminating, type Pod } from '#protocol/objects'
import type { ContainerWaitingReason } from '#protocol/pod-reasons'
import { findLatestContainer, getEphemeralContainers, getInitAndRegularContainers } from './runtime-state.ts'

export const RESTARTING_ALL_CONDITION = 'AllContainersRestarting'

/** Whether a container's exit matches such a rule (`ShouldAllContainersRestart`). */
export const shouldAllContainersRestart = (pod: Pod, runtimeState: PodRuntimeState): boolean =>
  couldAllContainersRestart(pod.spec) &&
  !isTerminating(pod) &&
  getInitAndRegularContainers(pod).some((container) => {
    const last = findLatestContainer(runtimeState, container.name)
    return last?.state === 'EXITED' && findRestartAction(container, last.exitCode) === 'RestartAllContainers'
  })

/** Lists the instances of all containers except ephemeral ones. */
export const listContainersToReset = (pod: Pod, { containers }: PodRuntimeState) =>
  containers.filter(({ metadata }) => !getEphemeralContainers(pod).some(({ name }) => name === metadata.name))

export const generateRestartingAllCondition = (isRestarting: boolean): core.PodCondition => ({
  type: RESTARTING_ALL_CONDITION,
  status: isRestarting ? 'True' : 'False',
  ...(isRestarting && { reason: 'RestartAllContainersStarted', message: 'container exited with restart policy rule' }),
})

const REMOVED = {
  reason: 'RestartingAllContainers' satisfies ContainerWaitingReason,
  message: 'The container is removed because RestartAllContainers in place',
}

/** Reports the containers that have run as removed. This counts as a restart. */
export function markContainersRemoved(status: core.PodStatus): core.PodStatus {
  const mark = (container: core.ContainerStatus): core.ContainerStatus =>
    container.containerID === undefined
      ? container
      : {
          ...container,
          restartCount: container.restartCount + 1,
          state: { waiting: REMOVED },
          lastState: { terminated: { ...REMOVED, exitCode: 137 } },
        }
  const { initContainerStatuses, containerStatuses = [] } = status
  return {
    ...status,
    ...(initContainerStatuses && { initContainerStatuses: initContainerStatuses.map(mark) }),
    containerStatuses: containerStatuses.map(mark),
  }
}

export const wasRemovedForRestart = (status: core.ContainerStatus | undefined): boolean =>
  status?.lastState?.terminated?.reason === REMOVED.reason
