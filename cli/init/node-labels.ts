/** Finds labels with which nodes satisfy the node selectors and affinities of an application. */

import { groupBy } from '#actor-model/base/collections'
import { matchesNodeSelectorAndAffinity } from '#api/selectors/selector'
import type { ApiObject, core, Node, PersistentVolume } from '#protocol/objects'
import { filterByKind, type Workload } from './workloads.ts'

export const HOSTNAME_LABEL = 'kubernetes.io/hostname'
export const ZONE_LABEL = 'topology.kubernetes.io/zone'
export const REGION_LABEL = 'topology.kubernetes.io/region'

type Labels = Readonly<Record<string, string>>

/** The labels that every simulated node has. */
export const BUILT_IN_LABELS: Labels = { 'kubernetes.io/os': 'linux', 'kubernetes.io/arch': 'amd64' }

/** What a workload or a PersistentVolume demands of its node. */
export interface Demand {
  readonly object: ApiObject
  readonly spec: core.PodSpec
}

/** Nodes with the same labels. */
export interface NodeGroup {
  readonly labels: Labels
  /** The objects that need those labels. The list is empty for nodes without special labels. */
  readonly neededBy: readonly ApiObject[]
}

/**
 * Returns as few groups of nodes as satisfy all demands, because each node makes the tests slower. A demand for one
 * host gets a group of its own, which has the label `kubernetes.io/hostname`. The first group never has that label.
 */
export function groupNodeLabels(objects: readonly ApiObject[], workloads: readonly Workload[]): NodeGroup[] {
  const demands = listDemands(objects, workloads)
  const getHost = ({ spec }: Demand) => listWantedLabels(spec)[HOSTNAME_LABEL]
  const general: Demand[][] = [[]]
  for (const demand of demands.filter((each) => getHost(each) === undefined)) {
    const group = general.find((members) => areCompatible([...members, demand]))
    if (group === undefined) general.push([demand])
    else group.push(demand)
  }
  const hosts = [...new Set(demands.flatMap((each) => getHost(each) ?? []))].map((host) => {
    const pinned = demands.filter((each) => getHost(each) === host)
    // The pod that mounts a pinned volume may have a node selector of its own.
    const others = general.find((members) => areCompatible([...pinned, ...members])) ?? []
    return [...pinned, ...others]
  })
  return [...general, ...hosts].map((members) => ({
    labels: mergeLabels(members),
    neededBy: members.filter((each) => Object.keys(mergeLabels([each])).length > 0).map(({ object }) => object),
  }))
}

export const listDemands = (objects: readonly ApiObject[], workloads: readonly Workload[]): Demand[] => [
  ...workloads.map(({ object, pod }): Demand => ({ object, spec: pod.spec })),
  ...filterByKind<PersistentVolume>(objects, 'PersistentVolume').flatMap(toVolumeDemand),
]

/** The values that the manifests name, for each key of a node label that they use. */
export type SelectedLabels = ReadonlyMap<string, readonly string[]>

/** Covers node selectors, all terms of node affinities, and the topology keys that a simulated node lacks. */
export function listSelectedLabels(demands: readonly Demand[]): SelectedLabels {
  const requirements = demands.flatMap(({ spec }): { key: string; values?: readonly string[] }[] => {
    const { nodeAffinity } = spec.affinity ?? {}
    const terms = [
      ...(nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []),
      ...(nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []).map(({ preference }) => preference),
    ]
    return [
      ...Object.entries(spec.nodeSelector ?? {}).map(([key, value]) => ({ key, values: [value] })),
      ...terms.flatMap((term) => term?.matchExpressions ?? []),
      ...listSpreadLabels(spec).map(([key]) => ({ key })),
    ]
  })
  const groups = groupBy(requirements, ({ key }) => key)
  return new Map(groups.map((group) => [group[0].key, group.flatMap(({ values = [] }) => values)]))
}

function toVolumeDemand(object: PersistentVolume): Demand[] {
  const required = object.spec?.nodeAffinity?.required
  if (required === undefined) return []
  const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } }
  return [{ object, spec: { containers: [], affinity } }]
}

function mergeLabels(demands: readonly Demand[]): Labels {
  const wanted = demands.flatMap(({ spec }) => Object.entries(listWantedLabels(spec)))
  const labels = Object.fromEntries([...demands.flatMap(({ spec }) => listSpreadLabels(spec)), ...wanted])
  return Object.fromEntries(Object.entries(labels).filter(([key, value]) => BUILT_IN_LABELS[key] !== value))
}

function areCompatible(demands: readonly Demand[]): boolean {
  const node = { metadata: { name: '', labels: { ...BUILT_IN_LABELS, ...mergeLabels(demands) } } } as Node
  return demands.every(({ spec }) => matchesNodeSelectorAndAffinity(spec, node))
}

/** Returns the node selector, with labels that satisfy the first term of the required node affinity. */
export function listWantedLabels({ nodeSelector, affinity }: core.PodSpec): Labels {
  const [term] = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const entries = (term?.matchExpressions ?? []).flatMap((requirement) => {
    const value = pickValue(requirement)
    return value === undefined ? [] : [[requirement.key, value]]
  })
  return { ...Object.fromEntries(entries), ...nodeSelector }
}

function pickValue({ key, operator, values = [] }: core.NodeSelectorRequirement): string | undefined {
  switch (operator) {
    case 'In':
      return values.find((value) => value === BUILT_IN_LABELS[key]) ?? values[0]
    case 'Exists':
      return key === HOSTNAME_LABEL ? undefined : (BUILT_IN_LABELS[key] ?? 'true')
    case 'Gt':
      return String(Number(values[0]) + 1)
    case 'Lt':
      return String(Number(values[0]) - 1)
    default:
      return undefined
  }
}

/** The scheduler refuses a node that lacks the topology key of a constraint with `DoNotSchedule`. */
function listSpreadLabels({ topologySpreadConstraints = [] }: core.PodSpec): [string, string][] {
  return topologySpreadConstraints
    .filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule')
    .filter(({ topologyKey }) => ![HOSTNAME_LABEL, ZONE_LABEL, REGION_LABEL].includes(topologyKey))
    .map(({ topologyKey }) => [topologyKey, BUILT_IN_LABELS[topologyKey] ?? 'default'])
}
