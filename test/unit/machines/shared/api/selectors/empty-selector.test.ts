import { expect, test } from 'vitest'
import { isEmptyLabelSelector, NO_LABELS } from '#api/selectors/selector'

test('a selector without requirements is empty', () => {
  expect([isEmptyLabelSelector({}), isEmptyLabelSelector({ matchLabels: NO_LABELS, matchExpressions: [] })]).toEqual([
    true,
    true,
  ])
  expect(isEmptyLabelSelector({ matchExpressions: [{ key: 'a', operator: 'Exists' }] })).toBe(false)
  expect(isEmptyLabelSelector({ matchLabels: { a: 'b' } })).toBe(false)
})
