import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  addPodToLabelIndex,
  countPodsOnNode,
  EMPTY_PODS_BY_NODE,
  findCandidatePodsForSelector,
  getRequiredLabels,
  type PodsByLabel,
  removePodFromLabelIndex,
} from '#machines/control-plane/kube-scheduler/cache/pods-by-label'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const podWithLabels = (name: string, labels: object) =>
  toPodInfo(makePodWithRequests(name, { metadata: { labels } } as object))
const web = podWithLabels('web', { app: 'web', tier: 'fe' })
const db = podWithLabels('db', { app: 'db', tier: 'fe' })
const [a, b] = [makeNode('a'), makeNode('b')]
const index = addPodToLabelIndex(
  addPodToLabelIndex(addPodToLabelIndex(SortedMap.of(), web, a), db, b),
  podWithLabels('bare', {}),
  b,
)

test('finds candidate pods by the rarest required label of the selector', () => {
  const nodesFor = (selector: object | undefined) => findCandidatePodsForSelector(index, selector).keys()
  expect(nodesFor({ matchLabels: { tier: 'fe', app: 'db' } })).toEqual(['b'])
  expect(nodesFor({ matchLabels: { tier: 'fe' } })).toEqual(['a', 'b'])
  expect(nodesFor({ matchExpressions: [{ key: 'app', operator: 'In', values: ['web'] }] })).toEqual(['a'])
  expect(nodesFor({ matchExpressions: [{ key: 'app', operator: 'Exists' }] })).toEqual(['a', 'b'])
  expect(nodesFor({ matchLabels: { app: 'missing' } })).toEqual([])
  expect(nodesFor(undefined)).toEqual([])
  expect(findCandidatePodsForSelector(SortedMap.of(), {})).toBe(EMPTY_PODS_BY_NODE)
})
test('only an In expression with a single value yields a required label', () => {
  const matchExpressions = [
    { key: 'app', operator: 'In', values: ['a', 'b'] },
    { key: 'app', operator: 'NotIn', values: ['a'] },
    { key: 'app', operator: 'DoesNotExist' },
  ]
  expect(getRequiredLabels({ matchExpressions })).toEqual([])
})
test('pods are counted on one node', () => {
  const allPods = findCandidatePodsForSelector(index, {})
  expect(['a', 'b', 'c'].map((name) => countPodsOnNode(allPods, name, () => true))).toEqual([1, 2, 0])
  expect(countPodsOnNode(allPods, 'b', ({ labels }) => labels['app'] === 'db')).toBe(1)
})
test('labels share one map as long as they are on the same pods', () => {
  const getEntries = (getEntries: PodsByLabel) => ['app=web', 'tier=fe'].map((label) => getEntries.get(label))
  const both = addPodToLabelIndex(
    addPodToLabelIndex(SortedMap.of(), web, a),
    podWithLabels('web-2', { app: 'web', tier: 'fe' }),
    b,
  )
  const [app, tier] = getEntries(both)
  expect([app?.size, tier]).toEqual([2, app])
  expect(tier).toBe(app)
  const [webPods, frontendPods] = getEntries(addPodToLabelIndex(both, db, b))
  expect([webPods, frontendPods].map((podsByNode) => podsByNode?.get('b')?.pods.size)).toEqual([1, 2])
})
test('a removed pod is no longer indexed under any label', () => {
  const afterRemoval = removePodFromLabelIndex(removePodFromLabelIndex(index, web, a), db, b)
  expect(afterRemoval.keys()).toEqual([''])
  expect(findCandidatePodsForSelector(afterRemoval, {}).keys()).toEqual(['b'])
})
