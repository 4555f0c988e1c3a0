import { expect, test } from 'vitest'
import { memoize, memoizeByText } from '#base/collections/memoize'

test('caches results, including undefined, and evicts the least recently used', () => {
  const computed: string[] = []
  const lookUp = memoize((key: string) => {
    computed.push(key)
    return key === 'a' ? undefined : key
  }, 2)
  expect([...'abacab'].map(lookUp)).toEqual([undefined, 'b', undefined, 'c', undefined, 'b'])
  expect(computed).toEqual([...'abcb'])
})

test.each([
  ['keeps what fits', 5_000, 'ab'],
  ['counts both texts and results', 3_000, 'aba'],
  ['keeps no entry above its bound', 2_000, 'aaba'],
])('a cache of texts %s', (_, maxBytes, expected) => {
  let computed = ''
  const toUpperCase = memoizeByText((text) => {
    computed += text[0]
    return text.toUpperCase()
  }, maxBytes)
  for (const letter of 'aaba') expect(toUpperCase(letter.repeat(500))).toBe(letter.toUpperCase().repeat(500))
  expect(computed).toBe(expected)
})

test('a cache of texts freezes its results deeply, apart from bytes', () => {
  const { items } = memoizeByText((text) => ({ items: [{ text, bytes: new Uint8Array(1) }] }), 1_000)('a')
  expect([items, items[0]].map(Object.isFrozen)).toEqual([true, true])
})
