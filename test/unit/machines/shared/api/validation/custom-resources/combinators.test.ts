import { expect, test } from 'vitest'
import type { Schema } from '#api/schema/schema'
import { validateSchemaCombinators } from '#api/validation/custom-resources/combinators'
import { validateAgainstSchema } from '#api/validation/custom-resources/schema'
import { collectValidationErrors } from '../collect-errors.ts'

const [NUMBER, TEXT]: readonly [Schema, Schema] = [{ type: 'integer' }, { type: 'string', minLength: 2 }]
const validate = (schema: Schema, value: unknown) =>
  collectValidationErrors((errors) =>
    validateSchemaCombinators(errors, schema, { path: 'spec.x', value, oldValue: undefined }, validateAgainstSchema),
  )

test('anyOf requires at least one matching schema', () => {
  expect([validate({ anyOf: [NUMBER, TEXT] }, 3), validate({ anyOf: [NUMBER, TEXT] }, 'ab')]).toEqual([[], []])
  expect(validate({ anyOf: [NUMBER, TEXT] }, true)).toEqual([
    '<nil>: Invalid value: "": "spec.x" must validate at least one schema (anyOf)',
    'spec.x: Invalid value: "boolean": spec.x in body must be of type integer: "boolean"',
  ])
})
test('oneOf requires exactly one matching schema', () => {
  const oneOfSchema = { oneOf: [{ required: ['a'] }, { required: ['b'] }] }
  expect(validate(oneOfSchema, { a: 1 })).toEqual([])
  expect(validate(oneOfSchema, { a: 1, b: 1 })).toEqual([
    '<nil>: Invalid value: "": "spec.x" must validate one and only one schema (oneOf). Found 2 valid alternatives',
  ])
  expect(validate(oneOfSchema, {})[0]).toContain('Found none valid')
})
test('allOf requires every schema to match, and not requires a mismatch', () => {
  const allOfSchema = { allOf: [{ minProperties: 1 }, { maxProperties: 1 }] }
  expect(validate(allOfSchema, { a: 1 })).toEqual([])
  expect(validate(allOfSchema, {}).at(-1)).toBe(
    '<nil>: Invalid value: "": "spec.x" must validate all the schemas (allOf)',
  )
  expect(validate({ allOf: [{ type: 'string' }] }, 1).at(-1)).toContain('None validated')
  expect(validate({ not: { required: ['a'] } }, { a: 1 })).toEqual([
    '<nil>: Invalid value: "": "spec.x" must not validate the schema (not)',
  ])
})
