/**
 * Words the findings of the cluster autoscaler. They come from its state, because its Events are often out of date:
 * an object gets one Event of a reason in five minutes, and a node that a pod keeps gets none.
 */

import { groupBy } from '#actor-model/base/collections'
import { formatSimulatedTime } from '#actor-model/options/duration'
import type { BlockingPodReason, NodeFinding, NodeUtilization, PoolOutcome } from '#protocol/cluster-autoscaler'
import { type ApiObject, objectKey, type Pod } from '#protocol/objects'
import type { AutoscalerState } from '../queries/autoscaler-state.ts'
import { isUnschedulable } from '../queries/pod-state.ts'
import { formatName } from './blocker.ts'

export const CLUSTER_AUTOSCALER = 'cluster-autoscaler'

/** An explanation has few lines, so any further reasons share the last of these. */
const MAX_POOL_LINES = 3
const MAX_NODE_LINES = 5
const ANNOTATION_PREFIX = 'cluster-autoscaler.kubernetes.io/'

const BLOCKING_POD_REASONS: Readonly<Record<BlockingPodReason, string>> = {
  ControllerNotFound: 'has a controller that no longer exists',
  NotReplicated: 'has no controller that would replace it',
  UnmovableKubeSystemPod: 'is in kube-system, and has no PodDisruptionBudget',
  NotSafeToEvictAnnotation: `has the annotation ${ANNOTATION_PREFIX}safe-to-evict: "false"`,
  LocalStorageRequested: `has an emptyDir or hostPath volume that its annotation ${ANNOTATION_PREFIX}safe-to-evict-local-volumes does not list`,
  NotEnoughPdb: 'has a PodDisruptionBudget that allows too few disruptions',
}

/** Says why the autoscaler does nothing at all. Returns undefined while it works. */
function describeInactivity({ status, findings: { halt } }: AutoscalerState): string | undefined {
  if (status === 'stopped') return `${CLUSTER_AUTOSCALER} is not running`
  if (status === 'paused') return `${CLUSTER_AUTOSCALER} is paused`
  if (halt === undefined) return undefined
  return `${CLUSTER_AUTOSCALER} has halted, because ${halt.unreadyNodes} of ${halt.totalNodes} nodes are not Ready`
}

const formatTime = ({ epochMs }: AutoscalerState, sinceEpochMs: number): string =>
  formatSimulatedTime(sinceEpochMs - epochMs)

/** Says why the autoscaler has not given an unschedulable pod a node. Returns nothing in a cluster without one. */
export function describeScaleUp(autoscaler: AutoscalerState | undefined, pod: Pod): string[] {
  if (autoscaler === undefined) return []
  const name = formatName(pod)
  const inactivity = describeInactivity(autoscaler)
  if (inactivity !== undefined) return [`${inactivity}, so it adds no node for ${name}`]
  const finding = autoscaler.findings.pods[objectKey(pod)]
  switch (finding?.kind) {
    case undefined:
      return [`${CLUSTER_AUTOSCALER} has not examined ${name} yet`]
    case 'expendable':
      return [`${CLUSTER_AUTOSCALER} adds no node for ${name}, because its priority ${finding.priority} is below -10`]
    case 'belongs-to-daemonset':
      return [`${CLUSTER_AUTOSCALER} adds no node for ${name}, because it belongs to a DaemonSet`]
    case 'fits-existing-node':
      return [`${CLUSTER_AUTOSCALER} adds no node for ${name}, because it expects the pod to fit on ${finding.node}`]
    case 'needs-node':
      return describePools(autoscaler, finding.pools, name)
  }
}

const describeStartup = (autoscaler: AutoscalerState, untilMs: number): string =>
  `that Node is treated as still starting until it is 15 minutes old, at ${formatTime(autoscaler, untilMs)}`

/** Pools with the same reason share a line. */
function describePools(
  autoscaler: AutoscalerState,
  pools: Readonly<Record<string, PoolOutcome>>,
  pod: string,
): string[] {
  const groups = groupBy(Object.entries(pools), ([, outcome]) => describePoolOutcome(autoscaler, outcome, '', pod))
  const lines = groups.map((group) => {
    const [[, outcome]] = group
    const noun = group.length === 1 ? 'pool' : 'pools'
    return describePoolOutcome(autoscaler, outcome, `${noun} ${group.map(([name]) => name).join(', ')}`, pod)
  })
  const remaining = lines.splice(MAX_POOL_LINES - 1)
  if (remaining.length > 0) lines.push(remaining.join('; it '))
  return lines.map((line) => `${CLUSTER_AUTOSCALER} ${line}`)
}

function describePoolOutcome(autoscaler: AutoscalerState, outcome: PoolOutcome, pools: string, pod: string): string {
  switch (outcome.kind) {
    case 'at-maximum':
      return `cannot grow ${pools} beyond the maxSize of ${outcome.maxSize}`
    case 'in-backoff':
      return `does not try ${pools} again until ${formatTime(autoscaler, outcome.untilMs)}, because its request for a node failed: ${outcome.error}`
    case 'would-not-fit': {
      const refusal = `does not grow ${pools}, because ${pod} would not fit on a new node: ${outcome.reason}`
      return outcome.fitsWithoutDaemonSets ? `${refusal}. It would fit without the pods of DaemonSets` : refusal
    }
    case 'node-counts-as-starting':
      return `orders no node for ${pod}, because it expects room in ${pools}: Node ${outcome.node} ${outcome.problem}, but ${describeStartup(autoscaler, outcome.untilMs)}`
    case 'node-is-coming':
      return `waits for a node of ${pools}, which was ordered at ${formatTime(autoscaler, outcome.sinceMs)} and is not Ready yet`
    case 'not-chosen':
      return `could grow ${pools}, but chose another pool in its last scan`
  }
}

/** Whether an unschedulable pod may still get a node, with no further change to the cluster. */
export function awaitsNewNode(autoscaler: AutoscalerState | undefined, pod: Pod): boolean {
  if (autoscaler === undefined || describeInactivity(autoscaler) !== undefined) return false
  const finding = autoscaler.findings.pods[objectKey(pod)]
  if (finding === undefined) return true
  if (finding.kind !== 'needs-node') return finding.kind === 'fits-existing-node'
  return Object.values(finding.pools).some(({ kind }) => kind !== 'at-maximum' && kind !== 'would-not-fit')
}

/** Says what keeps a node, or when it goes. Returns undefined unless the node's pool is autoscaled. */
export function describeScaleDown(autoscaler: AutoscalerState | undefined, node: ApiObject): string | undefined {
  const { name = '' } = node.metadata
  if (autoscaler === undefined || !autoscaler.nodes.includes(name)) return undefined
  const subject = formatName(node)
  const inactivity = describeInactivity(autoscaler)
  if (inactivity !== undefined) return `${inactivity}, so it does not remove ${subject}`
  const finding = autoscaler.findings.nodes[name]
  if (finding === undefined) return `${CLUSTER_AUTOSCALER} has not examined ${subject} yet`
  return `${CLUSTER_AUTOSCALER} ${describeNodeFinding(autoscaler, finding, subject)}`
}

/** Returns undefined unless the autoscaler's last attempt to remove the node has failed. */
export function describeFailedRemoval(autoscaler: AutoscalerState | undefined, node: ApiObject): string | undefined {
  const failure = autoscaler?.findings.failedRemovals?.[node.metadata.name ?? '']
  if (autoscaler === undefined || failure === undefined) return undefined
  const time = formatTime(autoscaler, failure.atMs)
  return `${CLUSTER_AUTOSCALER} could not remove ${formatName(node)} at ${time}: ${failure.error}`
}

/** Describes the nodes that a failed condition has read, and the first pod that waits for a further node. */
export function describeNodeScaling(
  autoscaler: AutoscalerState | undefined,
  nodes: readonly ApiObject[],
  pods: readonly Pod[],
): string[] {
  const lines = nodes
    .flatMap((node) => [describeFailedRemoval(autoscaler, node), describeScaleDown(autoscaler, node)])
    .filter((line) => line !== undefined)
  const omitted = lines.splice(MAX_NODE_LINES)
  if (omitted.length > 0) lines.push(`… and ${omitted.length} more`)
  const waiting = pods.find((pod) => !pod.spec.nodeName && isUnschedulable(pod))
  return waiting === undefined ? lines : [...lines, ...describeScaleUp(autoscaler, waiting)]
}

function describeNodeFinding(autoscaler: AutoscalerState, finding: NodeFinding, node: string): string {
  const keeps = `keeps ${node}, because`
  switch (finding.kind) {
    case 'at-minimum':
      return `${keeps} its pool must not shrink below the minSize of ${finding.minSize}`
    case 'scale-down-disabled':
      return `${keeps} it has the annotation ${ANNOTATION_PREFIX}scale-down-disabled: "true"`
    case 'starting':
      if (finding.untilMs === undefined) return `${keeps} it is new, and may still become Ready`
      return `${keeps} ${describeStartup(autoscaler, finding.untilMs)}`
    case 'utilized':
      return `${keeps} its pods request ${formatUtilization(finding.utilization)}, which is above the threshold of ${formatShare(finding.threshold)}`
    case 'blocked-by-pod':
      return `${keeps} Pod ${finding.pod} ${BLOCKING_POD_REASONS[finding.reason]}`
    case 'no-place-for-pod':
      return `${keeps} Pod ${finding.pod} fits on no other node`
    case 'recently-unremovable':
      return `${keeps} a pod prevented its removal at the last check; the next check is at ${formatTime(autoscaler, finding.recheckAtMs)}`
    case 'unneeded':
      return `has found ${node} unneeded since ${formatTime(autoscaler, finding.sinceMs)}, and may remove it from ${formatTime(autoscaler, finding.removableAtMs)} on; its pods request ${formatUtilization(finding.utilization)}`
    case 'being-removed':
      return `is removing ${node}, whose pods requested ${formatUtilization(finding.utilization)}`
  }
}

/** A share just above the threshold must not look equal to it. */
const formatShare = (share: number): string => `${Number((100 * share).toFixed(1))}%`

/** For example `12.5% of its CPU`. */
export function formatUtilization({ resource, share }: NodeUtilization): string {
  if (share === 0) return '0% of its CPU and memory'
  return `${formatShare(share)} of its ${resource === 'cpu' ? 'CPU' : resource}`
}
