/** Reads a CronJob's Jobs from the informer caches and reconciles its status with them (cronjob_controllerv2.go). */
import { findStatusCondition } from '#api/meta/conditions'
import { compareStrings } from '#base/collections/compare'
import { parseTime } from '#base/time/time'
import { buildEvent } from '#client/controller/sync'
import type { InformerCaches, RecordEventMessage } from '#protocol/cache'
import { type CronJob, type Job, type ObjectReference, toObjectReference } from '#protocol/objects'

export const getCachedCronJob = (key: string, view: InformerCaches): CronJob | undefined =>
  view['cronjobs.batch']?.objects.get(key)

export const getOwnedJobs = ({ metadata }: CronJob, view: InformerCaches): readonly Job[] =>
  view['jobs.batch']?.indexes.owner?.get(metadata.uid ?? '')?.values() ?? []

export const getActiveJobRefs = ({ status }: CronJob): readonly ObjectReference[] =>
  (status?.active ?? []) as readonly ObjectReference[]
const isInActiveList = (cronJob: CronJob, { metadata }: Job): boolean =>
  getActiveJobRefs(cronJob).some(({ uid }) => uid === metadata.uid)

/** Returns the Job's terminal condition type, or undefined if it has not finished. */
const getJobFinishedStatus = ({ status }: Job): 'Complete' | 'Failed' | undefined =>
  (['Complete', 'Failed'] as const).find((type) => findStatusCondition(status, type)?.status === 'True')

/** Finds unfinished Jobs that are not in `status.active`. They were created manually, or the cached status is stale. */
export const findUnexpectedJobs = (cronJob: CronJob, jobs: readonly Job[]): readonly Job[] =>
  jobs.filter((job) => getJobFinishedStatus(job) === undefined && !isInActiveList(cronJob, job))

/** Finds the entries of `status.active` that have no matching Job. */
export function findMissingJobs(cronJob: CronJob, jobs: readonly Job[]): readonly ObjectReference[] {
  const uids = new Set(jobs.map(({ metadata }) => metadata.uid))
  return getActiveJobRefs(cronJob).filter(({ uid }) => !uids.has(uid))
}

/** Finds the finished Jobs beyond the history limits, oldest first (`cleanupFinishedJobs`). */
export function findJobsOverHistoryLimit({ spec }: CronJob, jobs: readonly Job[]): readonly Job[] {
  const findOverLimit = (conditionType: string, limit: number | undefined): readonly Job[] => {
    const finishedJobs = jobs.filter((job) => getJobFinishedStatus(job) === conditionType).toSorted(compareByStartTime)
    return finishedJobs.slice(0, Math.max(0, finishedJobs.length - (limit ?? finishedJobs.length)))
  }
  return [
    ...findOverLimit('Complete', spec.successfulJobsHistoryLimit),
    ...findOverLimit('Failed', spec.failedJobsHistoryLimit),
  ]
}
/** Orders Jobs by start time, then by name (`byJobStartTime`). */
const compareByStartTime = (a: Job, b: Job): number =>
  getStartTime(a) - getStartTime(b) || compareStrings(a.metadata.name, b.metadata.name)
const getStartTime = ({ status }: Job): number => parseTime(status?.startTime ?? '9999-01-01T00:00:00Z')

/** Removes finished Jobs from `status.active` and updates `lastSuccessfulTime`. Also returns the Events to emit. */
export function processFinishedJobs(
  before: CronJob,
  jobs: readonly Job[],
): readonly [CronJob, readonly RecordEventMessage[]] {
  const finishedJobs = jobs.filter((job) => getJobFinishedStatus(job) !== undefined)
  const events = finishedJobs
    .filter((job) => isInActiveList(before, job))
    .map((job) =>
      buildEvent(
        before,
        'Normal',
        'SawCompletedJob',
        `Saw completed job: ${job.metadata.name}, condition: ${getJobFinishedStatus(job)}`,
      ),
    )
  const updated = finishedJobs.reduce((cronJob, { metadata }) => removeActiveJob(cronJob, metadata.uid), before)
  const times = finishedJobs
    .filter((job) => getJobFinishedStatus(job) === 'Complete')
    .map(({ status }) => status?.completionTime ?? '')
  const lastSuccessfulTime = [before.status?.lastSuccessfulTime ?? '', ...times].toSorted().at(-1)
  return [lastSuccessfulTime ? withStatus(updated, { lastSuccessfulTime }) : updated, events]
}

/** Removes a Job from `status.active` (`deleteFromActiveList`). */
export const removeActiveJob = (cronJob: CronJob, uid: string | undefined): CronJob =>
  getActiveJobRefs(cronJob).some((reference) => reference.uid === uid)
    ? withStatus(cronJob, {
        active: getActiveJobRefs(cronJob).filter((reference) => reference.uid !== uid),
      })
    : cronJob

export const addActiveJob = (cronJob: CronJob, job: Job, lastScheduleTime: string): CronJob =>
  withStatus(cronJob, { active: [...getActiveJobRefs(cronJob), toObjectReference(job)], lastScheduleTime })

function withStatus(cronJob: CronJob, change: NonNullable<CronJob['status']>): CronJob {
  const { active = [], ...status } = { ...cronJob.status, ...change }
  return { ...cronJob, status: active.length === 0 ? status : { active, ...status } }
}
