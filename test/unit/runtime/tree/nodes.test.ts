import { describe, expect, test } from 'vitest'
import { fingerAt } from '../../../../runtime/tree/finger.ts'
import { adding, EMPTY, each, type Node, replacing } from '../../../../runtime/tree/nodes.ts'

const grown = (keys: readonly string[], isLarge = false): Node<number> =>
  keys.reduce(
    (root: Node<number>, key, i) =>
      adding(root, { key, value: i, places: fingerAt(root, key).places, isLarge, beside: undefined }),
    EMPTY,
  )
const get = (root: Node<number>, key: string) => fingerAt(root, key).value
const leaves = (node: Node<number>): readonly number[] => (node.leaf ? [node.keys.length] : node.nodes.flatMap(leaves))
const numbered = (n: number): readonly string[] =>
  Array.from({ length: n }, (_, i) => `key-${String(i).padStart(5, '0')}`)

describe('what grows', () => {
  test('at its end leaves full leaves behind', () => {
    const all = leaves(grown(numbered(1_000)))
    expect(all.slice(0, -1).every((length) => length === 32)).toBe(true)
  })
  test('anywhere else has leaves that are half full at least', () => {
    expect(Math.min(...leaves(grown(numbered(1_000).toReversed())))).toBeGreaterThanOrEqual(16)
  })
})

test.each([false, true])('what is replaced is copied on the path that leads there alone; with heads: %s', (isLarge) => {
  const root = grown(numbered(1_000))
  const other = replacing(root, fingerAt(root, 'key-00500').places, -1, isLarge)
  expect([get(root, 'key-00500'), get(other, 'key-00500')]).toEqual([500, -1])
  expect(root.leaf || other.leaf || root.nodes.filter((node, i) => node !== other.nodes[i]).length).toBe(1)
})

test.each([false, true])('a key that begins as no other does is found all the same; with heads: %s', (isLarge) => {
  const keys = [...numbered(1_000), ...['zebra', 'zoo', '\0', 'k', 'key']]
  const root = grown(keys, isLarge)
  expect(keys.map((key) => get(root, key))).toEqual(keys.map((_, i) => i))
  expect(['key-', 'key-00500+', 'a', 'zz'].map((key) => get(root, key))).toEqual(Array(4).fill(undefined))
  const seen: string[] = []
  each(root, (_, key) => seen.push(key))
  expect(seen).toEqual(keys.toSorted())
})
