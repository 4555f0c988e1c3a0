import { expect, test } from 'vitest'
import { toSortableKey } from '#actor-model/base/sorted-map/number-key'

test('keys sort in numeric order', () => {
  const numbers = [0, 1, 9, 10, 11, 99, 100, 123_456, 2 ** 31, 999_999_999_999]
  expect(numbers.map(toSortableKey).toSorted()).toEqual(numbers.map(toSortableKey))
})

test('a key parses back to its number', () => {
  expect(Number(toSortableKey(4_711))).toBe(4_711)
})

test.each([-1, 1e12, 1e21])('rejects %d', (n) => {
  expect(() => toSortableKey(n)).toThrow(`Key ${n} is out of range`)
})
