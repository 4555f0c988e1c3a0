/** Context and event types of the ReplicaSet state machine. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { CallLostEvent } from '#actor-model/contract'
import type { ControllerExpectations } from '#client/controller/expectations'
import type { PodBatchState } from '#client/controller/pod-control'
import type { OwnershipChange } from '#client/controller/ref-manager'
import type { ApiResponse } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { apps, Pod, ReplicaSet } from '#protocol/objects'
import type { ReplicaSetPodCounts } from './counts.ts'

export interface ReplicaSetSyncContext extends ObjectReconcilerInput, PodBatchState {
  /** The snapshot of the informer caches for this sync. */
  readonly view: InformerCaches | undefined
  readonly replicaSet: ReplicaSet | undefined
  readonly pods: SortedMap<Pod>
  /** Pods that remain to be adopted or released. */
  readonly claims: readonly OwnershipChange<Pod>[]
  /** True once a live read has confirmed that the ReplicaSet can adopt pods. */
  readonly mayAdopt: boolean
  readonly counts: ReplicaSetPodCounts
  /** Pod creations and deletions not yet visible in the cache. No pod is created or deleted while any is pending. */
  readonly expectations: ControllerExpectations
  /** The number of pods to create after the current batch. */
  readonly remainingPods: number
  readonly batchSize: number
  /** The pods being deleted. Each request's channel is the pod's position in this list. */
  readonly surplus: readonly Pod[]
  readonly status: apps.ReplicaSetStatus | undefined
  /** True during the single retry of a failed status update. */
  readonly isSecondTry: boolean
}
export type ReplicaSetSyncEvent = SyncRequested | ApiResponse | CallLostEvent

const ZERO_COUNTS: ReplicaSetPodCounts = { active: 0, ready: 0, fullyLabeled: 0, available: 0, terminating: 0 }
export const EMPTY_SYNC_STATE = {
  view: undefined,
  replicaSet: undefined,
  pods: SortedMap.of<Pod>(),
  claims: [],
  mayAdopt: false,
  counts: ZERO_COUNTS,
  remainingPods: 0,
  batchSize: 0,
  open: 0,
  surplus: [],
  failure: undefined,
  status: undefined,
  isSecondTry: false,
}

export function requireReplicaSet({ replicaSet }: ReplicaSetSyncContext): ReplicaSet {
  if (replicaSet === undefined) throw new Error('Invariant violated: the ReplicaSet is missing from the sync context')
  return replicaSet
}
