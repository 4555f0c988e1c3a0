/**
 * Plans one StatefulSet sync (`updateStatefulSet`): create or repair replicas, delete condemned pods, then replace
 * pods of an old revision. OrderedReady takes one step and waits for its result; Parallel runs all steps in batches of
 * 1, 2, 4 …
 */

import { getScaledValueFromIntOrPercent } from '#api/meta/int-or-percent'
import { type Features, isEnabled } from '#api/versions/features'
import { isPodAvailable, isPodTerminal } from '#client/controller/pod-utils'
import { isTerminating, type Pod, type StatefulSet } from '#protocol/objects'
import { isPodHealthy, isPodPending, isPodRunningAndReady } from './health.ts'
import { getPodOrdinal, getPodRevision, getSpecReplicas, getStartOrdinal, isOrdinalInRange } from './identity.ts'
import type { StatefulPodTask } from './operation.ts'
import {
  NO_OP_STATEFUL_POD_TASK,
  planPendingPodPvcs,
  planPodCreation,
  planPodDeletion,
  planPodUpdate,
  planPvcRetention,
  type StatefulSetObservedState,
  WAIT_FOR_POD_TASK,
} from './tasks.ts'

export interface StatefulSetPlan {
  readonly batches: readonly (readonly StatefulPodTask[])[]
  /** How many pods of an old revision the last batches delete, one each. */
  readonly outdatedPodCount: number
}

export function planStatefulSetSync(state: StatefulSetObservedState, at: number, features: Features): StatefulSetPlan {
  const { set } = state
  if (set.metadata.deletionTimestamp !== undefined) return { batches: [], outdatedPodCount: 0 }
  const replicas = getReplicaPods(set, state.pods)
  const condemned = getCondemnedPods(set, state.pods)
  const waitsForAvailability = isEnabled(features, 'StatefulSetWaitsForAvailability')
  const isHealthy: HealthCheck = (pod) =>
    pod !== undefined && isPodHealthy(pod) && (!waitsForAvailability || isReplicaAvailable(state, pod, at))
  const unhealthy = findFirstUnhealthyPod(replicas, condemned, isHealthy)
  const stages = [
    processReplicas(state, replicas, at),
    condemned.map((pod) => planCondemnedPvcs(state, pod)),
    condemned.map((pod) => processCondemned(state, pod, unhealthy, at)),
  ]
  const mustWait = isOrdered(set) && stages.flat().some((task) => task.stopsOrderedSync)
  const findPodsToUpdate = isEnabled(features, 'MaxUnavailableStatefulSet') ? findPodsWithinMaxUnavailable : findNextPod
  const isRolling = !mustWait && set.spec.updateStrategy?.type !== 'OnDelete'
  const podsToUpdate = isRolling ? findPodsToUpdate(state, replicas, isHealthy, features) : []
  const batches = isOrdered(set) ? toOrderedBatches(stages.flat()) : stages.flatMap(toSlowStartBatches)
  return {
    batches: [...batches, ...podsToUpdate.map((pod) => [planPodDeletion(state, pod)])],
    outdatedPodCount: podsToUpdate.length,
  }
}

/** The inverse of upstream's `allowsBurst`. */
const isOrdered = ({ spec }: StatefulSet): boolean => spec.podManagementPolicy !== 'Parallel'

/** The existing pods of wanted ordinals, in ascending order. It is sparse because `replicas` may be in the billions. */
type Replicas = ReadonlyMap<number, Pod>
type HealthCheck = (pod: Pod | undefined) => boolean

function getReplicaPods(set: StatefulSet, pods: readonly Pod[]): Replicas {
  const entries = pods.map((pod) => [getPodOrdinal(pod), pod] as const)
  return new Map(entries.filter(([ordinal]) => isOrdinalInRange(set, ordinal)).sort(([a], [b]) => a - b))
}
/** The highest ordinal first. As upstream, a pod whose ordinal overflows int32 is ignored. */
const getCondemnedPods = (set: StatefulSet, pods: readonly Pod[]): readonly Pod[] =>
  pods
    .filter((pod) => getPodOrdinal(pod) >= 0 && !isOrdinalInRange(set, getPodOrdinal(pod)))
    .sort((a, b) => getPodOrdinal(b) - getPodOrdinal(a))

/** Upstream has no limit. The events of the new pods trigger the sync that creates the next ones. */
const MAX_CREATIONS_PER_SYNC = 500

/** Returns tasks in ordinal order: one for each existing replica, and for as many missing ones as a sync may create. */
function processReplicas(state: StatefulSetObservedState, replicas: Replicas, at: number): readonly StatefulPodTask[] {
  const { set } = state
  const tasks: StatefulPodTask[] = []
  let creationsLeft = isOrdered(set) ? 1 : MAX_CREATIONS_PER_SYNC
  let next = getStartOrdinal(set)
  for (; creationsLeft > 0 && isOrdinalInRange(set, next); next++) {
    const task = processReplica(state, replicas.get(next), next, at)
    if (!replicas.has(next) && hasWork(task)) creationsLeft--
    tasks.push(task)
  }
  for (const [ordinal, pod] of replicas) if (ordinal >= next) tasks.push(processReplica(state, pod, ordinal, at))
  return tasks
}

/** Plans the task for one desired ordinal (`processReplica`). */
function processReplica(
  state: StatefulSetObservedState,
  pod: Pod | undefined,
  ordinal: number,
  at: number,
): StatefulPodTask {
  if (pod === undefined) return planPodCreation(state, ordinal)
  if (isPodTerminal(pod)) return isTerminating(pod) ? WAIT_FOR_POD_TASK : planPodDeletion(state, pod)
  if (isPodPending(pod)) return planPendingPodPvcs(state, pod)
  const isServing = !isTerminating(pod) && isPodRunningAndReady(pod) && isReplicaAvailable(state, pod, at)
  return isOrdered(state.set) && !isServing ? WAIT_FOR_POD_TASK : planPodUpdate(state, pod)
}
const isReplicaAvailable = ({ set }: StatefulSetObservedState, pod: Pod, at: number): boolean =>
  isPodAvailable(pod, set.spec.minReadySeconds ?? 0, at)

/** Updates the owners of a condemned pod's PVCs according to the retention policy. */
function planCondemnedPvcs(state: StatefulSetObservedState, pod: Pod): StatefulPodTask {
  const { operations, events } = planPvcRetention(state, { ordinal: getPodOrdinal(pod), object: pod })
  return operations.length === 0 ? NO_OP_STATEFUL_POD_TASK : { operations, events, stopsOrderedSync: false }
}

/**
 * With OrderedReady, an unavailable condemned pod is deleted only if it is the first unhealthy pod
 * (`processCondemned`).
 */
function processCondemned(
  state: StatefulSetObservedState,
  pod: Pod,
  unhealthy: Pod | undefined,
  at: number,
): StatefulPodTask {
  if (isTerminating(pod)) return WAIT_FOR_POD_TASK
  const isServing = isPodRunningAndReady(pod) && isReplicaAvailable(state, pod, at)
  return isOrdered(state.set) && !isServing && pod !== unhealthy ? WAIT_FOR_POD_TASK : planPodDeletion(state, pod)
}
/** Missing replicas need no consideration: an ordered set waits for them before it deletes anything. */
const findFirstUnhealthyPod = (
  replicas: Replicas,
  condemned: readonly Pod[],
  isHealthy: HealthCheck,
): Pod | undefined => [...replicas.values(), ...condemned.toReversed()].find((pod) => !isHealthy(pod))

/** Returns the outdated pod with the highest ordinal at or above the partition, if all pods above it are healthy. */
function findNextPod({ set, updated }: StatefulSetObservedState, replicas: Replicas, isHealthy: HealthCheck): Pod[] {
  for (let index = getSpecReplicas(set) - 1; index >= getPartition(set); index--) {
    const pod = replicas.get(getStartOrdinal(set) + index)
    if (pod !== undefined && isOutdated(pod, updated.metadata.name)) return [pod]
    if (!isHealthy(pod)) break
  }
  return []
}

/**
 * Returns as many outdated pods at or above the partition as `maxUnavailable` allows, the highest ordinal first
 * (`updateStatefulSetAfterInvariantEstablished`). Unhealthy pods below the partition count too.
 */
function findPodsWithinMaxUnavailable(
  { set, updated }: StatefulSetObservedState,
  replicas: Replicas,
  isHealthy: HealthCheck,
  features: Features,
): Pod[] {
  const desired = getSpecReplicas(set)
  const { maxUnavailable = 1 } = set.spec.updateStrategy?.rollingUpdate ?? {}
  const limit = Math.max(1, getScaledValueFromIntOrPercent(maxUnavailable, desired, false) ?? 1)
  const pods = [...replicas.values()]
  const unavailable = desired - pods.filter(isHealthy).length
  const budget = Math.max(0, limit - unavailable)
  const outdated = pods
    .filter((pod) => getPodOrdinal(pod) >= getStartOrdinal(set) + getPartition(set))
    .filter((pod) => isOutdated(pod, updated.metadata.name))
    .reverse()
  if (isOrdered(set) || !isEnabled(features, 'ReplaceUnavailablePodsFirst')) return outdated.slice(0, budget)
  // Replacing an unavailable pod costs no availability, and a broken revision would otherwise block its own repair.
  return [...outdated.filter((pod) => !isHealthy(pod)), ...outdated.filter(isHealthy).slice(0, budget)]
}
const getPartition = ({ spec }: StatefulSet): number => spec.updateStrategy?.rollingUpdate?.partition ?? 0
const isOutdated = (pod: Pod, revision: string): boolean => getPodRevision(pod) !== revision && !isTerminating(pod)

/** Puts each task in its own batch, up to the first task that must be waited for. */
function toOrderedBatches(tasks: readonly StatefulPodTask[]): readonly (readonly StatefulPodTask[])[] {
  const last = tasks.findIndex(({ stopsOrderedSync }) => stopsOrderedSync)
  return tasks.slice(0, last < 0 ? tasks.length : last + 1).flatMap((task) => (hasWork(task) ? [[task]] : []))
}

/** Splits tasks into batches of 1, 2, 4 …, so that a systematic error fails only one request (`slowStartBatch`). */
function toSlowStartBatches(tasks: readonly StatefulPodTask[]): readonly (readonly StatefulPodTask[])[] {
  const batches: (readonly StatefulPodTask[])[] = []
  for (let from = 0, size = 1; from < tasks.length; from += size, size = Math.min(size * 2, MAX_BATCH_SIZE))
    batches.push(tasks.slice(from, from + size).filter(hasWork))
  return batches.filter((batch) => batch.length > 0)
}
const MAX_BATCH_SIZE = 500

const hasWork = ({ operations, events = [], isBlocked }: StatefulPodTask): boolean =>
  operations.length > 0 || events.length > 0 || isBlocked === true
