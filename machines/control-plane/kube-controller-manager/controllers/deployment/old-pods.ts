/** Detects running pods of old ReplicaSets, which the Recreate strategy must wait for (recreate.go). */
import { matchesLabelSelector } from '#api/selectors/selector'
import { isPodTerminal } from '#client/controller/pod-utils'
import type { InformerCache } from '#protocol/cache'
import type { Deployment, Pod, ReplicaSet } from '#protocol/objects'
import { sumActualReplicas } from './replica-sets.ts'

/**
 * Returns whether an old ReplicaSet still has running pods (`oldPodsRunning`). Terminating pods count; Succeeded and
 * Failed pods do not.
 */
export function areOldPodsRunning(
  deployment: Deployment,
  oldReplicaSets: readonly ReplicaSet[],
  pods: InformerCache | undefined,
): boolean {
  if (sumActualReplicas(oldReplicaSets) > 0) return true
  return oldReplicaSets.some((set) => getReplicaSetPods(deployment, set, pods).some((pod) => !isPodTerminal(pod)))
}

/** The pods of one ReplicaSet that the Deployment's selector matches (getPodMapForDeployment). */
export const getReplicaSetPods = (
  { spec }: Deployment,
  { metadata }: ReplicaSet,
  pods: InformerCache | undefined,
): readonly Pod[] =>
  ((pods?.indexes.owner?.get(metadata.uid ?? '')?.values() ?? []) as Pod[]).filter((pod) =>
    matchesLabelSelector(spec.selector, pod.metadata.labels ?? {}),
  )
