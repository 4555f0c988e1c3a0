import { describe, expect, test } from 'vitest'
import type { Schema } from '#api/schema/schema'
import type { ManagedFieldsEntry } from '#machines/control-plane/kube-apiserver/managed-fields/entry'
import {
  performServerSideApply,
  updateManagedFields,
} from '#machines/control-plane/kube-apiserver/managed-fields/managers'

const map: Schema = { type: 'object', additionalProperties: { type: 'string' } }
const schema: Schema = { properties: { metadata: { properties: { name: {}, labels: map } }, data: map } }
const makeManager = (manager: string, operation: ManagedFieldsEntry['operation'] = 'Apply'): ManagedFieldsEntry => ({
  manager,
  operation,
  apiVersion: 'v1',
  time: '2026-01-01T00:00:00Z',
})
const first = performServerSideApply(
  schema,
  [],
  makeManager('a'),
  {},
  { metadata: { name: 'x' }, data: { k: '1', l: '1' } },
)

describe('server-side apply', () => {
  test('takes ownership of the applied fields, except identity fields', () => {
    expect(first.managers).toEqual([
      { ...makeManager('a'), fieldsType: 'FieldsV1', fieldsV1: { 'f:data': { 'f:k': {}, 'f:l': {} } } },
    ])
  })
  test('conflicts with another manager only when the value differs', () => {
    expect(
      performServerSideApply(schema, first.managers, makeManager('b'), first.object, { data: { k: '1' } }).conflicts,
    ).toEqual([])
    const { conflicts, managers } = performServerSideApply(schema, first.managers, makeManager('b'), first.object, {
      data: { k: '2' },
    })
    expect(conflicts.map(({ with: other, path }) => [other.manager, path])).toEqual([['a', '.data.k']])
    expect(managers.map(({ manager, fieldsV1 }) => [manager, fieldsV1])).toEqual([
      ['a', { 'f:data': { 'f:l': {} } }],
      ['b', { 'f:data': { 'f:k': {} } }],
    ])
  })
  test('removes fields that are no longer applied', () => {
    expect(
      performServerSideApply(schema, first.managers, makeManager('a'), first.object, { data: { k: '1' } }).object,
    ).toEqual({
      metadata: { name: 'x' },
      data: { k: '1' },
    })
  })
})
test('an update takes over the fields it changes from other managers', () => {
  const current = { metadata: { name: 'x' }, data: { k: '2' } }
  const managers = updateManagedFields(schema, first.managers, makeManager('c', 'Update'), first.object, current)
  expect(managers.map(({ manager, fieldsV1 }) => [manager, fieldsV1])).toEqual([['c', { 'f:data': { 'f:k': {} } }]])
  expect(updateManagedFields(schema, managers, makeManager('d', 'Update'), current, current)).toEqual(managers)
})
test('merges the oldest Update managers into ancient-changes to keep ten entries', () => {
  const indexes = Array.from({ length: 13 }, (_, i) => i)
  const last = indexes.reduce(
    ({ managers, object }, i) => {
      const [at, next] = [`2026-01-01T00:00:${10 + i}Z`, { data: { ...object.data, [`k${i}`]: '' } }]
      return {
        managers: updateManagedFields(schema, managers, { ...makeManager(`u${i}`, 'Update'), time: at }, object, next),
        object: next,
      }
    },
    { managers: [] as readonly ManagedFieldsEntry[], object: { data: {} } as { data: Record<string, string> } },
  )
  expect(last.managers).toHaveLength(10)
  expect(last.managers.find(({ manager }) => manager === 'ancient-changes')?.fieldsV1).toEqual({
    'f:data': { 'f:k0': {}, 'f:k1': {}, 'f:k2': {}, 'f:k3': {} },
  })
})
