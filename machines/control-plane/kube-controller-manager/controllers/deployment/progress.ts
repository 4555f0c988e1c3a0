/** Computes a Deployment's status and rollout progress (k8s.io/kubernetes/pkg/controller/deployment/progress.go). */

import { findStatusCondition } from '#api/meta/conditions'
import { type Features, isEnabled } from '#api/versions/features'
import { parseOptionalTime } from '#base/time/time'
import type { apps, Deployment, ReplicaSet } from '#protocol/objects'
import { newDeploymentCondition, removeDeploymentCondition, setDeploymentCondition } from './conditions.ts'
import {
  getSpecReplicas,
  sumActualReplicas,
  sumAvailableReplicas,
  sumDesiredReplicas,
  sumReadyReplicas,
  sumTerminatingReplicas,
} from './replica-sets.ts'
import { computeMaxUnavailable } from './surge.ts'

type Status = apps.DeploymentStatus
type ReplicaSets = readonly ReplicaSet[]

/** A `progressDeadlineSeconds` of MaxInt32 means no deadline. */
export const hasProgressDeadline = ({ spec }: Deployment): boolean =>
  spec.progressDeadlineSeconds !== undefined && spec.progressDeadlineSeconds !== 2_147_483_647

/** Computes the replica counts and the Available condition (`calculateStatus`). */
export function calculateDeploymentStatus(
  deployment: Deployment,
  replicaSets: ReplicaSets,
  current: ReplicaSet | undefined,
  at: number,
): Status {
  const available = sumAvailableReplicas(replicaSets)
  const counts: Readonly<Record<string, number>> = {
    observedGeneration: deployment.metadata.generation ?? 0,
    replicas: sumActualReplicas(replicaSets),
    updatedReplicas: current === undefined ? 0 : sumActualReplicas([current]),
    readyReplicas: sumReadyReplicas(replicaSets),
    availableReplicas: available,
    unavailableReplicas: Math.max(0, sumDesiredReplicas(replicaSets) - available),
  }
  const status = buildStatus(counts, deployment.status)
  const hasMinAvailability = available >= getSpecReplicas(deployment) - computeMaxUnavailable(deployment)
  return setDeploymentCondition(
    status,
    hasMinAvailability
      ? newDeploymentCondition(
          'Available',
          'True',
          'MinimumReplicasAvailable',
          'Deployment has minimum availability.',
          at,
        )
      : newDeploymentCondition(
          'Available',
          'False',
          'MinimumReplicasUnavailable',
          'Deployment does not have minimum availability.',
          at,
        ),
  )
}

/** Adds `terminatingReplicas`, which unlike the other counts is also written when it is zero. */
export function withTerminatingReplicas(status: Status, replicaSets: ReplicaSets, features: Features): Status {
  if (!isEnabled(features, 'DeploymentReplicaSetTerminatingReplicas')) return status
  const terminatingReplicas = sumTerminatingReplicas(replicaSets)
  return { ...status, ...(terminatingReplicas === undefined ? {} : { terminatingReplicas }) }
}

/** Omits zero counts, like Go's `omitempty`, and carries over `collisionCount` and the conditions. */
function buildStatus(counts: Readonly<Record<string, number>>, { collisionCount, conditions }: Status = {}): Status {
  const status: Record<string, unknown> = {}
  for (const name in counts) if (counts[name] !== 0) status[name] = counts[name]
  if (collisionCount !== undefined) status.collisionCount = collisionCount
  if (conditions !== undefined) status.conditions = conditions
  return status
}

/** Computes the status including the Progressing and ReplicaFailure conditions (`syncRolloutStatus`). */
export function calculateRolloutStatus(
  deployment: Deployment,
  replicaSets: ReplicaSets,
  current: ReplicaSet | undefined,
  at: number,
): Status {
  const baseStatus = calculateDeploymentStatus(deployment, replicaSets, current, at)
  const status = hasProgressDeadline(deployment)
    ? withProgressingCondition(deployment, baseStatus, current, at)
    : removeDeploymentCondition(baseStatus, 'Progressing')
  const failure = findReplicaFailure(replicaSets, current)
  return failure === undefined
    ? removeDeploymentCondition(status, 'ReplicaFailure')
    : setDeploymentCondition(status, failure)
}

function withProgressingCondition(
  deployment: Deployment,
  status: Status,
  current: ReplicaSet | undefined,
  at: number,
): Status {
  const progressing = findStatusCondition(deployment.status, 'Progressing')
  const wasComplete =
    (status.replicas ?? 0) === (status.updatedReplicas ?? 0) && progressing?.reason === 'NewReplicaSetAvailable'
  if (wasComplete) return status
  const subject =
    current === undefined ? `Deployment "${deployment.metadata.name}"` : `ReplicaSet "${current.metadata.name}"`
  const condition = (state: 'True' | 'False', reason: string, text: string) =>
    newDeploymentCondition('Progressing', state, reason, `${subject} ${text}`, at)
  if (isDeploymentComplete(deployment, status))
    return setDeploymentCondition(status, condition('True', 'NewReplicaSetAvailable', 'has successfully progressed.'))
  if (isProgressing(deployment, status)) {
    // Replace the condition even if it is unchanged, so that `lastUpdateTime` records the latest progress.
    const transition = progressing?.status === 'True' ? progressing.lastTransitionTime : undefined
    const fresh = condition('True', 'ReplicaSetUpdated', 'is progressing.')
    return setDeploymentCondition(
      removeDeploymentCondition(status, 'Progressing'),
      transition === undefined ? fresh : { ...fresh, lastTransitionTime: transition },
    )
  }
  if (isTimedOut(deployment, status, at))
    return setDeploymentCondition(status, condition('False', 'ProgressDeadlineExceeded', 'has timed out progressing.'))
  return status
}

/** Returns whether all desired replicas are updated and available and no old ones remain (`DeploymentComplete`). */
export function isDeploymentComplete(deployment: Deployment, status: Status | undefined): boolean {
  const desired = getSpecReplicas(deployment)
  const { updatedReplicas = 0, replicas = 0, availableReplicas: available = 0, observedGeneration = 0 } = status ?? {}
  return (
    updatedReplicas === desired &&
    replicas === desired &&
    available === desired &&
    observedGeneration >= (deployment.metadata.generation ?? 0)
  )
}

/**
 * Returns whether there are more updated, ready or available pods, or fewer old pods, than in the previous status
 * (`DeploymentProgressing`).
 */
function isProgressing({ status: before }: Deployment, newStatus: Status): boolean {
  const countOldReplicas = (status: Status | undefined): number =>
    (status?.replicas ?? 0) - (status?.updatedReplicas ?? 0)
  return (
    (newStatus.updatedReplicas ?? 0) > (before?.updatedReplicas ?? 0) ||
    countOldReplicas(newStatus) < countOldReplicas(before) ||
    (newStatus.readyReplicas ?? 0) > (before?.readyReplicas ?? 0) ||
    (newStatus.availableReplicas ?? 0) > (before?.availableReplicas ?? 0)
  )
}

/** Returns whether the progress deadline has passed (`DeploymentTimedOut`). */
function isTimedOut(deployment: Deployment, status: Status, at: number): boolean {
  const progressing = findStatusCondition(status, 'Progressing')
  if (progressing === undefined || progressing.reason === 'NewReplicaSetAvailable') return false
  return (
    progressing.reason === 'ProgressDeadlineExceeded' ||
    getProgressDeadline(deployment, progressing.lastUpdateTime) < at
  )
}

const getProgressDeadline = ({ spec }: Deployment, lastUpdate: string | undefined): number =>
  parseOptionalTime(lastUpdate) + (spec.progressDeadlineSeconds ?? 0) * 1_000

/** Returns the ReplicaFailure condition of the new ReplicaSet or, if it has none, of an old one. */
function findReplicaFailure(
  replicaSets: ReplicaSets,
  current: ReplicaSet | undefined,
): apps.DeploymentCondition | undefined {
  for (const { status } of current === undefined ? replicaSets : [current, ...replicaSets]) {
    const condition = findStatusCondition(status, 'ReplicaFailure')
    if (condition === undefined) continue
    const { lastTransitionTime } = condition
    return lastTransitionTime === undefined ? condition : { ...condition, lastUpdateTime: lastTransitionTime }
  }
  return undefined
}

/**
 * Returns the delay until the next progress deadline check, or undefined if none is needed (`requeueStuckDeployment`).
 * An immediate requeue goes through the rate limiter, whose sustained rate is 10 per second.
 *
 * A finished rollout cannot time out. Upstream still requeues it for as long as a pod is unavailable, to no effect.
 */
export function computeProgressCheckDelayMs(deployment: Deployment, at: number): number | undefined {
  const progressing = findStatusCondition(deployment.status, 'Progressing')
  if (!hasProgressDeadline(deployment) || progressing === undefined) return undefined
  const hasEnded = progressing.reason === 'NewReplicaSetAvailable' || progressing.reason === 'ProgressDeadlineExceeded'
  if (hasEnded || isDeploymentComplete(deployment, deployment.status)) return undefined
  const remainingMs = getProgressDeadline(deployment, progressing.lastUpdateTime) - at
  return remainingMs < 1_000 ? RATE_LIMITED_MS : remainingMs + 1_000
}
const RATE_LIMITED_MS = 100
