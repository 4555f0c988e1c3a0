import { expect, test } from 'vitest'
import { estimateBytes } from '#base/collections/estimate-bytes'

const shared = ['abc']

test.each([
  ['a number', 1, 32],
  ['null', null, 32],
  ['a string', 'abc', 38],
  ['nested values', { a: ['abc', undefined] }, 134],
  ['a shared object', [shared, shared], 134],
  ['a view of a larger buffer', new Uint8Array(100).subarray(0, 1), 132],
])('estimates the size of %s', (_, value, bytes) => {
  expect(estimateBytes(value)).toBe(bytes)
})
