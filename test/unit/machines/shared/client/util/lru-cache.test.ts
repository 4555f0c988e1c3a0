import { expect, test } from 'vitest'
import { createLruCache, getLruEntry, LRU_CACHE_CAPACITY, setLruEntry } from '#client/util/lru-cache'

test('keeps recent entries and evicts older ones', () => {
  let cache = setLruEntry(createLruCache<number>(), 'first', 1)
  for (let i = 0; i < LRU_CACHE_CAPACITY / 2; i++) cache = setLruEntry(cache, `a${i}`, i)
  expect(getLruEntry(cache, 'first')).toBe(1)
  for (let i = 0; i <= LRU_CACHE_CAPACITY / 2; i++) cache = setLruEntry(cache, `b${i}`, i)
  expect(getLruEntry(cache, 'first')).toBeUndefined()
  expect(getLruEntry(cache, 'b7')).toBe(7)
  expect(cache.old.size + cache.young.size).toBeLessThanOrEqual(LRU_CACHE_CAPACITY + 2)
})
