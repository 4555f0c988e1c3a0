/** The nodes of a persistent B+tree. An update copies the changed node and its path from the root. */
import { findBTreeChildIndex, lowerBound } from './search.ts'

const FANOUT = 32

export interface BTreeLeaf<V> {
  readonly leaf: true
  readonly keys: readonly string[]
  readonly values: readonly V[]
}
/**
 * An interior node. `keys[i]` is a lower bound for the keys of `nodes[i]` and is not updated when that key is deleted.
 */
export interface BTreeBranch<V> {
  readonly leaf: false
  readonly keys: readonly string[]
  readonly nodes: readonly BTreeNode<V>[]
}
export type BTreeNode<V> = BTreeLeaf<V> | BTreeBranch<V>

export const EMPTY_BTREE_LEAF: BTreeLeaf<never> = { leaf: true, keys: [], values: [] }

export function lookUpBTreeKey<V>(root: BTreeNode<V>, key: string): V | undefined {
  let node = root
  let depth = 0
  while (!node.leaf) node = node.nodes[search(node, key, depth++)] as BTreeNode<V>
  const i = search(node, key, depth)
  return i < node.keys.length && node.keys[i] === key ? node.values[i] : undefined
}

/** The last search at each depth. Most writes follow a read of the same key, and comparing long keys is slow. */
const lastSearches: { keys: readonly string[] | undefined; key: string; index: number }[] = []

/** Returns the index of the child that covers the key, or the key's position in a leaf. */
function search({ keys, leaf }: BTreeNode<unknown>, key: string, depth: number): number {
  lastSearches[depth] ??= { keys: undefined, key, index: 0 }
  const last = lastSearches[depth]
  if (last.keys === keys && last.key === key) return last.index
  last.keys = keys
  last.key = key
  last.index = leaf ? lowerBound(keys, key) : findBTreeChildIndex(keys, key)
  return last.index
}

interface Insertion<V> {
  readonly node: BTreeNode<V>
  /** The right half, if the node overflowed and was split. */
  readonly sibling: BTreeNode<V> | undefined
  readonly isNewKey: boolean
}

/** Adds or replaces a key. Returns the new root. */
export function insertBTreeKey<V>(
  root: BTreeNode<V>,
  key: string,
  value: V,
): { readonly root: BTreeNode<V>; readonly isNewKey: boolean } {
  const { node, sibling, isNewKey } = insertInto(root, key, value, 0)
  return {
    root: sibling === undefined ? node : createBranch([leastKey(node), leastKey(sibling)], [node, sibling]),
    isNewKey,
  }
}

function insertInto<V>(node: BTreeNode<V>, key: string, value: V, depth: number): Insertion<V> {
  const i = search(node, key, depth)
  if (node.leaf) {
    const { keys, values } = node
    if (i < keys.length && keys[i] === key)
      return { node: createLeaf(keys, replaceAt(values, i, value)), sibling: undefined, isNewKey: false }
    return splitIfFull(createLeaf(keys.toSpliced(i, 0, key), values.toSpliced(i, 0, value)), i)
  }
  const { node: child, sibling, isNewKey } = insertInto(node.nodes[i] as BTreeNode<V>, key, value, depth + 1)
  const keys = isNewKey && leastKey(child) !== node.keys[i] ? replaceAt(node.keys, i, leastKey(child)) : node.keys
  const nodes = replaceAt(node.nodes, i, child)
  if (sibling === undefined) return { node: createBranch(keys, nodes), sibling, isNewKey }
  return splitIfFull(
    createBranch(keys.toSpliced(i + 1, 0, leastKey(sibling)), nodes.toSpliced(i + 1, 0, sibling)),
    i + 1,
  )
}

/** Splits in the middle, except after an append, so that keys added in ascending order leave full nodes behind. */
function splitIfFull<V>(node: BTreeNode<V>, insertedAt: number): Insertion<V> {
  const { length } = node.keys
  if (length <= FANOUT) return { node, sibling: undefined, isNewKey: true }
  const at = insertedAt === length - 1 ? insertedAt : length >> 1
  return { node: sliceNode(node, 0, at), sibling: sliceNode(node, at, length), isNewKey: true }
}

function sliceNode<V>(node: BTreeNode<V>, start: number, end: number): BTreeNode<V> {
  const keys = node.keys.slice(start, end)
  return node.leaf ? createLeaf(keys, node.values.slice(start, end)) : createBranch(keys, node.nodes.slice(start, end))
}

/** Returns the same node if the key is absent, and undefined if the node becomes empty. */
export function removeBTreeKey<V>(node: BTreeNode<V>, key: string, depth = 0): BTreeNode<V> | undefined {
  const { keys } = node
  const i = search(node, key, depth)
  if (node.leaf) {
    if (keys[i] !== key) return node
    return keys.length === 1 ? undefined : createLeaf(keys.toSpliced(i, 1), node.values.toSpliced(i, 1))
  }
  const child = removeBTreeKey(node.nodes[i] as BTreeNode<V>, key, depth + 1)
  if (child === node.nodes[i]) return node
  if (child !== undefined) return createBranch(keys, replaceAt(node.nodes, i, child))
  return keys.length === 1 ? undefined : createBranch(keys.toSpliced(i, 1), node.nodes.toSpliced(i, 1))
}

/** Removes root levels that have only one child. */
export function collapseBTreeRoot<V>(root: BTreeNode<V>): BTreeNode<V> {
  return !root.leaf && root.nodes.length === 1 ? collapseBTreeRoot(first(root.nodes)) : root
}

export function forEachBTreeEntry<V>(node: BTreeNode<V>, visit: (value: V, key: string) => void): void {
  if (!node.leaf) for (const child of node.nodes) forEachBTreeEntry(child, visit)
  else for (let i = 0; i < node.keys.length; i++) visit(node.values[i] as V, node.keys[i] as string)
}

export function visitKeyRange<V>(
  node: BTreeNode<V>,
  from: string,
  to: string | undefined,
  visit: (value: V, key: string) => boolean | undefined,
): boolean {
  const start = node.leaf ? lowerBound(node.keys, from) : findBTreeChildIndex(node.keys, from)
  for (let i = start; i < node.keys.length; i++) {
    const key = node.keys[i] as string
    if (to !== undefined && key >= to) return false
    if (
      node.leaf
        ? visit(node.values[i] as V, key) === false
        : !visitKeyRange(node.nodes[i] as BTreeNode<V>, from, to, visit)
    )
      return false
  }
  return true
}

/** Returns the subtree of the keys in `[from, to)`, or undefined if it is empty. Fully contained nodes are shared. */
export function sliceBTreeKeyRange<V>(node: BTreeNode<V>, from: string, to: string): BTreeNode<V> | undefined {
  const [start, end] = [
    node.leaf ? lowerBound(node.keys, from) : findBTreeChildIndex(node.keys, from),
    lowerBound(node.keys, to),
  ]
  if (node.leaf) {
    if (end - start === node.keys.length) return node
    return start >= end ? undefined : sliceNode(node, start, end)
  }
  const nodes: BTreeNode<V>[] = []
  for (let i = start; i < end; i++) {
    const isInside = i > start && i < end - 1
    const child = isInside ? node.nodes[i] : sliceBTreeKeyRange(node.nodes[i] as BTreeNode<V>, from, to)
    if (child !== undefined) nodes.push(child)
  }
  if (nodes.length === node.nodes.length && nodes.every((child, i) => child === node.nodes[i])) return node
  return nodes.length === 0 ? undefined : createBranch(nodes.map(leastKey), nodes)
}

const first = <T>(list: readonly T[]): T => list[0] as T
const leastKey = <V>(node: BTreeNode<V>): string => first(node.keys)

function replaceAt<T>(list: readonly T[], at: number, item: T): T[] {
  const copy = list.slice()
  copy[at] = item
  return copy
}

const createLeaf = <V>(keys: readonly string[], values: readonly V[]): BTreeLeaf<V> => ({ leaf: true, keys, values })
const createBranch = <V>(keys: readonly string[], nodes: readonly BTreeNode<V>[]): BTreeBranch<V> => ({
  leaf: false,
  keys,
  nodes,
})
