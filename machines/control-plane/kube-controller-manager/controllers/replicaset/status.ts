/** The status of a ReplicaSet (k8s.io/kubernetes/pkg/controller/replicaset/replica_set_utils.go). */

import { semanticEqual } from '#base/collections/equality'
import { formatRfc3339 } from '#base/time/time'
import type { PodControlError } from '#client/controller/pod-control'
import type { apps, ReplicaSet } from '#protocol/objects'
import type { ReplicaSetPodCounts } from './counts.ts'

type Condition = apps.ReplicaSetCondition

/** Computes a ReplicaSet's status from its pod counts and any failed pod request (`calculateStatus`). */
export function calculateReplicaSetStatus(
  replicaSet: ReplicaSet,
  { active, ready, available, fullyLabeled }: ReplicaSetPodCounts,
  failure: PodControlError | undefined,
  at: number,
): apps.ReplicaSetStatus {
  const conditions = computeConditions(replicaSet, active, failure, at)
  return {
    replicas: active,
    ...(fullyLabeled === 0 ? {} : { fullyLabeledReplicas: fullyLabeled }),
    ...(ready === 0 ? {} : { readyReplicas: ready }),
    ...(available === 0 ? {} : { availableReplicas: available }),
    ...(replicaSet.metadata.generation === undefined ? {} : { observedGeneration: replicaSet.metadata.generation }),
    ...(conditions.length === 0 ? {} : { conditions: [...conditions] }),
  }
}

/** Keeps an existing ReplicaFailure condition unchanged while requests fail, and removes it once they succeed. */
function computeConditions(
  { spec, status }: ReplicaSet,
  active: number,
  failure: PodControlError | undefined,
  at: number,
): readonly Condition[] {
  const existing = status?.conditions ?? []
  const hasFailureCondition = existing.some(({ type }) => type === 'ReplicaFailure')
  if (failure === undefined) return existing.filter(({ type }) => type !== 'ReplicaFailure')
  if (hasFailureCondition) return existing
  const desired = spec.replicas ?? 1
  const reason = active < desired ? 'FailedCreate' : active > desired ? 'FailedDelete' : ''
  const { message } = failure
  return [
    ...existing,
    { type: 'ReplicaFailure', status: 'True', lastTransitionTime: formatRfc3339(at), reason, message },
  ]
}

/** Returns whether the status update can be skipped, as in `updateReplicaSetStatus`. */
export const isReplicaSetStatusUpToDate = (replicaSet: ReplicaSet, status: apps.ReplicaSetStatus): boolean =>
  semanticEqual(replicaSet.status, status)

/**
 * Returns `minReadySeconds` as a requeue delay if all pods are ready but not yet available, because no watch event
 * signals availability.
 */
export function getAvailabilityCheckDelayMs({ spec }: ReplicaSet, status: apps.ReplicaSetStatus): number | undefined {
  const { minReadySeconds = 0, replicas = 1 } = spec
  const awaitsAvailability =
    minReadySeconds > 0 && status.readyReplicas === replicas && status.availableReplicas !== replicas
  return awaitsAvailability ? minReadySeconds * 1_000 : undefined
}
