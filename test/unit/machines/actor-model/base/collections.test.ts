import { expect, test } from 'vitest'
import { groupBy, mapValues, uniqueBy } from '#actor-model/base/collections'

const WORDS = ['node', 'pod', 'role', 'job']

test('keeps groups and their items in the order of appearance', () => {
  expect(groupBy(WORDS, ({ length }) => length)).toEqual([
    ['node', 'role'],
    ['pod', 'job'],
  ])
})

test('keeps the first item with each key', () => {
  expect(uniqueBy(WORDS, ({ length }) => length)).toEqual(['node', 'pod'])
})

test('maps the key __proto__ like any other', () => {
  const mapped = mapValues(JSON.parse('{"__proto__":1}'), (value, key) => `${key}=${value}`)
  expect(Object.entries(mapped)).toEqual([['__proto__', '__proto__=1']])
})
