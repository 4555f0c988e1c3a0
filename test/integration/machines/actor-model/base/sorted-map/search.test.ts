import { expect, test } from 'vitest'
import { deriveRandom } from '#actor-model/base/random'
import { SortedMap } from '#actor-model/base/sorted-map'
import { sampleRows } from '#test/support/soak'

/** Keys with long common prefixes, short keys, and non-ASCII characters. */
const PIECES = ['/registry/pods/', '/registry/', 'a', 'b', '', '\0', '\x7f', 'é', '世', 'web-']
const randomKey = (seed: number): string =>
  [0, 1, 2, 3].map((i) => PIECES[deriveRandom(seed, i) % PIECES.length]).join('')

test.each(sampleRows([1, 2, 3], 1))('a large SortedMap matches a Map and reports its differences: seed %i', (seed) => {
  const map = new Map<string, number>()
  let tree = SortedMap.of<number>()
  for (let round = 0; round < 60; round++) {
    const before = tree
    const replica = new Map(map)
    for (let i = 0; i < round * 10; i++) {
      const key = randomKey(deriveRandom(seed, round, i))
      expect(tree.get(key)).toBe(map.get(key))
      const shouldDelete = round % 10 > 6 || i % 5 === 0
      tree = shouldDelete ? tree.delete(key) : tree.set(key, i)
      if (shouldDelete) map.delete(key)
      else map.set(key, i)
    }
    tree.differences(before, (key, value) => (value === undefined ? replica.delete(key) : replica.set(key, value)))
    expect(tree.keys()).toEqual([...map.keys()].sort())
    expect(Object.fromEntries(replica)).toEqual(tree.toJSON())
  }
  expect(tree.size).toBeGreaterThan(2_000)
})

test('update is correct when its callback modifies another version of the map', () => {
  const tree = SortedMap.of<number>([...'abc'].map((key) => [key, 1] as const))
  expect(tree.update('c', () => tree.set('a', 5).get('a')).toJSON()).toEqual({ a: 1, b: 1, c: 5 })
})
