import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { IndexedAffinityTerm } from '#machines/control-plane/kube-scheduler/cache/affinity-term-index'
import {
  assumePod,
  EMPTY_SCHEDULER_CACHE,
  forgetAssumedPod,
  getNamespaceLabels,
  removeCachedNode,
  removeCachedPod,
  type SchedulerCache,
  upsertCachedNode,
  upsertCachedPod,
} from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import type { PodsOnNode } from '#machines/control-plane/kube-scheduler/cache/pods-by-label'
import { addNominatedPod } from '#machines/control-plane/kube-scheduler/queue/nominations'
import type { Node, Pod } from '#protocol/objects'
import { listNodeInfos, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const podOnNode = (name: string, nodeName: string, spec: object = {}, labels: object = {}) =>
  makePodWithRequests(name, { metadata: { labels }, spec: { nodeName, ...spec } } as object)
const ANTI_AFFINITY = {
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey: 'kubernetes.io/hostname', labelSelector: {} }],
  },
}
const SPEC_WITH_PVC = { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] }
const withImage = (name: string, sizeBytes: number) =>
  makeNode(name, { status: { images: [{ names: ['app:v1'], sizeBytes }] } } as object)

describe('the cache', () => {
  test('counts an assumed pod until it is forgotten', () => {
    const cache = upsertCachedNode(EMPTY_SCHEDULER_CACHE, makeNode('a'))
    const assumed = assumePod(cache, toPodInfo(makePodWithRequests('web')), 'a')
    expect(assumed.nodes.get('a')?.requested).toMatchObject({ milliCpu: 1_000, memoryBytes: 2 ** 30 })
    expect(forgetAssumedPod(assumed, 'default/web').nodes.get('a')?.requested.milliCpu).toBe(0)
  })
  test('keeps a pod that was observed as bound, even on another node', () => {
    const cache = upsertCachedNode(upsertCachedNode(EMPTY_SCHEDULER_CACHE, makeNode('a')), makeNode('b'))
    const seen = upsertCachedPod(assumePod(cache, toPodInfo(makePodWithRequests('web')), 'a'), podOnNode('web', 'b'))
    expect(forgetAssumedPod(seen, 'default/web')).toBe(seen)
    expect([seen.nodes.get('a')?.pods.size, seen.nodes.get('b')?.pods.size]).toEqual([0, 1])
  })
  test('tracks the pods of a missing node without listing the node', () => {
    const early = upsertCachedPod(EMPTY_SCHEDULER_CACHE, podOnNode('web', 'a', SPEC_WITH_PVC))
    expect(listNodeInfos(early)).toEqual([])
    const both = upsertCachedNode(early, makeNode('a'))
    expect(listNodeInfos(both)[0]?.pods.size).toBe(1)
    const gone = removeCachedNode(both, 'a')
    expect([listNodeInfos(gone).length, gone.nodes.size]).toEqual([0, 1])
    expect([early, both, gone].map(({ storage }) => storage.inUse.size)).toEqual([0, 1, 0])
    expect(removeCachedPod(gone, 'default/web').nodes.size).toBe(0)
    expect(removeCachedNode(gone, 'never')).toBe(gone)
  })
  test('uses the image size reported by the first node', () => {
    const two = upsertCachedNode(upsertCachedNode(EMPTY_SCHEDULER_CACHE, withImage('a', 10)), withImage('b', 20))
    expect(two.images.get('app:v1')?.sizeBytes).toBe(10)
    expect(removeCachedNode(two, 'a').images.get('app:v1')?.nodes.keys()).toEqual(['b'])
    expect(upsertCachedNode(removeCachedNode(two, 'a'), makeNode('b')).images.size).toBe(0)
  })
  test('tracks whether hostnames are unique', () => {
    const nodeWithSharedHostname = (name: string) =>
      makeNode(name, { metadata: { labels: { 'kubernetes.io/hostname': 'same' } } } as object)
    const two = upsertCachedNode(
      upsertCachedNode(EMPTY_SCHEDULER_CACHE, nodeWithSharedHostname('a')),
      nodeWithSharedHostname('b'),
    )
    expect([upsertCachedNode(EMPTY_SCHEDULER_CACHE, nodeWithSharedHostname('a')).singleHosts, two.singleHosts]).toEqual(
      [true, false],
    )
    expect([removeCachedNode(two, 'a').singleHosts, upsertCachedNode(two, makeNode('b')).singleHosts]).toEqual([
      true,
      true,
    ])
  })
  test('clears the nomination of an assumed pod', () => {
    const nominations = addNominatedPod(EMPTY_SCHEDULER_CACHE.nominations, makePodWithRequests('web'), 'a')
    const cache = { ...upsertCachedNode(EMPTY_SCHEDULER_CACHE, makeNode('a')), nominations }
    expect(assumePod(cache, toPodInfo(makePodWithRequests('web')), 'a').nominations.nodes.size).toBe(0)
  })
  test('returns no labels for an unknown namespace', () => {
    expect(getNamespaceLabels(EMPTY_SCHEDULER_CACHE, 'default')).toBeUndefined()
  })
})

type ChangeKind = 'pod' | 'assumed' | 'forgotten' | 'no pod' | 'node' | 'other zone' | 'no node'
type Change = { readonly what: ChangeKind; readonly pod: number; readonly node: number }
const change: fc.Arbitrary<Change> = fc.record({
  what: fc.constantFrom<ChangeKind>('pod', 'assumed', 'forgotten', 'no pod', 'node', 'other zone', 'no node'),
  pod: fc.nat(4),
  node: fc.nat(2),
})

test('after any sequence of changes the cache equals one built from scratch', async () => {
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 40 }), (changes) => {
      const pods = new Map<string, Pod>()
      const nodes = new Map<string, Node>()
      let cache: SchedulerCache = EMPTY_SCHEDULER_CACHE
      for (const { what, pod: p, node: n } of changes) {
        const placed = podOnNode(`p${p}`, `n${n}`, p === 0 ? { affinity: ANTI_AFFINITY } : SPEC_WITH_PVC, {
          app: `a${p % 2}`,
        })
        const key = `default/p${p}`
        const relabeledNode = makeNode(`n${n}`, { metadata: { labels: { zone: 'other' } } } as object)
        const wasAssumed = cache.podStates.get(key)?.assumed === true
        if (what === 'pod' || what === 'assumed') pods.set(key, placed)
        if (what === 'no pod' || (what === 'forgotten' && wasAssumed)) pods.delete(key)
        if (what === 'node') nodes.set(`n${n}`, makeNode(`n${n}`))
        if (what === 'other zone') nodes.set(`n${n}`, relabeledNode)
        if (what === 'no node') nodes.delete(`n${n}`)
        cache = {
          pod: () => upsertCachedPod(cache, placed),
          assumed: () => assumePod(cache, toPodInfo(placed), `n${n}`),
          forgotten: () => forgetAssumedPod(cache, key),
          'no pod': () => removeCachedPod(cache, key),
          node: () => upsertCachedNode(cache, makeNode(`n${n}`)),
          'other zone': () => upsertCachedNode(cache, relabeledNode),
          'no node': () => removeCachedNode(cache, `n${n}`),
        }[what]()
      }
      let fresh: SchedulerCache = EMPTY_SCHEDULER_CACHE
      for (const object of nodes.values()) fresh = upsertCachedNode(fresh, object)
      for (const object of pods.values()) fresh = upsertCachedPod(fresh, object)
      expect(toComparable(cache)).toEqual(toComparable(fresh))
    }),
    { numRuns: 300 },
  )
})

const toComparable = ({
  nodes,
  podsByLabel,
  antiAffinityTerms,
  scoringTerms,
  topologyNodes,
  podStates,
  order,
  singleHosts,
  storage,
}: SchedulerCache) => ({
  nodes: nodes.entries().map(([name, info]) => [name, info.requested, info.pods.keys(), info.node !== undefined]),
  podsByLabel: podsByLabel.entries().map(([label, byNode]) => [label, byNode.entries().map(summarizeNode)]),
  held: [antiAffinityTerms, scoringTerms].map((index) =>
    index.values().map((terms) => terms.entries().map(summarizeTerm)),
  ),
  topologyNodes: topologyNodes.entries(),
  podStates: podStates.keys(),
  names: order.positions.keys(),
  singleHosts,
  inUse: storage.inUse.entries(),
})
const summarizeNode = ([name, { node: at, pods }]: readonly [string, PodsOnNode]) => [name, at, pods.keys().sort()]
const summarizeTerm = ([text, { podCounts }]: readonly [string, IndexedAffinityTerm]) => [text, podCounts.entries()]
