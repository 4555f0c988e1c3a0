import { expect, test } from 'vitest'
import { withCustomResources } from '#api/schema/custom-resource'
import type { Schema } from '#api/schema/schema'
import { validateCustomResource } from '#api/validation/custom-resources/validate'
import type { ErrorList } from '#api/validation/field-errors'
import { resolveFeatures } from '#api/versions/features'
import { getApiProfile } from '#api/versions/profile'
import { collectValidationErrors } from '../collect-errors.ts'

const schema: Schema = {
  type: 'object',
  required: ['spec'],
  properties: {
    spec: {
      type: 'object',
      required: ['size'],
      minProperties: 1,
      maxProperties: 9,
      properties: {
        size: { type: 'integer', minimum: 1, maximum: 9, multipleOf: 1 },
        half: {
          type: 'number',
          minimum: 0,
          exclusiveMinimum: true,
          maximum: 1,
          exclusiveMaximum: true,
          multipleOf: 0.25,
        },
        color: { type: 'string', enum: ['red', 'blue'] },
        name: { type: 'string', pattern: '^[a-z]+$', minLength: 2, maxLength: 3 },
        list: { type: 'array', minItems: 1, maxItems: 2, 'x-kubernetes-list-type': 'set', items: { type: 'string' } },
        map: {
          type: 'array',
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['k'],
          items: { type: 'object', properties: { k: { type: 'string' } } },
        },
        free: { type: 'object', additionalProperties: { type: 'boolean' }, nullable: true },
        port: { 'x-kubernetes-int-or-string': true },
      },
    },
  },
}
const validate = (spec: unknown) =>
  collectValidationErrors((errors) =>
    validateCustomResource(errors, schema, {
      apiVersion: 'g/v1',
      kind: 'W',
      metadata: {},
      ...(spec === undefined ? {} : { spec }),
    }),
  )
test.each([
  [{ size: 3, color: 'red', name: 'ab', list: ['a'], map: [{ k: 'a' }], free: null, port: '80%', half: 0.5 }, []],
  [undefined, ['spec: Required value']],
  [{}, 2],
  [{ size: '3' }, ['spec.size: Invalid value: "string": spec.size in body must be of type integer: "string"']],
  [{ size: null }, ['spec.size: Invalid value: "null": spec.size in body must be of type integer: "null"']],
  [{ size: 10 }, ['spec.size: Invalid value: 10: spec.size in body should be less than or equal to 9']],
  [{ size: 0 }, 1],
  [
    { size: 1, half: 0 },
    [
      'spec.half: Invalid value: 0: factor MultipleOf declared for spec.half must be positive: 0',
      'spec.half: Invalid value: 0: spec.half in body should be greater than 0',
    ],
  ],
  [{ size: 1, half: 1 }, 2],
  [{ size: 1, half: 0.3 }, 1],
  [{ size: 1, color: 'green' }, ['spec.color: Unsupported value: "green": supported values: "red", "blue"']],
  [{ size: 1, name: 'A' }, ['spec.name: Invalid value: "A": spec.name in body should be at least 2 chars long']],
  [{ size: 1, name: 'abcd' }, 1],
  [{ size: 1, list: [] }, 1],
  [{ size: 1, list: ['a', 'a', 'b'] }, 2],
  [{ size: 1, map: [{ k: 'a' }, { k: 'a' }] }, ['spec.map[1]: Duplicate value: map[string]interface {}{"k":"a"}']],
  [{ size: 1, free: { a: 1 } }, 1],
  [{ size: 1, port: true }, 1],
  [[], 1],
  [{ size: 1, a: 1, b: 1, c: 1, d: 1, e: 1, f: 1, g: 1, h: 1, i: 1 }, 1],
])('%j', (spec, expected) => {
  const errors = validate(spec)
  expect(typeof expected === 'number' ? errors.length : errors).toEqual(expected)
})

test('an update may keep unchanged invalid values', () => {
  const previous = { spec: { size: 99, map: [{ k: 1 }, { k: 'b' }] } }
  const validateUpdate = (spec: object) =>
    collectValidationErrors((errorList) => validateCustomResource(errorList, schema, { spec }, previous))
  expect(validateUpdate({ size: 99, color: 'red', map: [{ k: 'b' }, { k: 1 }] })).toEqual([])
  expect(validateUpdate({ size: 98 })).toHaveLength(1)
})

const validateRoot = (root: Schema, metadata: object, previousMetadata?: object) => {
  const widgets = { plural: 'widgets', group: 'g.io', version: 'v1', kind: 'W', namespaced: true, schema: root }
  const profile = withCustomResources(getApiProfile(resolveFeatures({ kubernetesVersion: '1.34' })), [widgets])
  const typeMeta = { apiVersion: 'g.io/v1', kind: 'W' }
  const errors: ErrorList = []
  validateCustomResource(
    errors,
    profile.resources.at(-1)?.schema ?? {},
    { ...typeMeta, metadata },
    previousMetadata && { ...typeMeta, metadata: previousMetadata },
  )
  return errors.map(({ field }) => field)
}
const withShortNames: Schema = {
  properties: {
    metadata: {
      type: 'object',
      properties: { name: { type: 'string', maxLength: 3 }, generateName: { type: 'string', pattern: '^a' } },
    },
  },
}
test.each<[string, Schema, object, string[]]>([
  ['required', { required: ['apiVersion', 'kind', 'metadata', 'spec'] }, { name: 'a' }, ['spec']],
  ['minProperties', { minProperties: 3 }, { name: 'a' }, []],
  ['allOf', { allOf: [{ required: ['metadata'] }] }, { name: 'a' }, []],
  ['an enum of kinds', { properties: { kind: { type: 'string', enum: ['X'] } } }, { name: 'a' }, ['kind']],
  ['valid names', withShortNames, { name: 'abc', generateName: 'a', creationTimestamp: null }, []],
  ['invalid names', withShortNames, { name: 'bcde', generateName: 'b' }, ['metadata.name', 'metadata.generateName']],
])('the root schema sees apiVersion, kind and metadata: %s', (_, root, metadata, fields) => {
  expect(validateRoot(root, metadata)).toEqual(fields)
})

test('an existing object keeps a name that its schema no longer allows', () => {
  expect(validateRoot(withShortNames, { name: 'abcd', labels: { a: 'b' } }, { name: 'abcd' })).toEqual([])
})
