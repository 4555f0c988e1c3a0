/** The context and events of the DaemonSet machine. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { CallLostEvent } from '#actor-model/contract'
import type { ControllerExpectations } from '#client/controller/expectations'
import type { ControllerRevision } from '#client/controller/history'
import type { PodBatchState } from '#client/controller/pod-control'
import type { OwnershipChange } from '#client/controller/ref-manager'
import type { ApiResponse } from '#protocol/api'
import type { InformerCaches, ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { apps, DaemonSet, Node, Pod } from '#protocol/objects'
import { findCurrentRevision, getRevisionHash } from './revisions.ts'
import type { FailedPodBackoffs } from './terminated-pods.ts'

export interface DaemonSetSyncContext extends ObjectReconcilerInput, PodBatchState {
  /** Pod creations and deletions that the cache does not show yet. No pods are changed until they are observed. */
  readonly expectations: ControllerExpectations
  /** Per-node backoff for deleting failed pods. */
  readonly backOffs: FailedPodBackoffs
  /** The snapshot of the informer caches for this sync. */
  readonly view: InformerCaches | undefined
  readonly set: DaemonSet | undefined
  readonly pods: SortedMap<Pod>
  readonly revisions: readonly ControllerRevision[]
  /** The remaining adoptions and releases of revisions or, later in the sync, of pods. */
  readonly claims: readonly OwnershipChange[]
  /** A live read has confirmed that the DaemonSet may adopt. */
  readonly mayAdopt: boolean
  /** Nodes that still need a pod after the batch in flight, whose size is `batch`. */
  readonly missing: readonly string[]
  readonly batch: number
  /** The pods to delete. A pod's index is the channel of its delete request. */
  readonly surplus: readonly Pod[]
  readonly revisionsToPrune: readonly ControllerRevision[]
  /** The generation that this sync acted on. */
  readonly observed: number | undefined
  readonly status: apps.DaemonSetStatus | undefined
  /** The status update failed once and is on its final attempt. */
  readonly isSecondTry: boolean
  readonly requeueAfterMs: number | undefined
}
export type DaemonSetSyncEvent = SyncRequested | ApiResponse | CallLostEvent

export const EMPTY_SYNC_STATE = {
  view: undefined,
  set: undefined,
  pods: SortedMap.of<Pod>(),
  revisions: [],
  claims: [],
  mayAdopt: false,
  missing: [],
  batch: 0,
  surplus: [],
  open: 0,
  failure: undefined,
  revisionsToPrune: [],
  observed: undefined,
  status: undefined,
  isSecondTry: false,
  requeueAfterMs: undefined,
}

export function requireDaemonSet({ set }: DaemonSetSyncContext): DaemonSet {
  if (set === undefined) throw new Error('Invariant violated: the DaemonSet is missing from the sync context')
  return set
}
export const getCachedNodes = ({ view }: DaemonSetSyncContext): SortedMap<Node> =>
  view?.nodes?.objects ?? SortedMap.of<Node>()

/** Returns the hash of the revision that matches the template, or `''` if there is none. */
export function getCurrentRevisionHash(context: DaemonSetSyncContext): string {
  const current = findCurrentRevision(requireDaemonSet(context), context.revisions)
  return current === undefined ? '' : getRevisionHash(current)
}

export const shortestDelay = (...delays: readonly (number | undefined)[]): number | undefined => {
  const defined = delays.filter((delayMs) => delayMs !== undefined)
  return defined.length === 0 ? undefined : Math.min(...defined)
}
