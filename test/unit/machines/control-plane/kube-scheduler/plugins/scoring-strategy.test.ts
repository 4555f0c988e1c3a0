import { expect, test } from 'vitest'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  createNodeResourceScorer,
  getPodRequestList,
  getResourceAllocatableAmount,
  getResourceRequestedAmount,
  interpolateUtilizationScore,
  type ScoringStrategy,
} from '#machines/control-plane/kube-scheduler/plugins/scoring-strategy'
import { getNodeInfo, makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const GPU = 'example.com/gpu'
const resources = [
  { name: 'cpu', weight: 1 },
  { name: 'memory', weight: 3 },
  { name: 'ephemeral-storage', weight: 1 },
  { name: GPU, weight: 2 },
]
const nodeWithAllocatable = (name: string, allocatable: object) => makeNode(name, { status: { allocatable } } as object)
const cache = makeSchedulerCache(
  [
    nodeWithAllocatable('all', { cpu: '4', memory: '8Gi', 'ephemeral-storage': '10Gi', [GPU]: '4', pods: '9' }),
    nodeWithAllocatable('some', { cpu: '4', pods: '9' }),
    nodeWithAllocatable('none', {}),
  ],
  [makePodWithRequests('p', { spec: { nodeName: 'all' } })],
)
const web = (requests: object) =>
  toPodInfo(makePodWithRequests('web', { spec: { containers: [{ name: 'c', resources: { requests } }] } } as object))
const score = (strategy: Omit<ScoringStrategy, 'resources'>, requests: object) => {
  const scorer = createNodeResourceScorer({ ...strategy, resources })
  const requestList = getPodRequestList(web(requests), resources, true)
  return ['all', 'some', 'none'].map((name) => scorer(getNodeInfo(cache, name), requestList))
}
const shape = [
  { utilization: 20, score: 0 },
  { utilization: 60, score: 10 },
  { utilization: 100, score: 5 },
]

test('LeastAllocated and MostAllocated use the weighted mean of the resource scores', () => {
  const requests = { cpu: '1', memory: '1Gi', 'ephemeral-storage': '1Gi', [GPU]: '1' }
  expect(score({ type: 'LeastAllocated' }, requests)).toEqual([73, 75, 0])
  expect(score({ type: 'MostAllocated' }, requests)).toEqual([26, 25, 0])
})
test('ignores unrequested extended resources and treats overcommitted ones as full', () => {
  expect(score({ type: 'LeastAllocated' }, { cpu: '8', memory: '1Gi' })).toEqual([65, 0, 0])
  expect(score({ type: 'MostAllocated' }, { cpu: '8', memory: '1Gi' })).toEqual([35, 100, 0])
})
test('RequestedToCapacityRatio follows the shape and ignores resources that score 0', () => {
  expect(score({ type: 'RequestedToCapacityRatio', shape }, { cpu: '1', memory: '1Gi' })).toEqual([28, 12, 0])
  expect(score({ type: 'RequestedToCapacityRatio', shape }, { cpu: '9', memory: '1Ki' })).toEqual([50, 50, 0])
})
test('the shape is constant outside its first and last points', () => {
  expect(
    [0, 20, 21, 40, 60, 80, 100, 120].map((utilization) => interpolateUtilizationScore(shape, utilization)),
  ).toEqual([0, 0, 2, 50, 100, 75, 50, 50])
})
test('default CPU and memory requests apply only if nonMissing is set', () => {
  expect(getPodRequestList(web({}), resources, true)).toEqual([100, 200 * 2 ** 20, 0, 0])
  expect(getPodRequestList(web({}), resources, false)).toEqual([0, 0, 0, 0])
  const nodeInfo = getNodeInfo(cache, 'all')
  expect([
    getResourceRequestedAmount(nodeInfo, 'cpu', false),
    getResourceRequestedAmount(nodeInfo, 'memory', false),
    getResourceRequestedAmount(nodeInfo, GPU, true),
  ]).toEqual([1_000, 2 ** 30, 0])
  expect([
    getResourceAllocatableAmount(nodeInfo, GPU, 0),
    getResourceAllocatableAmount(nodeInfo, GPU, 1),
    getResourceAllocatableAmount(nodeInfo, 'unknown', 1),
  ]).toEqual([0, 4, 0])
})
