import { expect, test } from 'vitest'
import { marshalGoJson } from '#client/controller/revision-hash'

test('sorts keys and escapes HTML characters', () => {
  expect(marshalGoJson({ b: [{ d: 1, c: null }], a: '<a & b>' })).toBe(
    '{"a":"\\u003ca \\u0026 b\\u003e","b":[{"c":null,"d":1}]}',
  )
})
