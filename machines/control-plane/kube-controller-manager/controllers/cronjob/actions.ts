/** Actions of the CronJob state machine. */

import { call, closeChannel, createActionHelpers, send } from '#actor-model/contract'
import { formatRfc3339 } from '#base/time/time'
import { finishSync, recordEvent } from '#client/controller/sync'
import {
  buildCreateRequest,
  buildDeleteRequest,
  buildGetRequest,
  buildUpdateRequest,
  isSuccessResponse,
  keyToObjectRequestTarget,
  toObjectRequestTarget,
} from '#client/requests'
import type { CronJob, Job } from '#protocol/objects'
import { getJobFromTemplate } from './new-job.ts'
import {
  addActiveJob,
  findJobsOverHistoryLimit,
  findMissingJobs,
  findUnexpectedJobs,
  getActiveJobRefs,
  getCachedCronJob,
  getOwnedJobs,
  processFinishedJobs,
  removeActiveJob,
} from './observed-state.ts'
import { computeNextCronJobRunDelayMs, findDueCronJobRun } from './runs.ts'
import {
  type CronJobSyncContext,
  type CronJobSyncEvent,
  EMPTY_SYNC_STATE,
  requireCronJob,
  requireNextJob,
  requireScheduledTime,
} from './sync.ts'

const { update, effect, updateWithEffects } = createActionHelpers<CronJobSyncContext, CronJobSyncEvent>()
const CRON_JOBS = 'cronjobs.batch'
const JOBS = 'jobs.batch'
const BACKGROUND_DELETION = { propagationPolicy: 'Background' } as const
const recordWarning = (context: CronJobSyncContext, reason: string, message: string) =>
  recordEvent(context, requireCronJob(context), 'Warning', reason, message)
const recordNormalEvent = (context: CronJobSyncContext, reason: string, message: string) =>
  recordEvent(context, requireCronJob(context), 'Normal', reason, message)

const cleanupActions = {
  'read state from caches': update('sync.requested', ({ key, schedule }, { view }) => {
    const cronJob = getCachedCronJob(key, view)
    if (cronJob === undefined) return EMPTY_SYNC_STATE
    const currentSchedule = [cronJob.spec.timeZone, cronJob.spec.schedule].join(' ')
    const wasRescheduled = schedule !== undefined && schedule !== currentSchedule
    const jobs = getOwnedJobs(cronJob, view)
    return {
      ...EMPTY_SYNC_STATE,
      schedule: currentSchedule,
      wasRescheduled,
      cronJob,
      observedCronJob: cronJob,
      jobs,
      jobsToDelete: findJobsOverHistoryLimit(cronJob, jobs),
    }
  }),
  'get live cronjob': effect(({ apiserver, user, key }) =>
    call(apiserver, buildGetRequest(user, keyToObjectRequestTarget(CRON_JOBS, key))),
  ),
  'store live cronjob': update('api.response', ({ cronJob }, { object }) => {
    const liveCronJob = (object as CronJob | undefined) ?? cronJob
    return { cronJob: liveCronJob, observedCronJob: liveCronJob }
  }),
  'emit UnexpectedJob events': effect((context) =>
    findUnexpectedJobs(requireCronJob(context), context.jobs).map(({ metadata }) =>
      recordWarning(
        context,
        'UnexpectedJob',
        `Saw a job that the controller did not create or forgot: ${metadata.name}`,
      ),
    ),
  ),
  'delete oldest finished job': effect(({ apiserver, user, jobsToDelete: [oldest] }) =>
    call(
      apiserver,
      buildDeleteRequest(
        user,
        toObjectRequestTarget(JOBS, requireNextJob(oldest === undefined ? [] : [oldest])),
        BACKGROUND_DELETION,
      ),
    ),
  ),
  'record job deletion': updateWithEffects('api.response', (context, reply) => {
    const { name, uid } = requireNextJob(context.jobsToDelete).metadata
    const rest = { jobsToDelete: context.jobsToDelete.slice(1) }
    if (!isSuccessResponse(reply))
      return [rest, recordWarning(context, 'FailedDelete', `Deleted job: ${reply.status?.message}`)]
    return [
      { ...rest, cronJob: removeActiveJob(requireCronJob(context), uid) },
      recordNormalEvent(context, 'SuccessfulDelete', `Deleted job ${name}`),
    ]
  }),
  'process finished jobs': updateWithEffects((context) => {
    const [cronJob, events] = processFinishedJobs(requireCronJob(context), context.jobs)
    return [
      { cronJob, missingJobs: findMissingJobs(cronJob, context.jobs) },
      events.map((event) => send(context.recorder, event)),
    ]
  }),
  'get next missing job': effect(({ apiserver, user, missingJobs }) => {
    const { namespace, name } = requireNextJob(missingJobs)
    return call(apiserver, buildGetRequest(user, { resource: JOBS, namespace, name }))
  }),
  'keep job in active list': update(({ missingJobs }) => ({ missingJobs: missingJobs.slice(1) })),
  'remove job from active list': updateWithEffects((context) => {
    const { name = '', uid } = requireNextJob(context.missingJobs)
    const change = { cronJob: removeActiveJob(requireCronJob(context), uid), missingJobs: context.missingJobs.slice(1) }
    return [change, recordNormalEvent(context, 'MissingJob', `Active job went missing: ${name}`)]
  }),
}

const schedulingActions = {
  'compute due run': update((context, _, { at }) => ({ due: findDueCronJobRun(requireCronJob(context), at) })),
  'warn if too many runs missed': effect((context) => {
    const message = 'too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew'
    return context.due.tooManyMissed ? recordWarning(context, 'TooManyMissedTimes', message) : []
  }),
  'emit InvalidSchedule event': effect((context) => {
    const reason = 'time difference between two schedules is less than 1 second'
    return recordWarning(
      context,
      'InvalidSchedule',
      `invalid schedule: ${requireCronJob(context).spec.schedule} : ${reason}`,
    )
  }),
  'emit JobAlreadyActive event': effect((context) => {
    const message = 'Not starting job because prior execution is running and concurrency policy is Forbid'
    return recordNormalEvent(context, 'JobAlreadyActive', message)
  }),
  'requeue for next run': update(() => ({ requeueForNextRun: true })),
  'delete active job': effect((context) => {
    const { namespace, name } = requireNextJob(getActiveJobRefs(requireCronJob(context)))
    return call(
      context.apiserver,
      buildDeleteRequest(context.user, { resource: JOBS, namespace, name }, BACKGROUND_DELETION),
    )
  }),
  'record active job deletion': updateWithEffects((context) => {
    const { name, uid } = requireNextJob(getActiveJobRefs(requireCronJob(context)))
    return [
      { cronJob: removeActiveJob(requireCronJob(context), uid) },
      recordNormalEvent(context, 'SuccessfulDelete', `Deleted job ${name}`),
    ]
  }),
  'emit FailedGet or FailedDelete event': effect('api.response', (context, { code, status }) =>
    code === 404
      ? recordWarning(context, 'FailedGet', `Get job: ${status?.message}`)
      : recordWarning(context, 'FailedDelete', `Deleted job: ${status?.message}`),
  ),
  'create job': effect((context) => {
    const cronJob = requireCronJob(context)
    const body = getJobFromTemplate(cronJob, requireScheduledTime(context)) as Job
    const location = { resource: JOBS, namespace: cronJob.metadata.namespace, name: body.metadata.name }
    return call(context.apiserver, buildCreateRequest(context.user, location, body))
  }),
  'get existing job': effect((context) => {
    const { name } = (getJobFromTemplate(requireCronJob(context), requireScheduledTime(context)) as Job).metadata
    return call(
      context.apiserver,
      buildGetRequest(context.user, { resource: JOBS, namespace: requireCronJob(context).metadata.namespace, name }),
    )
  }),
  'emit SuccessfulCreate event': effect('api.response', (context, { object }) =>
    recordNormalEvent(context, 'SuccessfulCreate', `Created job ${object?.metadata.name}`),
  ),
  'add job to active list': update('api.response', (context, { object }) => ({
    cronJob: addActiveJob(requireCronJob(context), object as Job, formatRfc3339(requireScheduledTime(context))),
    requeueForNextRun: true,
  })),
  'emit FailedCreate event': effect('api.response', (context, { status }) =>
    recordWarning(context, 'FailedCreate', `Error creating job: ${status?.message}`),
  ),
  'mark sync as failed': update(() => ({ hasFailed: true })),
}

const statusActions = {
  'update status': effect((context) => {
    const body = requireCronJob(context)
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget(CRON_JOBS, body, 'status'), body),
    )
  }),
  'cancel request': effect(() => closeChannel('')),
  'finish sync': effect((context, _, { at }) =>
    finishSync(
      context,
      'done',
      context.requeueForNextRun ? computeNextCronJobRunDelayMs(requireCronJob(context), at) : undefined,
    ),
  ),
  'requeue with backoff': effect((context) => finishSync(context, 'failed')),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => EMPTY_SYNC_STATE),
}

export const cronJobActions = { ...cleanupActions, ...schedulingActions, ...statusActions }
