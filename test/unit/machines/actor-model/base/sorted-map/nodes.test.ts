import { describe, expect, test } from 'vitest'
import {
  type BTreeNode,
  EMPTY_BTREE_LEAF,
  forEachBTreeEntry,
  insertBTreeKey,
  lookUpBTreeKey,
} from '#actor-model/base/sorted-map/nodes'

const buildTree = (keys: readonly string[]): BTreeNode<number> =>
  keys.reduce((root: BTreeNode<number>, key, i) => insertBTreeKey(root, key, i).root, EMPTY_BTREE_LEAF)
const leafSizes = (node: BTreeNode<number>): readonly number[] =>
  node.leaf ? [node.keys.length] : node.nodes.flatMap(leafSizes)
const sequentialKeys = (n: number): readonly string[] =>
  Array.from({ length: n }, (_, i) => `key-${String(i).padStart(5, '0')}`)

describe('inserting keys', () => {
  test('in ascending order produces full leaves', () => {
    const sizes = leafSizes(buildTree(sequentialKeys(1_000)))
    expect(sizes.slice(0, -1).every((length) => length === 32)).toBe(true)
  })
  test('in descending order produces leaves that are at least half full', () => {
    expect(Math.min(...leafSizes(buildTree(sequentialKeys(1_000).toReversed())))).toBeGreaterThanOrEqual(16)
  })
})

test('replacing a value copies only its path', () => {
  const root = buildTree(sequentialKeys(1_000))
  const other = insertBTreeKey(root, 'key-00500', -1).root
  expect([lookUpBTreeKey(root, 'key-00500'), lookUpBTreeKey(other, 'key-00500')]).toEqual([500, -1])
  expect(root.leaf || other.leaf || root.nodes.filter((node, i) => node !== other.nodes[i]).length).toBe(1)
})

test('finds keys that share no prefix with the others', () => {
  const keys = [...sequentialKeys(1_000), ...['zebra', 'zoo', '\0', 'k', 'key']]
  const root = buildTree(keys)
  expect(keys.map((key) => lookUpBTreeKey(root, key))).toEqual(keys.map((_, i) => i))
  expect(['key-', 'key-00500+', 'a', 'zz'].map((key) => lookUpBTreeKey(root, key))).toEqual(Array(4).fill(undefined))
  const seen: string[] = []
  forEachBTreeEntry(root, (_, key) => seen.push(key))
  expect(seen).toEqual(keys.toSorted())
})
