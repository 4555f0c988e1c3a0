import { expect, test } from 'vitest'
import { groupDaemonPodsByNode } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/pods-by-node'
import {
  computeDaemonSetStatus,
  countDaemonSetNodes,
  getAvailabilityRecheckMs,
} from '#machines/control-plane/kube-controller-manager/controllers/daemonset/status'
import { HASH, indexByKey, makeDaemonPod, makeDaemonSet, makeNode, makeTaint } from './fixtures.ts'

const NOW_MS = 86_400_000
const nodes = indexByKey([
  makeNode('a'),
  makeNode('b'),
  makeNode('c'),
  makeNode('d', [makeTaint('NoSchedule')]),
  makeNode('e', [makeTaint('NoSchedule')]),
])
const pods = groupDaemonPodsByNode(
  indexByKey([
    makeDaemonPod('a', 'a', { hash: 'old' }),
    makeDaemonPod('a2', 'a', { created: '1970-01-01T00:00:09Z' }),
    makeDaemonPod('b', 'b', { since: '1970-01-01T23:59:59Z' }),
    makeDaemonPod('d', 'd'),
  ]),
)

test('counts each node by its oldest pod', () => {
  const set = makeDaemonSet({ minReadySeconds: 5 })
  const counts = countDaemonSetNodes(set, nodes, pods, HASH, NOW_MS)
  expect(counts).toEqual({ desired: 3, misscheduled: 1, scheduled: 2, ready: 2, available: 1, updated: 1 })
  expect(getAvailabilityRecheckMs(set, counts)).toBe(5_000)
  expect(getAvailabilityRecheckMs(makeDaemonSet(), counts)).toBeUndefined()
})

test('omits optional zero counts and preserves other status fields', () => {
  const zeroCounts = { desired: 0, misscheduled: 0, scheduled: 0, ready: 0, available: 0, updated: 0 }
  const zeros = { currentNumberScheduled: 0, numberMisscheduled: 0, desiredNumberScheduled: 0, numberReady: 0 }
  expect(computeDaemonSetStatus(makeDaemonSet(), zeroCounts, 2)).toEqual({ ...zeros, observedGeneration: 2 })
  const previousStatus = { ...zeros, numberAvailable: 3, collisionCount: 1, observedGeneration: 1 }
  expect(
    computeDaemonSetStatus(
      makeDaemonSet({}, previousStatus),
      { ...zeroCounts, desired: 2, available: 1, updated: 1 },
      undefined,
    ),
  ).toEqual({
    ...zeros,
    desiredNumberScheduled: 2,
    numberAvailable: 1,
    numberUnavailable: 1,
    updatedNumberScheduled: 1,
    collisionCount: 1,
    observedGeneration: 1,
  })
})
