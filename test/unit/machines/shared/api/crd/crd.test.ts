import { expect, test } from 'vitest'
import { isCrdConditionTrue, withCrdCondition } from '#api/crd/crd'
import { findStatusCondition } from '#api/meta/conditions'
import { makeAcceptedCrdStatus, makeCrd, makeCrdCondition } from '#test/support/fixtures/crd'

test('keeps lastTransitionTime while the condition status is unchanged', () => {
  const previous = makeCrd({}, makeAcceptedCrdStatus())
  const updated = withCrdCondition(previous, { ...makeCrdCondition('NamesAccepted', 'True'), message: 'again' }, 5_000)
  expect(findStatusCondition(updated.status, 'NamesAccepted')).toMatchObject({
    message: 'again',
    lastTransitionTime: '1970-01-01T00:00:00Z',
  })
  const other = withCrdCondition(previous, makeCrdCondition('NamesAccepted', 'False'), 5_000)
  expect(findStatusCondition(other.status, 'NamesAccepted')?.lastTransitionTime).toBe('1970-01-01T00:00:05Z')
})

test('appends a new condition', () => {
  const updated = withCrdCondition(makeCrd({}, makeAcceptedCrdStatus()), makeCrdCondition('Established', 'True'), 5_000)
  expect(updated.status?.conditions?.map(({ type }) => type)).toEqual(['NamesAccepted', 'Established'])
  expect([isCrdConditionTrue(updated, 'Established'), isCrdConditionTrue(makeCrd(), 'Established')]).toEqual([
    true,
    false,
  ])
})
