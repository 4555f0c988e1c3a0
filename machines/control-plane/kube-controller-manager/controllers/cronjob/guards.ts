/** Guards of the CronJob state machine. */

import { createActionHelpers } from '#actor-model/contract'
import { semanticEqual } from '#base/collections/equality'
import { parseTime } from '#base/time/time'
import { isControlledBy } from '#client/controller/owner-references'
import { getErrorReason, isSuccessResponse } from '#client/requests'
import { getJobName } from './new-job.ts'
import { findUnexpectedJobs, getActiveJobRefs } from './observed-state.ts'
import { type CronJobSyncContext, type CronJobSyncEvent, requireCronJob, requireScheduledTime } from './sync.ts'

const { when } = createActionHelpers<CronJobSyncContext, CronJobSyncEvent>()

export const cronJobGuards = {
  'cronjob not found': when(({ cronJob }) => cronJob === undefined),
  'schedule changed': when(({ wasRescheduled }) => wasRescheduled),
  'running job not in active list': when(
    (context) => findUnexpectedJobs(requireCronJob(context), context.jobs).length > 0,
  ),
  'history limit exceeded': when(({ jobsToDelete }) => jobsToDelete.length > 0),
  'active job not in cache': when(({ missingJobs }) => missingJobs.length > 0),
  'job not found': when('api.response', (_, { code }) => code === 404),
  'cronjob is suspended or being deleted': when((context) => {
    const { metadata, spec } = requireCronJob(context)
    return metadata.deletionTimestamp !== undefined || spec.suspend === true
  }),
  'schedule never fires': when(({ due }) => due.isInvalidSchedule),
  'no run is due': when(({ due }) => due.time === undefined),
  'run already started': when((context) => {
    const [cronJob, time] = [requireCronJob(context), requireScheduledTime(context)]
    const isInActiveList = getActiveJobRefs(cronJob).some(({ name }) => name === getJobName(cronJob, time))
    return isInActiveList || parseTime(cronJob.status?.lastScheduleTime ?? '') === time
  }),
  'job is active and policy is Forbid': when((context) => {
    const cronJob = requireCronJob(context)
    return cronJob.spec.concurrencyPolicy === 'Forbid' && getActiveJobRefs(cronJob).length > 0
  }),
  'job is active and policy is Replace': when((context) => {
    const cronJob = requireCronJob(context)
    return cronJob.spec.concurrencyPolicy === 'Replace' && getActiveJobRefs(cronJob).length > 0
  }),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'job already exists': when('api.response', (_, reply) => getErrorReason(reply) === 'AlreadyExists'),
  'owned job not in active list': when('api.response', (context, { object }) => {
    const cronJob = requireCronJob(context)
    if (object === undefined || !isControlledBy(object, cronJob)) return false
    return !getActiveJobRefs(cronJob).some(({ uid }) => uid === object.metadata.uid)
  }),
  'status is up to date': when(({ cronJob, observedCronJob }) =>
    semanticEqual(cronJob?.status, observedCronJob?.status),
  ),
  'sync failed': when(({ hasFailed }) => hasFailed),
}
