import { expect, test } from 'vitest'
import { buildCacheKey } from '#machines/control-plane/kube-scheduler/framework/cache-key'

test('structurally equal inputs produce the same key', () => {
  expect(buildCacheKey('spread', { app: 'web' }, ['zone'], undefined, 1)).toBe(
    buildCacheKey('spread', { app: 'web' }, ['zone'], null, 1),
  )
})
test.each([
  ['another object', [{ app: 'web' }], [{ app: 'db' }]],
  ['an additional part', [{}], [{}, undefined]],
  ['another order', [['a'], ['b']], [['b'], ['a']]],
  ['a string that looks like two parts', ['a","b'], ['a', 'b']],
  ['a string instead of a number', ['1'], [1]],
  ['a string that looks like an object id', ['#1'], [{ some: 'object' }]],
  ['an empty string', [''], [undefined]],
  ['false', [false], [undefined]],
])('%s produces a different key', (_, parts, otherParts) => {
  expect(buildCacheKey(...parts)).not.toBe(buildCacheKey(...otherParts))
})
test('an evicted object never gets the key of another object', () => {
  const first = buildCacheKey({ domainCount: -1 })
  const others = Array.from({ length: 5_000 }, (_, number) => buildCacheKey({ domainCount: number }))
  expect(new Set([first, ...others]).size).toBe(5_001)
  expect(others).not.toContain(buildCacheKey({ domainCount: -1 }))
})
