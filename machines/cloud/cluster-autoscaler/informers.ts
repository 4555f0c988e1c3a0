/** What the autoscaler watches, and which changes can alter the result of a scan. */

import { type Address, type Effect, spawn } from '#actor-model/contract'
import { findStatusCondition } from '#api/meta/conditions'
import { changesEffectiveResources } from '#api/scheduling/pod-resize'
import { semanticEqual } from '#base/collections/equality'
import { toControllerUser } from '#client/controller/service-account'
import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { STORAGE_RESOURCES } from '#machines/control-plane/kube-scheduler/cache/storage'
import { handleInformerChanges } from '#machines/control-plane/kube-scheduler/event-handlers'
import { classifyNodeUpdate, classifyOtherUpdate } from '#machines/control-plane/kube-scheduler/queue/cluster-events'
import { EMPTY_SCHEDULING_QUEUE } from '#machines/control-plane/kube-scheduler/queue/queue'
import type { ApiServerAddress } from '#protocol/api'
import { type CacheDelta, type InformerCacheChanged, type InformerCaches, reflectorActor } from '#protocol/cache'
import { CLOUD_HOST } from '#protocol/cloud'
import type { Node, Pod, ResourceName } from '#protocol/objects'

export const AUTOSCALER_NAME = 'cluster-autoscaler'
export const AUTOSCALER_USER = toControllerUser(AUTOSCALER_NAME)

/** The resource of each kind of controller that replaces an evicted pod. */
export const CONTROLLER_RESOURCES: ReadonlyMap<string, ResourceName> = new Map([
  ['DaemonSet', 'daemonsets.apps'],
  ['Job', 'jobs.batch'],
  ['ReplicaSet', 'replicasets.apps'],
  ['ReplicationController', 'replicationcontrollers'],
  ['StatefulSet', 'statefulsets.apps'],
])
/** What the scheduler's filters and the rules for budgets read. */
const SCHEDULING_RESOURCES: readonly ResourceName[] = [
  'nodes',
  'pods',
  'namespaces',
  'poddisruptionbudgets.policy',
  ...STORAGE_RESOURCES,
]
const WATCHED_RESOURCES = [...SCHEDULING_RESOURCES, ...CONTROLLER_RESOURCES.values()]

/** The default of `--expendable-pods-priority-cutoff`. */
const EXPENDABLE_PRIORITY_CUTOFF = -10

/** An expendable pod neither orders a node nor keeps one. */
export const isExpendablePod = ({ spec }: Pod): boolean => (spec.priority ?? 0) < EXPENDABLE_PRIORITY_CUTOFF

/** Whether the scheduler has tried the pod and found no node. */
export function isUnschedulablePod({ metadata, spec, status }: Pod): boolean {
  if (spec.nodeName || metadata.deletionTimestamp !== undefined) return false
  const condition = findStatusCondition(status, 'PodScheduled')
  return condition?.status === 'False' && condition.reason === 'Unschedulable'
}

export const spawnReflectors = (apiserver: ApiServerAddress, autoscaler: Address): Effect[] =>
  WATCHED_RESOURCES.map((resource) => {
    // The template of a DaemonSet takes room on a new node. Other controllers only have to exist.
    const needsContent = SCHEDULING_RESOURCES.includes(resource) || resource === 'daemonsets.apps'
    return spawn(reflectorActor.at(CLOUD_HOST, AUTOSCALER_NAME, resource), 'reflector', {
      apiserver,
      user: AUTOSCALER_USER,
      resource,
      indexes: [],
      subscribers: [needsContent ? { to: autoscaler } : { to: autoscaler, only: 'existence' }],
      ...(resource === 'pods' && { fieldSelector: 'status.phase!=Succeeded,status.phase!=Failed' }),
    })
  })

export const haveCachesSynced = (caches: InformerCaches): boolean =>
  WATCHED_RESOURCES.every((resource) => caches[resource] !== undefined)

/** Applies a change with the scheduler's own handlers. Without a profile, those ignore the pods that have no node. */
export function updateSchedulerCache(cache: SchedulerCache, event: InformerCacheChanged): SchedulerCache {
  if (!SCHEDULING_RESOURCES.includes(event.resource)) return cache
  let { deltas } = event
  if (event.resource === 'pods') deltas = deltas.map(hideExpendablePod)
  const state = { cache, queue: EMPTY_SCHEDULING_QUEUE }
  return handleInformerChanges(state, { ...event, deltas }, { profiles: [], at: 0 }).cache
}

function hideExpendablePod(delta: CacheDelta): CacheDelta {
  const isExpendable = delta.current !== undefined && isExpendablePod(delta.current as Pod)
  return isExpendable ? { ...delta, current: undefined } : delta
}

/** Whether a scan could notice the change. Heartbeats, and the status of containers and controllers, cannot matter. */
export const affectsScan = ({ resource, deltas }: InformerCacheChanged): boolean =>
  deltas.some(({ previous, current }) => {
    if (previous === undefined || current === undefined) return true
    if (previous.metadata.uid !== current.metadata.uid) return true
    if (resource === 'nodes') return hasNodeChanged(previous as Node, current as Node)
    if (resource === 'pods') return hasPodChanged(previous as Pod, current as Pod)
    if (resource === 'daemonsets.apps') return previous.metadata.generation !== current.metadata.generation
    return true
  })

const hasNodeChanged = (previous: Node, current: Node): boolean =>
  !semanticEqual(previous.spec, current.spec) ||
  classifyNodeUpdate(previous, current).length > 0 ||
  classifyOtherUpdate(previous, current).length > 0

function hasPodChanged(previous: Pod, current: Pod): boolean {
  const getScannedFields = (pod: Pod) => {
    const { labels, annotations, ownerReferences, deletionTimestamp } = pod.metadata
    const scheduling = [isUnschedulablePod(pod), pod.status?.nominatedNodeName]
    return [labels, annotations, ownerReferences, deletionTimestamp, scheduling, pod.spec]
  }
  if (!semanticEqual(getScannedFields(previous), getScannedFields(current))) return true
  return changesEffectiveResources(previous, current)
}
