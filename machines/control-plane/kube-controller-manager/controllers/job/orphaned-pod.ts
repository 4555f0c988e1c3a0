/**
 * Removes the tracking finalizer from pods whose Job is deleted or finished (`syncOrphanPod`). Upstream uses a second
 * work queue; the simulator uses a separate controller.
 */

import type { ControllerDefinition } from '#client/controller/definition'
import { getControllerOf, resolveControllerRef } from '#client/controller/owner-references'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { buildPatchRequest, toObjectRequestTarget } from '#client/requests'
import type { CacheDelta, InformerCaches } from '#protocol/cache'
import { type Job, objectKey, type Pod } from '#protocol/objects'
import { getJobPods } from './claiming.ts'
import { jobController } from './controller.ts'
import { isJobFinished } from './outcome.ts'
import { hasJobTrackingFinalizer, REMOVE_TRACKING_FINALIZER_PATCH } from './pods.ts'

export const orphanedJobPodController: ControllerDefinition = {
  ...jobController,
  name: 'orphaned-job-pod',
  component: 'job-controller',
  serviceAccount: 'job-controller',
  resource: 'pods',
  object: 'orphaned-job-pod',
  mapToKeys: (resource, delta, view) =>
    resource === 'pods' ? getKeysForPod(delta as CacheDelta<Pod>) : getKeysForJob(delta as CacheDelta<Job>, view),
}

export const orphanedJobPodMachine = createReconcilerMachine({
  id: 'orphaned-job-pod',
  description: 'Removes the tracking finalizer from one pod whose Job is deleted or finished.',
  flow: {
    title: 'One sync of the controller for orphaned Job pods',
    trigger: 'a Job or its pod changes',
    compare: 'Check the pod: does a Job still track it?',
    difference: 'no Job tracks it',
    act: 'Remove its finalizer: so that it can be deleted',
  },
  decide: (view, key, { user }) => {
    const pod = view.pods?.objects.get(key)
    if (pod === undefined || !hasJobTrackingFinalizer(pod) || !isOrphaned(pod, view)) return { stopsActor: true }
    return {
      writes: [
        {
          request: buildPatchRequest(
            user,
            toObjectRequestTarget('pods', pod),
            'strategic',
            REMOVE_TRACKING_FINALIZER_PATCH,
          ),
          ignoreReasons: ['NotFound'],
        },
      ],
      stopsActor: true,
    }
  },
})

/** Returns the key of a tracked pod that has no controller or is being deleted. */
const getKeysForPod = ({ key, current }: CacheDelta<Pod>): readonly string[] =>
  current !== undefined &&
  hasJobTrackingFinalizer(current) &&
  (getControllerOf(current) === undefined || current.metadata.deletionTimestamp !== undefined)
    ? [key]
    : []

/** Returns the keys of the tracked pods of a deleted or finished Job. */
function getKeysForJob({ previous, current }: CacheDelta<Job>, view: InformerCaches): readonly string[] {
  const job = current ?? previous
  if (job === undefined || (current !== undefined && !isJobFinished(current))) return []
  return getJobPods(job, view).values().filter(hasJobTrackingFinalizer).map(objectKey)
}

/** Returns whether the pod has no controller, or its Job is deleted, recreated or finished. */
function isOrphaned(pod: Pod, view: InformerCaches): boolean {
  const owner = getControllerOf(pod)
  if (owner === undefined) return true
  if (owner.kind !== 'Job' || owner.apiVersion !== 'batch/v1') return false
  const job = resolveControllerRef(pod, view['jobs.batch'])
  return job === undefined || isJobFinished(job)
}
