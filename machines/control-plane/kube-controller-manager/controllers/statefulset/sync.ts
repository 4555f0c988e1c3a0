/** Context and event types of the StatefulSet state machine. */

import type { CallLostEvent } from '#actor-model/contract'
import type { ControllerRevision } from '#client/controller/history'
import type { OwnershipChange } from '#client/controller/ref-manager'
import type { ApiResponse } from '#protocol/api'
import type { InformerCacheResponse, InformerCaches, ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { apps, Pod, StatefulSet } from '#protocol/objects'
import type { PodOrPvcOperation, StatefulPodTask } from './operation.ts'
import { findCurrentRevision, type UpdateRevisionChoice } from './revisions.ts'

export interface StatefulSetSyncContext extends ObjectReconcilerInput {
  /** The snapshot of the informer caches for this sync. */
  readonly view: InformerCaches | undefined
  readonly set: StatefulSet | undefined
  readonly pods: readonly Pod[]
  /** The cached ControllerRevisions, oldest first. */
  readonly history: readonly ControllerRevision[]
  /** Pods and revisions that remain to be adopted or released. */
  readonly claims: readonly OwnershipChange[]
  /** True once a live read has confirmed that the StatefulSet can adopt objects. */
  readonly mayAdopt: boolean
  readonly revisionChoice: UpdateRevisionChoice | undefined
  readonly collisions: number
  /** The batches to run after the current one. */
  readonly batches: readonly (readonly StatefulPodTask[])[]
  /** How many pods of an old revision the plan deletes. */
  readonly outdatedPodCount: number
  /**
   * The remaining operations of each task in the current batch, indexed by channel. The first of each is awaiting its
   * response.
   */
  readonly inFlight: readonly (readonly PodOrPvcOperation[])[]
  readonly hasFailed: boolean
  readonly status: apps.StatefulSetStatus | undefined
  /** The number of status update conflicts in this sync. */
  readonly conflicts: number
  /** Old revisions that remain to be deleted. */
  readonly revisionsToDelete: readonly ControllerRevision[]
}
export type StatefulSetSyncEvent = SyncRequested | ApiResponse | InformerCacheResponse | CallLostEvent

export const EMPTY_SYNC_STATE = {
  view: undefined,
  set: undefined,
  pods: [],
  history: [],
  claims: [],
  mayAdopt: false,
  revisionChoice: undefined,
  collisions: 0,
  batches: [],
  outdatedPodCount: 0,
  inFlight: [],
  hasFailed: false,
  status: undefined,
  conflicts: 0,
  revisionsToDelete: [],
}

export function requireStatefulSet({ set }: StatefulSetSyncContext): StatefulSet {
  if (set === undefined) throw new Error('Invariant violated: the StatefulSet is missing from the sync context')
  return set
}
export function requireUpdateRevisionChoice({ revisionChoice }: StatefulSetSyncContext): UpdateRevisionChoice {
  if (revisionChoice === undefined)
    throw new Error('Invariant violated: the update revision of the StatefulSet has not been chosen')
  return revisionChoice
}
/** Returns the last fully rolled-out revision and the revision of the current template. */
export function getCurrentAndUpdateRevisions(context: StatefulSetSyncContext): {
  current: ControllerRevision
  updated: ControllerRevision
} {
  const { revision: updated } = requireUpdateRevisionChoice(context)
  return { current: findCurrentRevision(requireStatefulSet(context), context.history, updated), updated }
}
