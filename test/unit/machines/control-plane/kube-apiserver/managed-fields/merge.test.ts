import { expect, test } from 'vitest'
import type { Schema } from '#api/schema/schema'
import {
  mergeApplyConfiguration,
  pruneUnappliedFields,
} from '#machines/control-plane/kube-apiserver/managed-fields/merge'

const items: Schema = {
  properties: { name: { type: 'string' }, image: { type: 'string' }, policy: { type: 'string' } },
}
const list = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'], items } as const
const schema: Schema = { properties: { list, size: { type: 'integer' } } }

test('keeps fields that the configuration does not set', () => {
  const live = {
    list: [
      { name: 'own', image: 'o' },
      { name: 'a', image: 'x', policy: 'p' },
    ],
  }
  expect(mergeApplyConfiguration(schema, live, { size: 1, list: [{ name: 'b' }, { name: 'a', image: 'y' }] })).toEqual({
    size: 1,
    list: [{ name: 'own', image: 'o' }, { name: 'b' }, { name: 'a', image: 'y', policy: 'p' }],
  })
})
test('prunes fields that are no longer applied, including their unowned children', () => {
  const value = {
    size: 1,
    list: [
      { name: 'a', policy: 'defaulted' },
      { name: 'b', image: 'x' },
    ],
  }
  const last = { 'f:list': { 'k:{"name":"a"}': { '.': {} }, 'k:{"name":"b"}': { '.': {}, 'f:image': {} } } }
  const managed = { 'f:list': { 'k:{"name":"b"}': { 'f:name': {} } } }
  expect(pruneUnappliedFields(schema, value, last, managed)).toEqual({ size: 1, list: [{ name: 'b' }] })
  expect(pruneUnappliedFields(schema, value, undefined, managed)).toBe(value)
})
