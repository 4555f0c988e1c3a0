/** The NodeResourcesFit plugin rejects nodes with insufficient resources and scores the rest by utilization. */

import { getOwnProperty } from '#base/collections/own-property'
import type { NodeInfo } from '../cache/node-info.ts'
import type { PodInfo } from '../cache/pod-info.ts'
import { createUnresolvableStatus, createUnschedulableStatus, type SchedulerPlugin } from '../framework/plugin.ts'
import type { ResourceAmounts } from '../framework/resources.ts'
import { createNodeResourceScorer, getPodRequestList, type ScoringStrategy } from './scoring-strategy.ts'

export interface NodeResourcesFitArgs {
  /** The extended resources that Filter ignores. `ignoredResourceGroups` matches the prefix before the slash. */
  readonly ignoredResources: readonly string[]
  readonly ignoredResourceGroups: readonly string[]
  readonly scoringStrategy: ScoringStrategy
}
export const DEFAULT_RESOURCE_WEIGHTS = [
  { name: 'cpu', weight: 1 },
  { name: 'memory', weight: 1 },
] as const
export const DEFAULT_NODE_RESOURCES_FIT_ARGS: NodeResourcesFitArgs = {
  ignoredResources: [],
  ignoredResourceGroups: [],
  scoringStrategy: { type: 'LeastAllocated', resources: DEFAULT_RESOURCE_WEIGHTS },
}

/** @param skipsSmallNodes Rules out preemption on a node whose allocatable resources are less than the requests. */
export function createNodeResourcesFitPlugin(
  args: NodeResourcesFitArgs,
  skipsSmallNodes = false,
): SchedulerPlugin<unknown, readonly number[]> {
  const { resources } = args.scoringStrategy
  const scorer = createNodeResourceScorer(args.scoringStrategy)
  return {
    name: 'NodeResourcesFit',
    sign: ({ requests, nonZero }) => [requests, nonZero],
    preFilter: () => ({ state: undefined }),
    filter(pod, node) {
      const missing = findInsufficientResources(pod, node, args)
      if (missing.length === 0) return undefined
      const isUnresolvable = skipsSmallNodes && exceedsAllocatable(pod, node, args)
      return isUnresolvable ? createUnresolvableStatus(...missing) : createUnschedulableStatus(...missing)
    },
    preScore: (pod) => ({ state: getPodRequestList(pod, resources, true) }),
    score: (_, node, requestList) => scorer(node, requestList),
  }
}

/**
 * Returns a reason for each insufficient resource (`fitsRequest`). Resources that the pod does not request may be
 * overcommitted.
 */
export function findInsufficientResources(
  { requests }: PodInfo,
  { allowedPods, pods, allocatable, requested }: NodeInfo,
  ignored: IgnoredResources = DEFAULT_NODE_RESOURCES_FIT_ARGS,
): readonly string[] {
  let missing = NO_REASONS
  if (pods.size + 1 > allowedPods) missing = ['Too many pods']
  if (isInsufficient(requests.milliCpu, allocatable.milliCpu - requested.milliCpu))
    missing = [...missing, 'Insufficient cpu']
  if (isInsufficient(requests.memoryBytes, allocatable.memoryBytes - requested.memoryBytes))
    missing = [...missing, 'Insufficient memory']
  if (
    isInsufficient(requests.ephemeralStorageBytes, allocatable.ephemeralStorageBytes - requested.ephemeralStorageBytes)
  )
    missing = [...missing, 'Insufficient ephemeral-storage']
  return Object.keys(requests.scalar).length > 0
    ? [...missing, ...findInsufficientScalars(requests, allocatable, requested, ignored)]
    : missing
}

const exceedsAllocatable = ({ requests }: PodInfo, { allocatable }: NodeInfo, ignored: IgnoredResources): boolean =>
  requests.milliCpu > allocatable.milliCpu ||
  requests.memoryBytes > allocatable.memoryBytes ||
  requests.ephemeralStorageBytes > allocatable.ephemeralStorageBytes ||
  Object.entries(requests.scalar).some(
    ([name, amount]) => !isIgnored(name, ignored) && amount > (getOwnProperty(allocatable.scalar, name) ?? 0),
  )

type IgnoredResources = Pick<NodeResourcesFitArgs, 'ignoredResources' | 'ignoredResourceGroups'>
const NO_REASONS: readonly string[] = []
const isInsufficient = (request: number, free: number): boolean => request > 0 && request > free

/** Sorts the resources by name for determinism; upstream's order is random. */
const findInsufficientScalars = (
  { scalar }: ResourceAmounts,
  allocatable: ResourceAmounts,
  requested: ResourceAmounts,
  ignored: IgnoredResources,
): readonly string[] =>
  Object.keys(scalar)
    .sort()
    .filter((name) => !isIgnored(name, ignored))
    .filter((name) =>
      isInsufficient(
        getOwnProperty(scalar, name) ?? 0,
        (getOwnProperty(allocatable.scalar, name) ?? 0) - (getOwnProperty(requested.scalar, name) ?? 0),
      ),
    )
    .map((name) => `Insufficient ${name}`)

const isIgnored = (name: string, { ignoredResources, ignoredResourceGroups }: IgnoredResources): boolean =>
  isExtendedResourceName(name) &&
  (ignoredResources.includes(name) || ignoredResourceGroups.includes(name.slice(0, name.indexOf('/'))))

/** An extended resource has a domain prefix outside `kubernetes.io` (`v1helper.IsExtendedResourceName`). */
const isExtendedResourceName = (name: string): boolean => name.includes('/') && !name.includes('kubernetes.io/')
