import { expect, test } from 'vitest'
import { celValueToString } from '#api/cel/library/conversions'
import { listCelFieldNames, schemaToCelType, toCelValueWithSchema } from '#api/cel/structural'
import type { Schema } from '#api/schema/schema'

test('escapes reserved words and special characters in field names', () => {
  expect(
    ['namespace', 'a-b', 'a.b', 'a/b', 'a__b', 'plain', '$ref', '1st'].map((name) => listCelFieldNames(name)[0]),
  ).toEqual([
    '__namespace__',
    'a__dash__b',
    'a__dot__b',
    'a__slash__b',
    'a__underscores__b',
    'plain',
    undefined,
    undefined,
  ])
})

const schema: Schema = {
  type: 'object',
  properties: {
    'max-size': { type: 'integer' },
    ratio: { type: 'number' },
    port: { 'x-kubernetes-int-or-string': true },
    since: { type: 'string', format: 'date-time' },
    day: { type: 'string', format: 'date' },
    wait: { type: 'string', format: 'duration' },
    key: { type: 'string', format: 'byte' },
    parts: { type: 'array', items: { type: 'object', properties: { on: { type: 'boolean' } } } },
    labels: { type: 'object', additionalProperties: { type: 'string' } },
    free: { 'x-kubernetes-preserve-unknown-fields': true },
  },
}
test('maps a schema to a CEL type', () => {
  expect(schemaToCelType(schema)).toEqual({
    max__dash__size: 'int',
    ratio: 'double',
    port: 'dyn',
    since: 'google.protobuf.Timestamp',
    day: 'google.protobuf.Timestamp',
    wait: 'google.protobuf.Duration',
    key: 'bytes',
    parts: ['list', { on: 'bool' }],
    labels: ['map', 'string'],
  })
  expect(schemaToCelType({ type: 'object' }, true)).toEqual({
    apiVersion: 'string',
    kind: 'string',
    metadata: { name: 'string', generateName: 'string' },
  })
  expect(schemaToCelType({ type: 'array' })).toBeUndefined()
})
test('converts a value according to its schema', () => {
  const json = {
    'max-size': 2,
    ratio: 2,
    port: 80,
    since: '2020-01-01T00:00:00Z',
    day: '2020-01-02',
    wait: '90s',
    key: 'YQ==',
    labels: { 'a-b': 'c' },
    parts: [{ on: true }],
    free: { n: 1 },
  }
  const self = toCelValueWithSchema(schema, json) as Record<string, unknown>
  expect(self).toMatchObject({
    max__dash__size: 2n,
    ratio: 2,
    port: 80n,
    labels: { 'a-b': 'c' },
    parts: [{ on: true }],
    free: { n: 1n },
  })
  expect([self['since'], self['day'], self['wait']].map(celValueToString)).toEqual([
    '2020-01-01T00:00:00Z',
    '2020-01-02T00:00:00Z',
    '90s',
  ])
  expect(self['key']).toEqual(Uint8Array.of(97))
  expect(toCelValueWithSchema({ type: 'string', format: 'duration' }, 'soon')).toBe('soon')
})
