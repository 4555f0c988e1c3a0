/** Guards of the Deployment state machine. */

import { createActionHelpers } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { semanticEqual } from '#base/collections/equality'
import { createClaimingGuards } from '#client/controller/claiming'
import { getErrorReason, isNamespaceTerminatingError, isSuccessOrNotFound, isSuccessResponse } from '#client/requests'
import { toNamespacedKey } from '#protocol/objects'
import { buildNewReplicaSet } from './new-replica-set.ts'
import {
  annotateNewReplicaSet,
  hasEmptySelector,
  syncDeploymentRevision,
  withPausedCondition,
} from './observed-state.ts'
import { areOldPodsRunning } from './old-pods.ts'
import { hasProgressDeadline, isDeploymentComplete } from './progress.ts'
import { isScalingEvent } from './scaling.ts'
import { isRecreateStrategy } from './surge.ts'
import {
  type DeploymentSyncContext,
  type DeploymentSyncEvent,
  getNewReplicaSet,
  getOldReplicaSets,
  requireDeployment,
} from './sync.ts'

const { when } = createActionHelpers<DeploymentSyncContext, DeploymentSyncEvent>()
const isBeingDeleted = (context: DeploymentSyncContext): boolean =>
  requireDeployment(context).metadata.deletionTimestamp !== undefined
const isPaused = (context: DeploymentSyncContext): boolean => requireDeployment(context).spec.paused === true

export const deploymentGuards = {
  'deployment not found': when(({ deployment }) => deployment === undefined),
  'selector is empty': when((context) => hasEmptySelector(requireDeployment(context))),
  'observedGeneration is up to date': when((context) => {
    const { metadata, status } = requireDeployment(context)
    return (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0)
  }),
  ...createClaimingGuards(requireDeployment),
  'deployment is being deleted': when(isBeingDeleted),
  'deployment is paused': when(isPaused),
  'annotation written and deployment is paused or being deleted': when(
    'api.response',
    (context, reply) => isSuccessResponse(reply) && (isPaused(context) || isBeingDeleted(context)),
  ),
  'paused condition is outdated': when(
    (context, _, { at }) => withPausedCondition(requireDeployment(context), at) !== context.deployment,
  ),
  'new replica set needs annotations': when((context) => {
    const current = getNewReplicaSet(context)
    return (
      current !== undefined &&
      annotateNewReplicaSet(requireDeployment(context), context.replicaSets, current) !== current
    )
  }),
  'deployment revision is outdated': when(
    (context, _, { at }) =>
      syncDeploymentRevision(requireDeployment(context), context.replicaSets, at) !== context.deployment,
  ),
  'desired replicas changed': when((context) => isScalingEvent(requireDeployment(context), context.replicaSets)),
  'strategy is Recreate': when((context) => isRecreateStrategy(requireDeployment(context))),
  'new replica set is missing': when((context) => getNewReplicaSet(context) === undefined),
  'replica set already exists': when('api.response', (_, reply) => getErrorReason(reply) === 'AlreadyExists'),
  'conflicting replica set is in cache': when((context, _, delivery) => {
    const { metadata } = buildNewReplicaSet(
      requireDeployment(context),
      getOldReplicaSets(context),
      getFeatures(delivery),
    )
    return context.view?.['replicasets.apps']?.objects.has(toNamespacedKey(metadata.namespace, metadata.name)) === true
  }),
  'namespace is terminating': when('api.response', (_, reply) => isNamespaceTerminatingError(reply)),
  'progress deadline is set': when((context) => hasProgressDeadline(requireDeployment(context))),
  'replica set needs scaling': when(({ scaleOperations }) => scaleOperations.length > 0),
  'more replica sets to scale': when(
    'api.response',
    ({ scaleOperations }, reply) => isSuccessResponse(reply) && scaleOperations.length > 1,
  ),
  'old pods are running': when('cache.response', (context, { cache }) =>
    areOldPodsRunning(requireDeployment(context), getOldReplicaSets(context), cache),
  ),
  'rollout is waiting for old pods': when(({ oldPodsRunning }) => oldPodsRunning),
  'old replica sets to delete': when(({ replicaSetsToDelete }) => replicaSetsToDelete.length > 0),
  'replica set deleted': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
  'rollout was already complete': when((context) =>
    isDeploymentComplete(requireDeployment(context), requireDeployment(context).status),
  ),
  'rollout is complete': when((context) => isDeploymentComplete(requireDeployment(context), context.status)),
  'status is up to date': when((context) => semanticEqual(requireDeployment(context).status, context.status)),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
}
