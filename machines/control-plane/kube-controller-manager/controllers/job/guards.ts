/** Guards of the Job state machine. */

import { createActionHelpers } from '#actor-model/contract'
import { semanticEqual } from '#base/collections/equality'
import { createClaimingGuards } from '#client/controller/claiming'
import { createPodBatchGuards } from '#client/controller/pod-batches'
import { isSuccessResponse } from '#client/requests'
import { isJobFinished } from './outcome.ts'
import { type JobSyncContext, type JobSyncEvent, requireJob, shouldManageJobPods } from './sync.ts'

const { when } = createActionHelpers<JobSyncContext, JobSyncEvent>()
/** The `spec.managedBy` value of the built-in controller (`batch.JobControllerName`). */
const JOB_CONTROLLER_NAME = 'kubernetes.io/job-controller'

export const jobGuards = {
  'job not found': when(({ job }) => job === undefined),
  // A stale Job lacks the counts of pods that have lost their finalizer, so a sync would create those pods again.
  'job is finished': when((context) => context.hasWrittenFinish || isJobFinished(requireJob(context))),
  'job is managed externally': when(
    (context) => (requireJob(context).spec.managedBy ?? JOB_CONTROLLER_NAME) !== JOB_CONTROLLER_NAME,
  ),
  ...createClaimingGuards<JobSyncContext>(requireJob),
  'job is ending with active pods': when(({ outcome, plan }) => outcome !== undefined && plan.surplus.length > 0),
  'success or failure criteria met': when(({ outcome }) => outcome !== undefined),
  'expectations pending or job being deleted': when((context) => !shouldManageJobPods(context)),
  'too many pods': when(({ plan }) => plan.surplus.length > 0),
  'pod failure backoff is active': when(({ plan }) => plan.waitMs > 0),
  'too few pods': when(({ plan }) => plan.missing.length > 0),
  ...createPodBatchGuards(({ missing }: JobSyncContext) => missing.length),
  'status is up to date': when((context) => semanticEqual(requireJob(context).status, context.status)),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'a pod request failed': when(({ failure }) => failure !== undefined),
}
