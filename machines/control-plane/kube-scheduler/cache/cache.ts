/**
 * The scheduler cache (backend/cache): nodes with their bound and assumed pods. It is a persistent data structure, so
 * every version can serve as a snapshot.
 */

import { MemoizedTreeFold, SortedMap } from '#actor-model/base/sorted-map'
import type { Labels } from '#api/selectors/selector'
import type { Features } from '#api/versions/features'
import {
  type ApiObject,
  type Namespace,
  type Node,
  objectKey,
  type Pod,
  type PodDisruptionBudget,
  type Service,
} from '#protocol/objects'
import { deleteNominatedPod, NO_POD_NOMINATIONS, type PodNominations } from '../queue/nominations.ts'
import { HOSTNAME_TOPOLOGY_KEY } from '../topology/tally.ts'
import { type AffinityTermIndex, EMPTY_AFFINITY_TERM_INDEX, updateAffinityTermIndex } from './affinity-term-index.ts'
import {
  addPodToNodeInfo,
  clearNodeObject,
  createEmptyNodeInfo,
  hasNodeObject,
  type NodeInfo,
  removePodFromNodeInfo,
  setNodeObject,
} from './node-info.ts'
import { addNodeToZoneTree, EMPTY_NODE_TREE, removeNodeFromZoneTree, type ZoneNodeTree } from './node-tree.ts'
import { isEquivalentPodInfo, type PodInfo, toPodInfo, updatePodInfo } from './pod-info.ts'
import { addPodToLabelIndex, type PodsByLabel, removePodFromLabelIndex } from './pods-by-label.ts'
import { EMPTY_STORAGE_CACHE, type SchedulerStorageCache, updatePvcRefCounts } from './storage.ts'

/** The cluster state that one scheduling attempt sees. */
export interface SchedulerSnapshot {
  readonly nodes: SortedMap<NodeInfo>
  /** The latest version of every bound or assumed pod, by key. */
  readonly podStates: SortedMap<CachedPodState>
  /** Each node as of its last label or taint change, so that other node updates do not invalidate topology counts. */
  readonly topologyNodes: SortedMap<Node>
  /** An index of the pods on known nodes. */
  readonly podsByLabel: PodsByLabel
  readonly antiAffinityTerms: AffinityTermIndex
  readonly scoringTerms: AffinityTermIndex
  readonly order: ZoneNodeTree
  /** The number of nodes with each hostname label value. */
  readonly hosts: SortedMap<number>
  /** True if no two nodes share a hostname label value. */
  readonly singleHosts: boolean
  readonly images: SortedMap<ImageStateSummary>
  readonly nominations: PodNominations
  readonly budgets: SortedMap<PodDisruptionBudget>
  readonly storage: SchedulerStorageCache
  readonly resourceClaims: SortedMap<ApiObject>
  readonly namespaces: SortedMap<Namespace>
  /** Services by namespace, then key. Their selectors define the default topology spread constraints. */
  readonly services: SortedMap<SortedMap<Service>>
  /** ReplicaSets, StatefulSets and ReplicationControllers by `<kind>/<key>`. */
  readonly owners: SortedMap<ApiObject>
  /** The queueing hints differ between releases. Without features, those of the oldest one apply. */
  readonly features: Features | undefined
}
export interface ImageStateSummary {
  /** The image size reported by the first node that had the image, as upstream. */
  readonly sizeBytes: number
  readonly nodes: SortedMap<true>
}
/** The cache is immutable, so it has the same type as a snapshot. */
export type SchedulerCache = SchedulerSnapshot
export interface CachedPodState {
  readonly info: PodInfo
  readonly node: string
  /** True until the binding is observed. Assumed pods never expire. */
  readonly assumed: boolean
}

export const EMPTY_SCHEDULER_CACHE: SchedulerCache = {
  nodes: SortedMap.of(),
  topologyNodes: SortedMap.of(),
  podsByLabel: SortedMap.of(),
  antiAffinityTerms: EMPTY_AFFINITY_TERM_INDEX,
  scoringTerms: EMPTY_AFFINITY_TERM_INDEX,
  order: EMPTY_NODE_TREE,
  hosts: SortedMap.of(),
  singleHosts: true,
  images: SortedMap.of(),
  nominations: NO_POD_NOMINATIONS,
  budgets: SortedMap.of(),
  storage: EMPTY_STORAGE_CACHE,
  resourceClaims: SortedMap.of(),
  namespaces: SortedMap.of(),
  services: SortedMap.of(),
  owners: SortedMap.of(),
  podStates: SortedMap.of(),
  features: undefined,
}

export const getNamespaceLabels = (snapshot: SchedulerSnapshot, namespace: string): Labels | undefined =>
  snapshot.namespaces.has(namespace) ? (snapshot.namespaces.get(namespace)?.metadata.labels ?? {}) : undefined

/** Adds the pod to the node before it is bound, replacing any earlier pod with the same key (`AssumePod`). */
export function assumePod(cache: SchedulerCache, info: PodInfo, node: string): SchedulerCache {
  const assumed = addPod(removePod(cache, info.key), info, node, true)
  const nominations = deleteNominatedPod(cache.nominations, info.key)
  return nominations === cache.nominations ? assumed : { ...assumed, nominations }
}

/** Removes an assumed pod after its binding failed (`ForgetPod`). A pod that was observed as bound is kept. */
export const forgetAssumedPod = (cache: SchedulerCache, key: string): SchedulerCache =>
  cache.podStates.get(key)?.assumed === true ? removePod(cache, key) : cache

/** Records a bound pod, which may have been assumed on this or another node (`AddPod`, `UpdatePod`). */
export function upsertCachedPod(cache: SchedulerCache, pod: Pod): SchedulerCache {
  const node = pod.spec.nodeName as string
  const before = cache.podStates.get(objectKey(pod))
  const info = before === undefined ? toPodInfo(pod) : updatePodInfo(before.info, pod)
  return before?.node === node && isEquivalentPodInfo(before.info, info)
    ? refreshPod(cache, info, node)
    : addPod(removePod(cache, info.key), info, node, false)
}
export const removeCachedPod = (cache: SchedulerCache, key: string): SchedulerCache => removePod(cache, key)

function addPod(cache: SchedulerCache, info: PodInfo, name: string, assumed: boolean): SchedulerCache {
  const node = cache.nodes.get(name) ?? createEmptyNodeInfo(name)
  const nodes = storeNodeInfo(cache.nodes, addPodToNodeInfo(node, info))
  const podStates = cache.podStates.set(info.key, { info, node: name, assumed })
  return rebuildCache(
    cache,
    nodes,
    updatePodIndexes(cache, name, [info], 1),
    adjustClaimUsage(node, [info], cache.storage, 1),
    podStates,
  )
}

function removePod(cache: SchedulerCache, key: string): SchedulerCache {
  const podState = cache.podStates.get(key)
  if (podState === undefined) return cache
  const { info, node: name } = podState
  const node = cache.nodes.get(name) as NodeInfo
  const nodes = storeNodeInfo(cache.nodes, removePodFromNodeInfo(node, key))
  const podStates = cache.podStates.delete(key)
  return rebuildCache(
    cache,
    nodes,
    updatePodIndexes(cache, name, [info], -1),
    adjustClaimUsage(node, [info], cache.storage, -1),
    podStates,
  )
}

/** Adjusts the PVC reference counts. Pods on unknown nodes are not counted. */
const adjustClaimUsage = (
  node: NodeInfo,
  pods: readonly PodInfo[],
  storage: SchedulerStorageCache,
  delta: 1 | -1,
): SchedulerStorageCache =>
  hasNodeObject(node) ? pods.reduce((used, pod) => updatePvcRefCounts(used, pod, delta), storage) : storage

/** Stores a new version of a pod that does not affect the NodeInfo or the indexes. */
const refreshPod = (cache: SchedulerCache, info: PodInfo, node: string): SchedulerCache =>
  rebuildCache(cache, cache.nodes, cache, cache.storage, cache.podStates.set(info.key, { info, node, assumed: false }))

/** Copies the cache after a pod change. This hot path lists every field because a spread is ten times slower. */
const rebuildCache = (
  {
    topologyNodes,
    order,
    hosts,
    singleHosts,
    images,
    nominations,
    budgets,
    resourceClaims,
    namespaces,
    services,
    owners,
    features,
  }: SchedulerCache,
  nodes: SchedulerCache['nodes'],
  { podsByLabel, antiAffinityTerms, scoringTerms }: PodIndexes,
  storage: SchedulerStorageCache,
  podStates: SchedulerCache['podStates'],
): Required<SchedulerCache> => ({
  nodes,
  topologyNodes,
  podsByLabel,
  antiAffinityTerms,
  scoringTerms,
  order,
  hosts,
  singleHosts,
  images,
  nominations,
  budgets,
  storage,
  resourceClaims,
  namespaces,
  services,
  owners,
  podStates,
  features,
})

/** Adds or updates a node (`AddNode`, `UpdateNode`). */
export function upsertCachedNode(cache: SchedulerCache, node: Node): SchedulerCache {
  const { name } = node.metadata
  const previous = cache.nodes.get(name) ?? createEmptyNodeInfo(name)
  const current = setNodeObject(previous, node)
  return {
    ...cache,
    nodes: storeNodeInfo(cache.nodes, current),
    storage: hasNodeObject(previous)
      ? cache.storage
      : adjustClaimUsage(current, previous.pods.values(), cache.storage, 1),
    ...updateHostnameCounts(cache, previous.node, node),
    ...updateTopologyNodes(cache, name, node),
    order: addNodeToZoneTree(cache.order, name, node.metadata.labels),
    images: withImages(withoutImages(cache.images, previous.node), node),
  }
}
/** Removes a node (`RemoveNode`). Its NodeInfo remains until its last pod is removed. */
export function removeCachedNode(cache: SchedulerCache, name: string): SchedulerCache {
  const info = cache.nodes.get(name)
  if (info === undefined) return cache
  return {
    ...cache,
    nodes: storeNodeInfo(cache.nodes, clearNodeObject(info)),
    storage: adjustClaimUsage(info, info.pods.values(), cache.storage, -1),
    ...updateHostnameCounts(cache, info.node, undefined),
    ...updateTopologyNodes(cache, name, undefined),
    order: removeNodeFromZoneTree(cache.order, name),
    images: withoutImages(cache.images, info.node),
  }
}

type PodIndexes = Pick<SchedulerCache, 'podsByLabel' | 'antiAffinityTerms' | 'scoringTerms'>

/** Reindexes a node's pods when its labels or taints change. */
function updateTopologyNodes(cache: SchedulerCache, name: string, current: Node | undefined): Partial<SchedulerCache> {
  const previous = cache.topologyNodes.get(name)
  if (previous !== undefined && current !== undefined && hasSameLabelsAndTaints(previous, current)) return {}
  const pods = cache.nodes.get(name)?.pods.values() ?? []
  const unindexed = { ...cache, ...updatePodIndexes(cache, name, pods, -1) }
  const topologyNodes = cache.topologyNodes.update(name, () => current)
  return { topologyNodes, ...updatePodIndexes({ ...unindexed, topologyNodes }, name, pods, 1) }
}
const hasSameLabelsAndTaints = (a: Node, b: Node): boolean =>
  (a.metadata.labels === b.metadata.labels && a.spec?.taints === b.spec?.taints) ||
  JSON.stringify([a.metadata.labels, a.spec?.taints]) === JSON.stringify([b.metadata.labels, b.spec?.taints])

/** Adds (`delta` 1) or removes (-1) a node's pods in the indexes. Pods on unknown nodes are not indexed. */
function updatePodIndexes(
  index: PodIndexes & Pick<SchedulerCache, 'topologyNodes'>,
  name: string,
  pods: readonly PodInfo[],
  delta: 1 | -1,
): PodIndexes {
  let { podsByLabel, antiAffinityTerms, scoringTerms } = index
  const node = index.topologyNodes.get(name)
  if (node !== undefined)
    for (const pod of pods) {
      podsByLabel =
        delta > 0 ? addPodToLabelIndex(podsByLabel, pod, node) : removePodFromLabelIndex(podsByLabel, pod, node)
      antiAffinityTerms = updateAffinityTermIndex(antiAffinityTerms, pod, 'antiAffinityTerms', node, delta)
      scoringTerms = updateAffinityTermIndex(scoringTerms, pod, 'scoringTerms', node, delta)
    }
  return { podsByLabel, antiAffinityTerms, scoringTerms }
}

function updateHostnameCounts(
  { hosts, singleHosts }: SchedulerCache,
  previous: Node | undefined,
  current: Node | undefined,
) {
  const [before, after] = [
    previous?.metadata.labels?.[HOSTNAME_TOPOLOGY_KEY],
    current?.metadata.labels?.[HOSTNAME_TOPOLOGY_KEY],
  ]
  if (before === after) return { hosts, singleHosts }
  if (before !== undefined) hosts = hosts.update(before, (nodes = 1) => (nodes === 1 ? undefined : nodes - 1))
  if (after !== undefined) hosts = hosts.update(after, (nodes = 0) => nodes + 1)
  return { hosts, singleHosts: hosts.fold(MAX_NODES_PER_HOSTNAME) <= 1 }
}
const MAX_NODES_PER_HOSTNAME = new MemoizedTreeFold<number, number>(0, (nodes) => nodes, Math.max)

function storeNodeInfo(nodes: SchedulerCache['nodes'], info: NodeInfo): SchedulerCache['nodes'] {
  const isUnused = !hasNodeObject(info) && info.pods.size === 0
  return isUnused ? nodes.delete(info.name) : nodes.set(info.name, info)
}

function withImages(images: SortedMap<ImageStateSummary>, node: Node): SortedMap<ImageStateSummary> {
  for (const { names, sizeBytes = 0 } of node.status?.images ?? [])
    for (const name of names ?? [])
      images = images.update(name, (image) => ({
        sizeBytes: image?.sizeBytes ?? sizeBytes,
        nodes: (image?.nodes ?? SortedMap.of<true>()).set(node.metadata.name, true),
      }))
  return images
}

function withoutImages(images: SortedMap<ImageStateSummary>, node: Node | undefined): SortedMap<ImageStateSummary> {
  for (const { names } of node?.status?.images ?? [])
    for (const name of names ?? [])
      images = images.update(name, (image) => {
        const nodes = image?.nodes.delete((node as Node).metadata.name)
        return nodes === undefined || nodes.size === 0 ? undefined : { sizeBytes: image?.sizeBytes ?? 0, nodes }
      })
  return images
}
