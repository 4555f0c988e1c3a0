import { expect, test } from 'vitest'
import { deepEqual, semanticEqual } from '#base/collections/equality'

test.each([
  ['key order is ignored', { a: 1, b: 2 }, { b: 2, a: 1 }, true],
  ['null, absent and empty values are equal', { a: null, b: {} }, { c: [] }, true],
  ['another value', { a: 1 }, { a: 2 }, false],
  ['an extra key', { a: 1 }, { a: 1, b: 2 }, false],
  ['a list in another order', { a: [1, 2] }, { a: [2, 1] }, false],
  ['a longer list', [1], [1, 2], false],
  ['a list and a map', [1], { 0: 1 }, false],
  ['false and an absent field', { a: false }, {}, false],
  ['a string and a number', { a: '1' }, { a: 1 }, false],
])('%s', (_, a, b, equal) => {
  expect([semanticEqual(a, b), semanticEqual(b, a)]).toEqual([equal, equal])
})

test.each([
  [{ a: [1, { b: 2 }] }, { a: [1, { b: 2 }] }, true],
  [{ a: 1, b: undefined }, { a: 1 }, true],
  [{ a: 1 }, { a: 1, b: 2 }, false],
  [[1, 2], [2, 1], false],
  [{ a: [] }, {}, false],
  [{ constructor: 'a' }, { constructor: 'a' }, true],
  [[], {}, false],
  [null, {}, false],
])('deepEqual(%j, %j) is %s', (a, b, expected) => {
  expect(deepEqual(a, b)).toBe(expected)
})
