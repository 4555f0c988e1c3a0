/**
 * Derives cluster options from what the manifests show of the cluster that they run on.
 *
 * Manifests do not say how large that cluster is, so its size must not decide a verdict. The simulated cluster gets
 * room for a rollout and for the loss of a node, and otherwise stays as small as it can.
 */

import type { ImageBehaviour } from '#api/meta/image-behaviour'
import { matchesLabelSelector } from '#api/selectors/selector'
import type { KubernetesVersion } from '#api/versions/releases'
import { computePodRequests } from '#machines/control-plane/kube-scheduler/framework/resources'
import type { ApiObject, core } from '#protocol/objects'
import type { NodePool } from '#runtime/cluster-state/options/node-options'
import { type ClusterOptions, resolveClusterOptions } from '#runtime/cluster-state/options/options'
import { listContainers } from '#runtime/cluster-state/queries/pod-templates'
import { findCloud } from './cloud.ts'
import { groupNodeLabels, HOSTNAME_LABEL, type NodeGroup, REGION_LABEL, ZONE_LABEL } from './node-labels.ts'
import { describeObject, listWorkloads, type Workload } from './workloads.ts'

/** A value for the config file, with the comment that says why it is there. */
export interface Explained<T> {
  readonly value: T
  readonly reason?: string
  /** Set for an entry of a list that would probably hide a mistake, so that it is only offered in a comment. */
  readonly isDoubtful?: boolean
  /** Set for a node pool that the real cluster does not show. */
  readonly isGuessed?: boolean
}

type Entries<Option extends keyof ClusterOptions> = readonly Explained<
  Extract<ClusterOptions[Option], readonly unknown[]>[number]
>[]

/** An option is absent if its default fits. */
export interface ClusterSettings {
  readonly kubernetesVersion?: Explained<KubernetesVersion>
  readonly cloud?: Explained<string>
  readonly zones?: Explained<number>
  readonly nodes?: Explained<number>
  readonly capacity?: Explained<Readonly<Record<string, string>>>
  readonly images?: Explained<readonly ImageBehaviour[]>
  readonly nodePools?: readonly Explained<NodePool>[]
  readonly storageClasses?: Entries<'storageClasses'>
  readonly ingressClasses?: Entries<'ingressClasses'>
  readonly priorityClasses?: Entries<'priorityClasses'>
  readonly gatewayClasses?: Entries<'gatewayClasses'>
  readonly apiGroups?: Entries<'apiGroups'>
  readonly externalHosts?: Entries<'externalHosts'>
}

/** One value, or a list whose entries have a line each. */
export type Setting = Explained<unknown> | readonly Explained<unknown>[]

export const isList = (setting: Setting): setting is readonly Explained<unknown>[] => Array.isArray(setting)

/** Returns the options as a config file with these settings has them, which is without the doubtful entries. */
export function toClusterOptions(settings: ClusterSettings): ClusterOptions {
  const toValue = (setting: Setting) =>
    isList(setting) ? setting.filter(({ isDoubtful }) => !isDoubtful).map(({ value }) => value) : setting.value
  return Object.fromEntries(Object.entries(settings).map(([key, setting]) => [key, toValue(setting)]))
}

const ZONES = 3
const GIB = 2 ** 30
export const INSTANCE_TYPE_LABEL = 'node.kubernetes.io/instance-type'
/** The simulated cloud gives these labels its own values, whatever a node pool says. */
export const CLOUD_LABEL = /^(topology\.|failure-domain\.beta\.|beta\.kubernetes\.io\/instance-type$)/

export function deriveClusterSettings(objects: readonly ApiObject[]): ClusterSettings {
  const workloads = listWorkloads(objects)
  const groups = groupNodeLabels(objects, workloads)
  const hasPools = groups.some(({ neededBy }) => neededBy.length > 0)
  const count = countNodes(workloads)
  const size = count?.value ?? resolveClusterOptions({}).nodes
  const pools = groups.map((group, i) => toNodePool(group, `pool-${i + 1}`, size, count?.reason))

  const evidence = findCloud(objects, workloads)
  const selectsCloudLabel = groups.some(({ labels }) => Object.keys(labels).some((key) => CLOUD_LABEL.test(key)))
  const zoned = workloads.find(({ pod }) => listTopologyKeys(pod.spec).some(isZoneKey))
  const capacity = computeCapacity(workloads, Math.min(...pools.map(({ value }) => value.size)))
  const images = findPreloadedImages(workloads)
  return {
    ...(evidence && !selectsCloudLabel && { cloud: { value: evidence.cloud, reason: evidence.reason } }),
    ...(zoned && { zones: { value: ZONES, reason: `${describeObject(zoned.object)} places its pods by zone` } }),
    ...(count && !hasPools && { nodes: count }),
    ...(capacity && { capacity: { value: capacity, reason: 'room for all requests; write the size of your nodes' } }),
    ...(images && { images }),
    ...(hasPools && { nodePools: pools }),
  }
}

/** An image that is never pulled runs only where the nodes have it. The tag is left out, because each build changes it. */
function findPreloadedImages(workloads: readonly Workload[]): ClusterSettings['images'] {
  const repositories = workloads
    .flatMap(({ pod }) => listContainers(pod.spec))
    .flatMap(({ image, imagePullPolicy }) => (image && imagePullPolicy === 'Never' ? String(image) : []))
    .map((image) => image.replace(/[:@][^/]*$/, ''))
  if (repositories.length === 0) return undefined
  return {
    value: [...new Set(repositories)].map((image) => ({ image, preloaded: true })),
    reason: 'with imagePullPolicy: Never, your nodes must have these images',
  }
}

function toNodePool(group: NodeGroup, name: string, size: number, sizeReason?: string): Explained<NodePool> {
  const { [INSTANCE_TYPE_LABEL]: instanceType, ...labels } = group.labels
  const isOneHost = HOSTNAME_LABEL in labels
  const value = {
    name,
    size: isOneHost ? 1 : size,
    ...(instanceType && { instanceType }),
    ...(Object.keys(labels).length > 0 && { labels }),
  }
  const [first] = group.neededBy
  const purpose = first ? `${describeObject(first)} needs such a node` : 'for the pods that run on any node'
  return { value, reason: sizeReason === undefined || isOneHost ? purpose : `${purpose}; ${sizeReason}` }
}

const isZoneKey = (key: string): boolean => key === ZONE_LABEL || key === REGION_LABEL

/** Lists the topology keys of all rules, whether they are required or preferred. */
function listTopologyKeys({ affinity, topologySpreadConstraints = [] }: core.PodSpec): string[] {
  const terms = [affinity?.podAffinity, affinity?.podAntiAffinity].flatMap((rules) => [
    ...(rules?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
    ...(rules?.preferredDuringSchedulingIgnoredDuringExecution ?? []).flatMap((each) => each.podAffinityTerm ?? []),
  ])
  return [...terms, ...topologySpreadConstraints].map(({ topologyKey }) => topologyKey)
}

/** Lists the rules that forbid the scheduler to put too many pods into one node or zone. */
const listSeparatingRules = ({ affinity, topologySpreadConstraints = [] }: core.PodSpec) => [
  ...(affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? []),
  ...topologySpreadConstraints.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule'),
]

/** Returns the number of nodes, if the default leaves no node for a surge pod or for the pods of a lost node. */
function countNodes(workloads: readonly Workload[]): Explained<number> | undefined {
  const replicated = workloads.filter(({ object }) => object.kind !== 'DaemonSet')
  const needs = replicated.flatMap((workload): Explained<number>[] => {
    const { spec, metadata } = workload.pod
    const name = describeObject(workload.object)
    const keepApart = (pods: number) => ({
      value: pods + 1,
      reason: `${name} keeps its pods apart, and one node is spare`,
    })
    const byRules = listSeparatingRules(spec).flatMap(({ topologyKey, labelSelector }) => {
      if (topologyKey === ZONE_LABEL) return { value: 2 * ZONES, reason: `${name} needs a spare node in each zone` }
      if (topologyKey !== HOSTNAME_LABEL) return []
      const isSelected = ({ pod }: Workload) =>
        pod.metadata.namespace === metadata.namespace && matchesLabelSelector(labelSelector, pod.metadata.labels)
      const separated = replicated.filter((each) => each === workload || isSelected(each))
      return keepApart(sum(separated.map(({ mostReplicas }) => mostReplicas)))
    })
    const ports = spec.containers.flatMap((container) => container.ports ?? [])
    const usesHostPort = ports.some(({ hostPort }) => hostPort || spec.hostNetwork)
    return usesHostPort ? [...byRules, keepApart(workload.mostReplicas)] : byRules
  })
  const [largest] = needs.sort((a, b) => b.value - a.value)
  return largest !== undefined && largest.value > resolveClusterOptions({}).nodes ? largest : undefined
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0)

/**
 * Returns a pod's requests in cores, bytes or pieces. As in the API server, a limit stands in for a missing request.
 */
export function getRequests({ pod }: Workload): ReadonlyMap<string, number> {
  const withDefaults = (container: core.Container): core.Container => {
    const { limits, requests } = container.resources ?? {}
    return { ...container, resources: { requests: { ...limits, ...requests } } }
  }
  const { containers, initContainers = [] } = pod.spec
  const spec = {
    ...pod.spec,
    containers: containers.map(withDefaults),
    initContainers: initContainers.map(withDefaults),
  }
  const { milliCpu, memoryBytes, ephemeralStorageBytes, scalar } = computePodRequests({ ...pod, spec })
  const native = { cpu: milliCpu / 1_000, memory: memoryBytes, 'ephemeral-storage': ephemeralStorageBytes }
  return new Map(Object.entries({ ...native, ...scalar }))
}

/** Returns the resources of which a node needs more than the default, if there are any. */
function computeCapacity(workloads: readonly Workload[], nodes: number): Record<string, string> | undefined {
  const pods = workloads.map((workload) => ({ ...workload, requests: getRequests(workload) }))
  const defaults = resolveClusterOptions({}).capacity as Readonly<Record<string, string>>
  const entries = [...new Set(pods.flatMap(({ requests }) => [...requests.keys()]))].flatMap((resource) => {
    const getAmount = ({ requests }: (typeof pods)[number]) => requests.get(resource) ?? 0
    const daemons = pods.filter(({ object }) => object.kind === 'DaemonSet')
    const others = pods.filter(({ object }) => object.kind !== 'DaemonSet')
    const total = sum(others.map((each) => getAmount(each) * each.mostReplicas))
    // The surviving nodes share all pods. Each has room for one more, because pods cannot be divided evenly.
    const needed = sum(daemons.map(getAmount)) + total / Math.max(1, nodes - 1) + Math.max(0, ...others.map(getAmount))
    if (needed === 0) return []
    const isSize = resource !== 'cpu' && !resource.includes('/')
    // A node keeps some of its CPU and memory for itself.
    const reserve = resource in defaults ? 1 : 0
    const amount = Math.ceil(isSize ? needed / GIB : needed) + reserve
    if (amount <= Number.parseInt(defaults[resource] ?? '0', 10)) return []
    return [[resource, isSize ? `${amount}Gi` : `${amount}`]]
  })
  return entries.length > 0 ? Object.fromEntries(entries) : undefined
}
