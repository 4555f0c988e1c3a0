/** Predicates and accessors for Jobs and their pods. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Job, Pod } from '#protocol/objects'

export const NO_PODS = SortedMap.of<Pod>()

/** This finalizer keeps a pod from being removed until the Job's status accounts for it. */
export const JOB_TRACKING_FINALIZER = 'batch.kubernetes.io/job-tracking'
const COMPLETION_INDEX_ANNOTATION = 'batch.kubernetes.io/job-completion-index'

export const hasJobTrackingFinalizer = ({ metadata }: Pod): boolean =>
  metadata.finalizers?.includes(JOB_TRACKING_FINALIZER) === true

/** The strategic merge patch that removes the tracking finalizer (`removeTrackingFinalizerPatch`). */
export const REMOVE_TRACKING_FINALIZER_PATCH = {
  metadata: { '$deleteFromPrimitiveList/finalizers': [JOB_TRACKING_FINALIZER] },
}

export const isPodSucceeded = ({ status }: Pod): boolean => status?.phase === 'Succeeded'

/** Returns whether the pod is being deleted and has not reached a terminal phase (`IsPodTerminating`). */
export const isPodTerminating = (pod: Pod): boolean =>
  pod.metadata.deletionTimestamp !== undefined && !isPodSucceeded(pod) && pod.status?.phase !== 'Failed'

/** Returns whether terminating pods are replaced only once they reach the Failed phase (`onlyReplaceFailedPods`). */
export const replacesOnlyFailedPods = ({ spec }: Job): boolean =>
  spec.podReplacementPolicy === 'Failed' || spec.podFailurePolicy !== undefined

/** By default a terminating pod counts as failed, because it may never reach the Failed phase (`isPodFailed`). */
export const isPodFailed = (pod: Pod, job: Job): boolean =>
  pod.status?.phase === 'Failed' || (!replacesOnlyFailedPods(job) && isPodTerminating(pod))

export const isIndexedJob = ({ spec }: Job): boolean => spec.completionMode === 'Indexed'
export const isJobSuspended = ({ spec }: Job): boolean => spec.suspend === true

/** The index of a pod without a valid completion index, including pods of non-indexed Jobs. */
export const NO_COMPLETION_INDEX = -1

/** Parses the pod's completion index annotation (`getCompletionIndex`). */
export function getCompletionIndex({ metadata }: Pod): number {
  const text = metadata.annotations?.[COMPLETION_INDEX_ANNOTATION] ?? ''
  return /^\+?\d+$/.test(text) ? Number(text) : NO_COMPLETION_INDEX
}

/** Returns the pods' completion indexes, including duplicates. */
export const getCompletionIndexes = (pods: readonly Pod[]): readonly number[] =>
  pods.map(getCompletionIndex).filter((index) => index !== NO_COMPLETION_INDEX)

/** Returns whether the pod has an index below the Job's current `completions`. */
export const hasValidCompletionIndex = (pod: Pod, { spec }: Job): boolean => {
  const index = getCompletionIndex(pod)
  return index !== NO_COMPLETION_INDEX && index < (spec.completions ?? 0)
}
