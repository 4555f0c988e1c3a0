/** Tries out placements on a copy of the scheduler's cache, with the scheduler's filters (simulator/clustersnapshot). */

import {
  assumePod,
  removeCachedNode,
  removeCachedPod,
  type SchedulerSnapshot,
  upsertCachedNode,
} from '#machines/control-plane/kube-scheduler/cache/cache'
import type { ExistingNodeInfo } from '#machines/control-plane/kube-scheduler/cache/node-info'
import { type PodInfo, toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { type PluginRejection, runFilterPlugins } from '#machines/control-plane/kube-scheduler/framework/filtering'
import {
  getActiveFilterPlugins,
  runPreFilterPlugins,
} from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import type { SchedulerProfile } from '#machines/control-plane/kube-scheduler/framework/profile'
import { HOSTNAME_TOPOLOGY_KEY } from '#machines/control-plane/kube-scheduler/topology/tally'
import type { Node, Pod } from '#protocol/objects'

export interface Simulation {
  readonly snapshot: SchedulerSnapshot
  /** The default profile. Like upstream, the autoscaler knows nothing of the scheduler's configuration. */
  readonly profile: SchedulerProfile
  /** Where the next search for a node begins. */
  readonly nextIndex: number
}

/** A node that does not exist yet, with the pods that it will run from its start. */
export interface NodeTemplate {
  readonly node: Node
  readonly pods: readonly Pod[]
}

/** Returns a function that tells why the pod does not fit on a node, or undefined if it fits (`CheckPredicates`). */
export function createPredicate({ snapshot, profile }: Simulation, pod: PodInfo) {
  const preFilter = runPreFilterPlugins(pod, snapshot, profile)
  const filters = getActiveFilterPlugins(preFilter, profile)
  return (name: string): PluginRejection | undefined => {
    const node = snapshot.nodes.get(name) as ExistingNodeInfo
    return preFilter.rejection ?? runFilterPlugins(filters, pod, { node, states: preFilter.states })
  }
}

/** Puts a pod on a node without any check, and takes it off the node that it was on. */
export const forceAddPod = (simulation: Simulation, pod: PodInfo, node: string): Simulation => ({
  ...simulation,
  snapshot: assumePod(simulation.snapshot, pod, node),
})

/**
 * Puts a pod on the first of `nodes` on which it fits (`SchedulePodOnAnyNodeMatching`). The search begins after the node
 * of the previous pod, so it spreads pods, and can pack them worse than the estimate that ordered the nodes.
 */
export function schedulePod(
  simulation: Simulation,
  pod: PodInfo,
  nodes: readonly string[],
): { readonly simulation: Simulation; readonly node: string } | undefined {
  const findRejection = createPredicate(simulation, pod)
  for (let offset = 0; offset < nodes.length; offset++) {
    const index = (simulation.nextIndex + offset) % nodes.length
    const node = nodes[index] as string
    if (findRejection(node) !== undefined) continue
    return { simulation: { ...forceAddPod(simulation, pod, node), nextIndex: index + 1 }, node }
  }
  return undefined
}

/** Adds a copy of a template. Its name must differ from that of any real node. */
export function addNode(simulation: Simulation, { node, pods }: NodeTemplate, name: string): Simulation {
  const labels = { ...node.metadata.labels, [HOSTNAME_TOPOLOGY_KEY]: name }
  let snapshot = upsertCachedNode(simulation.snapshot, { ...node, metadata: { name, labels } })
  for (const pod of pods) {
    const podName = `${pod.metadata.name} on ${name}`
    const copy = { ...pod, metadata: { ...pod.metadata, name: podName, uid: podName } }
    snapshot = assumePod(snapshot, toPodInfo(copy), name)
  }
  return { ...simulation, snapshot }
}

/** Removes a node with its pods. */
export function removeNode(simulation: Simulation, name: string): Simulation {
  let { snapshot } = simulation
  for (const key of snapshot.nodes.get(name)?.pods.keys() ?? []) snapshot = removeCachedPod(snapshot, key)
  return { ...simulation, snapshot: removeCachedNode(snapshot, name) }
}

/** Lists the newest version of each pod on a node. The node's own list misses changes such as an annotation. */
export function listPodsOnNode({ nodes, podStates }: SchedulerSnapshot, name: string): Pod[] {
  const keys = nodes.get(name)?.pods.keys() ?? []
  return keys.flatMap((key) => podStates.get(key)?.info.pod ?? [])
}

/** Returns the pod that a controller would create in place of one that is evicted (`ClearPodNodeNames`). */
export function toReplacement(pod: Pod): PodInfo {
  const { nodeName: _, ...spec } = pod.spec
  return toPodInfo({ ...pod, spec })
}
