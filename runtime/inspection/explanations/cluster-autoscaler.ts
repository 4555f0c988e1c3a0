/**
 * The part of `cluster.why` that concerns the cluster autoscaler: why a pending pod has no new node yet, and why an
 * autoscaled Node exists. The findings are the autoscaler's own conclusions about each pod. An order is its
 * `IncreaseSize` call to the cloud, which asks for more nodes in a pool.
 */

import { getNodePoolAddress } from '#machines/cloud/provider/node-pool/messages'
import { DELETION_CANDIDATE_TAINT, TO_BE_DELETED_TAINT } from '#protocol/cluster-autoscaler'
import { type Node, objectKey, type Pod } from '#protocol/objects'
import {
  CLUSTER_AUTOSCALER,
  describeFailedRemoval,
  describeScaleDown,
} from '#runtime/cluster-state/diagnosis/cluster-autoscaler'
import type { Change } from '../changes/types.ts'
import { findCreation } from './pods.ts'
import type { Diagnosis, History, TraceSnapshot } from './trace-snapshot.ts'

/** Finds what has become of the orders on which an unschedulable pod depends. */
export function traceScaleUp(snapshot: TraceSnapshot, pod: Pod): History {
  const finding = snapshot.readAutoscaler()?.findings.pods[objectKey(pod)]
  const outcomes = finding?.kind === 'needs-node' ? Object.entries(finding.pools) : []
  const ordered = outcomes.filter(([, { kind }]) => kind === 'node-is-coming' || kind === 'in-backoff')
  const orders = ordered.flatMap(([pool]) => traceLastOrder(snapshot, pool))
  const losses = outcomes.flatMap(([, outcome]) => {
    if (outcome.kind !== 'node-counts-as-starting') return []
    return snapshot.findNodeOutage(outcome.node)?.changes ?? []
  })
  return { changes: [...snapshot.findOutages([CLUSTER_AUTOSCALER]), ...orders, ...losses], notes: [] }
}

/** Lists a pool's last order, with whatever made it fail. */
function traceLastOrder(snapshot: TraceSnapshot, pool: string): (Change | undefined)[] {
  const order = snapshot.changes.findLast(
    ({ cloudCall }) => cloudCall?.name === 'IncreaseSize' && cloudCall.target === pool,
  )
  if (order === undefined) return []
  const address = getNodePoolAddress(pool, true)
  const fault = snapshot.changes.findLast(({ id, affected }) => id < order.id && affected?.address === address)
  return [fault?.endsFault ? undefined : fault, order, findFailureOf(snapshot, order)]
}

const findFailureOf = (snapshot: TraceSnapshot, call: Change): Change | undefined =>
  snapshot.changes.find(({ cause, isFailure }) => cause === call.id && isFailure)

/** Explains a Node without problems by why it was added, and by what keeps it. Returns undefined in a fixed pool. */
export function diagnoseAutoscaledNode(snapshot: TraceSnapshot, node: Node): Diagnosis | undefined {
  const { name } = node.metadata
  const deletion = snapshot.changes.findLast(({ cloudCall }) => cloudCall?.instances.includes(name))
  const autoscaler = snapshot.readAutoscaler()
  const note = describeScaleDown(autoscaler, node)
  const question = `Why does Node ${name} exist?`
  if (note === undefined) {
    const notes = [`cloud-controller-manager deletes Node ${name} only once it is no longer Ready`]
    return deletion && { question: `Why does Node ${name} still exist?`, changes: [deletion], notes }
  }
  const marks = [DELETION_CANDIDATE_TAINT, TO_BE_DELETED_TAINT]
    .filter((taint) => node.spec?.taints?.some(({ key }) => key === taint))
    .map((taint) => snapshot.findChange(node, ({ taints }) => taints?.added.includes(taint) === true))
  const failure = deletion && findFailureOf(snapshot, deletion)
  const changes = [findCreation(snapshot, node), ...marks, failure, ...snapshot.findOutages([CLUSTER_AUTOSCALER])]
  return { question, changes, notes: [describeFailedRemoval(autoscaler, node), note] }
}
