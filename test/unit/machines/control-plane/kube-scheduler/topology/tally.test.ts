import { expect, test } from 'vitest'
import {
  EMPTY_SCHEDULER_CACHE,
  upsertCachedNode,
  upsertCachedPod,
} from '#machines/control-plane/kube-scheduler/cache/cache'
import type { NodeInfo } from '#machines/control-plane/kube-scheduler/cache/node-info'
import {
  adjustTopologyDomainCounts,
  aggregateMapEntriesMemoized,
  createTopologyCountAggregator,
  EMPTY_TOPOLOGY_COUNTS,
  EMPTY_TOPOLOGY_DOMAIN_COUNTS,
  getTopologyPairKey,
  HOSTNAME_TOPOLOGY_KEY,
  mergeTopologyCounts,
  mergeTopologyDomainCounts,
  type TopologyDomainCounts,
  TopologyDomainCountsBuilder,
  toTopologyPair,
} from '#machines/control-plane/kube-scheduler/topology/tally'
import { getNodeInfo, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const nodeInZone = (name: string, zone: string) => makeNode(name, { metadata: { labels: { zone } } } as object)
const a = toTopologyPair('zone', 'a')
const b = toTopologyPair('zone', 'b')

test('merges counts per topology pair', () => {
  const sample = new Map([[a, 1]])
  const both = mergeTopologyCounts(sample, new Map([[a, 2], [b, 0]])) // biome-ignore format: a table
  expect([...both]).toEqual([[a, 3], [b, 0]]) // biome-ignore format: a table
  expect([
    mergeTopologyCounts(sample, EMPTY_TOPOLOGY_COUNTS),
    mergeTopologyCounts(EMPTY_TOPOLOGY_COUNTS, sample),
  ]).toEqual([sample, sample])
  expect(getTopologyPairKey(a)).toBe('zone')
})
test('merges and subtracts tallies', () => {
  const sample: TopologyDomainCounts = { counts: new Map([[a, 1]]), hits: 1 }
  expect([
    mergeTopologyDomainCounts(sample, EMPTY_TOPOLOGY_DOMAIN_COUNTS),
    mergeTopologyDomainCounts(EMPTY_TOPOLOGY_DOMAIN_COUNTS, sample),
  ]).toEqual([sample, sample])
  expect(mergeTopologyDomainCounts(sample, sample)).toEqual({ counts: new Map([[a, 2]]), hits: 2 })
  expect(adjustTopologyDomainCounts(sample, EMPTY_TOPOLOGY_DOMAIN_COUNTS, 1)).toBe(sample)
  expect(adjustTopologyDomainCounts(sample, sample, -1)).toEqual({ counts: new Map([[a, 0]]), hits: 0 })
  expect(adjustTopologyDomainCounts(sample, { counts: new Map([[b, 2]]), hits: 1 }, 1).counts.get(b)).toBe(2)
})
test('counts a node in each of its domains, except for unique hostnames', () => {
  const nodeInfo = getNodeInfo(upsertCachedNode(EMPTY_SCHEDULER_CACHE, nodeInZone('n', 'a')), 'n')
  const buildTally = (single: boolean) => {
    const builder = new TopologyDomainCountsBuilder(nodeInfo.node, single)
    for (const key of ['zone', HOSTNAME_TOPOLOGY_KEY, 'rack']) builder.count(key, 2)
    return builder.tally()
  }
  expect(buildTally(true)).toEqual({ counts: new Map([[a, 2]]), hits: 2 })
  expect(buildTally(false).counts.get(toTopologyPair(HOSTNAME_TOPOLOGY_KEY, 'n'))).toBe(2)
  expect(new TopologyDomainCountsBuilder(nodeInfo.node, true).tally()).toBe(EMPTY_TOPOLOGY_DOMAIN_COUNTS)
})
test('recounts only the changed part of the map', () => {
  let evaluations = 0
  const pods = ({ labels, pods: { size } }: NodeInfo): TopologyDomainCounts => {
    evaluations++
    return { counts: new Map([[toTopologyPair('zone', labels['zone'] ?? ''), size]]), hits: 1 }
  }
  let cache = EMPTY_SCHEDULER_CACHE
  for (let i = 0; i < 100; i++) cache = upsertCachedNode(cache, nodeInZone(`n${i}`, i % 2 === 0 ? 'even' : 'odd'))
  aggregateMapEntriesMemoized(cache.nodes, 'test: pods by zone', () => createTopologyCountAggregator(pods))
  expect(evaluations).toBe(100)
  const withWebPod = upsertCachedPod(cache, makePodWithRequests('web', { spec: { nodeName: 'n7' } }))
  const { counts } = aggregateMapEntriesMemoized(withWebPod.nodes, 'test: pods by zone', () =>
    createTopologyCountAggregator(pods),
  )
  expect(counts.get(toTopologyPair('zone', 'odd'))).toBe(1)
  expect(evaluations).toBeLessThanOrEqual(133)
})
test('evicts aggregates that were not used recently', () => {
  const { nodes } = upsertCachedNode(EMPTY_SCHEDULER_CACHE, makeNode('n'))
  let created = 0
  const aggregate = (key: string) =>
    aggregateMapEntriesMemoized(nodes, key, () => {
      created++
      return createTopologyCountAggregator(() => EMPTY_TOPOLOGY_DOMAIN_COUNTS)
    })
  for (let i = 0; i < 2_000; i++) {
    aggregate('test: often')
    aggregate(`test: ${i}`)
  }
  expect(created).toBe(2_001)
  aggregate('test: 0')
  expect(created).toBe(2_002)
})
