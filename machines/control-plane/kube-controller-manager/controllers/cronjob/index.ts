/** The CronJob controller creates Jobs on a schedule (pkg/controller/cronjob). */

import type { ControllerDefinition } from '#client/controller/definition'
import { getOwnerKeys } from '#client/controller/owner-keys'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { cronJobMachine } from './cron-job.ts'

export const cronJobController: ControllerDefinition = {
  name: 'cronjob',
  resource: 'cronjobs.batch',
  object: 'cronjob',
  requeueReason: "the CronJob's schedule",
  workers: 5,
  caches: [
    { resource: 'cronjobs.batch' },
    { resource: 'jobs.batch', indexes: ['owner'], only: { controlledBy: 'CronJob' } },
  ],
  mapToKeys: (resource, delta, view) =>
    resource === 'jobs.batch' ? getOwnerKeys(delta, view['cronjobs.batch']) : [delta.key],
}

export const cronJobRegistration: ControllerRegistration = defineQueueController(cronJobController, cronJobMachine)
