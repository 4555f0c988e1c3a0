/** The status of a StatefulSet (updateStatus, completeRollingUpdate, inconsistentStatus). */

import { type Features, isEnabled } from '#api/versions/features'
import { getNextAvailabilityDelayMs, isPodAvailable } from '#client/controller/pod-utils'
import { type apps, isTerminating, type Pod, type StatefulSet } from '#protocol/objects'
import { isPodRunningAndReady } from './health.ts'
import { getPodRevision, getSpecReplicas } from './identity.ts'

export interface StatefulSetRevisionInfo {
  readonly current: string
  readonly updated: string
  readonly collisions: number
}
type Status = apps.StatefulSetStatus

/**
 * Computes a StatefulSet's status from its pods.
 *
 * @param replaced The number of current-revision pods that this sync deleted for a rolling update.
 */
export function calculateStatefulSetStatus(
  set: StatefulSet,
  pods: readonly Pod[],
  { current, updated, collisions }: StatefulSetRevisionInfo,
  replaced: number,
  at: number,
  features: Features,
): Status {
  const ready = pods.filter(isPodRunningAndReady)
  const podRevisions = pods.filter((pod) => !isTerminating(pod)).map(getPodRevision)
  const status = {
    observedGeneration: set.metadata.generation ?? 0,
    replicas: pods.length,
    readyReplicas: ready.length,
    availableReplicas: ready.filter((pod) => isPodAvailable(pod, set.spec.minReadySeconds ?? 0, at)).length,
    currentReplicas: podRevisions.filter((revision) => revision === current).length - replaced,
    updatedReplicas: podRevisions.filter((revision) => revision === updated).length,
    currentRevision: current,
    updateRevision: updated,
    collisionCount: collisions,
  }
  return isRolledOut(set, status, features)
    ? { ...status, currentReplicas: status.updatedReplicas, currentRevision: updated }
    : status
}

/** A missing pod counts as not updated, because below the partition it must return with the current revision. */
function isRolledOut(
  set: StatefulSet,
  { replicas, updatedReplicas, readyReplicas }: Status,
  features: Features,
): boolean {
  if (set.spec.updateStrategy?.type === 'OnDelete' && !isEnabled(features, 'CompleteOnDeleteUpdate')) return false
  const desired = getSpecReplicas(set)
  return replicas === desired && updatedReplicas === desired && readyReplicas === desired
}

const COMPARED_FIELDS = [
  'replicas',
  'currentReplicas',
  'readyReplicas',
  'updatedReplicas',
  'availableReplicas',
  'currentRevision',
  'updateRevision',
] as const

/** Returns whether the status update can be skipped. */
export const isStatefulSetStatusUpToDate = ({ status }: StatefulSet, newStatus: Status): boolean =>
  (newStatus.observedGeneration ?? 0) <= (status?.observedGeneration ?? 0) &&
  COMPARED_FIELDS.every((field) => (status?.[field] || undefined) === (newStatus[field] || undefined))

/**
 * Returns `minReadySeconds` as a requeue delay while replicas are unavailable, because no watch event signals
 * availability.
 */
export function getAvailabilityCheckDelayMs(set: StatefulSet, status: Status): number | undefined {
  const { minReadySeconds = 0 } = set.spec
  return minReadySeconds > 0 && status.availableReplicas !== getSpecReplicas(set) ? minReadySeconds * 1_000 : undefined
}

/** Returns the delay until the next ready pod becomes available (`syncStatefulSet` from 1.36). */
export function getExactAvailabilityCheckDelayMs(
  { spec: { minReadySeconds = 0 } }: StatefulSet,
  { readyReplicas = 0, availableReplicas = 0 }: Status,
  pods: readonly Pod[],
  at: number,
): number | undefined {
  if (readyReplicas === availableReplicas) return undefined
  return getNextAvailabilityDelayMs(pods.filter(isPodRunningAndReady), availableReplicas, minReadySeconds, at)
}
