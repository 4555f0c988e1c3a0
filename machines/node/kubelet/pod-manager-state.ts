/** What a kubelet knows about its pods and the resources that they hold. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Effect } from '#actor-model/contract'
import type { PodRuntimeState } from '#protocol/kubelet'
import type { NodePressureCondition } from '#protocol/node-pressure'
import type { ApiObject, Pod } from '#protocol/objects'
import { EMPTY_RESOURCE_USAGE, type PodResourceUsage } from './node/admission.ts'

export interface TrackedPod {
  readonly uid: string
  /** The pod's resource usage. Undefined if the pod was rejected or has terminated. */
  readonly usage: PodResourceUsage | undefined
  /** The pod as it was admitted or last resized. Orphans have none. */
  readonly pod?: Pod
  /** Set once the pod has a `pod-resize` actor. */
  readonly wasResized?: true
  /** Set once the pod's containers have stopped. */
  readonly stopped?: true
  readonly removed: boolean
  /** A pod with the same name that starts once this pod has terminated. */
  readonly replacement: Pod | undefined
}
export interface PodManagerState {
  /** See `listExtraSysctls`. */
  readonly extraSysctls?: readonly string[]
  /** Tracked pods, keyed by `namespace/name`. */
  readonly byKey: SortedMap<TrackedPod>
  /** The total of `getHeldUsage` over all pods, against which new pods and resizes are admitted. */
  readonly used: PodResourceUsage
  /** The pods whose desired resources are not allocated yet. */
  readonly pendingResizes: readonly Pod[]
  readonly pressure: readonly NodePressureCondition[]
  readonly isShuttingDown: boolean
  /** Sandboxes and containers found in the runtime at kubelet startup, keyed by pod UID. */
  readonly runtimePods: SortedMap<PodRuntimeState>
  /** Undefined until the first list. */
  readonly services?: SortedMap<ApiObject>
}
export const EMPTY_POD_MANAGER_STATE: PodManagerState = {
  byKey: SortedMap.of(),
  used: EMPTY_RESOURCE_USAGE,
  pendingResizes: [],
  pressure: [],
  isShuttingDown: false,
  runtimePods: SortedMap.of(),
}

/**
 * Returns the resources and host ports that a pod keeps from other pods, if any. A force-deleted pod keeps none, although
 * its containers may still run, because the scheduler has already given them away (`GetActivePods`, kubernetes#104824).
 */
export const getHeldUsage = ({ usage, stopped, removed }: TrackedPod): PodResourceUsage | undefined =>
  stopped || removed ? undefined : usage

export type PodManagerResult = readonly [PodManagerState, readonly Effect[]]
