import { expect, test } from 'vitest'
import { areCelValuesEqual, toCelValue } from '#api/cel/values'

test('converts whole numbers to integers at any depth', () => {
  expect(toCelValue({ a: 1, b: [1.5, { c: 2 }], d: null, e: undefined })).toEqual({
    a: 1n,
    b: [1.5, { c: 2n }],
    d: null,
  })
  expect([toCelValue(undefined), toCelValue('a'), toCelValue(3)]).toEqual([null, 'a', 3n])
})
test('memoizes the conversion of an object', () => {
  const object = Object.freeze({ a: 1 })
  expect(toCelValue(object)).toBe(toCelValue(object))
})
test('only numbers can be equal across types', () => {
  expect(areCelValuesEqual(1n, 1)).toBe(true)
  expect(areCelValuesEqual([1n, { a: 2n }], [1, { a: 2 }])).toBe(true)
  expect(areCelValuesEqual('1', 1n)).toBe(false)
  expect(areCelValuesEqual([1n], [1n, 2n])).toBe(false)
  expect(areCelValuesEqual({ a: 1n }, { b: 1n })).toBe(false)
  expect(areCelValuesEqual({ a: 1n }, [1n])).toBe(false)
  expect(areCelValuesEqual(null, {})).toBe(false)
})
