/** Reduces a real node to what decides where pods run, and what may be committed: lasting labels, taints and room. */

import { parseQuantityValue } from '#api/meta/quantity'
import type { core } from '#protocol/objects'
import { BUILT_IN_LABELS, HOSTNAME_LABEL, type SelectedLabels } from '../node-labels.ts'
import type { RealNode } from './read.ts'

/** The labels that name a node's pool, the most specific first. */
const POOL_LABELS = [
  'karpenter.sh/nodepool',
  'eks.amazonaws.com/nodegroup',
  'alpha.eksctl.io/nodegroup-name',
  'cloud.google.com/gke-nodepool',
  'kubernetes.azure.com/agentpool',
  'doks.digitalocean.com/node-pool',
  'kops.k8s.io/instancegroup',
]
/** Platforms give a node dozens of labels under these domains, among them IDs of accounts, networks and images. */
const PLATFORM_LABEL =
  /(^|\.)((kubernetes|k8s|x-k8s|gke|eksctl|k3s|cattle|openshift)\.io|(amazonaws|google|azure|digitalocean|nvidia)\.com|k8s\.aws|karpenter\.sh|projectcalico\.org|hetzner\.cloud)\/|^topology\.|^storage(profile|tier)$/
/** Those of the platforms' labels that a later commit is likely to select. */
const COMMON_LABEL =
  /^(kubernetes\.io\/(os|arch)|node-(role|restriction)\.kubernetes\.io\/.+|eks\.amazonaws\.com\/capacityType|karpenter\.sh\/capacity-type|cloud\.google\.com\/gke-(spot|preemptible|accelerator)|kubernetes\.azure\.com\/(mode|scalesetpriority))$/
/** The taints of a node that is starting, unwell, cordoned or being removed. */
const TRANSIENT_TAINT =
  /^node\.(cloudprovider\.)?kubernetes\.io\/|ClusterAutoscaler$|^karpenter\.sh\/|\/agent-not-ready$|\/impending-node-termination$/
const CONTROL_PLANE_TAINT = /^node-role\.kubernetes\.io\/(control-?plane|master|etcd)$/
const MIB = 2 ** 20
/** The simulated kubelet keeps this much of its memory from pods. */
const RESERVED_MEMORY_MIB = 100

export interface NodeTraits {
  /** The pool's name, if a label gives one. */
  readonly pool: string | undefined
  readonly labels: Readonly<Record<string, string>>
  readonly taints: readonly core.Taint[]
  readonly capacity: Readonly<Record<string, string>>
}

/** A control plane with its usual taint does not, and neither does a node that stands for Fargate or a similar service. */
export function acceptsPods({ metadata: { labels }, spec }: RealNode): boolean {
  const isVirtual = labels['eks.amazonaws.com/compute-type'] === 'fargate' || labels['type'] === 'virtual-kubelet'
  return (
    !isVirtual && !spec.taints.some(({ key, effect }) => CONTROL_PLANE_TAINT.test(key) && effect !== 'PreferNoSchedule')
  )
}

/** @param selected The labels that the manifests select, which are kept whatever their domain. */
export function toNodeTraits(node: RealNode, selected: SelectedLabels): NodeTraits {
  const { labels } = node.metadata
  const poolLabel = POOL_LABELS.find((key) => labels[key])
  const addresses = [node.metadata.name, ...node.status.addresses.map(({ address }) => address)]
  const isKept = ([key, value]: [string, string]): boolean => {
    if (BUILT_IN_LABELS[key] === value) return false
    if (key === poolLabel || selected.get(key)?.includes(value)) return true
    if (key === HOSTNAME_LABEL || addresses.includes(value)) return false
    return selected.has(key) || COMMON_LABEL.test(key) || !PLATFORM_LABEL.test(key)
  }
  return {
    pool: poolLabel && labels[poolLabel],
    labels: Object.fromEntries(Object.entries(labels).filter(isKept)),
    taints: node.spec.taints.filter(({ key }) => !TRANSIENT_TAINT.test(key)),
    capacity: toCapacity(node),
  }
}

/** Returns the capacity with which a simulated node has as much room for pods as the real one. */
function toCapacity({ status: { allocatable, capacity } }: RealNode): Record<string, string> {
  const { cpu, memory, pods, ...others } = { ...capacity, ...allocatable }
  const diskGib = Math.round(parseQuantityValue(capacity['ephemeral-storage']) / MIB / 1_024)
  const extended = Object.entries(others).filter(([name, amount]) => /\/|^hugepages-/.test(name) && amount !== '0')
  return {
    ...(cpu && { cpu }),
    ...(memory && { memory: `${Math.floor(parseQuantityValue(memory) / MIB) + RESERVED_MEMORY_MIB}Mi` }),
    ...(pods && { pods }),
    ...(diskGib > 0 && { 'ephemeral-storage': `${diskGib}Gi` }),
    ...Object.fromEntries(extended),
  }
}
