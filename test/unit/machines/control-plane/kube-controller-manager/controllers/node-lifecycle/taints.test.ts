import { expect, test } from 'vitest'
import {
  computeNextTaints,
  hasNoExecuteTaint,
} from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/taints'
import { makeNode, makeNodeWithoutConditions, NOW_MS } from '#test/support/fixtures/controllers'

const customTaint = { key: 'dedicated', effect: 'NoSchedule' }
const taint = (name: string, effect: string) => ({ key: `node.kubernetes.io/${name}`, effect })
const tainted = (ready: string, ...taints: readonly object[]) => makeNode('a', ready, { spec: { taints } })

test('conditions become NoSchedule taints: added in one patch, removed in another', () => {
  const lost = tainted('Unknown', customTaint, taint('not-ready', 'NoSchedule'))
  const added = computeNextTaints(lost, 'keep', NOW_MS)
  expect(added).toEqual([
    customTaint,
    taint('not-ready', 'NoSchedule'),
    { ...taint('unreachable', 'NoSchedule'), timeAdded: '2026-01-01T00:00:00Z' },
  ])
  const removed = computeNextTaints(tainted('Unknown', ...(added ?? [])), 'keep', NOW_MS)
  expect(removed?.map(({ key }) => key)).toEqual(['dedicated', 'node.kubernetes.io/unreachable'])
  expect(computeNextTaints(tainted('Unknown', ...(removed ?? [])), 'keep', NOW_MS)).toBeUndefined()
})

test('pressure conditions and cordoning become NoSchedule taints', () => {
  const conditions = [
    { type: 'Ready', status: 'True' },
    { type: 'MemoryPressure', status: 'True' },
    { type: 'NetworkUnavailable', status: 'True' },
    { type: 'PIDPressure', status: 'False' },
  ]
  const underPressure = makeNode('a', 'True', { spec: { unschedulable: true }, status: { conditions } })
  expect(computeNextTaints(underPressure, 'keep', NOW_MS)?.map(({ key }) => key)).toEqual([
    'node.kubernetes.io/memory-pressure',
    'node.kubernetes.io/network-unavailable',
    'node.kubernetes.io/unschedulable',
  ])
})

test('NoExecute taints change only on request', () => {
  const unreachableTaint = taint('unreachable', 'NoSchedule')
  const lost = tainted('Unknown', unreachableTaint, taint('not-ready', 'NoExecute'))
  expect(computeNextTaints(lost, 'keep', NOW_MS)).toBeUndefined()
  const swapped = computeNextTaints(lost, 'match-condition', NOW_MS)
  expect(swapped).toHaveLength(3)
  const after = computeNextTaints(tainted('Unknown', ...(swapped ?? [])), 'match-condition', NOW_MS)
  expect(after?.map(({ key, effect }) => [key, effect])).toEqual([
    ['node.kubernetes.io/unreachable', 'NoSchedule'],
    ['node.kubernetes.io/unreachable', 'NoExecute'],
  ])
  expect(computeNextTaints(tainted('True', taint('unreachable', 'NoExecute'), customTaint), 'none', NOW_MS)).toEqual([
    customTaint,
  ])
  expect(hasNoExecuteTaint(lost, 'node.kubernetes.io/not-ready')).toBe(true)
})

test('a node without a Ready condition gets no taint', () => {
  expect(computeNextTaints(makeNodeWithoutConditions('a'), 'match-condition', NOW_MS)).toBeUndefined()
})
