/** Builds the two status updates of a Job sync: before and after pod finalizers are removed. */
import { findStatusCondition } from '#api/meta/conditions'
import { type Features, isEnabled } from '#api/versions/features'
import { formatRfc3339 } from '#base/time/time'
import type { batch, Job } from '#protocol/objects'
import { hasBackoffLimitPerIndex } from './index-failures.ts'
import { countJobIndexes, formatJobIndexIntervals } from './intervals.ts'
import type { JobObservedState, JobPodCounts, JobStatus } from './observed-state.ts'
import type { JobOutcome } from './outcome.ts'
import { isIndexedJob, isJobSuspended } from './pods.ts'
import { areAllFinishedJobPodsCounted, countPodsWithoutFinalizer } from './tracking.ts'

type Condition = batch.JobCondition

/** A suspension or resumption of a Job, with the new status of its Suspended condition. */
export interface JobSuspendTransition {
  readonly event: 'Suspended' | 'Resumed'
  readonly status: 'True' | 'False'
}

/** Returns the transition if `spec.suspend` differs from the Suspended condition. */
export function detectJobSuspendTransition(job: Job): JobSuspendTransition | undefined {
  const wasSuspended = findStatusCondition(job.status, 'Suspended')?.status === 'True'
  if (isJobSuspended(job) === wasSuspended) return undefined
  return wasSuspended ? { event: 'Resumed', status: 'False' } : { event: 'Suspended', status: 'True' }
}
export const formatSuspendMessage = ({ event }: JobSuspendTransition): string => `Job ${event.toLowerCase()}`

export interface JobEvaluation {
  readonly observed: JobObservedState
  readonly podCounts: JobPodCounts
  readonly outcome: JobOutcome | undefined
  readonly suspendTransition: JobSuspendTransition | undefined
}

/**
 * Builds the status that is written before finalizers are removed.
 *
 * @param counted The status with finished pods listed in `uncountedTerminatedPods`.
 */
export function buildInterimJobStatus(
  { observed, podCounts, outcome, suspendTransition }: JobEvaluation,
  counted: JobStatus,
  at: number,
  features: Features,
): JobStatus {
  const { job } = observed
  const { startTime: _, ...unstarted } = counted
  const clearsStartTime =
    suspendTransition?.event === 'Suspended' && isEnabled(features, 'MutableSchedulingDirectivesForSuspendedJobs')
  return omitEmptyFields({
    ...(clearsStartTime ? unstarted : counted),
    ...podCounts,
    ...buildIndexFields(observed),
    ...buildStartTimeField(job, suspendTransition, at),
    conditions: withInterimCondition(
      withSuspendedCondition(job.status?.conditions ?? [], suspendTransition, at),
      outcome,
      at,
    ),
  })
}

/**
 * Builds the status that is written after finalizers are removed.
 *
 * @param uidsWithFinalizer The pods that still have the tracking finalizer.
 */
export function buildFinalJobStatus(
  status: JobStatus,
  uidsWithFinalizer: ReadonlySet<string>,
  outcome: JobOutcome | undefined,
  at: number,
): JobStatus {
  const counted = countPodsWithoutFinalizer(status, uidsWithFinalizer)
  const isFinished = outcome !== undefined && areAllFinishedJobPodsCounted(counted) && (status.terminating ?? 0) === 0
  return omitEmptyFields(isFinished ? { ...counted, ...buildTerminalFields(counted, outcome, at) } : counted)
}

function buildTerminalFields({ conditions = [] }: JobStatus, outcome: JobOutcome, at: number): Partial<JobStatus> {
  const type = outcome.interimCondition === 'FailureTarget' ? 'Failed' : 'Complete'
  const completionTime = type === 'Complete' ? { completionTime: formatRfc3339(at) } : {}
  return { ...completionTime, conditions: [...conditions, newCondition(type, outcome, at)] }
}

function buildIndexFields({ job, indexes }: JobObservedState): Partial<JobStatus> {
  if (!isIndexedJob(job)) return {}
  const failedIndexes = hasBackoffLimitPerIndex(job) ? { failedIndexes: formatJobIndexIntervals(indexes.failed) } : {}
  return {
    succeeded: countJobIndexes(indexes.succeeded),
    completedIndexes: formatJobIndexIntervals(indexes.succeeded),
    ...failedIndexes,
  }
}

/** Sets `startTime` when the Job first runs and resets it when the Job resumes. */
function buildStartTimeField(
  job: Job,
  suspendTransition: JobSuspendTransition | undefined,
  at: number,
): Partial<JobStatus> {
  const begins = !isJobSuspended(job) && !job.status?.startTime
  return begins || suspendTransition?.event === 'Resumed' ? { startTime: formatRfc3339(at) } : {}
}

function withSuspendedCondition(
  conditions: readonly Condition[],
  suspendTransition: JobSuspendTransition | undefined,
  at: number,
): readonly Condition[] {
  if (suspendTransition === undefined) return conditions
  const next = newCondition(
    'Suspended',
    { reason: `Job${suspendTransition.event}`, message: formatSuspendMessage(suspendTransition) },
    at,
    suspendTransition.status,
  )
  const hasCondition = conditions.some(({ type }) => type === 'Suspended')
  return hasCondition
    ? conditions.map((condition) => (condition.type === 'Suspended' ? next : condition))
    : [...conditions, next]
}

function withInterimCondition(
  conditions: readonly Condition[],
  outcome: JobOutcome | undefined,
  at: number,
): Condition[] {
  if (outcome === undefined || conditions.some(({ type }) => type === outcome.interimCondition)) return [...conditions]
  return [...conditions, newCondition(outcome.interimCondition, outcome, at)]
}

const newCondition = (
  type: string,
  { reason, message }: Pick<JobOutcome, 'reason' | 'message'>,
  at: number,
  status = 'True',
): Condition => ({
  type,
  status,
  lastProbeTime: formatRfc3339(at),
  lastTransitionTime: formatRfc3339(at),
  reason,
  message,
})

/** Omits zero counts and empty lists, as the API server does. `ready` and `terminating` are always kept. */
function omitEmptyFields(status: JobStatus): JobStatus {
  const { active, succeeded, failed, completedIndexes, conditions, uncountedTerminatedPods, ...others } = status
  const { succeeded: successes = [], failed: failures = [] } = uncountedTerminatedPods ?? {}
  return {
    ...others,
    ...(active ? { active } : {}),
    ...(succeeded ? { succeeded } : {}),
    ...(failed ? { failed } : {}),
    ...(completedIndexes ? { completedIndexes } : {}),
    ...(conditions?.length ? { conditions } : {}),
    uncountedTerminatedPods: {
      ...(successes.length > 0 ? { succeeded: successes } : {}),
      ...(failures.length > 0 ? { failed: failures } : {}),
    },
  }
}
