import { expect, test } from 'vitest'
import { validateCrdListType } from '#api/validation/crd/list-types'
import { collectValidationErrors } from '../collect-errors.ts'

const validate = (schema: object) => collectValidationErrors((errorList) => validateCrdListType(errorList, 's', schema))

test('a list type requires an array, and map keys require list type map', () => {
  expect(validate({ type: 'object', 'x-kubernetes-list-type': 'atomic' })).toEqual([
    's.type: Invalid value: "object": must be array if x-kubernetes-list-type is specified',
  ])
  expect(validate({ type: 'array', 'x-kubernetes-list-map-keys': ['a'] })).toEqual([
    's.x-kubernetes-list-type: Required value: must be map if x-kubernetes-list-map-keys is non-empty',
  ])
})
test('map keys must be unique property names of the items', () => {
  const items = { type: 'object', required: ['a'], properties: { a: { type: 'string' } } }
  const keyed = (keys: readonly string[]) =>
    validate({ type: 'array', items, 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': keys })
  expect(keyed(['a'])).toEqual([])
  expect(keyed(['a', 'a'])).toHaveLength(1)
  expect(keyed(['b'])).toEqual([
    's.x-kubernetes-list-map-keys: Invalid value: []string{"b"}: entries must all be names of item properties',
  ])
})
