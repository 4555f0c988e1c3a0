/** Context and event types of the Deployment state machine. */

import type { CallLostEvent } from '#actor-model/contract'
import type { OwnershipChange } from '#client/controller/ref-manager'
import type { ApiResponse } from '#protocol/api'
import type { InformerCacheResponse, InformerCaches, ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { apps, Deployment, ReplicaSet } from '#protocol/objects'
import { findNewReplicaSet, findOldReplicaSets } from './replica-sets.ts'
import type { ScaleOperation } from './scaling.ts'

export interface DeploymentSyncContext extends ObjectReconcilerInput {
  /** The snapshot of the informer caches for this sync. */
  readonly view: InformerCaches | undefined
  /** The working copy of the Deployment, including unwritten status changes. */
  readonly deployment: Deployment | undefined
  /** The owned ReplicaSets, as last read or written. */
  readonly replicaSets: readonly ReplicaSet[]
  readonly claims: readonly OwnershipChange<ReplicaSet>[]
  /** True once a live read has confirmed that the Deployment can adopt ReplicaSets. */
  readonly mayAdopt: boolean
  /** Planned scale operations that remain to be applied. */
  readonly scaleOperations: readonly ScaleOperation[]
  /** Old ReplicaSets that remain to be deleted. */
  readonly replicaSetsToDelete: readonly ReplicaSet[]
  readonly oldPodsRunning: boolean
  /** The error message if creating the new ReplicaSet failed. */
  readonly createError: string
  readonly status: apps.DeploymentStatus | undefined
  readonly requeueAfterMs: number | undefined
}
export type DeploymentSyncEvent = SyncRequested | ApiResponse | InformerCacheResponse | CallLostEvent

export const EMPTY_SYNC_STATE = {
  view: undefined,
  deployment: undefined,
  replicaSets: [],
  claims: [],
  mayAdopt: false,
  scaleOperations: [],
  replicaSetsToDelete: [],
  oldPodsRunning: false,
  createError: '',
  status: undefined,
  requeueAfterMs: undefined,
}

export function requireDeployment({ deployment }: DeploymentSyncContext): Deployment {
  if (deployment === undefined) throw new Error('Invariant violated: the Deployment is missing from the sync context')
  return deployment
}
export const getNewReplicaSet = (context: DeploymentSyncContext): ReplicaSet | undefined =>
  findNewReplicaSet(requireDeployment(context), context.replicaSets)
export const getOldReplicaSets = (context: DeploymentSyncContext): readonly ReplicaSet[] =>
  findOldReplicaSets(requireDeployment(context), context.replicaSets)

export function requireFirstItem<T>(list: readonly T[], description: string): T {
  const first = list[0]
  if (first === undefined)
    throw new Error(`Invariant violated: the Deployment sync expected ${description}, but found none`)
  return first
}
