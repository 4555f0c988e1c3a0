import { expect, test } from 'vitest'
import type { Schema } from '#api/schema/schema'
import { isNullOrEmpty } from '#base/collections/equality'
import { getManagedChildFields } from '#machines/control-plane/kube-apiserver/managed-fields/children'

const ports: Schema = {
  type: 'array',
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['port', 'protocol'],
  items: { properties: { port: { type: 'integer' }, protocol: { type: 'string', default: 'TCP' } } },
}

test('identifies list items by their keys, using defaults for missing ones', () => {
  expect([...(getManagedChildFields(ports, [{ port: 80 }]) ?? [])].map(([element]) => element)).toEqual([
    'k:{"port":80,"protocol":"TCP"}',
  ])
})
test('identifies set items by value and treats atomic lists and maps as a unit', () => {
  expect(getManagedChildFields({ 'x-kubernetes-list-type': 'set' }, ['a'])?.has('v:"a"')).toBe(true)
  expect(getManagedChildFields({ type: 'array' }, ['a'])).toBeUndefined()
  expect(getManagedChildFields({ 'x-kubernetes-map-type': 'atomic' }, { a: 1 })).toBeUndefined()
})
test('map entries are members of the field set, but struct fields are not', () => {
  expect(getManagedChildFields({ additionalProperties: {} }, { a: 1 })?.get('f:a')?.isMember).toBe(true)
  expect(getManagedChildFields({ properties: { a: {} } }, { a: 1 })?.get('f:a')?.isMember).toBe(false)
  expect([isNullOrEmpty(null), isNullOrEmpty([]), isNullOrEmpty(0)]).toEqual([true, true, false])
})
