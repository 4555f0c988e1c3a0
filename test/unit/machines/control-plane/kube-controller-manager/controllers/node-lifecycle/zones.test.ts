import { describe, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  computeZoneState,
  createZoneEvictionState,
  dequeueNodesToTaint,
  enqueueNodeToTaint,
  getZoneKey,
  handleZoneDisruption,
  NO_ZONES,
  type NodeReadinessCounts,
  removeFromTaintQueue,
  shuffleNewlyQueuedNodes,
  type ZoneEvictionState,
} from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/zones'
import { makeNode, NOW_MS } from '#test/support/fixtures/controllers'

test('the zone key combines the region and zone labels', () => {
  const labels = { 'topology.kubernetes.io/region': 'r', 'topology.kubernetes.io/zone': 'z' }
  expect(getZoneKey(makeNode('a', 'True', { metadata: { labels } }))).toBe('r: :z')
  const old = { 'failure-domain.beta.kubernetes.io/region': 'r', 'failure-domain.beta.kubernetes.io/zone': 'z' }
  expect(getZoneKey(makeNode('a', 'True', { metadata: { labels: old } }))).toBe('r: :z')
  const both = { 'topology.kubernetes.io/region': 'new', ...old }
  expect(getZoneKey(makeNode('a', 'True', { metadata: { labels: both } }))).toBe('r: :z')
  expect(getZoneKey(makeNode('a'))).toBe('')
})

test.each([
  [3, 0, 'normal'],
  [2, 2, 'normal'],
  [3, 3, 'normal'],
  [1, 2, 'normal'],
  [1, 3, 'partial disruption'],
  [46, 54, 'normal'],
  [45, 55, 'partial disruption'],
  [0, 0, 'normal'],
  [2, 3, 'partial disruption'],
  [0, 1, 'full disruption'],
])('a zone with %i ready and %i unready nodes has the state %s', (ready, notReady, expected) => {
  expect(computeZoneState({ ready, notReady })).toBe(expected)
})

test('dequeues one node immediately and the next after 10 s', () => {
  const waiting = enqueueNodeToTaint(
    enqueueNodeToTaint(enqueueNodeToTaint(createZoneEvictionState(NOW_MS), 'a'), 'b'),
    'a',
  )
  expect(waiting.queue).toEqual(['a', 'b'])
  const [remaining, first, waitMs] = dequeueNodesToTaint(waiting, NOW_MS)
  expect([first, waitMs]).toEqual([['a'], 10_000])
  expect(dequeueNodesToTaint(remaining, NOW_MS + 10_000).slice(1)).toEqual([['b'], undefined])
  expect(dequeueNodesToTaint({ ...waiting, rate: 0 }, NOW_MS).slice(1)).toEqual([[], undefined])
  expect(removeFromTaintQueue(waiting, 'a').queue).toEqual(['b'])
  expect(removeFromTaintQueue(waiting, 'unknown')).toBe(waiting)
})

describe('disruption', () => {
  const counts = (entries: Record<string, NodeReadinessCounts>) => new Map(Object.entries(entries))
  const rates = (zones: SortedMap<ZoneEvictionState>) =>
    zones.entries().map(([key, { rate, state }]) => [key, rate, state])
  const healthy: NodeReadinessCounts = { ready: 3, notReady: 0 }
  const lost: NodeReadinessCounts = { ready: 0, notReady: 3 }

  test('a fully disrupted zone keeps the normal rate while another zone is healthy', () => {
    const [zones, transition] = handleZoneDisruption(NO_ZONES, counts({ a: healthy, b: lost }), NOW_MS)
    expect([rates(zones), transition]).toEqual([
      [
        ['a', 0.1, 'normal'],
        ['b', 0.1, 'full disruption'],
      ],
      undefined,
    ])
  })

  test('tainting stops while all zones are fully disrupted', () => {
    const [before] = handleZoneDisruption(NO_ZONES, counts({ a: healthy }), NOW_MS)
    const [zones, transition] = handleZoneDisruption(before, counts({ a: lost }), NOW_MS)
    expect([rates(zones), transition]).toEqual([[['a', 0, 'full disruption']], 'lost'])
    expect(handleZoneDisruption(zones, counts({ a: lost }), NOW_MS)).toEqual([zones, undefined])
    const [after, back] = handleZoneDisruption(zones, counts({ a: healthy }), NOW_MS)
    expect([rates(after), back]).toEqual([[['a', 0.1, 'normal']], 'back'])
  })

  test('partial disruption stops tainting in a small zone and slows it in a large one', () => {
    const [small] = handleZoneDisruption(NO_ZONES, counts({ a: { ready: 2, notReady: 3 } }), NOW_MS)
    expect(rates(small)).toEqual([['a', 0, 'partial disruption']])
    const [large] = handleZoneDisruption(NO_ZONES, counts({ a: { ready: 20, notReady: 40 } }), NOW_MS)
    expect(rates(large)).toEqual([['a', 0.01, 'partial disruption']])
  })
})

test('after a rate of 0, the first node waits a full interval', () => {
  const zoneCounts = (ready: number, notReady: number) => new Map().set('a', { ready, notReady })
  const [closed] = handleZoneDisruption(NO_ZONES, zoneCounts(1, 3), NOW_MS)
  const [open] = handleZoneDisruption(closed, zoneCounts(2, 2), NOW_MS + 60_000)
  const [, names, waitMs] = dequeueNodesToTaint(
    enqueueNodeToTaint(open.get('a') as ZoneEvictionState, 'n'),
    NOW_MS + 60_000,
  )
  expect([names, waitMs]).toEqual([[], 10_000])
})

test('nodes queued in the same pass are shuffled behind earlier ones', () => {
  const before = enqueueNodeToTaint(createZoneEvictionState(0), 'z')
  const zone = ['a', 'b', 'c'].reduce(enqueueNodeToTaint, before)
  const ranks: Record<string, number> = { a: 3, b: 1, c: 2 }
  expect(shuffleNewlyQueuedNodes(zone, before, (node) => ranks[node] ?? 0).queue).toEqual(['z', 'b', 'c', 'a'])
  expect(shuffleNewlyQueuedNodes(before, undefined, () => 0)).toBe(before)
})
