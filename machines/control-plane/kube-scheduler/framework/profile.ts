/** Scheduling profiles: the plugins enabled at each extension point, with their order, weights and arguments. */

import { type Feature, type Features, isEnabled } from '#api/versions/features'
import { getOwnProperty } from '#base/collections/own-property'
import type { CustomSchedulerPlugin } from '../plugins/custom.ts'
import { DEFAULT_INTER_POD_AFFINITY_ARGS, type InterPodAffinityArgs } from '../plugins/inter-pod-affinity.ts'
import type { NodeAffinityArgs } from '../plugins/node-affinity.ts'
import type { BalancedAllocationArgs } from '../plugins/node-resources-balanced-allocation.ts'
import {
  DEFAULT_NODE_RESOURCES_FIT_ARGS,
  DEFAULT_RESOURCE_WEIGHTS,
  type NodeResourcesFitArgs,
} from '../plugins/node-resources-fit.ts'
import { SYSTEM_SPREAD_DEFAULTS, type TopologySpreadDefaults } from '../topology/spread-constraints.ts'

export interface DefaultPreemptionArgs {
  readonly minCandidateNodesPercentage: number
  readonly minCandidateNodesAbsolute: number
}

export const SCHEDULER_EXTENSION_POINTS = [
  'preEnqueue',
  'queueSort',
  'preFilter',
  'filter',
  'postFilter',
  'preScore',
  'score',
  'reserve',
  'permit',
  'preBind',
  'bind',
  'postBind',
] as const
export type SchedulerExtensionPoint = (typeof SCHEDULER_EXTENSION_POINTS)[number]

export interface EnabledPlugin {
  readonly name: string
  /** The weight of the plugin's score. */
  readonly weight: number
}
export interface SchedulerPluginArgs {
  readonly DefaultPreemption: DefaultPreemptionArgs
  readonly InterPodAffinity: InterPodAffinityArgs
  readonly NodeAffinity: NodeAffinityArgs
  readonly NodeResourcesBalancedAllocation: BalancedAllocationArgs
  readonly NodeResourcesFit: NodeResourcesFitArgs
  readonly PodTopologySpread: TopologySpreadDefaults
  readonly VolumeBinding: { readonly bindTimeoutSeconds: number }
}
export interface SchedulerProfile {
  readonly schedulerName: string
  /** The value 0 selects an adaptive percentage that decreases with cluster size. */
  readonly percentageOfNodesToScore: number
  /** The enabled plugins in order, by extension point. */
  readonly plugins: Readonly<Record<SchedulerExtensionPoint, readonly EnabledPlugin[]>>
  readonly args: SchedulerPluginArgs
  /** The user's plugins, which `plugins` may name. */
  readonly customPlugins?: readonly CustomSchedulerPlugin[]
  /** The scheduler sets those of its cluster. Without them, no feature that is newer than the oldest release is on. */
  readonly features?: Features | undefined
}

export const hasFeature = ({ features }: Pick<SchedulerProfile, 'features'>, feature: Feature): boolean =>
  features !== undefined && isEnabled(features, feature)

/** The default MultiPoint plugins (default_plugins.go). */
export const DEFAULT_SCHEDULER_PLUGINS: readonly EnabledPlugin[] = [
  { name: 'SchedulingGates', weight: 0 },
  { name: 'PrioritySort', weight: 0 },
  { name: 'NodeUnschedulable', weight: 0 },
  { name: 'NodeName', weight: 0 },
  { name: 'TaintToleration', weight: 3 },
  { name: 'NodeAffinity', weight: 2 },
  { name: 'NodePorts', weight: 0 },
  { name: 'NodeResourcesFit', weight: 1 },
  { name: 'VolumeRestrictions', weight: 0 },
  { name: 'NodeVolumeLimits', weight: 0 },
  { name: 'VolumeBinding', weight: 0 },
  { name: 'VolumeZone', weight: 0 },
  { name: 'PodTopologySpread', weight: 2 },
  { name: 'InterPodAffinity', weight: 2 },
  { name: 'DefaultPreemption', weight: 0 },
  { name: 'NodeResourcesBalancedAllocation', weight: 1 },
  { name: 'ImageLocality', weight: 1 },
  { name: 'DefaultBinder', weight: 0 },
]

/** The extension points that each in-tree plugin implements. */
export const EXTENSION_POINTS_BY_PLUGIN: Readonly<Record<string, readonly SchedulerExtensionPoint[]>> = {
  SchedulingGates: ['preEnqueue'],
  PrioritySort: ['queueSort'],
  NodeUnschedulable: ['filter'],
  NodeName: ['filter'],
  TaintToleration: ['filter', 'preScore', 'score'],
  NodeAffinity: ['preFilter', 'filter', 'preScore', 'score'],
  NodePorts: ['preFilter', 'filter'],
  NodeResourcesFit: ['preFilter', 'filter', 'preScore', 'score'],
  VolumeRestrictions: ['preFilter', 'filter'],
  NodeVolumeLimits: ['preFilter', 'filter'],
  VolumeBinding: ['preFilter', 'filter', 'preScore', 'score', 'reserve', 'preBind'],
  VolumeZone: ['preFilter', 'filter'],
  PodTopologySpread: ['preFilter', 'filter', 'preScore', 'score'],
  InterPodAffinity: ['preFilter', 'filter', 'preScore', 'score'],
  DefaultPreemption: ['preEnqueue', 'postFilter'],
  NodeResourcesBalancedAllocation: ['preScore', 'score'],
  ImageLocality: ['score'],
  DefaultBinder: ['bind'],
}

export const DEFAULT_PLUGIN_ARGS: SchedulerPluginArgs = {
  DefaultPreemption: { minCandidateNodesPercentage: 10, minCandidateNodesAbsolute: 100 },
  InterPodAffinity: DEFAULT_INTER_POD_AFFINITY_ARGS,
  NodeAffinity: {},
  NodeResourcesBalancedAllocation: { resources: DEFAULT_RESOURCE_WEIGHTS },
  NodeResourcesFit: DEFAULT_NODE_RESOURCES_FIT_ARGS,
  PodTopologySpread: SYSTEM_SPREAD_DEFAULTS,
  VolumeBinding: { bindTimeoutSeconds: 600 },
}

/** Enables each plugin at every extension point that it implements. */
export function expandMultiPointPlugins(plugins: readonly EnabledPlugin[]): SchedulerProfile['plugins'] {
  const getPluginsAt = (point: SchedulerExtensionPoint) =>
    plugins.filter(({ name }) => getOwnProperty(EXTENSION_POINTS_BY_PLUGIN, name)?.includes(point))
  return Object.fromEntries(
    SCHEDULER_EXTENSION_POINTS.map((point) => [point, getPluginsAt(point)]),
  ) as unknown as SchedulerProfile['plugins']
}

export const DEFAULT_SCHEDULER_PROFILE: SchedulerProfile = {
  schedulerName: 'default-scheduler',
  percentageOfNodesToScore: 0,
  plugins: expandMultiPointPlugins(DEFAULT_SCHEDULER_PLUGINS),
  args: DEFAULT_PLUGIN_ARGS,
}
