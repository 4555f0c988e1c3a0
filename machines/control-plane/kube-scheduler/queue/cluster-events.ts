/**
 * The cluster events that can make a pod schedulable (`framework.ClusterEvent`) and the plugins that register for each
 * (`EventsToRegister`). `hints.ts` decides whether an event helps a particular pod.
 */

import { changesEffectiveResources } from '#api/scheduling/pod-resize'
import { getOwnProperty } from '#base/collections/own-property'
import type { CacheDelta } from '#protocol/cache'
import type { ApiObject, Node, Pod } from '#protocol/objects'
import { computePodRequests, listRequestedResourceNames } from '../framework/resources.ts'

export type SchedulingEventType =
  | 'NodeAdd'
  | 'NodeDelete'
  | 'NodeUpdateNodeAllocatable'
  | 'NodeUpdateNodeLabel'
  | 'NodeUpdateNodeTaint'
  | 'AssignedPodAdd'
  | 'AssignedPodDelete'
  | 'AssignedPodUpdatePodLabel'
  | 'AssignedPodUpdatePodScaleDown'
  | 'AssignedPodUpdatePodTolerations'
  | 'UnschedulablePodUpdatePodLabel'
  | 'UnschedulablePodUpdatePodScaleDown'
  | 'UnschedulablePodUpdatePodTolerations'
  | 'UnschedulablePodUpdatePodSchedulingGatesEliminated'
  | 'AnnotationOrConditionUpdate'
  | `${StorageKind}${'Add' | 'Delete' | 'Update'}`

type StorageKind =
  | 'PersistentVolume'
  | 'PersistentVolumeClaim'
  | 'storage.k8s.io/StorageClass'
  | 'storage.k8s.io/CSINode'
  | 'storage.k8s.io/CSIDriver'
  | 'storage.k8s.io/CSIStorageCapacity'
  | 'storage.k8s.io/VolumeAttachment'
export const STORAGE_KIND_BY_RESOURCE: Readonly<Record<string, StorageKind>> = {
  persistentvolumes: 'PersistentVolume',
  persistentvolumeclaims: 'PersistentVolumeClaim',
  'storageclasses.storage.k8s.io': 'storage.k8s.io/StorageClass',
  'csinodes.storage.k8s.io': 'storage.k8s.io/CSINode',
  'csidrivers.storage.k8s.io': 'storage.k8s.io/CSIDriver',
  'csistoragecapacities.storage.k8s.io': 'storage.k8s.io/CSIStorageCapacity',
  'volumeattachments.storage.k8s.io': 'storage.k8s.io/VolumeAttachment',
}

const NO_PLUGINS: readonly string[] = []
const NODE_ADD_PLUGINS = [
  'InterPodAffinity',
  'NodeAffinity',
  'NodeName',
  'NodePorts',
  'NodeResourcesFit',
  'NodeUnschedulable',
  'PodTopologySpread',
  'TaintToleration',
  'VolumeBinding',
  'VolumeRestrictions',
  'VolumeZone',
]
/** The plugins registered for each event. Registering for NodeAdd also subscribes a plugin to taint updates. */
export const PLUGINS_BY_SCHEDULING_EVENT: Readonly<Record<SchedulingEventType, readonly string[]>> = {
  NodeAdd: NODE_ADD_PLUGINS,
  NodeDelete: ['PodTopologySpread'],
  NodeUpdateNodeAllocatable: ['NodeResourcesFit'],
  NodeUpdateNodeLabel: ['InterPodAffinity', 'NodeAffinity', 'PodTopologySpread', 'VolumeBinding', 'VolumeZone'],
  NodeUpdateNodeTaint: NODE_ADD_PLUGINS,
  AssignedPodAdd: ['InterPodAffinity', 'PodTopologySpread'],
  AssignedPodDelete: [
    'InterPodAffinity',
    'NodePorts',
    'NodeResourcesFit',
    'NodeVolumeLimits',
    'PodTopologySpread',
    'VolumeRestrictions',
  ],
  AssignedPodUpdatePodLabel: ['InterPodAffinity', 'PodTopologySpread'],
  AssignedPodUpdatePodScaleDown: ['NodeResourcesFit'],
  AssignedPodUpdatePodTolerations: ['NodeUnschedulable', 'PodTopologySpread', 'TaintToleration'],
  UnschedulablePodUpdatePodLabel: ['InterPodAffinity', 'PodTopologySpread'],
  UnschedulablePodUpdatePodScaleDown: ['NodeResourcesFit'],
  UnschedulablePodUpdatePodTolerations: ['NodeUnschedulable', 'PodTopologySpread', 'TaintToleration'],
  UnschedulablePodUpdatePodSchedulingGatesEliminated: ['SchedulingGates'],
  AnnotationOrConditionUpdate: NO_PLUGINS,
  PersistentVolumeAdd: ['VolumeBinding', 'VolumeZone'],
  PersistentVolumeUpdate: ['VolumeBinding', 'VolumeZone'],
  PersistentVolumeDelete: NO_PLUGINS,
  PersistentVolumeClaimAdd: ['NodeVolumeLimits', 'VolumeBinding', 'VolumeRestrictions', 'VolumeZone'],
  PersistentVolumeClaimUpdate: ['VolumeBinding', 'VolumeZone'],
  PersistentVolumeClaimDelete: NO_PLUGINS,
  'storage.k8s.io/StorageClassAdd': ['VolumeBinding', 'VolumeZone'],
  'storage.k8s.io/StorageClassUpdate': ['VolumeBinding'],
  'storage.k8s.io/StorageClassDelete': NO_PLUGINS,
  'storage.k8s.io/CSINodeAdd': ['NodeVolumeLimits', 'VolumeBinding'],
  'storage.k8s.io/CSINodeUpdate': ['VolumeBinding'],
  'storage.k8s.io/CSINodeDelete': NO_PLUGINS,
  'storage.k8s.io/CSIDriverAdd': NO_PLUGINS,
  'storage.k8s.io/CSIDriverUpdate': ['VolumeBinding'],
  'storage.k8s.io/CSIDriverDelete': NO_PLUGINS,
  'storage.k8s.io/CSIStorageCapacityAdd': ['VolumeBinding'],
  'storage.k8s.io/CSIStorageCapacityUpdate': ['VolumeBinding'],
  'storage.k8s.io/CSIStorageCapacityDelete': NO_PLUGINS,
  'storage.k8s.io/VolumeAttachmentAdd': NO_PLUGINS,
  'storage.k8s.io/VolumeAttachmentUpdate': NO_PLUGINS,
  'storage.k8s.io/VolumeAttachmentDelete': ['NodeVolumeLimits'],
}

/** Converts a change to a storage object into a scheduling event, if any plugin is registered for it. */
export function classifyStorageChange(
  kind: StorageKind,
  { previous, current }: CacheDelta,
): readonly SchedulingEvent[] {
  const change = previous === undefined ? 'Add' : current === undefined ? 'Delete' : 'Update'
  const event: SchedulingEventType = `${kind}${change}`
  return PLUGINS_BY_SCHEDULING_EVENT[event].length === 0 ? [] : [{ event, previous, current }]
}
export interface SchedulingEvent {
  readonly event: SchedulingEventType
  readonly previous?: ApiObject | undefined
  readonly current?: ApiObject | undefined
  /** The event cannot help a pod of a higher priority (`getLEPriorityPreCheck`). */
  readonly maxPriority?: number
}

/**
 * Lists the scheduling events of a node update (`NodeSchedulingPropertiesChange`). Uncordoning is a separate taint
 * event.
 */
export function classifyNodeUpdate(previous: Node, current: Node): readonly SchedulingEventType[] {
  const events: SchedulingEventType[] = []
  if (previous.spec?.unschedulable === true && current.spec?.unschedulable !== true) events.push('NodeUpdateNodeTaint')
  if (differ(previous.status?.allocatable, current.status?.allocatable)) events.push('NodeUpdateNodeAllocatable')
  if (differ(previous.metadata.labels, current.metadata.labels)) events.push('NodeUpdateNodeLabel')
  if (differ(previous.spec?.taints, current.spec?.taints)) events.push('NodeUpdateNodeTaint')
  return events
}

/** Lists the scheduling events of an update to an unscheduled pod (`PodSchedulingPropertiesChange`). */
export function classifyPendingPodUpdate(previous: Pod, current: Pod): readonly SchedulingEventType[] {
  const events: SchedulingEventType[] = listPodChanges(previous, current).map(
    (change) => `UnschedulablePodUpdatePod${change}` as const,
  )
  if ((previous.spec.schedulingGates ?? []).length > 0 && (current.spec.schedulingGates ?? []).length === 0)
    events.push('UnschedulablePodUpdatePodSchedulingGatesEliminated')
  return events
}

/** Lists the scheduling events of an update to a pod that is bound to a node. */
export const classifyAssignedPodUpdate = (previous: Pod, current: Pod): readonly SchedulingEventType[] =>
  listPodChanges(previous, current).map((change) => `AssignedPodUpdatePod${change}` as const)

/** Lists the event of a change to a pod or node that only out-of-tree plugins can depend on. Heartbeats do not count. */
export function classifyOtherUpdate(previous: Pod | Node, current: Pod | Node): readonly SchedulingEventType[] {
  const hasChanged =
    differ(previous.metadata.annotations, current.metadata.annotations) ||
    (current.kind === 'Node' && differ(getConditionStatuses(previous), getConditionStatuses(current)))
  return hasChanged ? ['AnnotationOrConditionUpdate'] : []
}
const getConditionStatuses = ({ status }: Pod | Node) =>
  Object.fromEntries((status?.conditions ?? []).map((condition) => [condition.type, condition.status]))

function listPodChanges(previous: Pod, current: Pod): readonly ('Label' | 'ScaleDown' | 'Tolerations')[] {
  return [
    ...(differ(previous.metadata.labels, current.metadata.labels) ? (['Label'] as const) : []),
    ...(isScaledDown(current, previous) ? (['ScaleDown'] as const) : []),
    ...(differ(previous.spec.tolerations, current.spec.tolerations) ? (['Tolerations'] as const) : []),
  ]
}

/** Checks whether a pod's requests decreased (`extractPodScaleDown`). Removing a request of zero also counts. */
function isScaledDown(current: Pod, previous: Pod): boolean {
  if (current.spec === previous.spec && !changesEffectiveResources(previous, current)) return false
  const [newRequests, oldRequests] = [computePodRequests(current), computePodRequests(previous)]
  return (
    newRequests.milliCpu < oldRequests.milliCpu ||
    newRequests.memoryBytes < oldRequests.memoryBytes ||
    newRequests.ephemeralStorageBytes < oldRequests.ephemeralStorageBytes ||
    Object.entries(oldRequests.scalar).some(
      ([name, amount]) => (getOwnProperty(newRequests.scalar, name) ?? 0) < amount,
    ) ||
    listRequestedResourceNames(previous).some((name) => !listRequestedResourceNames(current).includes(name))
  )
}

/** Compares two JSON values deeply, treating empty and absent values as equal. */
function differ(a: unknown, b: unknown): boolean {
  if (a === b) return false
  const [left, right] = [toRecord(a), toRecord(b)]
  if (left === undefined || right === undefined) return true
  const keys = Object.keys(left)
  return (
    keys.length !== Object.keys(right).length ||
    keys.some((key) => differ(getOwnProperty(left, key), getOwnProperty(right, key)))
  )
}
function toRecord(value: unknown): Readonly<Record<string, unknown>> | undefined {
  if (value === undefined || value === null) return {}
  return typeof value === 'object' ? (value as Readonly<Record<string, unknown>>) : undefined
}
