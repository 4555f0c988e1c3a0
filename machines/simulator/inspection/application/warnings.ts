/** Finds what the ready count of a workload does not show. */
import { summarizePod } from '#api/printers/pod-row'
import { groupBy } from '#base/collections/group-by'
import type { ApiObject, Pod } from '#protocol/objects'
import { getStateNames, ROLLOUT_STATES } from '../lifecycle/states.ts'
import type { WorkloadWarning } from './types.ts'

/** Whether the STATUS of a pod or a node, or the state of a process, is a failure. */
export const isFailureStatus = (status: string): boolean =>
  /down|unhealthy|NotReady|Err|BackOff|Failed|Killed|Evicted|Unknown/.test(status)

export function listWorkloadWarnings(workload: ApiObject, pods: readonly Pod[]): WorkloadWarning[] {
  const podWarnings = pods.flatMap((pod) => findPodWarning(pod) ?? [])
  const counted = groupBy(podWarnings, ({ text }) => text).map((group) => {
    const [{ text, health }] = group
    const noun = group.length === 1 ? 'pod' : 'pods'
    return { text: `${group.length} ${noun} ${text}`, health }
  })
  const names = getStateNames(workload)
  const rollout = ROLLOUT_STATES.find((state) => names.includes(state))
  if (rollout === undefined) return counted
  return [{ text: rollout, health: rollout === 'ProgressDeadlineExceeded' ? 'failed' : 'unready' }, ...counted]
}

function findPodWarning(pod: Pod): WorkloadWarning | undefined {
  const [state] = getStateNames(pod)
  if (state === 'Unschedulable') return { text: state, health: 'unready' }
  // A pod that has failed for good stays in the API long after its workload has replaced it.
  if (state === 'Failed') return undefined
  const { reason } = summarizePod(pod)
  return isFailureStatus(reason) ? { text: reason, health: 'failed' } : undefined
}
