/**
 * Derives the version, the cloud, the zones and the node pools from a cluster's real nodes.
 *
 * The nodes of a simulated pool are identical, so a real pool whose nodes differ becomes several. A pool may also have
 * been scaled to zero, so a workload that no real node suits gets a guessed pool, as it does without the real nodes.
 */

import { groupBy } from '#actor-model/base/collections'
import { parseQuantityValue } from '#api/meta/quantity'
import { findUntoleratedTaint } from '#api/scheduling/tolerations'
import { matchesNodeSelectorAndAffinity } from '#api/selectors/selector'
import { KUBERNETES_VERSIONS, type KubernetesVersion, NEWEST_KUBERNETES_VERSION } from '#api/versions/releases'
import { type CloudProviderName, cloudProviders } from '#machines/cloud/provider/providers'
import type { ApiObject, core, Node } from '#protocol/objects'
import { DEFAULT_NODE_POOL, listAvailableZones } from '#runtime/cluster-state/options/cloud-options'
import type { NodePool } from '#runtime/cluster-state/options/node-options'
import { resolveClusterOptions } from '#runtime/cluster-state/options/options'
import {
  CLOUD_LABEL,
  type ClusterSettings,
  deriveClusterSettings,
  type Explained,
  getRequests,
  INSTANCE_TYPE_LABEL,
} from '../cluster-settings.ts'
import {
  BUILT_IN_LABELS,
  type Demand,
  listDemands,
  listSelectedLabels,
  listWantedLabels,
  ZONE_LABEL,
} from '../node-labels.ts'
import { listWorkloads } from '../workloads.ts'
import { acceptsPods, type NodeTraits, toNodeTraits } from './node-traits.ts'
import type { RealNode } from './read.ts'

/** Each node makes the tests slower. */
const MAX_POOL_SIZE = 10
/** By the scheme of a node's `providerID`. */
const CLOUDS = new Map<string | undefined, CloudProviderName>([
  ['aws', 'aws'],
  ['gce', 'gcp'],
  ['azure', 'azure'],
])

type Member = NodeTraits & { readonly zone: string | undefined }

export interface RealVersion extends Explained<KubernetesVersion> {
  /** False if the simulator lacks the nodes' release, and `value` is the nearest that it has. */
  readonly isExact: boolean
}

/** A kubelet is never newer than its control plane, so the newest one counts. */
export function findRealVersion(nodes: readonly RealNode[]): RealVersion | undefined {
  const minors = nodes.flatMap(({ status }) => /^v?1\.(\d+)/.exec(status.nodeInfo.kubeletVersion ?? '')?.[1] ?? [])
  if (minors.length === 0) return undefined
  const minor = Math.max(...minors.map(Number))
  const value = KUBERNETES_VERSIONS.find((each) => Number(each.slice(2)) >= minor) ?? NEWEST_KUBERNETES_VERSION
  const isExact = value === `1.${minor}`
  const reason = isExact
    ? 'that of your newest node'
    : `your nodes run Kubernetes 1.${minor}, which the simulator lacks, so the tests use the nearest release, ${value}`
  return { value, reason, isExact }
}

/** Returns undefined if no node accepts pods. A setting that is absent from the result must be left unset. */
export function deriveNodeSettings(
  all: readonly RealNode[],
  objects: readonly ApiObject[],
): ClusterSettings | undefined {
  const nodes = all.filter(acceptsPods)
  if (nodes.length === 0) return undefined
  const demands = listDemands(objects, listWorkloads(objects))
  const selected = listSelectedLabels(demands)
  const members = nodes.map((node) => ({ ...toNodeTraits(node, selected), zone: node.metadata.labels[ZONE_LABEL] }))

  const provider = nodes.map(({ spec }) => CLOUDS.get(spec.providerID?.split(':')[0])).find(Boolean)
  const cloudLabel = selected.keys().find((key) => CLOUD_LABEL.test(key))
  const cloud = cloudLabel === undefined ? provider : undefined
  const realZones = [...new Set(members.flatMap(({ zone }) => zone ?? []))].sort()
  const zones = listAvailableZones({ cloud, zones: 0 }).slice(0, Math.max(realZones.length, cloud ? 1 : 0))
  const toZone = (zone: string | undefined) => zones[realZones.indexOf(zone ?? '') % zones.length]
  const zonesReason = [
    realZones.length > 0 ? `they stand for ${realZones.join(', ')}` : 'your nodes have no zone label',
    provider &&
      !cloud &&
      `the option cloud is not set, because the simulated ${provider} would overwrite ${cloudLabel}`,
  ]

  const real = groupBy(members, getPoolKey).flatMap((pool) => toPools(pool, zones, toZone))
  const unmet = demands.filter((demand) => !nodes.some((node) => suits(node, demand)))
  const pools = withUniqueNames([...real, ...guessPools(unmet, objects)])
  return {
    ...(cloud && { cloud: { value: cloud, reason: 'the provider of your nodes' } }),
    zones: { value: zones.length, reason: zonesReason.filter(Boolean).join('; ') },
    nodePools: cloud ? pools.map((pool) => withoutOwnLabel(pool, cloudProviders[cloud].poolLabel)) : pools,
  }
}

const listRoles = ({ labels }: NodeTraits): string[] =>
  Object.keys(labels).flatMap((key) => /^node-role\.kubernetes\.io\/(.+)/.exec(key)?.[1] ?? [])

const getPoolKey = (member: Member): string => member.pool ?? JSON.stringify([listRoles(member), member.taints])

const getMemoryBytes = ({ capacity }: NodeTraits): number => parseQuantityValue(capacity['memory'])

/** Machines of one type differ by some MiB of memory. */
const getShapeKey = (member: Member): string =>
  JSON.stringify([
    member.labels,
    member.taints,
    { ...member.capacity, memory: Math.round(getMemoryBytes(member) / 2 ** 30) },
  ])

const formatTaint = ({ key, value, effect }: core.Taint): string => `${key}${value ? `=${value}` : ''}:${effect}`

/** Returns a pool for each shape of node in one real pool. They have at most `MAX_POOL_SIZE` nodes together. */
function toPools(
  members: readonly Member[],
  allZones: readonly string[],
  toZone: (zone: string | undefined) => string | undefined,
): Explained<NodePool>[] {
  const shapes = groupBy(
    members.toSorted((a, b) => getMemoryBytes(b) - getMemoryBytes(a)),
    getShapeKey,
  )
  // Taking a node of each shape in turn keeps the rare ones.
  const turns = shapes.flatMap((shape) => shape.map((_, turn) => ({ shape, turn }))).sort((a, b) => a.turn - b.turn)
  return shapes.flatMap((shape) => {
    const size = turns.slice(0, MAX_POOL_SIZE).filter((each) => each.shape === shape).length
    if (size === 0) return []
    const smallest = shape.at(-1) as Member
    const { pool = listRoles(smallest)[0] ?? 'nodes', labels, taints, capacity } = smallest
    const zones = allZones.filter((zone) => shape.some((each) => toZone(each.zone) === zone))
    const value = {
      name: pool,
      size,
      ...(zones.length > 0 && zones.length < allZones.length && { zones }),
      ...(Object.keys(labels).length > 0 && { labels }),
      ...(taints.length > 0 && { taints: taints.map(formatTaint) }),
      ...(Object.keys(capacity).length > 0 && { capacity }),
    }
    const isCut = members.length > MAX_POOL_SIZE
    return {
      value,
      ...(isCut && { reason: `${size} of the pool's ${members.length} nodes; add more if your pods do not fit` }),
    }
  })
}

const matchesLabels = (spec: core.PodSpec, labels: NodeTraits['labels']): boolean =>
  matchesNodeSelectorAndAffinity(spec, { metadata: { name: '', labels: { ...BUILT_IN_LABELS, ...labels } } } as Node)

/**
 * A pod that selects a real node without tolerating its taint is a mistake, which a guessed pool would hide. So taints
 * count only for a pod that selects nothing. Neither does a guessed pool make up for CPUs or memory.
 */
function suits(node: RealNode, { object, spec }: Demand): boolean {
  const { taints, capacity } = toNodeTraits(node, new Map())
  const selectsNodes = Object.keys(listWantedLabels(spec)).some((key) => !(key in BUILT_IN_LABELS))
  const devices = listWorkloads([object]).flatMap((workload) =>
    [...getRequests(workload)].filter(([name, amount]) => name.includes('/') && amount > 0),
  )
  return (
    matchesLabels(spec, node.metadata.labels) &&
    (selectsNodes || findUntoleratedTaint(spec.tolerations, taints) === undefined) &&
    devices.every(([name]) => name in capacity)
  )
}

function guessPools(unmet: readonly Demand[], objects: readonly ApiObject[]): Explained<NodePool>[] {
  const autoscalers = objects.filter(({ kind }) => kind === 'HorizontalPodAutoscaler')
  const { nodePools, nodes, capacity } = deriveClusterSettings([...unmet.map(({ object }) => object), ...autoscalers])
  const pools: readonly Explained<NodePool>[] = nodePools ?? [
    { value: { name: 'pool-1', size: nodes?.value ?? resolveClusterOptions({}).nodes } },
  ]
  const findPool = ({ spec }: Demand) =>
    pools.find(({ value: { labels, instanceType } }) =>
      matchesLabels(spec, { ...labels, ...(instanceType && { [INSTANCE_TYPE_LABEL]: instanceType }) }),
    )
  return pools.flatMap((pool) => {
    const user = unmet.find((demand) => findPool(demand) === pool)?.object
    if (user === undefined) return []
    return {
      value: { ...pool.value, ...(capacity && { capacity: capacity.value }) },
      reason: `guessed, because no real node suits ${user.kind} ${user.metadata.name}. Remove it, unless it can scale up from zero.`,
      isGuessed: true,
    }
  })
}

function withUniqueNames(pools: readonly Explained<NodePool>[]): Explained<NodePool>[] {
  const taken = new Set([DEFAULT_NODE_POOL])
  return pools.map((pool) => {
    let { name } = pool.value
    // A name has at most 63 characters.
    for (let i = 2; taken.has(name); i++) name = `${pool.value.name.slice(0, 59)}-${i}`
    taken.add(name)
    return { ...pool, value: { ...pool.value, name } }
  })
}

/** The simulated cloud gives each node its pool's name as a label. */
function withoutOwnLabel(pool: Explained<NodePool>, poolLabel = ''): Explained<NodePool> {
  const { labels: { [poolLabel]: label, ...others } = {}, ...value } = pool.value
  if (label !== value.name) return pool
  return { ...pool, value: { ...value, ...(Object.keys(others).length > 0 && { labels: others }) } }
}
