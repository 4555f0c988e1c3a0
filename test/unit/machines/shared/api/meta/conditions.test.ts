import { expect, test } from 'vitest'
import { findStatusCondition, isStatusConditionTrue } from '#api/meta/conditions'

const status = {
  conditions: [
    { type: 'Ready', status: 'False', reason: 'ContainersNotReady' },
    { type: 'PodScheduled', status: 'True' },
  ],
}
test('finds a condition by type and treats a missing one as not true', () => {
  expect(findStatusCondition(status, 'Ready')?.reason).toBe('ContainersNotReady')
  expect(findStatusCondition(undefined, 'Ready')).toBeUndefined()
  expect(['PodScheduled', 'Ready', 'Initialized'].map((type) => isStatusConditionTrue(status, type))).toEqual([
    true,
    false,
    false,
  ])
})
