import { expect, test } from 'vitest'
import {
  addInvalidFieldErrors,
  fieldDuplicate,
  fieldForbidden,
  fieldInvalid,
  fieldNotFound,
  fieldNotSupported,
  fieldRequired,
  fieldTooLong,
  fieldTooMany,
  GoLiteral,
  memoizeValidator,
  validateNonNegativeField,
  validateRequiredEnum,
} from '#api/validation/field-errors'
import { collectValidationErrors } from './collect-errors.ts'

test("field errors use upstream's message formats", () => {
  const fieldErrors = [
    fieldInvalid('a', 'x', 'no'),
    fieldInvalid('a', 5, ''),
    fieldInvalid('a', undefined, 'no'),
    fieldInvalid('a', new GoLiteral('T{}'), 'no'),
    fieldRequired('a'),
    fieldDuplicate('a', 'x', 'why'),
    fieldNotFound('a', 'x'),
    fieldForbidden('a', 'no'),
    fieldNotSupported('a', 'x', ['y', 'z']),
    fieldTooLong('a', 3),
    fieldTooMany('a', 4, 3),
  ]
  expect(fieldErrors.map(({ message }) => message)).toEqual([
    'Invalid value: "x": no',
    'Invalid value: 5',
    'Invalid value: "null": no',
    'Invalid value: T{}: no',
    'Required value',
    'Duplicate value: "x": why',
    'Not found: "x"',
    'Forbidden: no',
    'Unsupported value: "x": supported values: "y", "z"',
    'Too long: may not be more than 3 bytes',
    'Too many: 4: must have at most 3 items',
  ])
})
test('memoizeValidator skips only frozen values that have passed', () => {
  const validated: object[] = []
  const check = memoizeValidator<{ readonly a: string }>((errors, field, value) => {
    validated.push(value)
    if (value.a === '') errors.push(fieldRequired(`${field}.a`))
  })
  const [frozenValid, unfrozen, frozenInvalid] = [Object.freeze({ a: 'b' }), { a: 'b' }, Object.freeze({ a: '' })]
  const inputs = [undefined, frozenValid, unfrozen, frozenInvalid, frozenValid, unfrozen, frozenInvalid]
  expect(collectValidationErrors((errors) => inputs.forEach((value) => check(errors, 'x', value)))).toEqual([
    'x.a: Required value',
    'x.a: Required value',
  ])
  expect(validated).toEqual([frozenValid, unfrozen, frozenInvalid, unfrozen, frozenInvalid])
})
test('shared validators report invalid, negative and unsupported values', () => {
  expect(collectValidationErrors((errors) => addInvalidFieldErrors(errors, 'a', 'x', ['one', 'two']))).toEqual([
    'a: Invalid value: "x": one',
    'a: Invalid value: "x": two',
  ])
  expect(collectValidationErrors((errors) => validateNonNegativeField(errors, 'a', -1))).toEqual([
    'a: Invalid value: -1: must be greater than or equal to 0',
  ])
  expect(collectValidationErrors((errors) => validateNonNegativeField(errors, 'a', undefined))).toEqual([])
  expect(collectValidationErrors((errors) => validateRequiredEnum(errors, 'a', '', ['b']))).toEqual([
    'a: Required value',
  ])
  expect(collectValidationErrors((errors) => validateRequiredEnum(errors, 'a', 'c', ['b']))).toHaveLength(1)
  expect(collectValidationErrors((errors) => validateRequiredEnum(errors, 'a', 'b', ['b']))).toEqual([])
})
