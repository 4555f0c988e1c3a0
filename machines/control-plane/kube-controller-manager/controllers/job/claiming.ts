/** Finds a Job's pods, and adopts and releases pods together with their tracking finalizer (`getPodsForJob`). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { matchesLabelSelector } from '#api/selectors/selector'
import { buildOwnershipPatch, computeOwnershipChanges, type OwnershipChange } from '#client/controller/ref-manager'
import { isSuccessResponse } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import { type InformerCaches, orphanIndexKey } from '#protocol/cache'
import { type Job, objectKey, type Pod } from '#protocol/objects'
import { hasJobTrackingFinalizer, JOB_TRACKING_FINALIZER, NO_PODS, REMOVE_TRACKING_FINALIZER_PATCH } from './pods.ts'

export const getCachedJob = (key: string, view: InformerCaches): Job | undefined => view['jobs.batch']?.objects.get(key)

export const getJobPods = ({ metadata }: Job, { pods }: InformerCaches): SortedMap<Pod> =>
  pods?.indexes.owner?.get(metadata.uid ?? '') ?? NO_PODS

export function planJobPodOwnershipChanges(
  job: Job,
  owned: SortedMap<Pod>,
  { pods }: InformerCaches,
): readonly OwnershipChange<Pod>[] {
  const orphans = pods?.indexes.owner?.get(orphanIndexKey(job.metadata.namespace))
  return computeOwnershipChanges(job, owned, orphans, ({ metadata }) =>
    matchesLabelSelector(job.spec.selector, metadata.labels ?? {}),
  )
}

/** Builds the ownership patch. Adoption adds the tracking finalizer; release removes it. */
export function buildPodOwnershipPatch(job: Job, claim: OwnershipChange): object {
  const { metadata } = buildOwnershipPatch(job, claim) as { readonly metadata: object }
  const finalizers =
    claim.action === 'adopt' ? { finalizers: [JOB_TRACKING_FINALIZER] } : REMOVE_TRACKING_FINALIZER_PATCH.metadata
  return { metadata: { ...metadata, ...finalizers } }
}

/** Returns the owned pods after an adoption or release. */
export function applyJobPodOwnershipChange(
  pods: SortedMap<Pod>,
  { action, object }: OwnershipChange<Pod>,
  reply: ApiResponse,
): SortedMap<Pod> {
  const key = objectKey(object)
  return action === 'adopt' && isSuccessResponse(reply)
    ? pods.set(key, (reply.object as Pod | undefined) ?? object)
    : pods.delete(key)
}

/** Keeps the UIDs of pods whose finalizer removal is not yet visible in the cache (`uidTrackingExpectations`). */
export function pruneFinalizerExpectations(uids: readonly string[], pods: SortedMap<Pod>): readonly string[] {
  if (uids.length === 0) return uids
  const tracked = new Set(
    pods
      .values()
      .filter(hasJobTrackingFinalizer)
      .map(({ metadata }) => metadata.uid),
  )
  return uids.filter((uid) => tracked.has(uid))
}
