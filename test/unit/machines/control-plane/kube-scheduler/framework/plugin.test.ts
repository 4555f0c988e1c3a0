import { expect, test } from 'vitest'
import {
  createPluginErrorStatus,
  createUnresolvableStatus,
  createUnschedulableStatus,
  defaultNormalizeScore,
} from '#machines/control-plane/kube-scheduler/framework/plugin'

test('normalizes the highest score to 100, or to 0 when reversed', () => {
  expect(defaultNormalizeScore([0, 1, 3], false)).toEqual([0, 33, 100])
  expect(defaultNormalizeScore([0, 1, 3], true)).toEqual([100, 67, 0])
  expect([defaultNormalizeScore([0, 0], false), defaultNormalizeScore([0, 0], true)]).toEqual([
    [0, 0],
    [100, 100],
  ])
})
test('a plugin status has a code and reasons', () => {
  expect([createUnschedulableStatus('a', 'b'), createUnresolvableStatus('c'), createPluginErrorStatus('d')]).toEqual([
    { code: 'Unschedulable', reasons: ['a', 'b'] },
    { code: 'UnschedulableAndUnresolvable', reasons: ['c'] },
    { code: 'Error', reasons: ['d'] },
  ])
})
