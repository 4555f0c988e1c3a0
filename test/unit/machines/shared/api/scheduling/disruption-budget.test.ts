import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import {
  arePdbConditionsUpToDate,
  findPdbsForPod,
  getPdbStatus,
  pdbSelectsPod,
  setSyncFailedCondition,
  updateDisruptionAllowedCondition,
  withPdbStatus,
} from '#api/scheduling/disruption-budget'
import { isPodReady } from '#client/controller/pod-utils'
import type { Pod, PodDisruptionBudget } from '#protocol/objects'

const NOW = Date.UTC(2026, 0, 1)
const budget = (spec: object, status?: object, name = 'b') =>
  ({
    metadata: { name, namespace: 'default', generation: 3 },
    spec,
    ...(status && { status }),
  }) as unknown as PodDisruptionBudget
const pod = (labels: object, conditions: readonly object[] = []) =>
  ({ metadata: { name: 'p', labels }, status: { conditions } }) as unknown as Pod
const web = { selector: { matchLabels: { app: 'web' } } }
const EMPTY_STATUS = { currentHealthy: 0, desiredHealthy: 0, disruptionsAllowed: 0, expectedPods: 0 }

test('a PDB selects matching pods: all with an empty selector, none without a selector', () => {
  const budgets = [budget(web), budget({ selector: {} }), budget({})]
  expect(budgets.map((pdb) => pdbSelectsPod(pdb, pod({ app: 'web' })))).toEqual([true, true, false])
  expect(pdbSelectsPod(budget(web), pod({ app: 'db' }))).toBe(false)
})
test('returns the PDBs of a pod in name order', () => {
  const budgets = SortedMap.of(
    [budget(web, {}, 'z'), budget(web, {}, 'a')].map((pdb) => [pdb.metadata.name, pdb] as const),
  )
  expect(findPdbsForPod(budgets, pod({ app: 'web' })).map(({ metadata }) => metadata.name)).toEqual(['a', 'z'])
  expect([findPdbsForPod(undefined, pod({})), findPdbsForPod(budgets, undefined)]).toEqual([[], []])
})
test('a pod is healthy while it is ready', () => {
  const ready = (status: string) => pod({}, [{ type: 'Ready', status }])
  expect([isPodReady(ready('True')), isPodReady(ready('False')), isPodReady(pod({}))]).toEqual([true, false, false])
})
test('the condition follows disruptionsAllowed, and its transition time changes only with its status', () => {
  const first = updateDisruptionAllowedCondition({ ...EMPTY_STATUS, observedGeneration: 3, disruptionsAllowed: 1 }, NOW)
  expect(first.conditions).toEqual([
    {
      ...{ type: 'DisruptionAllowed', status: 'True', reason: 'SufficientPods', message: '', observedGeneration: 3 },
      lastTransitionTime: '2026-01-01T00:00:00Z',
    },
  ])
  const same = updateDisruptionAllowedCondition({ ...first, disruptionsAllowed: 2 }, NOW + 5_000)
  expect(same.conditions).toEqual(first.conditions)
  const other = updateDisruptionAllowedCondition({ ...first, disruptionsAllowed: 0 }, NOW + 5_000)
  expect(other.conditions).toMatchObject([
    { status: 'False', reason: 'InsufficientPods', lastTransitionTime: '2026-01-01T00:00:05Z' },
  ])
  const foreign = { ...first, conditions: [{ ...first.conditions?.[0], type: 'Other' }] } as typeof first
  expect(updateDisruptionAllowedCondition(foreign, NOW).conditions).toHaveLength(2)
})
test('a failed sync blocks disruptions and records the error', () => {
  const failed = setSyncFailedCondition({ ...EMPTY_STATUS, disruptionsAllowed: 2 }, 'no', NOW)
  expect(failed).toMatchObject({
    disruptionsAllowed: 0,
    conditions: [{ status: 'False', reason: 'SyncFailed', message: 'no' }],
  })
})
test('conditions are up to date only if they match disruptionsAllowed and the current generation', () => {
  const status = updateDisruptionAllowedCondition(
    { ...EMPTY_STATUS, observedGeneration: 3, disruptionsAllowed: 1 },
    NOW,
  )
  expect(arePdbConditionsUpToDate(budget({}, status))).toBe(true)
  expect(
    arePdbConditionsUpToDate(
      budget({}, updateDisruptionAllowedCondition({ ...EMPTY_STATUS, observedGeneration: 3 }, NOW)),
    ),
  ).toBe(true)
  expect(arePdbConditionsUpToDate(budget({}, { ...status, disruptionsAllowed: 0 }))).toBe(false)
  expect(arePdbConditionsUpToDate(budget({}, { ...status, observedGeneration: 2 }))).toBe(false)
  expect(arePdbConditionsUpToDate(budget({}, EMPTY_STATUS))).toBe(false)
  expect(arePdbConditionsUpToDate(budget({}))).toBe(false)
})
test('a PDB without a status has zero counts', () => {
  expect(getPdbStatus(budget({}))).toEqual(EMPTY_STATUS)
  expect(withPdbStatus(budget({}), { ...EMPTY_STATUS, expectedPods: 1 })).toMatchObject({ status: { expectedPods: 1 } })
})
