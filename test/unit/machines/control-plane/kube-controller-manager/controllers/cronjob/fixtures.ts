/** Fixtures: a CronJob that runs every minute, and its Jobs. Syncs run at midnight, one day after the epoch. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import type { InformerCaches } from '#protocol/cache'
import type { ApiObject, batch, CronJob, Job } from '#protocol/objects'

export const MIDNIGHT = '1970-01-02T00:00:00Z'
export const MINUTE_BEFORE_MIDNIGHT = '1970-01-01T23:59:00Z'

export const makeCronJob = (
  spec: Partial<batch.CronJobSpec> = {},
  status: object = {},
  metadata: object = {},
): CronJob =>
  ({
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: {
      name: 'tick',
      namespace: 'default',
      uid: 'cron',
      creationTimestamp: MINUTE_BEFORE_MIDNIGHT,
      ...metadata,
    },
    spec: {
      schedule: '* * * * *',
      concurrencyPolicy: 'Allow',
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 1,
      jobTemplate: { metadata: { labels: { app: 'tick' } }, spec: { template: { spec: { containers: [] } } } },
      ...spec,
    },
    status,
  }) as unknown as CronJob

/**
 * Builds a Job owned by the CronJob.
 *
 * @param conditionType The terminal condition; omit it for a running Job.
 * @param at The start and completion time.
 */
export const makeJob = (
  name: string,
  conditionType?: 'Complete' | 'Failed',
  at = MINUTE_BEFORE_MIDNIGHT,
  owner = 'cron',
): Job =>
  ({
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      ...{ name, namespace: 'default', uid: `uid-${name}` },
      ownerReferences: [{ apiVersion: 'batch/v1', kind: 'CronJob', name: 'tick', uid: owner, controller: true }],
    },
    spec: {},
    status: {
      startTime: at,
      ...(conditionType === undefined ? {} : { conditions: [{ type: conditionType, status: 'True' }] }),
      ...(conditionType === 'Complete' ? { completionTime: at } : {}),
    },
  }) as unknown as Job
export const makeActiveStatus = (...names: readonly string[]) => ({
  active: names.map((name) => ({ kind: 'Job', namespace: 'default', name, uid: `uid-${name}` })),
})

const makeCache = (resource: string, objects: readonly ApiObject[]) =>
  replaceCacheContents(createInformerCache(resource, ['owner']), {
    view: '',
    resourceVersion: '10',
    objects: SortedMap.of(
      objects.map((object) => [`${object.metadata.namespace}/${object.metadata.name}`, object] as const),
    ),
  }).cache

export const makeCaches = (cronJobs: readonly CronJob[], jobs: readonly Job[] = []): InformerCaches =>
  ({
    'cronjobs.batch': makeCache('cronjobs.batch', cronJobs),
    'jobs.batch': makeCache('jobs.batch', jobs),
  }) as unknown as InformerCaches
