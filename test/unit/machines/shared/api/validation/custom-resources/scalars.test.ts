import { expect, test } from 'vitest'
import { validateNumberAgainstSchema, validateStringAgainstSchema } from '#api/validation/custom-resources/scalars'
import { collectValidationErrors } from '../collect-errors.ts'

test('reports the first length or pattern error of a string, plus any format error', () => {
  const schema = { minLength: 3, pattern: '^x', format: 'ipv4' }
  expect(collectValidationErrors((errors) => validateStringAgainstSchema(errors, 'a', schema, 'b'))).toEqual([
    'a: Invalid value: "b": a in body should be at least 3 chars long',
    'a: Invalid value: "b": a in body must be of type ipv4: "b"',
  ])
  expect(
    collectValidationErrors((errors) => validateStringAgainstSchema(errors, 'a', { maxLength: 1 }, 'bc')),
  ).toHaveLength(1)
})
test('multipleOf is truncated for integer values', () => {
  const multiple = (value: number, multipleOf: number) =>
    collectValidationErrors((errors) => validateNumberAgainstSchema(errors, 'a', { multipleOf }, value))
  expect([multiple(4, 2), multiple(1.5, 0.5), multiple(4, 2.5)]).toEqual([[], [], []])
  expect(multiple(3, 2)).toEqual(['a: Invalid value: 3: a in body should be a multiple of 2'])
  expect(multiple(1, 0.5)[0]).toContain('must be positive: 0')
})
// These are the answers of kube-apiserver 1.34.3.
test.each([
  [0.07, 0.01, true],
  [0.0700000001, 0.01, true],
  [0.0700000002, 0.01, false],
  [0.29, 0.01, false],
  [-0.07, 0.01, false],
  [-0.25, 0.01, true],
  [3_000_000_001, 3, false],
])('%d counts as a multiple of %d: %s', (value, multipleOf, isAccepted) => {
  const messages = collectValidationErrors((errors) => validateNumberAgainstSchema(errors, 'a', { multipleOf }, value))
  expect(messages.length === 0).toBe(isAccepted)
})
