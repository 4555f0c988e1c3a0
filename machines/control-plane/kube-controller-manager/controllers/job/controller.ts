/**
 * Maps informer events to the Jobs to enqueue (`addPod`, `updatePod`, `deletePod` and `updateJob` in
 * job_controller.go).
 */

import type { ControllerDefinition, EndedRequeue, EnqueueRequest } from '#client/controller/definition'
import { findAdopterKeys, getOwnerKeys } from '#client/controller/owner-keys'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import type { Job, Pod } from '#protocol/objects'
import { getTimeToActiveDeadlineMs } from './outcome.ts'
import { JOB_SYNC_BATCH_PERIOD_MS } from './plan.ts'

export const jobController: ControllerDefinition = {
  name: 'job',
  resource: 'jobs.batch',
  object: 'job',
  requeueReason: describeRequeue,
  workers: 5,
  retries: { baseMs: 1_000, maxMs: 60_000 },
  caches: [{ resource: 'jobs.batch' }, { resource: 'pods', indexes: ['owner'], only: { controlledBy: 'Job' } }],
  mapToKeys: (resource, delta, view) =>
    resource === 'pods'
      ? getKeysForPod(delta as CacheDelta<Pod>, view).map(enqueueBatched)
      : [enqueueChangedJob(delta as CacheDelta<Job>)],
}
/** Delays the sync by one second to batch pod changes and Job status changes (`syncJobBatchPeriod`). */
const enqueueBatched = (key: string): EnqueueRequest => ({ key, afterMs: JOB_SYNC_BATCH_PERIOD_MS })

function describeRequeue({ object, at, delayMs }: EndedRequeue): string {
  // Rounding may fire the timer a microsecond early.
  if (object !== undefined && getTimeToActiveDeadlineMs(object as Job, at + 1) === 0)
    return "the Job's activeDeadlineSeconds"
  return delayMs === JOB_SYNC_BATCH_PERIOD_MS ? "the Job controller's batching of changes" : "the Job's back-off"
}

/** Enqueues a Job immediately when it is created or deleted or its spec changes. */
const enqueueChangedJob = ({ key, previous, current }: CacheDelta<Job>): EnqueueRequest =>
  previous !== undefined && current !== undefined && previous.metadata.generation === current.metadata.generation
    ? enqueueBatched(key)
    : key

function getKeysForPod(delta: CacheDelta<Pod>, view: InformerCaches): readonly string[] {
  const jobs = view['jobs.batch']
  return [...getOwnerKeys(delta, jobs), ...findAdopterKeys(delta, jobs, ({ spec }) => spec.selector)]
}
