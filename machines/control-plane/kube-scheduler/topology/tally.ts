/**
 * Aggregates pod counts by topology domain. Each aggregate is a memoized fold over a SortedMap, so only changed entries
 * are recounted. If hostnames are unique, hostname domains are not aggregated and callers count the pods of the node
 * directly.
 */

import { MemoizedTreeFold, type SortedMap } from '#actor-model/base/sorted-map'
import { MemoCache } from '#base/collections/memoize'
import { getOwnProperty } from '#base/collections/own-property'
import type { Node } from '#protocol/objects'

/** Counts by topology pair. An entry remains even if its count returns to 0. */
export type TopologyCounts = ReadonlyMap<string, number>
export const EMPTY_TOPOLOGY_COUNTS: TopologyCounts = new Map()

export interface TopologyDomainCounts {
  /** Counts by topology pair, excluding hostname domains if hostnames are unique. */
  readonly counts: TopologyCounts
  /** The total number of matches, including those in hostname domains. */
  readonly hits: number
}
export const EMPTY_TOPOLOGY_DOMAIN_COUNTS: TopologyDomainCounts = { counts: EMPTY_TOPOLOGY_COUNTS, hits: 0 }

export const HOSTNAME_TOPOLOGY_KEY = 'kubernetes.io/hostname'

/** Encodes a topology key and value, such as `topology.kubernetes.io/zone` and `a`, as one string. */
export const toTopologyPair = (topologyKey: string, value: string): string => `${topologyKey}\0${value}`
export const getTopologyPairKey = (pair: string): string => pair.slice(0, pair.indexOf('\0'))

/** Defines an aggregate by its empty value, the value of one entry and a merge function. */
export interface MapEntryAggregator<V, S> {
  readonly zero: S
  readonly of: (entry: V) => S
  readonly plus: (a: S, b: S) => S
}

/** @param key Must encode every input of the aggregator, because equal keys share cached results. */
export function aggregateMapEntriesMemoized<V, S>(
  entries: SortedMap<V>,
  key: string,
  createAggregator: () => MapEntryAggregator<V, S>,
): S {
  return entries.fold(
    folds.getOrCompute(key, () => toFold(createAggregator()) as MemoizedTreeFold<unknown, unknown>) as MemoizedTreeFold<
      V,
      S
    >,
  )
}
const toFold = <V, S>({ zero, of, plus }: MapEntryAggregator<V, S>): MemoizedTreeFold<V, S> =>
  new MemoizedTreeFold(zero, of, plus)
const folds = new MemoCache<string, MemoizedTreeFold<unknown, unknown>>(1_024)

export const createTopologyCountAggregator = <V>(
  of: (entry: V) => TopologyDomainCounts,
): MapEntryAggregator<V, TopologyDomainCounts> => ({
  zero: EMPTY_TOPOLOGY_DOMAIN_COUNTS,
  of,
  plus: mergeTopologyDomainCounts,
})

export function mergeTopologyDomainCounts(a: TopologyDomainCounts, b: TopologyDomainCounts): TopologyDomainCounts {
  if (a.hits === 0) return b
  return b.hits === 0 ? a : { counts: mergeTopologyCounts(a.counts, b.counts), hits: a.hits + b.hits }
}

export function mergeTopologyCounts(a: TopologyCounts, b: TopologyCounts): TopologyCounts {
  if (a.size === 0) return b
  if (b.size === 0) return a
  const [larger, smaller] = a.size >= b.size ? [a, b] : [b, a]
  const counts = new Map(larger)
  for (const [topologyPair, count] of smaller) counts.set(topologyPair, (counts.get(topologyPair) ?? 0) + count)
  return counts
}

/** Adds (`delta` 1) or subtracts (-1) another tally. */
export function adjustTopologyDomainCounts(
  tally: TopologyDomainCounts,
  { counts: places, hits }: TopologyDomainCounts,
  delta: 1 | -1,
): TopologyDomainCounts {
  if (hits === 0) return tally
  const counts = new Map(tally.counts)
  for (const [topologyPair, count] of places) counts.set(topologyPair, (counts.get(topologyPair) ?? 0) + delta * count)
  return { counts, hits: tally.hits + delta * hits }
}

/** Builds one node's contribution to a `TopologyTally`. */
export class TopologyDomainCountsBuilder {
  private readonly counts = new Map<string, number>()
  private hits = 0
  private readonly node: Node
  private readonly singleHosts: boolean

  constructor(node: Node, singleHosts: boolean) {
    this.node = node
    this.singleHosts = singleHosts
  }

  /**
   * Adds `delta` to the node's domain, unless the node lacks the topology key.
   *
   * @param hits The number of pods counted.
   */
  count(topologyKey: string, delta: number, hits = 1): void {
    const value = getOwnProperty(this.node.metadata.labels, topologyKey)
    if (value === undefined) return
    this.hits += hits
    if (this.singleHosts && topologyKey === HOSTNAME_TOPOLOGY_KEY) return
    const topologyPair = toTopologyPair(topologyKey, value)
    this.counts.set(topologyPair, (this.counts.get(topologyPair) ?? 0) + delta)
  }

  tally(): TopologyDomainCounts {
    return this.hits === 0 ? EMPTY_TOPOLOGY_DOMAIN_COUNTS : { counts: this.counts, hits: this.hits }
  }
}
