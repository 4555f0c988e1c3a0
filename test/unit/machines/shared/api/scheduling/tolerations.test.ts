import { expect, test } from 'vitest'
import { findUntoleratedTaint, tolerationsTolerateTaint, UNSCHEDULABLE_TAINT } from '#api/scheduling/tolerations'

const taint = { key: 'gpu', value: 'a', effect: 'NoSchedule' }
test.each([
  ['the same key, value and effect', { key: 'gpu', value: 'a', effect: 'NoSchedule' }, true],
  ['any effect', { key: 'gpu', value: 'a' }, true],
  ['any value', { key: 'gpu', operator: 'Exists' }, true],
  ['everything', { operator: 'Exists' }, true],
  ['another value', { key: 'gpu', value: 'b' }, false],
  ['another key', { key: 'x', operator: 'Exists' }, false],
  ['another effect', { key: 'gpu', operator: 'Exists', effect: 'NoExecute' }, false],
])('a toleration of %s', (_, toleration, tolerated) => {
  expect(tolerationsTolerateTaint([toleration], taint)).toBe(tolerated)
})
test('returns the first untolerated taint, ignoring PreferNoSchedule', () => {
  const soft = { ...taint, effect: 'PreferNoSchedule' }
  expect(findUntoleratedTaint(undefined, [soft, UNSCHEDULABLE_TAINT, taint])).toEqual(UNSCHEDULABLE_TAINT)
  expect(findUntoleratedTaint([{ operator: 'Exists' }], [taint])).toBeUndefined()
})
