import { expect, test } from 'vitest'
import { findStrictDecodingErrors } from '#machines/control-plane/kube-apiserver/http/json-duplicate-keys'

test('reports each duplicate field once, with its path', () => {
  const text = '{"a":{"b":[{"c":1},{"c":1,"d":"}","c":2,"c":3}]},"a":{}, "e":{"c":1}}'
  expect(findStrictDecodingErrors(text)).toEqual(['duplicate field "a.b[1].c"', 'duplicate field "a"'])
})
test('does not mistake string values or nested keys for duplicates', () => {
  expect(findStrictDecodingErrors('{"a":"a","b":["a","a"],"c":{"a":"\\"a\\":1,\\"a\\""}}')).toEqual([])
  expect(findStrictDecodingErrors('[]')).toEqual([])
})
test('reports unknown fields in document order and ignores their contents', () => {
  const text = '{"x":{"y":1,"y":2},"a":1,"a":2,"z":{}}'
  expect(findStrictDecodingErrors(text, ['x', 'z'])).toEqual([
    'unknown field "x"',
    'duplicate field "a"',
    'unknown field "z"',
  ])
})
