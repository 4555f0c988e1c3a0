/**
 * Queries on a pod's containers and their runtime state, including the restart decision
 * (`kubecontainer.ShouldContainerBeRestarted`).
 */
import { shouldRestartAfterExit } from '#api/meta/restart-policy'
import type { ContainerStatus, PodSandboxStatus } from '#protocol/cri'
import type { PodRuntimeState } from '#protocol/kubelet'
import { type core, isTerminating, type Pod } from '#protocol/objects'

export const EMPTY_POD_RUNTIME_STATE: PodRuntimeState = { sandboxes: [], containers: [] }

/** Returns the most recent instance of the named container. */
export const findLatestContainer = ({ containers }: PodRuntimeState, name: string): ContainerStatus | undefined =>
  containers.find(({ metadata }) => metadata.name === name)

/** Applies to init containers only: a regular container may have this policy too. */
export const isSidecar = (container: core.Container): boolean => container.restartPolicy === 'Always'

export const isInitContainer = ({ spec }: Pod, name: string): boolean =>
  (spec.initContainers ?? []).some((container) => container.name === name)

/** Returns the pod's init containers followed by its regular containers. */
export const getInitAndRegularContainers = ({ spec }: Pod): readonly core.Container[] => [
  ...(spec.initContainers ?? []),
  ...spec.containers,
]
/** Ephemeral containers (`kubectl debug`) start once, never restart, and do not block other containers. */
export const getEphemeralContainers = ({ spec }: Pod): readonly core.EphemeralContainer[] =>
  spec.ephemeralContainers ?? []

export const getContainerByName = (pod: Pod, name: string): core.Container =>
  [...getInitAndRegularContainers(pod), ...getEphemeralContainers(pod)].find(
    (container) => container.name === name,
  ) as core.Container
/** Returns the `fieldPath` for Events about a container, such as `spec.containers{web}`. */
export function getContainerFieldPath(pod: Pod, name: string): string {
  const isNamed = (container: core.Container): boolean => container.name === name
  if (pod.spec.containers.some(isNamed)) return `spec.containers{${name}}`
  return getEphemeralContainers(pod).some(isNamed)
    ? `spec.ephemeralContainers{${name}}`
    : `spec.initContainers{${name}}`
}

export function shouldContainerBeRestarted(
  container: core.Container,
  pod: Pod,
  runtimeState: PodRuntimeState,
): boolean {
  if (isTerminating(pod)) return false
  const last = findLatestContainer(runtimeState, container.name)
  if (last === undefined) return true
  if (last.state !== 'EXITED') return last.state !== 'RUNNING'
  // As upstream without restart rules, a sidecar's own policy is left to `computeInitContainerActions`.
  const isInitSidecar = isSidecar(container) && pod.spec.initContainers?.includes(container)
  return shouldRestartAfterExit(isInitSidecar ? { name: container.name } : container, pod.spec, last.exitCode)
}

export const hasAnyRegularContainerCreated = ({ spec }: Pod, runtimeState: PodRuntimeState): boolean =>
  spec.containers.some(({ name }) => findLatestContainer(runtimeState, name) !== undefined)

/** Leaves out the containers of earlier sandboxes, such as those before a reboot (`ActiveContainerStatuses`). */
export const selectActiveContainers = ({ sandboxes, containers }: PodRuntimeState): PodRuntimeState => ({
  sandboxes,
  containers: containers.filter(({ podSandboxId }) => podSandboxId === sandboxes[0]?.id),
})

export const selectPodRuntimeState = ({ sandboxes, containers }: PodRuntimeState, uid = ''): PodRuntimeState => ({
  sandboxes: sandboxes.filter(({ metadata }) => metadata.uid === uid),
  containers: containers.filter(({ pod }) => pod.uid === uid),
})

/** Returns whether the pod needs a new sandbox, and the attempt number to use (`PodSandboxChanged`). */
export function checkPodSandboxChanged(runtimeState: PodRuntimeState): {
  readonly changed: boolean
  readonly attempt: number
} {
  const last = runtimeState.sandboxes[0]
  if (last === undefined) return { changed: true, attempt: 0 }
  const readyCount = runtimeState.sandboxes.filter(({ state }) => state === 'READY').length
  const usable = readyCount === 1 && last.state === 'READY' && last.ips.length > 0
  return { changed: !usable, attempt: usable ? last.metadata.attempt : last.metadata.attempt + 1 }
}

/** Merges a relist's changes into the runtime state and drops `removedIds`. The result is sorted newest first. */
export function mergePodRuntimeState(
  current: PodRuntimeState,
  changed: PodRuntimeState,
  removedIds: readonly string[] = [],
): PodRuntimeState {
  return {
    sandboxes: mergeById(current.sandboxes, changed.sandboxes, removedIds),
    containers: mergeById(current.containers, changed.containers, removedIds),
  }
}

function mergeById<T extends ContainerStatus | PodSandboxStatus>(
  current: readonly T[],
  changed: readonly T[],
  removedIds: readonly string[],
) {
  if (changed.length === 0 && removedIds.length === 0) return current
  const unchanged = current.filter(({ id }) => !removedIds.includes(id) && !changed.some((other) => other.id === id))
  const updated = changed.filter(({ id }) => !removedIds.includes(id))
  return [...unchanged, ...updated].sort((a, b) => b.metadata.attempt - a.metadata.attempt || b.createdAt - a.createdAt)
}

/** Returns the IDs of exited containers, except the newest exited instance of each name. */
export function getContainersToDeleteInPod(runtimeState: PodRuntimeState): string[] {
  const seenNames: string[] = []
  return runtimeState.containers.flatMap(({ id, state, metadata }) => {
    if (state !== 'EXITED') return []
    if (seenNames.includes(metadata.name)) return [id]
    seenNames.push(metadata.name)
    return []
  })
}

/**
 * Lists the containers that were replaced without having exited, because the kubelet or the runtime restarted during
 * their start. A real runtime cancels such a start, and the kubelet's garbage collector removes the container.
 */
export function listAbandonedContainerIds(runtimeState: PodRuntimeState): string[] {
  return runtimeState.containers.flatMap(({ id, state, metadata, createdAt }) => {
    const latest = findLatestContainer(runtimeState, metadata.name) as ContainerStatus
    if (id === latest.id || state === 'EXITED') return []
    // Attempts begin again after a purge of init containers, so a running container with a lower one may be the newer.
    return state === 'CREATED' || createdAt < latest.createdAt ? [id] : []
  })
}

/** Returns the error of findContainerInPod if a `resourceFieldRef` names a container that the pod does not have. */
export function findMissingContainer(pod: Pod, selector: core.ResourceFieldSelector | undefined): string | undefined {
  const wanted = selector?.containerName
  if (wanted === undefined || getInitAndRegularContainers(pod).some(({ name }) => name === wanted)) return undefined
  return `container ${wanted} not found`
}
