import { describe, expect, test } from 'vitest'
import { computeDaemonPodDiff } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/pod-diff'
import { groupDaemonPodsByNode } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/pods-by-node'
import type { DaemonSet, Node, Pod } from '#protocol/objects'
import { HASH, indexByKey, makeDaemonPod, makeDaemonSet, makeNode, makeTaint, surgeStrategy } from './fixtures.ts'

const NOW_MS = 86_400_000
const getNames = (pods: readonly Pod[]) => pods.map(({ metadata }) => metadata.name)
const diff = (set: DaemonSet, nodes: readonly Node[], pods: readonly Pod[]) => {
  const { missing, surplus, terminated } = computeDaemonPodDiff(
    set,
    indexByKey(nodes),
    groupDaemonPodsByNode(indexByKey(pods)),
    HASH,
    NOW_MS,
  )
  return { missing, surplus: getNames(surplus), terminated: getNames(terminated) }
}
const noChanges = { missing: [], surplus: [], terminated: [] }
const [set, bothNodes] = [makeDaemonSet(), [makeNode('a'), makeNode('b')]]

test('reports nodes that have no pod', () => {
  expect(diff(set, bothNodes, [makeDaemonPod('one', 'a')])).toEqual({ ...noChanges, missing: ['b'] })
  expect(diff(set, bothNodes, [makeDaemonPod('one', 'a'), makeDaemonPod('two', 'b', { bound: false })])).toEqual(
    noChanges,
  )
})

test('waits for a terminating pod to disappear unless its phase is terminal', () => {
  expect(diff(set, [makeNode('a')], [makeDaemonPod('one', 'a', { deleted: true })])).toEqual(noChanges)
  const terminatedPod = makeDaemonPod('one', 'a', { deleted: true, phase: 'Failed' })
  expect(diff(set, [makeNode('a')], [terminatedPod])).toEqual({ ...noChanges, missing: ['a'] })
})

test('among duplicates, keeps the oldest scheduled pod', () => {
  const late = makeDaemonPod('late', 'a', { created: '1970-01-01T00:00:09Z' })
  expect(diff(set, [makeNode('a')], [late, makeDaemonPod('one', 'a')]).surplus).toEqual(['late'])
  const unscheduled = makeDaemonPod('first', 'a', { bound: false })
  expect(diff(set, [makeNode('a')], [late, unscheduled]).surplus).toEqual(['first'])
  expect(diff(set, [makeNode('a')], [makeDaemonPod('y', 'a'), makeDaemonPod('x', 'a')]).surplus).toEqual(['y'])
})

test('NoExecute removes existing pods and NoSchedule only prevents new ones', () => {
  const pods = [makeDaemonPod('one', 'a'), makeDaemonPod('two', 'b'), makeDaemonPod('gone', 'b', { deleted: true })]
  const nodes = [
    makeNode('a', [makeTaint('NoSchedule')]),
    makeNode('b', [makeTaint('NoExecute')]),
    makeNode('c', [makeTaint('NoSchedule')]),
  ]
  expect(diff(set, nodes, pods)).toEqual({ ...noChanges, surplus: ['two'] })
})

test('reports terminated pods separately', () => {
  const pods = [makeDaemonPod('one', 'a', { phase: 'Failed' }), makeDaemonPod('two', 'b', { phase: 'Succeeded' })]
  expect(diff(set, bothNodes, pods)).toEqual({ ...noChanges, terminated: ['one', 'two'] })
})

test('deletes only the unscheduled pods of a deleted node', () => {
  const pods = [makeDaemonPod('ran', 'x'), makeDaemonPod('waits', 'x', { bound: false })]
  expect(diff(set, [], pods)).toEqual({ ...noChanges, surplus: ['waits'] })
})

test('ignores a pod without a target node', () => {
  const lost = { ...makeDaemonPod('lost', 'a'), spec: { containers: [] } }
  expect(diff(set, [], [lost])).toEqual(noChanges)
})

describe('with a surge', () => {
  const surgeSet = makeDaemonSet(surgeStrategy(1))
  const [next, old] = [makeDaemonPod('next', 'a', { ready: false }), makeDaemonPod('old', 'a', { hash: 'old' })]
  test('creates a pod while the old one is terminating or has failed', () => {
    expect(
      diff(surgeSet, bothNodes, [makeDaemonPod('one', 'a', { deleted: true }), makeDaemonPod('two', 'b')]).missing,
    ).toEqual(['a'])
    expect(diff(surgeSet, [makeNode('a')], [makeDaemonPod('one', 'a', { phase: 'Failed' })]).missing).toEqual(['a'])
    expect(
      diff(surgeSet, [makeNode('a', [makeTaint('NoSchedule')])], [makeDaemonPod('one', 'a', { deleted: true })])
        .missing,
    ).toEqual([])
  })
  test('keeps the old pod until it is unready or the new pod is available', () => {
    expect(diff(surgeSet, [makeNode('a')], [old, next])).toEqual(noChanges)
    expect(diff(surgeSet, [makeNode('a')], [old, makeDaemonPod('next', 'a')]).surplus).toEqual(['old'])
    expect(
      diff(surgeSet, [makeNode('a')], [makeDaemonPod('old', 'a', { hash: 'old', ready: false }), next]).surplus,
    ).toEqual(['old'])
  })
  test('keeps at most one old and one new pod per node', () => {
    const others = [makeDaemonPod('next-2', 'a'), makeDaemonPod('old-2', 'a', { hash: 'older' })]
    expect(diff(surgeSet, [makeNode('a')], [old, next, ...others]).surplus).toEqual(['next-2', 'old-2'])
    expect(diff(surgeSet, [makeNode('a')], [old, others[1] as Pod]).surplus).toEqual(['old-2'])
  })
})
