/** Imagines a new node of a pool (processors/nodeinfosprovider and simulator/node_info_utils.go). */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { deriveRandom } from '#actor-model/contract'
import { findStatusCondition } from '#api/meta/conditions'
import { newControllerRef } from '#client/controller/owner-references'
import { type PodInfo, toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { DELETION_CANDIDATE_TAINT } from '#protocol/cluster-autoscaler'
import type { DaemonSet, Node, Pod } from '#protocol/objects'
import { isNodeReady, isStartupTaint, type PoolState } from './cluster-state.ts'
import { hasToBeDeletedTaint, isDaemonSetPod, isMirrorPod } from './node-removal-rules.ts'
import type { ScanClock } from './scan-clock.ts'
import {
  addNode,
  createPredicate,
  forceAddPod,
  listPodsOnNode,
  type NodeTemplate,
  type Simulation,
} from './simulation.ts'

/** A node is copied only after it has been Ready for this long, so that its DaemonSet pods have arrived. */
const STABILIZATION_DELAY_MS = 60_000
/** No real node can have this name, which contains a space. */
const TRIAL_NODE = 'trial node'
const TRANSIENT_TAINT_PATTERN =
  /^(node\.kubernetes\.io\/(not-ready|unreachable|unschedulable|network-unavailable|(memory|disk|pid)-pressure)$|node\.cloudprovider\.kubernetes\.io\/|status-taint\.cluster-autoscaler\.kubernetes\.io\/)/

export interface TemplateInput {
  readonly simulation: Simulation
  readonly pools: readonly PoolState[]
  /** The last copy of a live node of each pool, which outlives that node. */
  readonly liveTemplates: SortedMap<NodeTemplate>
  readonly seed: number
}

/** Renews the copy of each pool that has a suitable node, and keeps the other copies. */
export function copyLiveNodes(
  input: TemplateInput,
  waitingPods: readonly PodInfo[],
  clock: ScanClock,
): SortedMap<NodeTemplate> {
  let copies = input.liveTemplates
  for (const pool of input.pools) {
    const copy = copyLiveNode(pool, input, waitingPods, clock)
    if (copy !== undefined) copies = copies.set(pool.name, copy)
  }
  return copies
}

/**
 * Copies a live node of the pool, or returns undefined if none is fit for that.
 *
 * Upstream copies a random node in each scan, so a pool over several zones sooner or later shows each zone in which it
 * has a node. A sleeping autoscaler cannot wait for that luck, and takes a zone that helps a waiting pod at once.
 */
function copyLiveNode(
  pool: PoolState,
  { simulation, seed }: TemplateInput,
  waitingPods: readonly PodInfo[],
  clock: ScanClock,
): NodeTemplate | undefined {
  const getRank = ({ metadata }: Node): number => deriveRandom(seed, 'template', metadata.name)
  const byZone = new Map<string | undefined, NodeTemplate>()
  for (const node of pool.started.toSorted((a, b) => getRank(a) - getRank(b))) {
    const zone = node.metadata.labels?.['topology.kubernetes.io/zone']
    if (byZone.has(zone) || !isGoodTemplateCandidate(node, clock)) continue
    const pods = listPodsOnNode(simulation.snapshot, node.metadata.name).filter(isExpectedOnFreshNode)
    byZone.set(zone, { node: sanitizeNode(node), pods })
  }
  const templates = [...byZone.values()]
  if (templates.length <= 1) return templates[0]
  const helpsSomePod = (template: NodeTemplate): boolean =>
    listRejections(simulation, template, waitingPods).includes(undefined)
  return templates.find(helpsSomePod) ?? templates[0]
}

function isGoodTemplateCandidate(node: Node, clock: ScanClock): boolean {
  if (!isNodeReady(node) || node.spec?.unschedulable === true || hasToBeDeletedTaint(node)) return false
  return clock.isOlderThan(findStatusCondition(node.status, 'Ready')?.lastTransitionTime, STABILIZATION_DELAY_MS)
}

const isExpectedOnFreshNode = (pod: Pod): boolean =>
  pod.metadata.deletionTimestamp === undefined && (isDaemonSetPod(pod) || isMirrorPod(pod))

/** Returns the cloud's description of a node, with a pod of each DaemonSet that fits on it. */
export function describeFromCloud(
  pool: PoolState,
  simulation: Simulation,
  daemonSets: readonly DaemonSet[],
): NodeTemplate {
  const node = sanitizeNode(pool.template)
  const pods: Pod[] = []
  let trial = addNode(simulation, { node, pods: [] }, TRIAL_NODE)
  for (const daemonSet of daemonSets) {
    const pod = toPodInfo(buildDaemonPod(daemonSet))
    if (createPredicate(trial, pod)(TRIAL_NODE) !== undefined) continue
    trial = forceAddPod(trial, pod, TRIAL_NODE)
    pods.push(pod.pod)
  }
  return { node, pods }
}

/** The pod needs none of a daemon pod's default tolerations, because a template has no taints for conditions. */
function buildDaemonPod(daemonSet: DaemonSet): Pod {
  const { name, namespace } = daemonSet.metadata
  const { metadata, spec } = daemonSet.spec.template
  const ownerReferences = [newControllerRef(daemonSet)]
  const identity = { name: `pod of ${name}`, namespace, ownerReferences }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, ...identity }, spec } as Pod
}

/** Drops the taints that a new node will not have, or will lose by itself (`SanitizeTaints`). */
function sanitizeNode(node: Node): Node {
  const taints = (node.spec?.taints ?? []).filter(
    ({ key }) => key !== DELETION_CANDIDATE_TAINT && !isStartupTaint(key) && !TRANSIENT_TAINT_PATTERN.test(key),
  )
  return { ...node, spec: { taints } }
}

/** Tries each pod alone on a new node (`SchedulablePodGroups`). Gives the filter's message, or undefined if it fits. */
export function listRejections(
  simulation: Simulation,
  template: NodeTemplate,
  pods: readonly PodInfo[],
): (string | undefined)[] {
  const trial = addNode(simulation, template, TRIAL_NODE)
  return pods.map((pod) => createPredicate(trial, pod)(TRIAL_NODE)?.reasons.join(', '))
}
