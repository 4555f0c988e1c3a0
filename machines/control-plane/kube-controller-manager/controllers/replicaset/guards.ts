/** Guards of the ReplicaSet state machine. */

import { createActionHelpers } from '#actor-model/contract'
import { createClaimingGuards } from '#client/controller/claiming'
import { areExpectationsSatisfied } from '#client/controller/expectations'
import { createPodBatchGuards } from '#client/controller/pod-batches'
import { isSuccessResponse } from '#client/requests'
import { computeReplicaDiff } from './observed-state.ts'
import { isReplicaSetStatusUpToDate } from './status.ts'
import { type ReplicaSetSyncContext, type ReplicaSetSyncEvent, requireReplicaSet } from './sync.ts'

const { when } = createActionHelpers<ReplicaSetSyncContext, ReplicaSetSyncEvent>()

export const replicaSetGuards = {
  'replica set not found': when(({ replicaSet }) => replicaSet === undefined),
  ...createClaimingGuards(requireReplicaSet),
  'expectations not satisfied': when(({ expectations }) => !areExpectationsSatisfied(expectations)),
  'replica set is being deleted': when(
    (context) => requireReplicaSet(context).metadata.deletionTimestamp !== undefined,
  ),
  'too few pods': when((context) => computeReplicaDiff(requireReplicaSet(context), context.counts.active) > 0),
  'too many pods': when((context) => computeReplicaDiff(requireReplicaSet(context), context.counts.active) < 0),
  ...createPodBatchGuards(({ remainingPods }: ReplicaSetSyncContext) => remainingPods),
  'status is up to date': when(
    (context) => context.status !== undefined && isReplicaSetStatusUpToDate(requireReplicaSet(context), context.status),
  ),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'status update not yet retried': when(({ isSecondTry }) => !isSecondTry),
  'a pod request failed': when(({ failure }) => failure !== undefined),
}
