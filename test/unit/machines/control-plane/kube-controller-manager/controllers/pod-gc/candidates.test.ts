import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  findExcessTerminatedPods,
  findPodsOnDeletedNodes,
  findPodsOnOutOfServiceNodes,
  findUncachedNodeNames,
  findUnscheduledTerminatingPods,
  mustMarkPodFailed,
} from '#machines/control-plane/kube-controller-manager/controllers/pod-gc/candidates'
import { type Node, objectKey, type Pod } from '#protocol/objects'
import { makeNode, makeRunningPod } from '#test/support/fixtures/controllers'

const pods = (...items: readonly Pod[]) => SortedMap.of(items.map((item) => [objectKey(item), item] as const))
const nodes = (...items: readonly Node[]) => SortedMap.of(items.map((item) => [item.metadata.name, item] as const))
const names = (candidates: readonly { pod: Pod }[]) => candidates.map(({ pod: item }) => item.metadata.name)
const failedPod = (name: string, creationTimestamp: string, status = {}) =>
  makeRunningPod(name, { metadata: { creationTimestamp }, status: { phase: 'Failed', ...status } })
const withDeletionTimestamp = { metadata: { deletionTimestamp: '2026-01-01T00:00:30Z' } }

test('above the threshold, selects evicted pods first and then the oldest', () => {
  const items = pods(
    failedPod('a', '2026-01-01T00:00:02Z'),
    failedPod('b', '2026-01-01T00:00:01Z'),
    failedPod('c', '2026-01-01T00:00:03Z', { reason: 'Evicted' }),
    failedPod('d', '2026-01-01T00:00:01Z'),
    makeRunningPod('running'),
  )
  expect(names(findExcessTerminatedPods(items, 1))).toEqual(['c', 'b', 'd'])
  expect(findExcessTerminatedPods(items, 4)).toEqual([])
  expect(findExcessTerminatedPods(items, 0)).toEqual([])
})

test('selects terminating pods that are unscheduled or on an unready out-of-service node', () => {
  const spec = { taints: [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute' }] }
  const terminating = pods(
    makeRunningPod('a', withDeletionTimestamp),
    makeRunningPod('b'),
    makeRunningPod('c', { ...withDeletionTimestamp, spec: { nodeName: undefined } }),
  )
  expect(names(findPodsOnOutOfServiceNodes(terminating, nodes(makeNode('node-1', 'False', { spec }))))).toEqual(['a'])
  expect(findPodsOnOutOfServiceNodes(terminating, nodes(makeNode('node-1', 'True', { spec })))).toEqual([])
  expect(findPodsOnOutOfServiceNodes(terminating, nodes(makeNode('node-1', 'False')))).toEqual([])
  expect(names(findUnscheduledTerminatingPods(terminating))).toEqual(['c'])
})

test('selects all pods of a deleted node; non-terminal ones must be marked Failed', () => {
  const podsByNode = SortedMap.of([['node-1', pods(makeRunningPod('a'), failedPod('b', 'x'))]] as const)
  expect(findUncachedNodeNames(podsByNode, nodes(makeNode('node-2')))).toEqual(['node-1'])
  expect(findPodsOnDeletedNodes(podsByNode, ['node-1', 'unknown']).map(mustMarkPodFailed)).toEqual([true, false])
})
