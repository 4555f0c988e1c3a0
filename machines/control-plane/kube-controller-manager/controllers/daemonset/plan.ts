/** Plans the pod changes of a DaemonSet sync. A rollout advances only when no pods are missing or surplus. */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import type { RecordEventMessage } from '#protocol/cache'
import { computeDaemonPodDiff } from './pod-diff.ts'
import { groupDaemonPodsByNode } from './pods-by-node.ts'
import { planRollingUpdateStep } from './rollout.ts'
import { isRollingUpdate } from './rollout-limits.ts'
import { type DaemonSetSyncContext, getCachedNodes, getCurrentRevisionHash, requireDaemonSet } from './sync.ts'
import { planTerminatedPodRemoval } from './terminated-pods.ts'

/** The maximum number of pod creations, and of deletions, in one DaemonSet sync (`BurstReplicas`). */
export const BURST_REPLICAS = 250

type Plan = Pick<
  DaemonSetSyncContext,
  'missing' | 'surplus' | 'failure' | 'backOffs' | 'requeueAfterMs' | 'observed'
> & {
  readonly events: readonly RecordEventMessage[]
}

export function planDaemonPodChanges(context: DaemonSetSyncContext, clock: HostClock): Plan {
  const { at } = clock
  const [set, nodes, pods, hash] = [
    requireDaemonSet(context),
    getCachedNodes(context),
    groupDaemonPodsByNode(context.pods),
    getCurrentRevisionHash(context),
  ]
  const { missing, surplus, terminated } = computeDaemonPodDiff(set, nodes, pods, hash, at)
  const { surplus: terminatedToDelete, ...rest } = planTerminatedPodRemoval(
    set,
    terminated,
    context.backOffs,
    getMonotonicTime(clock),
  )
  const common = { ...rest, observed: set.metadata.generation, failure: undefined }
  const isComplete = missing.length + surplus.length + terminatedToDelete.length === 0
  if (!isComplete || !isRollingUpdate(set))
    return { ...common, ...limitToBurst(missing, [...terminatedToDelete, ...surplus]) }
  const step = planRollingUpdateStep(set, nodes, pods, hash, at)
  return {
    ...common,
    ...limitToBurst(step.missing, step.surplus),
    failure: step.deletedNode === undefined ? undefined : nodeNotFoundFailure(step.deletedNode),
  }
}

const limitToBurst = (missing: Plan['missing'], surplus: Plan['surplus']): Pick<Plan, 'missing' | 'surplus'> => ({
  missing: missing.slice(0, BURST_REPLICAS),
  surplus: surplus.slice(0, BURST_REPLICAS),
})

const nodeNotFoundFailure = (node: string) => ({
  message: `couldn't get node for nodeName "${node}": node "${node}" not found`,
})
