/**
 * Deletes finished Jobs after `ttlSecondsAfterFinished` (pkg/controller/ttlafterfinished). To guard against a stale
 * cache, upstream rereads the Job; this model uses a resourceVersion precondition.
 */

import { parseTime } from '#base/time/time'
import type { ControllerDefinition } from '#client/controller/definition'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { type ControllerRegistration, defineQueueController } from '#client/controller/registration'
import { buildDeleteRequest, toObjectRequestTarget } from '#client/requests'
import type { Job } from '#protocol/objects'

export const finishedJobMachine = createReconcilerMachine({
  id: 'finished-job',
  description: 'Deletes one finished Job after its ttlSecondsAfterFinished.',
  flow: {
    title: 'One sync of the TTL-after-finished controller',
    trigger: 'a Job finishes, or its timer ends',
    compare: 'Check the Job: has ttlSecondsAfterFinished passed?',
    difference: 'it has expired',
    act: 'Delete the Job: with its pods',
  },
  decide: (view, key, { user }, at) => {
    const job = view['jobs.batch']?.objects.get(key)
    const expiresAt = job && getJobExpiryTime(job)
    if (job === undefined || expiresAt === undefined) return { stopsActor: true }
    if (expiresAt > at) return { requeueAfterMs: expiresAt - at }
    const { uid = '', resourceVersion = '' } = job.metadata
    const options = { propagationPolicy: 'Foreground', preconditions: { uid, resourceVersion } } as const
    return {
      writes: [
        {
          request: buildDeleteRequest(user, toObjectRequestTarget('jobs.batch', job), options),
          ignoreReasons: ['NotFound'],
        },
      ],
      stopsActor: true,
    }
  },
})

/**
 * Returns the expiry time in ms since the epoch, or `undefined` if the Job is unfinished, terminating or has no TTL
 * (`needsCleanup`, `getFinishAndExpireTime`).
 */
function getJobExpiryTime({ metadata, spec, status }: Job): number | undefined {
  const { ttlSecondsAfterFinished } = spec
  if (ttlSecondsAfterFinished === undefined || metadata.deletionTimestamp !== undefined) return undefined
  const finishedCondition = status?.conditions?.find(
    ({ type, status: conditionStatus }) => (type === 'Complete' || type === 'Failed') && conditionStatus === 'True',
  )
  const finishedAt = finishedCondition?.lastTransitionTime
  return finishedAt ? parseTime(finishedAt) + ttlSecondsAfterFinished * 1_000 : undefined
}

export const ttlAfterFinishedController: ControllerDefinition = {
  name: 'ttl-after-finished',
  resource: 'jobs.batch',
  object: 'finished-job',
  requeueReason: "the Job's ttlSecondsAfterFinished",
  workers: 5,
  caches: [{ resource: 'jobs.batch' }],
  mapToKeys: (_, { key, current }) =>
    current !== undefined && getJobExpiryTime(current as Job) !== undefined ? [key] : [],
}
export const ttlAfterFinishedRegistration: ControllerRegistration = defineQueueController(
  ttlAfterFinishedController,
  finishedJobMachine,
)
