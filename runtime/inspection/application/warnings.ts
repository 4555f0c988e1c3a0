/** Finds what the ready count of a workload does not show. */

import { groupBy } from '#actor-model/base/collections'
import type { ApiObject, Pod } from '#protocol/objects'
import { describePodState } from '#runtime/cluster-state/queries/pod-state'
import { getStateNames, ROLLOUT_STATES } from '../lifecycle/states.ts'
import type { WorkloadWarning } from './types.ts'

export function listWorkloadWarnings(workload: ApiObject, pods: readonly Pod[]): WorkloadWarning[] {
  // The box of a bare pod already has its state.
  if (workload.kind === 'Pod') return []
  const counted = countPodWarnings(pods.flatMap((pod) => findPodWarning(pod) ?? []))
  const rollout = findRolloutWarning(workload)
  return rollout === undefined ? counted : [rollout, ...counted]
}

export function countPodWarnings(podWarnings: readonly WorkloadWarning[]): WorkloadWarning[] {
  return groupBy(podWarnings, ({ text }) => text).map((group) => {
    const [{ text, health }] = group
    const noun = group.length === 1 ? 'pod' : 'pods'
    return { text: `${group.length} ${noun} ${text}`, health }
  })
}

export function findRolloutWarning(workload: ApiObject): WorkloadWarning | undefined {
  const names = getStateNames(workload)
  const rollout = ROLLOUT_STATES.find((state) => names.includes(state))
  if (rollout === undefined) return undefined
  return { text: rollout, health: rollout === 'ProgressDeadlineExceeded' ? 'failed' : 'unready' }
}

export function findPodWarning(pod: Pod): WorkloadWarning | undefined {
  const { status, label, severity } = describePodState(pod)
  // The ready count already shows a pod that only lacks readiness.
  return severity === 'failed' && status !== 'Running' ? { text: label, health: 'failed' } : undefined
}
