import { expect, test } from 'vitest'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { filterPodsWithPdbViolation } from '#machines/control-plane/kube-scheduler/preemption/disruption-budgets'
import type { PodDisruptionBudget } from '#protocol/objects'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const budget = (selector: object | undefined, status: object | undefined, namespace = 'default') =>
  ({
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: { name: 'b', namespace },
    ...(selector === undefined ? {} : { spec: { selector } }),
    ...(status === undefined ? {} : { status }),
  }) as PodDisruptionBudget
const web = { matchLabels: { app: 'web' } }
const pods = ['a', 'b', 'c'].map((name) =>
  toPodInfo(makePodWithRequests(name, { metadata: { labels: { app: 'web' } } } as object)),
)
const violating = (...budgets: PodDisruptionBudget[]) =>
  filterPodsWithPdbViolation(pods, budgets).violating.map(({ key }) => key.slice(8))

test.each([
  ['the first pods consume the allowed disruptions', [budget(web, { disruptionsAllowed: 1 })], ['b', 'c']],
  ['a budget without a status allows no disruptions', [budget(web, undefined)], ['a', 'b', 'c']],
  ['a budget in another namespace is ignored', [budget(web, undefined, 'x')], []],
  ['a budget with an empty or missing selector is ignored', [budget({}, {}), budget(undefined, {})], []],
  ['a pod in disruptedPods is not counted again', [budget(web, { disruptedPods: { a: 'then' } })], ['b', 'c']],
  [
    'the strictest of several budgets applies',
    [budget(web, { disruptionsAllowed: 2 }), budget(web, { disruptionsAllowed: 1 })],
    ['b', 'c'],
  ],
])('%s', (_, budgets, names) => {
  expect(violating(...budgets)).toEqual(names)
})
test('a pod without labels matches no budget, even with a NotIn selector', () => {
  const others = { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['web'] }] }
  const partition = (labels: object) =>
    filterPodsWithPdbViolation(
      [toPodInfo(makePodWithRequests('a', { metadata: { labels } } as object))],
      [budget(others, {})],
    )
  expect([partition({}).violating.length, partition({ app: 'db' }).violating.length]).toEqual([0, 1])
})
test('non-violating pods keep their order', () => {
  expect(filterPodsWithPdbViolation(pods, []).others).toEqual(pods)
})
