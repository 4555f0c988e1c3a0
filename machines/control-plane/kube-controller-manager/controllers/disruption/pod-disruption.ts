/**
 * Per-pod work of the disruption controller: resets a stale DisruptionTarget condition and warns if several budgets
 * match.
 */
import { findPdbsForPod, PDB_RESOURCE } from '#api/scheduling/disruption-budget'
import { createReconcilerMachine } from '#client/controller/reconciler'
import { buildEvent } from '#client/controller/sync'
import { getObjectsInNamespace } from '#client/namespace-objects'
import { buildUpdateRequest, toObjectRequestTarget } from '#client/requests'
import type { InformerCaches, RecordEventMessage } from '#protocol/cache'
import type { Pod } from '#protocol/objects'
import { getTimeUntilDisruptionStaleMs, resetDisruptionTargetCondition } from './stale-condition.ts'

export const podDisruptionMachine = createReconcilerMachine({
  id: 'pod-disruption',
  description:
    "Resets one pod's DisruptionTarget condition if the pod is not deleted within two minutes, and warns if several PodDisruptionBudgets select the pod.",
  flow: {
    title: 'One sync of the controller for stale disruptions',
    trigger: 'a pod is marked for eviction, or its timer ends',
    compare: 'Check the pod: has it been a DisruptionTarget for 2 minutes?',
    difference: 'yes, and the pod was never deleted',
    act: 'Reset the condition: DisruptionTarget becomes False',
  },
  decide: (view, key, { user }, at) => {
    const pod = view.pods?.objects.get(key)
    if (pod === undefined) return { stopsActor: true }
    const events = warnAboutMultipleBudgets(pod, view)
    const remainingMs = getTimeUntilDisruptionStaleMs(pod, at)
    if (remainingMs === undefined) return { events, stopsActor: true }
    if (remainingMs > 0) return { events, requeueAfterMs: remainingMs }
    return {
      events,
      writes: [
        {
          request: buildUpdateRequest(
            user,
            toObjectRequestTarget('pods', pod, 'status'),
            resetDisruptionTargetCondition(pod, at),
          ),
        },
      ],
      stopsActor: true,
    }
  },
})

/** As in `getPdbForPod`, a pod change re-evaluates only the first matching budget. */
function warnAboutMultipleBudgets(pod: Pod, view: InformerCaches): readonly RecordEventMessage[] {
  const [first, second] = findPdbsForPod(getObjectsInNamespace(view[PDB_RESOURCE], pod.metadata.namespace), pod)
  if (first === undefined || second === undefined) return []
  const { namespace, name } = pod.metadata
  const message = `Pod "${namespace}"/"${name}" matches multiple PodDisruptionBudgets.  Chose "${first.metadata.name}" arbitrarily.`
  return [buildEvent(pod, 'Warning', 'MultiplePodDisruptionBudgets', message)]
}
