/**
 * Finds why the cluster autoscaler has acted. Each scan looks at the whole cluster, so the change that woke the
 * autoscaler need not have anything to do with what it then decides.
 */
import { deepEqual } from '#base/collections/equality'
import { DELETION_CANDIDATE_TAINT, type NodeFinding, TO_BE_DELETED_TAINT } from '#protocol/cluster-autoscaler'
import type { Pod } from '#protocol/objects'
import { parseRevision } from '../trace/objects.ts'
import type { ClusterTrace } from '../trace/trace.ts'
import type { Change } from './types.ts'

type Decision = Omit<Change, 'id' | 'cause'>

/** Finds the cause among the earlier changes. Returns undefined if it is unknown. */
export function findAutoscalerCause(
  trace: ClusterTrace,
  earlier: readonly Change[],
  decision: Decision,
): Change | undefined {
  const { key, cloudCall, taints, step, decisionStep } = decision
  const { machine, address = '' } = trace.actors[trace.steps[decisionStep]?.actor ?? -1] ?? {}
  if (machine === 'node-removal') {
    // The address of a removal ends with the name of its node.
    const nodeKey = `nodes//${address.split('/').at(-1)}`
    const previousTaint = taints?.added.includes(TO_BE_DELETED_TAINT) ? DELETION_CANDIDATE_TAINT : TO_BE_DELETED_TAINT
    return earlier.findLast((each) => each.key === nodeKey && each.taints?.added.includes(previousTaint))
  }
  if (cloudCall?.name === 'IncreaseSize')
    return earlier.findLast((each) => each.key === cloudCall.podKey && each.condition?.type === 'PodScheduled')
  if (cloudCall !== undefined)
    return earlier.findLast(({ failedInstance = '' }) => cloudCall.instances.includes(failedInstance))
  if (taints?.added.includes(DELETION_CANDIDATE_TAINT))
    return findRelease(trace, earlier, key.slice('nodes//'.length), step)
  return undefined
}

function findNodeOfPod({ objects }: ClusterTrace, { key, step }: Decision): string | undefined {
  const revision = objects.get(key)?.findLast((each) => each.step <= step && each.json !== undefined)
  return revision && (parseRevision(revision) as Pod).spec.nodeName
}

const isPodEnd = ({ key, kind, topic, phase }: Change): boolean =>
  key.startsWith('pods/') &&
  kind === 'write' &&
  (topic === 'delete' || topic === 'removal' || phase === 'Succeeded' || phase === 'Failed')

/** Finds the end of a pod that took away the last reason to keep a node. Anything else that may do so is not traced. */
function findRelease(trace: ClusterTrace, changes: readonly Change[], node: string, step: number): Change | undefined {
  const scans = trace.topologies
    .filter((topology) => topology.step <= step)
    .map((topology) => ({ step: topology.step, finding: topology.autoscaler?.findings.nodes[node] }))
  const last = scans.findLastIndex(
    ({ finding }) => finding?.kind !== 'recently-unremovable' && finding?.kind !== 'unneeded',
  )
  const obstacle = scans[last]?.finding
  if (obstacle === undefined) return undefined
  const first = scans.findLastIndex(({ finding }, i) => i < last && !deepEqual(finding, obstacle)) + 1
  const fromStep = scans[first]?.step ?? 0
  const toStep = scans[last + 1]?.step ?? step
  return changes.findLast(
    (change) =>
      change.step > fromStep &&
      change.step <= toStep &&
      isPodEnd(change) &&
      removesObstacle(trace, change, node, obstacle),
  )
}

function removesObstacle(trace: ClusterTrace, podEnd: Change, node: string, obstacle: NodeFinding): boolean {
  switch (obstacle.kind) {
    case 'utilized':
      return findNodeOfPod(trace, podEnd) === node
    case 'blocked-by-pod':
      return podEnd.key === `pods/${obstacle.pod}`
    case 'no-place-for-pod':
      return findNodeOfPod(trace, podEnd) !== undefined
    default:
      return false
  }
}
