/** A node with aggregated data about its pods, updated incrementally (`framework.NodeInfo`). */

import { SortedMap } from '#actor-model/base/sorted-map'
import { type Labels, NO_LABELS } from '#api/selectors/selector'
import type { core, Node } from '#protocol/objects'
import {
  addResourceAmounts,
  type NonZeroRequests,
  parseResourceAmounts,
  type ResourceAmounts,
  subtractResourceAmounts,
  ZERO_RESOURCES,
} from '../framework/resources.ts'
import type { HostPort, PodInfo } from './pod-info.ts'

export interface NodeInfo {
  readonly name: string
  /** Undefined while only the node's pods are known; the pod watch may be ahead of the node watch. */
  readonly node: Node | undefined
  readonly labels: Labels
  readonly taints: readonly core.Taint[]
  readonly allocatable: ResourceAmounts
  readonly allowedPods: number
  /** The sum of the requests of `pods`. */
  readonly requested: ResourceAmounts
  readonly nonZeroRequested: NonZeroRequests
  /** The pods by key, each as of its last change that affected scheduling. */
  readonly pods: SortedMap<PodInfo>
  readonly podsWithRequiredAntiAffinity: SortedMap<PodInfo>
  /**
   * Host ports by IP, protocol and number. There is no reference count, so removing one of two pods on a port frees it.
   */
  readonly usedPorts: SortedMap<HostPort>
}
/** A NodeInfo whose Node object exists. */
export interface ExistingNodeInfo extends NodeInfo {
  readonly node: Node
}
export const hasNodeObject = (info: NodeInfo): info is ExistingNodeInfo => info.node !== undefined

export const createEmptyNodeInfo = (name: string): NodeInfo => ({
  name,
  node: undefined,
  labels: NO_LABELS,
  taints: [],
  allocatable: ZERO_RESOURCES,
  allowedPods: 0,
  requested: ZERO_RESOURCES,
  nonZeroRequested: { milliCpu: 0, memoryBytes: 0 },
  pods: SortedMap.of(),
  podsWithRequiredAntiAffinity: SortedMap.of(),
  usedPorts: SortedMap.of(),
})

/** Sets the Node object and the fields derived from it (`SetNode`). */
export function setNodeObject(info: NodeInfo, node: Node): NodeInfo {
  const quantities = (node.status?.allocatable ?? {}) as Readonly<Record<string, string>>
  return {
    ...info,
    node,
    labels: node.metadata.labels ?? NO_LABELS,
    taints: node.spec?.taints ?? [],
    allocatable: parseResourceAmounts(quantities),
    allowedPods: Number(quantities['pods'] ?? 0),
  }
}

/** Clears the Node object of a deleted node but keeps its remaining pods. */
export const clearNodeObject = (info: NodeInfo): NodeInfo => ({
  ...createEmptyNodeInfo(info.name),
  requested: info.requested,
  nonZeroRequested: info.nonZeroRequested,
  pods: info.pods,
  podsWithRequiredAntiAffinity: info.podsWithRequiredAntiAffinity,
  usedPorts: info.usedPorts,
})

/** Adds a pod and its requests and ports (`AddPodInfo`). */
export function addPodToNodeInfo(info: NodeInfo, pod: PodInfo): NodeInfo {
  const { key, nonZero, requiredAntiAffinity, hostPorts } = pod
  const { podsWithRequiredAntiAffinity, usedPorts } = info
  return withPodAggregates(info, {
    requested: addResourceAmounts(info.requested, pod.requests),
    nonZeroRequested: {
      milliCpu: info.nonZeroRequested.milliCpu + nonZero.milliCpu,
      memoryBytes: info.nonZeroRequested.memoryBytes + nonZero.memoryBytes,
    },
    pods: info.pods.set(key, pod),
    podsWithRequiredAntiAffinity:
      requiredAntiAffinity.length > 0 ? podsWithRequiredAntiAffinity.set(key, pod) : podsWithRequiredAntiAffinity,
    usedPorts: hostPorts.reduce((used, port) => used.set(toPortKey(port), port), usedPorts),
  })
}

/** Removes a pod and its requests and ports (`RemovePod`). */
export function removePodFromNodeInfo(info: NodeInfo, key: string): NodeInfo {
  const pod = info.pods.get(key)
  if (pod === undefined) return info
  return withPodAggregates(info, {
    requested: subtractResourceAmounts(info.requested, pod.requests),
    nonZeroRequested: {
      milliCpu: info.nonZeroRequested.milliCpu - pod.nonZero.milliCpu,
      memoryBytes: info.nonZeroRequested.memoryBytes - pod.nonZero.memoryBytes,
    },
    pods: info.pods.delete(key),
    podsWithRequiredAntiAffinity: info.podsWithRequiredAntiAffinity.delete(key),
    usedPorts: pod.hostPorts.reduce((used, port) => used.delete(toPortKey(port)), info.usedPorts),
  })
}

const toPortKey = ({ ip, protocol, port, isSidecar }: HostPort): string =>
  `${ip} ${protocol} ${port}${isSidecar ? ' sidecar' : ''}`

type PodAggregates = Pick<
  NodeInfo,
  'requested' | 'nonZeroRequested' | 'pods' | 'podsWithRequiredAntiAffinity' | 'usedPorts'
>
/** Replaces the pod-derived fields. This hot path lists every field because a spread is ten times slower. */
const withPodAggregates = (
  { name, node, labels, taints, allocatable, allowedPods }: NodeInfo,
  aggregates: PodAggregates,
): Required<NodeInfo> => ({
  name,
  node,
  labels,
  taints,
  allocatable,
  allowedPods,
  requested: aggregates.requested,
  nonZeroRequested: aggregates.nonZeroRequested,
  pods: aggregates.pods,
  podsWithRequiredAntiAffinity: aggregates.podsWithRequiredAntiAffinity,
  usedPorts: aggregates.usedPorts,
})
