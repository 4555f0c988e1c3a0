import { expect, test } from 'vitest'
import { numFeasibleNodesToFind } from '#machines/control-plane/kube-scheduler/framework/sampling'

test.each([
  [99, 0, 99],
  [100, 0, 100],
  [205, 0, 100],
  [250, 0, 120],
  [3_000, 0, 780],
  [5_000, 0, 500],
  [5_625, 0, 281],
  [50_000, 0, 2_500],
  [1_000, 100, 1_000],
  [1_000, 1, 100],
])('with %i nodes and percentage %i, searches for %i feasible nodes', (nodes, percentage, expected) => {
  expect(numFeasibleNodesToFind(nodes, percentage)).toBe(expected)
})
