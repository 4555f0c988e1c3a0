import { expect, test } from 'vitest'
import {
  disruptionController,
  podDisruptionController,
} from '#machines/control-plane/kube-controller-manager/controllers/disruption/index'
import { CREATION_TIMESTAMP, makeCaches, makeRunningPod } from '#test/support/fixtures/controllers'
import { BUDGETS, makeBudget } from '#test/support/fixtures/disruption'

const view = makeCaches({ [BUDGETS]: [makeBudget({}, {}, 'z'), makeBudget()] })
const singleBudgetCaches = makeCaches({ [BUDGETS]: [makeBudget()] })
const now = makeRunningPod('a')
const key = 'default/a'
const disruptionTarget = makeRunningPod('a', {
  status: { conditions: [{ type: 'DisruptionTarget', status: 'True', lastTransitionTime: CREATION_TIMESTAMP }] },
})

test('a budget change enqueues that budget, and a pod change enqueues the first matching budget', () => {
  const { mapToKeys } = disruptionController
  expect(mapToKeys(BUDGETS, { key: 'default/b', previous: makeBudget(), current: undefined }, view)).toEqual([
    'default/b',
  ])
  expect(mapToKeys('pods', { key, previous: undefined, current: now }, view)).toEqual(['default/b'])
  expect(mapToKeys('pods', { key, previous: now, current: undefined }, view)).toEqual(['default/b'])
  expect(
    mapToKeys('pods', { key, previous: now, current: makeRunningPod('a', { metadata: { labels: {} } }) }, view),
  ).toEqual([])
  expect(mapToKeys('pods', { key, previous: undefined, current: now }, makeCaches({}))).toEqual([])
  expect(mapToKeys('replicasets.apps', { key, previous: undefined, current: now }, view)).toEqual([])
})
test('enqueues a pod that has a DisruptionTarget condition or matches several budgets', () => {
  const { mapToKeys } = podDisruptionController
  expect(mapToKeys('pods', { key, previous: now, current: disruptionTarget }, singleBudgetCaches)).toEqual([key])
  expect(mapToKeys('pods', { key, previous: now, current: now }, singleBudgetCaches)).toEqual([])
  expect(mapToKeys('pods', { key, previous: now, current: now }, view)).toEqual([key])
  expect(mapToKeys('pods', { key, previous: now, current: undefined }, view)).toEqual([])
  expect(mapToKeys(BUDGETS, { key, previous: undefined, current: makeBudget() }, view)).toEqual([])
})
test('both controllers use the Event source and service account of the disruption controller', () => {
  for (const { component, serviceAccount, workers } of [disruptionController, podDisruptionController])
    expect([component, serviceAccount, workers]).toEqual(['controllermanager', 'disruption-controller', 1])
})
