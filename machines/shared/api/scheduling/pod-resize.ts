/** A pod's desired resources are in its spec. Those that the kubelet has allocated and applied are in its status. */
import { deepEqual } from '#base/collections/equality'
import type { core, Pod } from '#protocol/objects'
import { findStatusCondition } from '../meta/conditions.ts'
import { parseQuantityOrZero, type ResourceList } from '../quota/resource-list.ts'

export const RESIZE_PENDING = 'PodResizePending'
export const RESIZE_IN_PROGRESS = 'PodResizeInProgress'
export const isResizeCondition = ({ type }: core.PodCondition): boolean =>
  type === RESIZE_PENDING || type === RESIZE_IN_PROGRESS

/** The spec of a container or pod. */
type ResourceOwner = Pick<core.Container, 'resources'>
/** The status of a container or pod. */
type ResourceStatus = Pick<core.ContainerStatus, 'resources' | 'allocatedResources'>

/** Replaces the resources of each container, and those of the pod. Returns the same pod if none changes. */
function mapResources(
  pod: Pod,
  replace: (desired: core.ResourceRequirements, status: ResourceStatus) => core.ResourceRequirements,
): Pod {
  const { spec, status } = pod
  const update = <T extends ResourceOwner>(owner: T, reported: ResourceStatus | undefined): T => {
    if (reported?.resources === undefined) return owner
    const desired = owner.resources ?? {}
    const isSettled = deepEqual(desired, reported.resources) && deepEqual(desired.requests, reported.allocatedResources)
    const resources = isSettled ? desired : replace(desired, reported)
    return deepEqual(resources, desired) ? owner : { ...owner, resources }
  }
  const updateAll = (containers: core.Container[], statuses: readonly core.ContainerStatus[] | undefined) => {
    const updated = containers.map((each) =>
      update(
        each,
        statuses?.find(({ name }) => name === each.name),
      ),
    )
    return updated.every((each, i) => each === containers[i]) ? containers : updated
  }
  if (status?.containerStatuses === undefined) return pod
  const containers = updateAll(spec.containers, status.containerStatuses)
  const initContainers = spec.initContainers && updateAll(spec.initContainers, status.initContainerStatuses)
  const podLevel = spec.resources === undefined ? spec : update(spec, status)
  if (podLevel === spec && containers === spec.containers && initContainers === spec.initContainers) return pod
  return { ...pod, spec: { ...podLevel, containers, ...(initContainers && { initContainers }) } }
}

/**
 * Returns the pod as the scheduler and quotas count it: with the largest of its desired, allocated and applied
 * resources. An infeasible resize does not count (`UseStatusResources`).
 */
export const withEffectiveResources = (pod: Pod): Pod =>
  mapResources(pod, (desired, { resources, allocatedResources }) => {
    const counted = findStatusCondition(pod.status, RESIZE_PENDING)?.reason === 'Infeasible' ? {} : desired
    const requests = maxResources(counted.requests, resources?.requests, allocatedResources)
    const limits = maxResources(counted.limits, resources?.limits)
    return { ...desired, ...(desired.requests && { requests }), ...(desired.limits && { limits }) }
  })

function maxResources(...lists: readonly (ResourceList | undefined)[]): ResourceList {
  const entries = lists.flatMap((list) => Object.entries(list ?? {}))
  const toNano = (amount: string) => parseQuantityOrZero(amount).nano
  return Object.fromEntries(entries.sort(([, a], [, b]) => Number(toNano(a) - toNano(b))))
}

/** Returns the pod with the resources that its status reports as allocated. */
export const withAllocatedResources = (pod: Pod): Pod =>
  mapResources(pod, (_, { resources, allocatedResources }) => ({
    ...resources,
    ...(allocatedResources && { requests: allocatedResources }),
  }))

/** Returns `pod` with the resources of another version of it. */
export function withResourcesOf(pod: Pod, { spec: source }: Pod): Pod {
  const copy = <T extends ResourceOwner>({ resources: _, ...owner }: T, from: ResourceOwner | undefined) =>
    ({ ...owner, ...(from?.resources && { resources: from.resources }) }) as T
  const containers = pod.spec.containers.map((each, i) => copy(each, source.containers[i]))
  const initContainers = pod.spec.initContainers?.map((each, i) => copy(each, source.initContainers?.[i]))
  return { ...pod, spec: { ...copy(pod.spec, source), containers, ...(initContainers && { initContainers }) } }
}

const listResources = ({ spec }: Pod) =>
  [spec, ...(spec.initContainers ?? []), ...spec.containers].map(({ resources }) => resources ?? {})

export const haveSameResources = (a: Pod, b: Pod): boolean =>
  a.spec === b.spec || deepEqual(listResources(a), listResources(b))

/** Whether a resize has changed what the pod counts for. */
export const changesEffectiveResources = (previous: Pod, current: Pod): boolean =>
  current.metadata.generation !== 1 &&
  !haveSameResources(withEffectiveResources(previous), withEffectiveResources(current))
