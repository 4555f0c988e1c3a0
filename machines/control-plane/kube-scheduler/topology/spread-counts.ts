/**
 * Counts the pods that match a topology spread constraint in each domain. The set of domains depends only on the nodes,
 * so it is cached separately from the pod counts.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { isEmptyLabelSelector, matchesLabelSelector, NO_LABELS } from '#api/selectors/selector'
import { getOwnProperty } from '#base/collections/own-property'
import type { Node } from '#protocol/objects'
import type { SchedulerSnapshot } from '../cache/cache.ts'
import type { ExistingNodeInfo } from '../cache/node-info.ts'
import type { PodInfo } from '../cache/pod-info.ts'
import { findCandidatePodsForSelector, type PodsByNode, type PodsOnNode } from '../cache/pods-by-label.ts'
import { buildCacheKey } from '../framework/cache-key.ts'
import { matchNodeInclusionPolicies, type SpreadConstraint } from './spread-constraints.ts'
import {
  aggregateMapEntriesMemoized,
  EMPTY_TOPOLOGY_COUNTS,
  HOSTNAME_TOPOLOGY_KEY,
  type MapEntryAggregator,
  mergeTopologyCounts,
  type TopologyCounts,
} from './tally.ts'

/** The two lowest pod counts among the topology domains (upstream's `criticalPaths`). */
export interface TopologyDomainStats {
  readonly domainCount: number
  readonly minPods: number
  readonly domainsAtMin: number
  readonly secondMinPods: number
}
/** The distribution of the pods that match a spread constraint. */
export interface TopologySpreadCounts {
  readonly constraint: SpreadConstraint
  /** Counts the matching pods on one node. */
  readonly onNode: (node: ExistingNodeInfo) => number
  /** Matching pods by topology value. Empty for the hostname key if hostnames are unique. */
  readonly matching: TopologyCounts
  /** Statistics of the hosts that run matching pods. */
  readonly hosts: TopologyDomainStats
}
export const EMPTY_TOPOLOGY_DOMAIN_STATS: TopologyDomainStats = {
  domainCount: 0,
  minPods: Number.POSITIVE_INFINITY,
  domainsAtMin: 0,
  secondMinPods: Number.POSITIVE_INFINITY,
}
const createDomainStats = (pods: number): TopologyDomainStats => ({
  ...EMPTY_TOPOLOGY_DOMAIN_STATS,
  domainCount: 1,
  minPods: pods,
  domainsAtMin: 1,
})

/** @param keys The topology keys that a node must have to be counted. */
export function computeSpreadCounts(
  pod: PodInfo,
  constraint: SpreadConstraint,
  keys: readonly string[],
  snapshot: SchedulerSnapshot,
): TopologySpreadCounts {
  const { podsByLabel, singleHosts } = snapshot
  const { selector } = constraint
  const candidates = findCandidatePodsForSelector(podsByLabel, selector)
  const key = buildCacheKey(
    'spread',
    pod.namespace,
    selector,
    singleHosts,
    ...getNodeInclusionInputs(pod, constraint, keys),
  )
  const result = aggregateMapEntriesMemoized(candidates, key, () =>
    createDomainAggregator(pod, constraint, keys, singleHosts),
  )
  return { constraint, onNode: createNodePodCounter(pod.namespace, constraint, candidates), ...result }
}

/** @param candidates A superset of the pods that match the selector. */
export function createNodePodCounter(
  namespace: string,
  constraint: SpreadConstraint,
  candidates: PodsByNode,
): (node: ExistingNodeInfo) => number {
  const count = createMatchCounter(namespace, constraint)
  return ({ name }) => count(candidates.get(name)?.pods ?? EMPTY_POD_MAP)
}

/** Returns a function that counts a node's matching pods incrementally. */
function createMatchCounter(namespace: string, constraint: SpreadConstraint): (pods: SortedMap<PodInfo>) => number {
  const key = buildCacheKey('matching', namespace, constraint.selector)
  return (pods) => aggregateMapEntriesMemoized(pods, key, () => createMatchAggregator(namespace, constraint))
}

/** countPodsMatchSelector: terminating pods are not counted, and an empty selector counts nothing. */
function createMatchAggregator(namespace: string, { selector }: SpreadConstraint): MapEntryAggregator<PodInfo, number> {
  const selects = isNonEmptySelector(selector)
  return {
    zero: 0,
    of: (pod) => (selects && isSelected(pod, selector, namespace) ? 1 : 0),
    plus: (a, b) => a + b,
  }
}
const EMPTY_POD_MAP: SortedMap<PodInfo> = SortedMap.of()

/** Returns the inputs that determine whether a node is counted, for use in cache keys. */
const getNodeInclusionInputs = (
  { pod: { spec } }: PodInfo,
  { topologyKey, honorsAffinity, honorsTaints }: SpreadConstraint,
  keys: readonly string[],
) => [
  topologyKey,
  keys,
  honorsAffinity ? [spec.nodeSelector, spec.affinity?.nodeAffinity] : 0,
  honorsTaints ? [spec.tolerations] : 0,
]

type MatchCounts = Pick<TopologySpreadCounts, 'matching' | 'hosts'>
const NO_MATCHES: MatchCounts = { matching: EMPTY_TOPOLOGY_COUNTS, hosts: EMPTY_TOPOLOGY_DOMAIN_STATS }

function createDomainAggregator(
  { pod, namespace }: PodInfo,
  constraint: SpreadConstraint,
  keys: readonly string[],
  singleHosts: boolean,
): MapEntryAggregator<PodsOnNode, MatchCounts> {
  const { topologyKey } = constraint
  const count = createMatchCounter(namespace, constraint)
  return {
    zero: NO_MATCHES,
    of({ node, pods }) {
      const value = getOwnProperty(node.metadata.labels, topologyKey)
      if (value === undefined || !hasAllTopologyKeys(node, keys) || !matchNodeInclusionPolicies(constraint, pod, node))
        return NO_MATCHES
      const podCount = count(pods)
      if (podCount === 0) return NO_MATCHES
      if (singleHosts && topologyKey === HOSTNAME_TOPOLOGY_KEY)
        return { matching: EMPTY_TOPOLOGY_COUNTS, hosts: createDomainStats(podCount) }
      return { matching: new Map([[value, podCount]]), hosts: EMPTY_TOPOLOGY_DOMAIN_STATS }
    },
    plus(a, b) {
      if (a === NO_MATCHES || b === NO_MATCHES) return a === NO_MATCHES ? b : a
      return {
        matching: mergeTopologyCounts(a.matching, b.matching),
        hosts: mergeTopologyDomainStats(a.hosts, b.hosts),
      }
    },
  }
}

const isNonEmptySelector = (selector: SpreadConstraint['selector']): boolean =>
  selector !== undefined && !isEmptyLabelSelector(selector)
const isSelected = (
  { namespace: podNamespace, labels, isTerminating }: PodInfo,
  selector: SpreadConstraint['selector'],
  namespace: string,
): boolean => podNamespace === namespace && !isTerminating && matchesLabelSelector(selector, labels)

export const hasAllTopologyKeys = ({ metadata: { labels = NO_LABELS } }: Node, keys: readonly string[]): boolean =>
  keys.every((key) => getOwnProperty(labels, key) !== undefined)

/**
 * Summarizes all domains of the constraint, including empty ones. Returns undefined if no eligible node has the key.
 */
export function computeTopologyDomainStats(
  pod: PodInfo,
  { constraint, matching, hosts }: TopologySpreadCounts,
  keys: readonly string[],
  { topologyNodes, singleHosts }: SchedulerSnapshot,
): TopologyDomainStats | undefined {
  const key = buildCacheKey('domains', singleHosts, ...getNodeInclusionInputs(pod, constraint, keys))
  const eligible = aggregateMapEntriesMemoized(topologyNodes, key, () =>
    createEligibleDomainAggregator(pod, constraint, keys, singleHosts),
  )
  let stats = mergeTopologyDomainStats(hosts, createEmptyDomainStats(eligible.hosts - hosts.domainCount))
  for (const value of eligible.values.keys())
    stats = mergeTopologyDomainStats(stats, createDomainStats(matching.get(value) ?? 0))
  return stats.domainCount === 0 ? undefined : stats
}
const createEmptyDomainStats = (domainCount: number): TopologyDomainStats =>
  domainCount === 0
    ? EMPTY_TOPOLOGY_DOMAIN_STATS
    : {
        ...createDomainStats(0),
        domainCount,
        domainsAtMin: domainCount,
        secondMinPods: domainCount > 1 ? 0 : EMPTY_TOPOLOGY_DOMAIN_STATS.secondMinPods,
      }

export const anyNodeHasTopologyKey = (
  topologyKey: string,
  { topologyNodes }: Pick<SchedulerSnapshot, 'topologyNodes'>,
): boolean =>
  aggregateMapEntriesMemoized(topologyNodes, buildCacheKey('carried', topologyKey), () =>
    createKeyPresenceAggregator(topologyKey),
  )
const createKeyPresenceAggregator = (topologyKey: string): MapEntryAggregator<Node, boolean> => ({
  zero: false,
  of: ({ metadata: { labels = NO_LABELS } }) => getOwnProperty(labels, topologyKey) !== undefined,
  plus: (a, b) => a || b,
})

interface EligibleDomains {
  /** The number of nodes with each topology value. */
  readonly values: TopologyCounts
  readonly hosts: number
}
const NO_ELIGIBLE_DOMAINS: EligibleDomains = { values: EMPTY_TOPOLOGY_COUNTS, hosts: 0 }

const createEligibleDomainAggregator = (
  { pod }: PodInfo,
  constraint: SpreadConstraint,
  keys: readonly string[],
  singleHosts: boolean,
): MapEntryAggregator<Node, EligibleDomains> => ({
  zero: NO_ELIGIBLE_DOMAINS,
  of(node) {
    const value = getOwnProperty(node.metadata.labels, constraint.topologyKey)
    if (value === undefined || !hasAllTopologyKeys(node, keys) || !matchNodeInclusionPolicies(constraint, pod, node))
      return NO_ELIGIBLE_DOMAINS
    if (singleHosts && constraint.topologyKey === HOSTNAME_TOPOLOGY_KEY)
      return { values: EMPTY_TOPOLOGY_COUNTS, hosts: 1 }
    return { values: new Map([[value, 1]]), hosts: 0 }
  },
  plus: (a, b) => ({ values: mergeTopologyCounts(a.values, b.values), hosts: a.hosts + b.hosts }),
})

/** Merges the statistics of two disjoint sets of domains. */
export function mergeTopologyDomainStats(a: TopologyDomainStats, b: TopologyDomainStats): TopologyDomainStats {
  if (a.domainCount === 0) return b
  if (b.domainCount === 0) return a
  const domainCount = a.domainCount + b.domainCount
  if (a.minPods === b.minPods)
    return { domainCount, minPods: a.minPods, domainsAtMin: a.domainsAtMin + b.domainsAtMin, secondMinPods: a.minPods }
  const [lower, higher] = a.minPods < b.minPods ? [a, b] : [b, a]
  return { ...lower, domainCount, secondMinPods: Math.min(lower.secondMinPods, higher.minPods) }
}
