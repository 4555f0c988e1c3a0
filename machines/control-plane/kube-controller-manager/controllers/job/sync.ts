/** Context and event types of the Job state machine. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { CallLostEvent } from '#actor-model/contract'
import { type ControllerExpectations, NO_EXPECTATIONS } from '#client/controller/expectations'
import type { PodBatchState } from '#client/controller/pod-control'
import type { OwnershipChange } from '#client/controller/ref-manager'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { Job, Pod } from '#protocol/objects'
import { EMPTY_JOB_BACKOFF_RECORD } from './backoff.ts'
import type { JobObservedState, JobPodCounts, JobTrackingState } from './observed-state.ts'
import type { JobOutcome } from './outcome.ts'
import { EMPTY_JOB_POD_PLAN, type JobPodPlan } from './plan.ts'
import { NO_PODS } from './pods.ts'
import type { JobSuspendTransition } from './status.ts'

export interface JobSyncContext extends ObjectReconcilerInput, JobTrackingState, PodBatchState {
  /** The Job as last read or written. */
  readonly job: Job | undefined
  readonly pods: SortedMap<Pod>
  /** The UID of the Job of the last sync. The next sync may find another Job under the same key. */
  readonly uid: string | undefined
  /** True once this actor has written the terminal condition of the Job with `uid` (`finishedJobExpectations`). */
  readonly hasWrittenFinish: boolean
  /** Pods that remain to be adopted or released. */
  readonly claims: readonly OwnershipChange<Pod>[]
  /** True once a live read has confirmed that the Job can adopt pods. */
  readonly mayAdopt: boolean
  /** Pod creations and deletions not yet visible in the cache. No pod is created while any is pending. */
  readonly expectations: ControllerExpectations
  /** Whether expectations were satisfied when this sync started. */
  readonly expectationsSatisfied: boolean
  readonly observed: JobObservedState | undefined
  readonly podCounts: JobPodCounts
  readonly plan: JobPodPlan
  readonly outcome: JobOutcome | undefined
  readonly suspendTransition: JobSuspendTransition | undefined
  /** The indexes of the pods to create after the current batch. */
  readonly missing: readonly number[]
  readonly batchSize: number
  /** The pods being deleted or losing their finalizer. Each request's channel is the pod's position in this list. */
  readonly targetPods: readonly Pod[]
  /** The UIDs of pods whose finalizer this sync has removed. */
  readonly untrackedUids: readonly string[]
  /** The status to write. */
  readonly status: Job['status'] | undefined
}
export type JobSyncEvent = SyncRequested | ApiResponse | CallLostEvent

export const EMPTY_SYNC_STATE = {
  job: undefined,
  pods: NO_PODS,
  claims: [],
  mayAdopt: false,
  expectationsSatisfied: false,
  observed: undefined,
  podCounts: { active: 0, ready: 0, terminating: 0 },
  plan: EMPTY_JOB_POD_PLAN,
  outcome: undefined,
  suspendTransition: undefined,
  missing: [],
  batchSize: 0,
  targetPods: [],
  untrackedUids: [],
  open: 0,
  failure: undefined,
  status: undefined,
}
export const INITIAL_JOB_TRACKING_STATE = {
  uid: undefined,
  hasWrittenFinish: false,
  expectations: NO_EXPECTATIONS,
  finalizerExpectations: [],
  failures: EMPTY_JOB_BACKOFF_RECORD,
}

export function requireJob({ job }: Pick<JobSyncContext, 'job'>): Job {
  if (job === undefined) throw new Error('Invariant violated: the Job is missing from the sync context')
  return job
}
export function requireJobObservedState({ observed }: Pick<JobSyncContext, 'observed'>): JobObservedState {
  if (observed === undefined) throw new Error('Invariant violated: the observed state of the Job has not been computed')
  return observed
}
export function requireJobPodForRequest({ targetPods }: JobSyncContext, channel: string): Pod {
  const pod = targetPods[Number(channel)]
  if (pod === undefined) throw new Error(`Invariant violated: the Job has no pod request on channel ${channel}`)
  return pod
}

/** Pods are created or deleted only if expectations are satisfied and the Job is not being deleted. */
export const shouldManageJobPods = (context: JobSyncContext): boolean =>
  context.expectationsSatisfied && requireJob(context).metadata.deletionTimestamp === undefined
