import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import type { SpreadConstraint } from '#machines/control-plane/kube-scheduler/topology/spread-constraints'
import {
  computeSpreadCounts,
  computeTopologyDomainStats,
  EMPTY_TOPOLOGY_DOMAIN_STATS,
  mergeTopologyDomainStats,
  type TopologyDomainStats,
} from '#machines/control-plane/kube-scheduler/topology/spread-counts'
import { HOSTNAME_TOPOLOGY_KEY } from '#machines/control-plane/kube-scheduler/topology/tally'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const singleDomain = (pods: number): TopologyDomainStats => ({
  ...EMPTY_TOPOLOGY_DOMAIN_STATS,
  domainCount: 1,
  minPods: pods,
  domainsAtMin: 1,
})
const selector = { matchLabels: { app: 'web' } }
const makeConstraint = (topologyKey: string): SpreadConstraint => ({
  maxSkew: 1,
  topologyKey,
  selector,
  minDomains: 1,
  honorsAffinity: true,
  honorsTaints: false,
})
const nodeInZone = (name: string, zone: string) => makeNode(name, { metadata: { labels: { zone } } } as object)
const web = (name: string, nodeName?: string) =>
  toPodInfo(
    makePodWithRequests(name, {
      metadata: { labels: { app: 'web' } },
      spec: { ...(nodeName ? { nodeName } : {}) },
    } as object),
  )

test('merging tracks the two lowest pod counts and the number of domains at the minimum', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(4), { minLength: 1, maxLength: 8 }), (counts) => {
      const stats = counts.map(singleDomain).reduce(mergeTopologyDomainStats, EMPTY_TOPOLOGY_DOMAIN_STATS)
      const sorted = [...counts].sort((a, b) => a - b)
      const [minPods = 0, next = Number.POSITIVE_INFINITY] = sorted
      const domainsAtMin = counts.filter((count) => count === minPods).length
      expect(stats).toEqual({ domainCount: counts.length, minPods, domainsAtMin, secondMinPods: next })
    }),
  )
})
test('includes empty domains, also for the hostname key', () => {
  const nodes = [nodeInZone('n1', 'a'), nodeInZone('n2', 'a'), nodeInZone('n3', 'b'), makeNode('n4')]
  const pods = [web('p', 'n1'), web('q', 'n1'), web('r', 'n2')].map((info) => info.pod)
  const cache = makeSchedulerCache(nodes, pods)
  const domains = (topologyKey: string, keys: readonly string[] = [topologyKey], snapshot = cache) => {
    const spread = computeSpreadCounts(web('new'), makeConstraint(topologyKey), keys, snapshot)
    return computeTopologyDomainStats(web('new'), spread, keys, snapshot)
  }
  expect(domains('zone')).toEqual({ domainCount: 2, minPods: 0, domainsAtMin: 1, secondMinPods: 3 })
  expect(domains(HOSTNAME_TOPOLOGY_KEY)).toEqual({ domainCount: 4, minPods: 0, domainsAtMin: 2, secondMinPods: 0 })
  expect(domains(HOSTNAME_TOPOLOGY_KEY, [HOSTNAME_TOPOLOGY_KEY, 'zone'])).toEqual({
    domainCount: 3,
    minPods: 0,
    domainsAtMin: 1,
    secondMinPods: 1,
  })
  expect(domains(HOSTNAME_TOPOLOGY_KEY, [HOSTNAME_TOPOLOGY_KEY], { ...cache, singleHosts: false })).toMatchObject({
    domainCount: 4,
    minPods: 0,
  })
  expect(domains('rack')).toBeUndefined()
})
test('ignores terminating pods and pods in other namespaces, and counts nothing for an empty selector', () => {
  const count = (metadata: object, constraint = makeConstraint('zone')) => {
    const pod = makePodWithRequests('p', {
      metadata: { labels: { app: 'web' }, ...metadata },
      spec: { nodeName: 'n1' },
    } as object)
    const cache = makeSchedulerCache([nodeInZone('n1', 'a')], [pod])
    return computeSpreadCounts(web('new'), constraint, ['zone'], cache).matching.get('a') ?? 0
  }
  expect([count({}), count({ deletionTimestamp: 'now' }), count({ namespace: 'other' })]).toEqual([1, 0, 0])
  expect([{}, undefined].map((none) => count({}, { ...makeConstraint('zone'), selector: none }))).toEqual([0, 0])
})
