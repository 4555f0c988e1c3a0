import { expect, test } from 'vitest'
import {
  isValidLabelSelector,
  validateAnnotations,
  validateLabelName,
  validateLabelSelector,
  validateLabels,
  validateSelectorRequirement,
} from '#api/validation/common/labels'
import { collectValidationErrors } from '../collect-errors.ts'

test('validates label keys and values', () => {
  expect(collectValidationErrors((errors) => validateLabels(errors, 'l', { 'a.b/c': 'd', e: '' }))).toEqual([])
  expect(collectValidationErrors((errors) => validateLabels(errors, 'l', { 'a b': 'c d' }))).toHaveLength(2)
  expect(collectValidationErrors((errors) => validateLabelName(errors, 'l', ''))).toHaveLength(2)
})
test('validates annotation keys and total size, but not values', () => {
  expect(collectValidationErrors((errors) => validateAnnotations(errors, 'a', { Upper: 'any text: at all' }))).toEqual(
    [],
  )
  expect(collectValidationErrors((errors) => validateAnnotations(errors, 'a', { 'a b': '' }))).toHaveLength(1)
  expect(collectValidationErrors((errors) => validateAnnotations(errors, 'a', { a: 'x'.repeat(262_144) }))).toEqual([
    'a: Too long: may not be more than 262144 bytes',
  ])
})
test.each([
  [
    { key: 'a', operator: 'In', values: [] },
    "r.values: Required value: must be specified when `operator` is 'In' or 'NotIn'",
  ],
  [
    { key: 'a', operator: 'Exists', values: ['b'] },
    "r.values: Forbidden: may not be specified when `operator` is 'Exists' or 'DoesNotExist'",
  ],
  [{ key: 'a', operator: 'Gt', values: ['1'] }, 'r.operator: Invalid value: "Gt": not a valid selector operator'],
])('%j', (requirement, message) => {
  expect(collectValidationErrors((errors) => validateSelectorRequirement(errors, 'r', requirement))).toEqual([message])
})
test('node selectors allow Gt and Lt with a single value', () => {
  expect(
    collectValidationErrors((errors) =>
      validateSelectorRequirement(errors, 'r', { key: 'a', operator: 'Gt', values: ['1'] }, true),
    ),
  ).toEqual([])
  expect(
    collectValidationErrors((errors) => validateSelectorRequirement(errors, 'r', { key: 'a', operator: 'Lt' }, true)),
  ).toHaveLength(1)
})
test('validates label selectors', () => {
  expect(isValidLabelSelector({ matchLabels: { a: 'b' } })).toBe(true)
  expect(isValidLabelSelector({ matchExpressions: [{ key: 'a', operator: 'Like' }] })).toBe(false)
  expect(collectValidationErrors((errors) => validateLabelSelector(errors, 's', undefined))).toEqual([])
  expect(
    collectValidationErrors((errors) => validateLabelSelector(errors, 's', { matchLabels: { 'a b': 'c' } }))[0],
  ).toContain('s.matchLabels')
})
