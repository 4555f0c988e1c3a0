import { expect, test } from 'vitest'
import { memoize } from '#base/collections/memoize'

test('caches results, including undefined, and evicts the least recently used', () => {
  const computed: string[] = []
  const lookUp = memoize((key: string) => {
    computed.push(key)
    return key === 'a' ? undefined : key
  }, 2)
  expect([...'abacab'].map(lookUp)).toEqual([undefined, 'b', undefined, 'c', undefined, 'b'])
  expect(computed).toEqual([...'abcb'])
})
