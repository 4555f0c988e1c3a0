import { expect, test } from 'vitest'
import { daemonSetController } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/controller'
import type { ApiObject } from '#protocol/objects'
import { makeCaches, makeDaemonPod, makeDaemonSet, makeNode, makeRevision, makeTaint } from './fixtures.ts'

const view = makeCaches({ sets: [makeDaemonSet({ minReadySeconds: 3 })] })
const mapToKeys = (resource: string, previous: ApiObject | undefined, now: ApiObject | undefined, caches = view) =>
  daemonSetController.mapToKeys(resource, { key: 'default/log', previous, current: now }, caches)
const daemonSetKeys = ['default/log']

test.each([
  ['an eligible node is added', 'nodes', undefined, makeNode('a'), daemonSetKeys],
  ['an ineligible node is added', 'nodes', undefined, makeNode('a', [makeTaint('NoSchedule')]), []],
  ['a node without a pod gets a taint', 'nodes', makeNode('a'), makeNode('a', [makeTaint('NoSchedule')]), []],
  ['a node that lacks its pod gets a label', 'nodes', makeNode('a'), makeNode('a', [], { x: 'y' }), daemonSetKeys],
  ['a node is deleted', 'nodes', makeNode('a'), undefined, []],
  ['an owned pod is added', 'pods', undefined, makeDaemonPod('x', 'a'), daemonSetKeys],
  ['an owned pod fails', 'pods', makeDaemonPod('x', 'a'), makeDaemonPod('x', 'a', { phase: 'Failed' }), daemonSetKeys],
  [
    'a matching orphan is updated',
    'pods',
    makeDaemonPod('x', 'a', { orphan: true }),
    makeDaemonPod('x', 'a', { orphan: true, ready: false }),
    [],
  ],
  [
    'an orphan gets matching labels',
    'pods',
    makeDaemonPod('x', 'a', { orphan: true, labels: {} }),
    makeDaemonPod('x', 'a', { orphan: true }),
    daemonSetKeys,
  ],
  ['a matching orphan is added', 'pods', undefined, makeDaemonPod('x', 'a', { orphan: true }), daemonSetKeys],
  ['a non-matching orphan is added', 'pods', undefined, makeDaemonPod('x', 'a', { orphan: true, labels: {} }), []],
  ['a terminating orphan is added', 'pods', undefined, makeDaemonPod('x', 'a', { orphan: true, deleted: true }), []],
  ['an owned pod is deleted', 'pods', makeDaemonPod('x', 'a'), undefined, daemonSetKeys],
  ['an owned revision is added', 'controllerrevisions.apps', undefined, makeRevision(1), daemonSetKeys],
  ['the DaemonSet changes', 'daemonsets.apps', makeDaemonSet(), makeDaemonSet(), daemonSetKeys],
] as const)('%s', (_, resource, previous, now, keys) => {
  expect(mapToKeys(resource, previous, now)).toEqual(keys)
})

test('a newly ready pod enqueues the DaemonSet again after minReadySeconds', () => {
  const [previous, now] = [makeDaemonPod('x', 'a', { ready: false }), makeDaemonPod('x', 'a')]
  expect(mapToKeys('pods', previous, now)).toEqual([...daemonSetKeys, { key: 'default/log', afterMs: 4_000 }])
  expect(mapToKeys('pods', previous, now, makeCaches({ sets: [makeDaemonSet()] }))).toEqual(daemonSetKeys)
})

test('enqueues nothing when there is no DaemonSet', () => {
  expect(mapToKeys('nodes', undefined, makeNode('a'), makeCaches({}))).toEqual([])
})

test.each([
  ['NoSchedule', []],
  ['NoExecute', daemonSetKeys],
] as const)('a node with a pod gets a %s taint', (effect, keys) => {
  const caches = makeCaches({ sets: [makeDaemonSet()], pods: [makeDaemonPod('x', 'a')] })
  expect(mapToKeys('nodes', makeNode('a'), makeNode('a', [makeTaint(effect)]), caches)).toEqual(keys)
})

test.each([
  [{ version: 2 }, true],
  [{ ready: false }, false],
])('the pod update %j is redundant: %s', (change, expected) => {
  const delta = { key: 'default/x', previous: makeDaemonPod('x', 'a'), current: makeDaemonPod('x', 'a', change) }
  expect(daemonSetController.isRedundantChange?.('pods', delta, view)).toBe(expected)
})
