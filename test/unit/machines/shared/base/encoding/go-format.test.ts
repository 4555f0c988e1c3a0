import { expect, test } from 'vitest'
import { formatGoValue, getGoTypeName, marshalGoJson, quoteGoString } from '#base/encoding/go-format'

test('formats values as Go does', () => {
  expect(formatGoValue({ b: [1, 'x'], a: { c: null }, d: true })).toBe('map[a:map[c:<nil>] b:[1 x] d:true]')
  expect(quoteGoString('a"b')).toBe('"a\\"b"')
})
test('JSON output sorts keys and escapes HTML characters', () => {
  expect(marshalGoJson({ b: 1, a: [{ d: '<&>', c: null }] })).toBe(
    '{"a":[{"c":null,"d":"\\u003c\\u0026\\u003e"}],"b":1}',
  )
})
test('returns Go type names', () => {
  expect([null, [], {}, true, 1, 1.5, 'x'].map(getGoTypeName)).toEqual([
    '%!s(<nil>)',
    '[]interface {}',
    'map[string]interface {}',
    'bool',
    'int64',
    'float64',
    'string',
  ])
})
