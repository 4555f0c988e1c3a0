import { describe, expect, test } from 'vitest'
import { createPodTopologySpreadPlugin } from '#machines/control-plane/kube-scheduler/plugins/pod-topology-spread'
import { SYSTEM_SPREAD_DEFAULTS } from '#machines/control-plane/kube-scheduler/topology/spread-constraints'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginPrePhase, runPluginScore } from './helpers.ts'

const podTopologySpread = createPodTopologySpreadPlugin(SYSTEM_SPREAD_DEFAULTS)
const nodeInZone = (name: string, zone: string) => makeNode(name, { metadata: { labels: { zone } } } as object)
const boundPod = (nodeName: string, i: number) =>
  makePodWithRequests(`db-${i}`, { metadata: { labels: { app: 'db' } }, spec: { nodeName } } as object)
const spread = (whenUnsatisfiable: string, overrides: object = {}) => ({
  topologySpreadConstraints: [
    { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable, labelSelector: { matchLabels: { app: 'db' } }, ...overrides },
  ],
})
const nodes = [nodeInZone('a1', 'a'), nodeInZone('a2', 'a'), nodeInZone('b1', 'b'), makeNode('c')]
const cache = makeSchedulerCache(nodes, [boundPod('a1', 0), boundPod('a2', 1), boundPod('b1', 2)])
const filterAllNodes = (spec: object) =>
  nodes.map(({ metadata }) => runPluginFilter(podTopologySpread, spec, cache, metadata.name, { app: 'db' }))
const MISMATCH = "node(s) didn't match pod topology spread constraints"
const MISSING_LABEL = `${MISMATCH} (missing required label)`

describe('DoNotSchedule constraints', () => {
  test('allow only domains within maxSkew', () => {
    expect(filterAllNodes(spread('DoNotSchedule'))).toEqual([MISMATCH, MISMATCH, '', MISSING_LABEL])
    expect(filterAllNodes(spread('DoNotSchedule', { maxSkew: 2 }))).toEqual(['', '', '', MISSING_LABEL])
  })
  test('use a global minimum of 0 when there are fewer domains than minDomains', () => {
    expect(filterAllNodes(spread('DoNotSchedule', { minDomains: 3 }))).toEqual([
      MISMATCH,
      MISMATCH,
      MISMATCH,
      MISSING_LABEL,
    ])
  })
  test('are ignored if no eligible node has the topology key', () => {
    const constraints = spread('DoNotSchedule')
    const spec = { ...constraints, nodeSelector: { disk: 'none' } }
    expect(runPluginFilter(podTopologySpread, spec, cache, 'a1', { app: 'db' })).toBe('')
  })
  test('are skipped for a pod without constraints', () => {
    expect([
      runPluginPrePhase(podTopologySpread, 'preFilter', {}, cache),
      runPluginPrePhase(podTopologySpread, 'preScore', {}, cache),
    ]).toEqual(['skip', 'skip'])
  })
})
describe('ScheduleAnyway constraints', () => {
  test('prefer domains with fewer pods and score 0 for nodes without the key', () => {
    expect(runPluginScore(podTopologySpread, spread('ScheduleAnyway'), cache)).toEqual({
      raw: [3, 3, 1, 0],
      normalized: [33, 33, 100, 0],
    })
  })
  test('count pods per node for the hostname key', () => {
    const byHost = spread('ScheduleAnyway', { topologyKey: 'kubernetes.io/hostname' })
    expect(runPluginScore(podTopologySpread, byHost, cache).raw).toEqual([2, 2, 2, 0])
  })
  test('score all nodes equally if no pod matches', () => {
    expect(
      runPluginScore(podTopologySpread, spread('ScheduleAnyway'), makeSchedulerCache(nodes.slice(0, 2))).normalized,
    ).toEqual([100, 100])
  })
})
