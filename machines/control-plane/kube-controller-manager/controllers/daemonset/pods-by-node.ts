/** Groups a DaemonSet's pods by target node (`getNodesToDaemonPods` in daemon_controller.go). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { isPodTerminal } from '#client/controller/pod-utils'
import { type core, isTerminating, type Pod } from '#protocol/objects'

/** Pods by node name. Each list has scheduled pods first, oldest first. */
export type PodsByNode = ReadonlyMap<string, readonly Pod[]>

/** Memoized, because a sync groups the same pods several times. */
export const groupDaemonPodsByNode = memoizeByIdentity((pods: SortedMap<Pod>): PodsByNode => {
  const nodes = new Map<string, Pod[]>()
  pods.forEach((pod) => {
    const node = isTerminating(pod) && isPodTerminal(pod) ? undefined : getTargetNodeName(pod)
    if (node === undefined) return
    nodes.getOrInsert(node, []).push(pod)
  })
  for (const nodePods of nodes.values()) if (nodePods.length > 1) nodePods.sort(compareByScheduledThenAge)
  return nodes
})

export const isPodScheduled = ({ spec }: Pod): boolean => (spec.nodeName ?? '') !== ''

/** Returns the pod's node or, before scheduling, the only node that its affinity allows (`GetTargetNodeName`). */
export const getTargetNodeName = (pod: Pod): string | undefined =>
  isPodScheduled(pod) ? pod.spec.nodeName : getAffinityNodeName(pod.spec)

function getAffinityNodeName({ affinity }: core.PodSpec): string | undefined {
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const names = terms
    .flatMap(({ matchFields = [] }) => matchFields)
    .find(({ key, operator }) => key === 'metadata.name' && operator === 'In')?.values
  return names?.length === 1 ? names[0] : undefined
}

/** Sorts like upstream's `podByCreationTimestampAndPhase`. */
function compareByScheduledThenAge(a: Pod, b: Pod): number {
  if (isPodScheduled(a) !== isPodScheduled(b)) return isPodScheduled(a) ? -1 : 1
  return toSortKey(a) < toSortKey(b) ? -1 : 1
}
const toSortKey = ({ metadata: { creationTimestamp = '', name } }: Pod): string => `${creationTimestamp} ${name}`
