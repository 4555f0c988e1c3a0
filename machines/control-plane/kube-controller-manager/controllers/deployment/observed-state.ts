/**
 * Reads a Deployment and its ReplicaSets from the informer caches, and builds the updated objects that a sync writes.
 */
import { findStatusCondition } from '#api/meta/conditions'
import { matchesLabelSelector } from '#api/selectors/selector'
import { getOwnProperty } from '#base/collections/own-property'
import { computeOwnershipChanges, type OwnershipChange } from '#client/controller/ref-manager'
import { type InformerCaches, orphanIndexKey } from '#protocol/cache'
import type { Deployment, ReplicaSet } from '#protocol/objects'
import { newDeploymentCondition, setDeploymentCondition } from './conditions.ts'
import { hasProgressDeadline } from './progress.ts'
import { findNewReplicaSet, findOldReplicaSets, getSpecReplicas } from './replica-sets.ts'
import {
  getNextRevision,
  REVISION_ANNOTATION,
  setNewReplicaSetAnnotations,
  setReplicasAnnotations,
} from './revision.ts'
import type { ScaleOperation } from './scaling.ts'
import { computeMaxSurge } from './surge.ts'

export const getCachedDeployment = (key: string, view: InformerCaches): Deployment | undefined =>
  view['deployments.apps']?.objects.get(key)

/** The ReplicaSets that name the Deployment as their controller. */
export const getOwnedReplicaSets = ({ metadata }: Deployment, view: InformerCaches): readonly ReplicaSet[] =>
  view['replicasets.apps']?.indexes.owner?.get(metadata.uid ?? '')?.values() ?? []

/** Lists the ReplicaSets to adopt or release (`ClaimReplicaSets`). */
export function planReplicaSetOwnershipChanges(
  deployment: Deployment,
  view: InformerCaches,
): readonly OwnershipChange<ReplicaSet>[] {
  const { metadata, spec } = deployment
  const index = view['replicasets.apps']?.indexes.owner
  const matches = (replicaSet: ReplicaSet): boolean =>
    matchesLabelSelector(spec.selector, replicaSet.metadata.labels ?? {})
  return computeOwnershipChanges(
    deployment,
    index?.get(metadata.uid ?? ''),
    index?.get(orphanIndexKey(metadata.namespace)),
    matches,
  )
}

/**
 * Returns the owned ReplicaSets after an adoption or release. An adopted ReplicaSet is added in its cached, pre-patch
 * version.
 */
export const applyReplicaSetOwnershipChange = (
  replicaSets: readonly ReplicaSet[],
  { action, object }: OwnershipChange<ReplicaSet>,
  adopted: boolean,
): readonly ReplicaSet[] =>
  action === 'adopt' && adopted
    ? [...replicaSets, object]
    : replicaSets.filter(({ metadata }) => metadata.uid !== object.metadata.uid)

/** Validation rejects an empty selector, but a legacy object may have one. */
export const hasEmptySelector = ({ spec }: Deployment): boolean =>
  Object.keys(spec.selector.matchLabels ?? {}).length + (spec.selector.matchExpressions ?? []).length === 0

/**
 * Records a pause or resume in the Progressing condition, so that paused time does not count towards the progress
 * deadline (`checkPausedConditions`). Returns the same object if nothing changes.
 */
export function withPausedCondition(deployment: Deployment, at: number): Deployment {
  const progressing = findStatusCondition(deployment.status, 'Progressing')
  if (!hasProgressDeadline(deployment) || progressing?.reason === 'ProgressDeadlineExceeded') return deployment
  const isPaused = deployment.spec.paused === true
  if (isPaused === (progressing?.reason === 'DeploymentPaused')) return deployment
  const condition = isPaused
    ? newDeploymentCondition('Progressing', 'Unknown', 'DeploymentPaused', 'Deployment is paused', at)
    : newDeploymentCondition('Progressing', 'Unknown', 'DeploymentResumed', 'Deployment is resumed', at)
  return { ...deployment, status: setDeploymentCondition(deployment.status ?? {}, condition) }
}

/** Updates the new ReplicaSet's annotations and `minReadySeconds`. Returns the same object if nothing changes. */
export function annotateNewReplicaSet(
  deployment: Deployment,
  replicaSets: readonly ReplicaSet[],
  current: ReplicaSet,
): ReplicaSet {
  const revision = getNextRevision(findOldReplicaSets(deployment, replicaSets))
  const annotations = setNewReplicaSetAnnotations(current.metadata.annotations, deployment, revision)
  const { minReadySeconds = 0 } = deployment.spec
  if (annotations === current.metadata.annotations && minReadySeconds === (current.spec.minReadySeconds ?? 0))
    return current
  const metadata = annotations === undefined ? current.metadata : { ...current.metadata, annotations }
  return { ...current, metadata, spec: { ...current.spec, minReadySeconds } }
}

/**
 * Copies the new ReplicaSet's revision to the Deployment and adds a missing Progressing condition. Returns the same
 * object if nothing changes.
 */
export function syncDeploymentRevision(
  deployment: Deployment,
  replicaSets: readonly ReplicaSet[],
  at: number,
): Deployment {
  const current = findNewReplicaSet(deployment, replicaSets)
  if (current === undefined) return deployment
  const updated = setDeploymentRevision(deployment, current.metadata.annotations?.[REVISION_ANNOTATION])
  if (!hasProgressDeadline(deployment) || findStatusCondition(deployment.status, 'Progressing') !== undefined)
    return updated
  const message = `Found new replica set "${current.metadata.name}"`
  return withProgressing(updated, 'True', 'FoundNewReplicaSet', message, at)
}

/** Sets the Deployment's revision and Progressing condition after its new ReplicaSet is created. */
export function withReplicaSetCreatedCondition(deployment: Deployment, created: ReplicaSet, at: number): Deployment {
  const updated = setDeploymentRevision(deployment, created.metadata.annotations?.[REVISION_ANNOTATION])
  if (!hasProgressDeadline(deployment)) return updated
  const message = `Created new replica set "${created.metadata.name}"`
  return withProgressing(updated, 'True', 'NewReplicaSetCreated', message, at)
}

export const formatReplicaSetCreateError = (name: string, message: string): string =>
  `Failed to create new replica set "${name}": ${message}`

export const withCreateErrorCondition = (deployment: Deployment, message: string, at: number): Deployment =>
  withProgressing(deployment, 'False', 'ReplicaSetCreateError', message, at)

export const incrementCollisionCount = (deployment: Deployment): Deployment => ({
  ...deployment,
  status: { ...deployment.status, collisionCount: (deployment.status?.collisionCount ?? 0) + 1 },
})

function withProgressing(
  deployment: Deployment,
  status: 'True' | 'False',
  reason: string,
  message: string,
  at: number,
): Deployment {
  const condition = newDeploymentCondition('Progressing', status, reason, message, at)
  return { ...deployment, status: setDeploymentCondition(deployment.status ?? {}, condition) }
}

function setDeploymentRevision(deployment: Deployment, revision: string | undefined): Deployment {
  const { metadata } = deployment
  if (revision === undefined || metadata.annotations?.[REVISION_ANNOTATION] === revision) return deployment
  return {
    ...deployment,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [REVISION_ANNOTATION]: revision } },
  }
}

/** Sets a ReplicaSet's `spec.replicas` and replica annotations. Returns the same object if nothing changes. */
export function scaleReplicaSet(deployment: Deployment, replicaSet: ReplicaSet, to: number): ReplicaSet {
  const desired = getSpecReplicas(deployment)
  const annotations = setReplicasAnnotations(
    replicaSet.metadata.annotations,
    desired,
    desired + computeMaxSurge(deployment),
  )
  const annotationsMatch = Object.entries(annotations).every(
    ([name, value]) => getOwnProperty(replicaSet.metadata.annotations, name) === value,
  )
  if (annotationsMatch && getSpecReplicas(replicaSet) === to) return replicaSet
  return {
    ...replicaSet,
    metadata: { ...replicaSet.metadata, annotations },
    spec: { ...replicaSet.spec, replicas: to },
  }
}

export const dropNoOpScaleOperations = (
  deployment: Deployment,
  replicaSets: readonly ReplicaSet[],
  operations: readonly ScaleOperation[],
): readonly ScaleOperation[] =>
  operations.filter(({ name, to }) => {
    const replicaSet = replicaSets.find(({ metadata }) => metadata.name === name)
    return replicaSet !== undefined && scaleReplicaSet(deployment, replicaSet, to) !== replicaSet
  })

export const formatScalingMessage = (name: string, from: number, to: number): string =>
  `Scaled ${from < to ? 'up' : 'down'} replica set ${name} from ${from} to ${to}`
