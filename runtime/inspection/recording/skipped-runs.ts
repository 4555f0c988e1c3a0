/** Recognizes the runs that the CronJob controller skips or puts off. Neither changes an object. */
import { findDueCronJobRun } from '#machines/control-plane/kube-controller-manager/controllers/cronjob/runs'
import type { CronJobSyncContext } from '#machines/control-plane/kube-controller-manager/controllers/cronjob/sync'
import type { SyncRequested } from '#protocol/cache'
import type { CronJob } from '#protocol/objects'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import type { TracedActivity } from '../trace/trace.ts'

type Skip = Required<Pick<TracedActivity, 'label' | 'detail' | 'scheduledAtMs'>>

const CRON_JOBS = 'cronjobs.batch'

/** Finds the last run up to a time that has not started, whether or not its deadline has passed. */
function findUnstartedRun(cronJob: CronJob, untilMs: number): number | undefined {
  const { startingDeadlineSeconds: _, ...spec } = cronJob.spec
  return findDueCronJobRun({ ...cronJob, spec }, untilMs).time
}

/** Finds the runs that will never start, as after a suspension or an outage. Upstream records no Event for them. */
function findMissedRuns(cronJob: CronJob, dueMs: number | undefined, nowMs: number): Skip | undefined {
  const scheduledAtMs = findUnstartedRun(cronJob, dueMs === undefined ? nowMs : dueMs - 1)
  if (scheduledAtMs === undefined) return undefined
  if (dueMs !== undefined)
    return { label: 'skip the missed runs', detail: 'only the latest run that is due can start', scheduledAtMs }
  const detail = `startingDeadlineSeconds (${cronJob.spec.startingDeadlineSeconds}) has passed`
  return { label: 'skip the missed runs', detail, scheduledAtMs }
}

/** Such a run is still due. It starts when the active Job ends, unless its deadline or the next run comes first. */
function findForbiddenRun({ status }: CronJob, dueMs: number | undefined): Skip | undefined {
  if (dueMs === undefined) return undefined
  const detail = `Job ${status?.active?.[0]?.name} is still active, and concurrencyPolicy is Forbid`
  return { label: 'do not start the run yet', detail, scheduledAtMs: dueMs }
}

/** A sync without requests ends in the step in which it begins, and clears its context. */
function readCronJob({ event }: TraceRecord, { key, cronJob }: CronJobSyncContext): CronJob | undefined {
  if (event.type !== 'sync.requested') return cronJob
  return (event as SyncRequested).view[CRON_JOBS]?.objects.get(key) as CronJob | undefined
}

/** @param isForbidden Whether the step records the Event `JobAlreadyActive`. */
export function listSkippedRuns(
  record: TraceRecord,
  { before, metadata }: ActorStepSnapshots,
  isForbidden: boolean,
): Omit<TracedActivity, 'step'>[] {
  const beginsSync = record.event.type === 'sync.requested'
  if (!(beginsSync || isForbidden) || before === undefined || metadata === undefined) return []
  const context = before.context as CronJobSyncContext
  const cronJob = readCronJob(record, context)
  if (cronJob === undefined || cronJob.spec.suspend || cronJob.metadata.deletionTimestamp !== undefined) return []
  const dueMs = findDueCronJobRun(cronJob, metadata.at).time
  const skips = [findMissedRuns(cronJob, dueMs, metadata.at), isForbidden && findForbiddenRun(cronJob, dueMs)]
  return skips.flatMap((skip) => (skip ? { type: 'skip', key: `${CRON_JOBS}/${context.key}`, ...skip } : []))
}
