import { expect, test } from 'vitest'
import {
  classifyAssignedPodUpdate,
  classifyNodeUpdate,
  classifyPendingPodUpdate,
} from '#machines/control-plane/kube-scheduler/queue/cluster-events'
import type { Node, Pod } from '#protocol/objects'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const taints = [{ key: 'x', effect: 'NoSchedule' }]
test.each([
  ['nothing', {}, {}, []],
  ['an empty taint list', {}, { spec: { taints: [] } }, []],
  ['a label', {}, { metadata: { labels: { a: 'b' } } }, ['NodeUpdateNodeLabel']],
  ['a taint', {}, { spec: { taints } }, ['NodeUpdateNodeTaint']],
  ['changed allocatable', {}, { status: { allocatable: { cpu: '8' } } }, ['NodeUpdateNodeAllocatable']],
  ['cordoning', {}, { spec: { unschedulable: true } }, []],
  ['uncordoning', { spec: { unschedulable: true } }, {}, ['NodeUpdateNodeTaint']],
  [
    'uncordoning and removing a taint',
    { spec: { unschedulable: true, taints } },
    {},
    ['NodeUpdateNodeTaint', 'NodeUpdateNodeTaint'],
  ],
  [
    'allocatable of a different JSON type',
    { status: { allocatable: 1 } },
    { status: { allocatable: { cpu: 1 } } },
    ['NodeUpdateNodeAllocatable'],
  ],
])('classifies a node update: %s', (_, previous, current, events) => {
  expect(classifyNodeUpdate(makeNode('n', previous as object) as Node, makeNode('n', current as object))).toEqual(
    events,
  )
})

const withRequests = (requests: object) => ({ spec: { containers: [{ name: 'main', resources: { requests } }] } })
test.each([
  ['nothing', {}, {}, []],
  ['a label', {}, { metadata: { labels: { a: 'b' } } }, ['Label']],
  ['increased requests', withRequests({ cpu: '1' }), withRequests({ cpu: '2' }), []],
  ['decreased requests', withRequests({ cpu: '2' }), withRequests({ cpu: '1' }), ['ScaleDown']],
  ['removing a zero request', withRequests({ memory: '0' }), withRequests({}), ['ScaleDown']],
  ['removing a request', withRequests({ 'example.com/gpu': '1' }), withRequests({}), ['ScaleDown']],
  ['a toleration', {}, { spec: { tolerations: [{ operator: 'Exists' }] } }, ['Tolerations']],
])('classifies a pod update: %s', (_, previous, current, changes) => {
  const [before, after] = [
    makePodWithRequests('a', previous as object),
    makePodWithRequests('a', current as object),
  ] as [Pod, Pod]
  expect(classifyAssignedPodUpdate(before, after)).toEqual(changes.map((change) => `AssignedPodUpdatePod${change}`))
  expect(classifyPendingPodUpdate(before, after)).toEqual(changes.map((change) => `UnschedulablePodUpdatePod${change}`))
})
test('only removing the last scheduling gate produces an event', () => {
  const gated = (...gates: string[]) =>
    makePodWithRequests('a', { spec: { schedulingGates: gates.map((name) => ({ name })) } } as object)
  expect(classifyPendingPodUpdate(gated('x', 'y'), gated('x'))).toEqual([])
  expect(classifyPendingPodUpdate(gated('x'), gated())).toEqual(['UnschedulablePodUpdatePodSchedulingGatesEliminated'])
})
