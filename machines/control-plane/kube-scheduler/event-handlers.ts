/** Applies informer events to the scheduler cache and the scheduling queue (eventhandlers.go). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { findResourceClaimProblem, hasResourceClaims, RESOURCE_CLAIMS } from '#api/scheduling/resource-claims'
import type { CacheDelta, InformerCacheChanged } from '#protocol/cache'
import {
  type Namespace,
  type Node,
  objectKey,
  type Pod,
  type PodDisruptionBudget,
  type Service,
} from '#protocol/objects'
import {
  forgetAssumedPod,
  removeCachedNode,
  removeCachedPod,
  type SchedulerCache,
  upsertCachedNode,
  upsertCachedPod,
} from './cache/cache.ts'
import { toPodInfo } from './cache/pod-info.ts'
import { applyStorageChange } from './cache/storage.ts'
import { hasFeature, type SchedulerProfile } from './framework/profile.ts'
import { schedulingGatesPlugin } from './plugins/scheduling-gates.ts'
import {
  classifyAssignedPodUpdate,
  classifyNodeUpdate,
  classifyOtherUpdate,
  classifyPendingPodUpdate,
  classifyStorageChange,
  PLUGINS_BY_SCHEDULING_EVENT,
  type SchedulingEvent,
  type SchedulingEventType,
  STORAGE_KIND_BY_RESOURCE,
} from './queue/cluster-events.ts'
import { isOutOfTreePlugin, isPodWorthRequeuing } from './queue/hints.ts'
import {
  addNominatedPod,
  deleteNominatedPod,
  getNominatedNodeName,
  type PodNominations,
  updateNominatedPod,
} from './queue/nominations.ts'
import {
  addPodToQueue,
  deleteQueuedPod,
  listPodsRejectedByPlugins,
  movePodToActiveOrBackoffQueue,
  type QueuedPod,
  type SchedulingQueue,
  updateQueuedPod,
} from './queue/queue.ts'

export interface SchedulerHandlerState {
  readonly cache: SchedulerCache
  readonly queue: SchedulingQueue
  /** If defined, collects the cluster events that arrive after the in-flight pod's scheduling decision. */
  readonly inFlightEvents?: readonly SchedulingEvent[] | undefined
}

export interface SchedulerHandlerOptions {
  readonly profiles: readonly Pick<SchedulerProfile, 'schedulerName' | 'features'>[]
  readonly at: number
}
export function handleInformerChanges(
  state: SchedulerHandlerState,
  { resource, deltas }: InformerCacheChanged,
  options: SchedulerHandlerOptions,
): SchedulerHandlerState {
  if (resource === 'pods')
    return deltas.reduce((next, delta) => handlePodChange(next, delta as CacheDelta<Pod>, options), state)
  if (resource === 'nodes')
    return deltas.reduce((next, delta) => handleNodeChange(next, delta as CacheDelta<Node>, options), state)
  if (resource === RESOURCE_CLAIMS)
    return deltas.reduce((next, delta) => handleResourceClaimChange(next, delta, options), state)
  return deltas.reduce((next, delta) => handleOtherChange(next, resource, delta, options), state)
}

function handleNodeChange(
  state: SchedulerHandlerState,
  { key, previous, current }: CacheDelta<Node>,
  { at }: SchedulerHandlerOptions,
): SchedulerHandlerState {
  if (current === undefined)
    return moveAllToActiveOrBackoffQueue(
      { ...state, cache: removeCachedNode(state.cache, key) },
      [{ event: 'NodeDelete', previous }],
      at,
    )
  const events: readonly SchedulingEventType[] =
    previous === undefined
      ? ['NodeAdd']
      : [...classifyNodeUpdate(previous, current), ...classifyOtherUpdate(previous, current)]
  const next = { ...state, cache: upsertCachedNode(state.cache, current) }
  return moveAllToActiveOrBackoffQueue(
    next,
    events.map((event) => ({ event, previous, current })),
    at,
  )
}

/** Handles a pod event. A changed UID is treated as a deletion followed by an addition. */
function handlePodChange(
  state: SchedulerHandlerState,
  delta: CacheDelta<Pod>,
  options: SchedulerHandlerOptions,
): SchedulerHandlerState {
  const { key, previous, current } = delta
  if (previous !== undefined && current !== undefined && previous.metadata.uid !== current.metadata.uid) {
    const afterDelete = handlePodChange(state, { key, previous, current: undefined }, options)
    return handlePodChange(afterDelete, { key, previous: undefined, current }, options)
  }
  const wasAssigned = isAssigned(previous)
  const isAssignedNow = isAssigned(current)
  const next = isAssignedNow
    ? { ...state, queue: deleteQueuedPod(state.queue, key), cache: clearNomination(state.cache, key) }
    : handlePendingPodChange(state, key, wasAssigned ? undefined : previous, current, options)
  return handleAssignedPodChange(
    next,
    key,
    wasAssigned ? previous : undefined,
    isAssignedNow ? current : undefined,
    options,
  )
}
const isAssigned = (pod: Pod | undefined): boolean => (pod?.spec.nodeName ?? '') !== ''

function handleAssignedPodChange(
  state: SchedulerHandlerState,
  key: string,
  previous: Pod | undefined,
  current: Pod | undefined,
  { at }: SchedulerHandlerOptions,
): SchedulerHandlerState {
  if (current !== undefined) {
    const next = { ...state, cache: upsertCachedPod(state.cache, current) }
    const events: readonly SchedulingEventType[] =
      previous === undefined
        ? ['AssignedPodAdd']
        : [...classifyAssignedPodUpdate(previous, current), ...classifyOtherUpdate(previous, current)]
    return moveAllToActiveOrBackoffQueue(
      next,
      events.map((event) => ({ event, previous, current })),
      at,
    )
  }
  if (previous === undefined) return state
  return moveAllToActiveOrBackoffQueue(
    { ...state, cache: removeCachedPod(state.cache, key) },
    [{ event: 'AssignedPodDelete', previous }],
    at,
  )
}

function handlePendingPodChange(
  state: SchedulerHandlerState,
  key: string,
  previous: Pod | undefined,
  current: Pod | undefined,
  { profiles, at }: SchedulerHandlerOptions,
): SchedulerHandlerState {
  if (current === undefined) return previous === undefined ? state : handlePendingPodDelete(state, previous, at)
  if (profiles.every(({ schedulerName }) => schedulerName !== (current.spec.schedulerName ?? 'default-scheduler')))
    return state
  // The pod is already assumed on a node, so this update must not requeue it.
  const assumed = state.cache.podStates.get(key)
  if (assumed?.assumed === true && assumed.info.pod.metadata.uid === current.metadata.uid)
    return { ...state, queue: updateQueuedPod(state.queue, current) }
  if (previous === undefined || !state.queue.pods.has(key)) {
    const cache = withNominations(state.cache, addNominatedPod(state.cache.nominations, current))
    return {
      ...state,
      queue: addPodToQueue(state.queue, current, at, findGatingPlugin(current, cache, profiles)),
      cache,
    }
  }
  const updated = handlePendingPodUpdate(state, key, previous, current, { profiles, at })
  const keepsNomination = getNominatedNodeName(previous) === getNominatedNodeName(current)
  return keepsNomination ? updated : requeueAfterNomination(updated, previous, at)
}

/** Pods of equal or lower priority treat a nominated pod as if it ran, so the end of its nomination is like a deletion. */
function requeueAfterNomination(state: SchedulerHandlerState, previous: Pod, at: number): SchedulerHandlerState {
  if (getNominatedNodeName(previous) === '' || !hasFeature(state.cache, 'RequeueAfterNomination')) return state
  const maxPriority = toPodInfo(previous).priority
  return moveAllToActiveOrBackoffQueue(state, [{ event: 'AssignedPodDelete', previous, maxPriority }], at)
}

const clearNomination = (cache: SchedulerCache, key: string): SchedulerCache =>
  withNominations(cache, deleteNominatedPod(cache.nominations, key))
const withNominations = (cache: SchedulerCache, nominations: PodNominations): SchedulerCache =>
  nominations === cache.nominations ? cache : { ...cache, nominations }

/** Removes a deleted pod from the queue. If it was assumed, its node's resources are released immediately. */
function handlePendingPodDelete(state: SchedulerHandlerState, previous: Pod, at: number): SchedulerHandlerState {
  const key = objectKey(previous)
  const next = { ...state, queue: deleteQueuedPod(state.queue, key), cache: clearNomination(state.cache, key) }
  const podState = next.cache.podStates.get(key)
  if (podState?.assumed !== true || podState.info.pod.metadata.uid !== previous.metadata.uid)
    return requeueAfterNomination(next, previous, at)
  return moveAllToActiveOrBackoffQueue(
    { ...next, cache: forgetAssumedPod(next.cache, key) },
    [{ event: 'AssignedPodDelete', previous }],
    at,
  )
}

/** An update of a pending pod can requeue only that pod. The nomination of an in-flight pod is left unchanged. */
function handlePendingPodUpdate(
  state: SchedulerHandlerState,
  key: string,
  previous: Pod,
  current: Pod,
  { profiles, at }: SchedulerHandlerOptions,
): SchedulerHandlerState {
  const updatedQueue = updateQueuedPod(state.queue, current)
  const queued = updatedQueue.pods.get(key) as QueuedPod
  const events = [...classifyPendingPodUpdate(previous, current), ...classifyOtherUpdate(previous, current)].map(
    (event): SchedulingEvent => ({ event, previous, current }),
  )
  if (queued.subQueue === 'inFlight') return { ...recordInFlightEvents(state, events), queue: updatedQueue }
  const cache = withNominations(state.cache, updateNominatedPod(state.cache.nominations, previous, current))
  const shouldRequeue = queued.subQueue === 'gated' || events.some((event) => isPodWorthRequeuing(queued, event, cache))
  return {
    ...state,
    cache,
    queue:
      shouldRequeue && findGatingPlugin(current, cache, profiles) === undefined
        ? movePodToActiveOrBackoffQueue(updatedQueue, key, at)
        : updatedQueue,
  }
}

const recordInFlightEvents = (
  state: SchedulerHandlerState,
  events: readonly SchedulingEvent[],
): SchedulerHandlerState =>
  state.inFlightEvents === undefined ? state : { ...state, inFlightEvents: [...state.inFlightEvents, ...events] }

function findGatingPlugin(
  pod: Pod,
  { resourceClaims }: SchedulerCache,
  [profile]: SchedulerHandlerOptions['profiles'],
): string | undefined {
  if (schedulingGatesPlugin.preEnqueue?.(toPodInfo(pod)) !== undefined) return schedulingGatesPlugin.name
  if (pod.spec.resourceClaims === undefined || !hasResourceClaims(profile?.features)) return undefined
  return findResourceClaimProblem(pod, (name) => resourceClaims.get(`${pod.metadata.namespace}/${name}`)) === undefined
    ? undefined
    : 'DynamicResources'
}

/** Activates the pods that waited only for their ResourceClaims. Their devices are assumed to be available. */
function handleResourceClaimChange(
  state: SchedulerHandlerState,
  { key, current }: CacheDelta,
  { profiles, at }: SchedulerHandlerOptions,
): SchedulerHandlerState {
  const resourceClaims = state.cache.resourceClaims.update(key, () => current)
  const cache = { ...state.cache, resourceClaims }
  let { queue } = state
  for (const podKey of listPodsRejectedByPlugins(queue, ['DynamicResources', schedulingGatesPlugin.name])) {
    const { pod } = queue.pods.get(podKey) as QueuedPod
    if (findGatingPlugin(pod, cache, profiles) === undefined) queue = movePodToActiveOrBackoffQueue(queue, podKey, at)
  }
  return { ...state, cache, queue }
}

/** Requeues every unschedulable pod that the events may help. */
export function moveAllToActiveOrBackoffQueue(
  state: SchedulerHandlerState,
  events: readonly SchedulingEvent[],
  at: number,
): SchedulerHandlerState {
  const { cache } = state
  let { queue } = state
  for (const change of events) {
    const outOfTree = queue.rejectedBy.keys().filter(isOutOfTreePlugin)
    for (const key of listPodsRejectedByPlugins(queue, [...PLUGINS_BY_SCHEDULING_EVENT[change.event], ...outOfTree])) {
      const queued = queue.pods.get(key)
      if (queued !== undefined && queued.subQueue !== 'gated' && isPodWorthRequeuing(queued, change, cache))
        queue = movePodToActiveOrBackoffQueue(queue, key, at)
    }
  }
  return { ...recordInFlightEvents(state, events), queue }
}

function handleOtherChange(
  state: SchedulerHandlerState,
  resource: string,
  delta: CacheDelta,
  { at }: SchedulerHandlerOptions,
): SchedulerHandlerState {
  const { cache } = state
  const { key, current } = delta
  const kind = STORAGE_KIND_BY_RESOURCE[resource]
  if (kind !== undefined) {
    const next = { ...state, cache: { ...cache, storage: applyStorageChange(cache.storage, resource, delta) } }
    return moveAllToActiveOrBackoffQueue(next, classifyStorageChange(kind, delta), at)
  }
  if (resource === 'namespaces')
    return {
      ...state,
      cache: { ...cache, namespaces: cache.namespaces.update(key, () => current as Namespace | undefined) },
    }
  if (resource === 'poddisruptionbudgets.policy') {
    const budgets = cache.budgets.update(key, () => current as PodDisruptionBudget | undefined)
    return { ...state, cache: { ...cache, budgets } }
  }
  if (resource === 'services') return { ...state, cache: { ...cache, services: updateServices(cache.services, delta) } }
  const owners = cache.owners.update(`${resource}/${key}`, () => current)
  return { ...state, cache: { ...cache, owners } }
}

const updateServices = (
  services: SchedulerCache['services'],
  { key, previous, current }: CacheDelta,
): SchedulerCache['services'] =>
  services.update((current ?? previous)?.metadata.namespace ?? '', (inNamespace) => {
    const next = (inNamespace ?? SortedMap.of<Service>()).update(key, () => current as Service | undefined)
    return next.size === 0 ? undefined : next
  })
