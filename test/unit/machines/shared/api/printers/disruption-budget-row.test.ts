import { expect, test } from 'vitest'
import { printPodDisruptionBudget } from '#api/printers/disruption-budget-row'

test('a PodDisruptionBudget shows its limits and allowed disruptions', () => {
  const metadata = { name: 'x', creationTimestamp: '2025-12-31T23:59:00Z' }
  const getCells = (fields: object) => printPodDisruptionBudget({ metadata, ...fields } as never, Date.UTC(2026, 0, 1))
  expect(getCells({ spec: { minAvailable: 2 }, status: { disruptionsAllowed: 1 } })).toEqual([
    'x',
    '2',
    'N/A',
    1,
    '60s',
  ])
  expect(getCells({ spec: { maxUnavailable: '30%' } })).toEqual(['x', 'N/A', '30%', 0, '60s'])
  expect(getCells({})).toEqual(['x', 'N/A', 'N/A', 0, '60s'])
})
