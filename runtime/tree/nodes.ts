/** The nodes of a B+tree whose old versions stay valid: who changes one copies it, and with it the path that leads there. */
import type { Finger } from './finger.ts'
import { childFor, type Headed, headed, headless, lowerBound } from './heads.ts'

const FANOUT = 32

export interface Leaf<V> extends Headed {
  readonly leaf: true
  readonly values: readonly V[]
}
/** `keys` are the least keys of its nodes, when these came; a least key that was deleted stands as long as its node. */
export interface Branch<V> extends Headed {
  readonly leaf: false
  readonly nodes: readonly Node<V>[]
}
export type Node<V> = Leaf<V> | Branch<V>

export const EMPTY: Leaf<never> = { leaf: true, ...headless([]), values: [] }

/** The way to a key, as a finger has it. */
type Places = Finger['places']

/** How a tree grows by a key. */
export interface Growth<V> {
  readonly key: string
  readonly value: V
  readonly places: Places
  /** Whether it is so large that its nodes want heads. */
  readonly isLarge: boolean
  /** What found no room in the node that was just made: its next neighbour. */
  beside: Node<V> | undefined
}

/** The tree with another value under a key that is there. */
export function replacing<V>(node: Node<V>, places: Places, value: V, isLarge: boolean, depth = 0): Node<V> {
  const i = places[depth] as number
  if (node.leaf) return leafOf(kept(node, isLarge), replaced(node.values, i, value))
  const child = replacing(node.nodes[i] as Node<V>, places, value, isLarge, depth + 1)
  return branchOf(kept(node, isLarge), replaced(node.nodes, i, child))
}
const kept = (node: Headed, isLarge: boolean): Headed => (isLarge && node.heads.length === 0 ? headed(node.keys) : node)

/** The tree with a key that was not there. */
export function adding<V>(root: Node<V>, growth: Growth<V>): Node<V> {
  const made = addedTo(root, growth, 0)
  const { beside } = growth
  return beside === undefined ? made : branchOf(headless([leastKey(made), leastKey(beside)]), [made, beside])
}

/** The tree without a key that is there: undefined when nothing is left. */
export function removing<V>(node: Node<V>, places: Places, depth = 0): Node<V> | undefined {
  const i = places[depth] as number
  const child = node.leaf ? undefined : removing(node.nodes[i] as Node<V>, places, depth + 1)
  if (!node.leaf && child !== undefined) return branchOf(node, replaced(node.nodes, i, child))
  if (node.keys.length === 1) return undefined
  const keys = headless(without(node.keys, i))
  return node.leaf ? leafOf(keys, without(node.values, i)) : branchOf(keys, without(node.nodes, i))
}
/** A root with one child is that child. */
export function shrunk<V>(root: Node<V>): Node<V> {
  return !root.leaf && root.nodes.length === 1 ? shrunk(first(root.nodes)) : root
}

export function each<V>(node: Node<V>, visit: (value: V, key: string) => void): void {
  if (!node.leaf) for (const child of node.nodes) each(child, visit)
  else for (let i = 0; i < node.keys.length; i++) visit(node.values[i] as V, node.keys[i] as string)
}

export function range<V>(
  node: Node<V>,
  from: string,
  to: string | undefined,
  visit: (value: V, key: string) => boolean | undefined,
): boolean {
  const start = node.leaf ? lowerBound(node.keys, from) : childFor(node.keys, from)
  for (let i = start; i < node.keys.length; i++) {
    const key = node.keys[i] as string
    if (to !== undefined && key >= to) return false
    if (node.leaf ? visit(node.values[i] as V, key) === false : !range(node.nodes[i] as Node<V>, from, to, visit))
      return false
  }
  return true
}

/** What lies between two keys, as `range` has it: undefined when nothing does. Nodes that lie inside whole are shared. */
export function between<V>(node: Node<V>, from: string, to: string): Node<V> | undefined {
  const [start, end] = [node.leaf ? lowerBound(node.keys, from) : childFor(node.keys, from), lowerBound(node.keys, to)]
  if (node.leaf) {
    if (end - start === node.keys.length) return node
    return start >= end ? undefined : leafOf(headless(node.keys.slice(start, end)), node.values.slice(start, end))
  }
  const nodes: Node<V>[] = []
  for (let i = start; i < end; i++) {
    const isInside = i > start && i < end - 1
    const child = isInside ? node.nodes[i] : between(node.nodes[i] as Node<V>, from, to)
    if (child !== undefined) nodes.push(child)
  }
  if (nodes.length === node.nodes.length && nodes.every((child, i) => child === node.nodes[i])) return node
  return nodes.length === 0 ? undefined : branchOf(headless(nodes.map(leastKey)), nodes)
}

const first = <T>(list: readonly T[]): T => list[0] as T
const leastKey = <V>(node: Node<V>): string => first(node.keys)

/** An engine inserts into a list that had nothing in it as if it were one of numbers. */
const inserted = <T>(list: readonly T[], at: number, item: T): readonly T[] =>
  list.length === 0 ? [item] : list.toSpliced(at, 0, item)
const without = <T>(list: readonly T[], at: number): readonly T[] => list.toSpliced(at, 1)

function replaced<T>(list: readonly T[], at: number, item: T): T[] {
  const copy = list.slice()
  copy[at] = item
  return copy
}

const leafOf = <V>({ keys, skip, heads }: Headed, values: readonly V[]): Leaf<V> => ({
  leaf: true,
  keys,
  skip,
  heads,
  values,
})
const branchOf = <V>({ keys, skip, heads }: Headed, nodes: readonly Node<V>[]): Branch<V> => ({
  leaf: false,
  keys,
  skip,
  heads,
  nodes,
})

function addedTo<V>(node: Node<V>, growth: Growth<V>, depth: number): Node<V> {
  return node.leaf ? addedToLeaf(node, growth, depth) : addedToBranch(node, growth, depth)
}
function addedToLeaf<V>(node: Leaf<V>, growth: Growth<V>, depth: number): Node<V> {
  const i = growth.places[depth] as number
  const keys = inserted(node.keys, i, growth.key)
  const values = inserted(node.values, i, growth.value)
  if (keys.length <= FANOUT) return leafOf(withOne(keys, growth, node, i), values)
  const half = parting(keys, i)
  growth.beside = leafOf(headedFor(growth, keys.slice(half)), values.slice(half))
  return leafOf(headedFor(growth, keys.slice(0, half)), values.slice(0, half))
}

function addedToBranch<V>(node: Branch<V>, growth: Growth<V>, depth: number): Node<V> {
  const i = growth.places[depth] as number
  const child = addedTo(node.nodes[i] as Node<V>, growth, depth + 1)
  const least = leastKey(child)
  const before = least === node.keys[i] ? kept(node, growth.isLarge) : headless(replaced(node.keys, i, least))
  const nodes = replaced(node.nodes, i, child)
  return growth.beside === undefined ? branchOf(before, nodes) : widened(before, nodes, i + 1, growth)
}
/** With the node that found no room beside its neighbour at a place of its own. */
function widened<V>(before: Headed, nodes: readonly Node<V>[], at: number, growth: Growth<V>): Node<V> {
  const child = growth.beside as Node<V>
  growth.beside = undefined
  const keys = inserted(before.keys, at, leastKey(child))
  const all = inserted(nodes, at, child)
  if (keys.length <= FANOUT) return branchOf(withOne(keys, growth, before, at), all)
  const half = parting(keys, at)
  growth.beside = branchOf(headedFor(growth, keys.slice(half)), all.slice(half))
  return branchOf(headedFor(growth, keys.slice(0, half)), all.slice(0, half))
}

const headedFor = <V>({ isLarge }: Growth<V>, keys: readonly string[]): Headed =>
  isLarge ? headed(keys) : headless(keys)
const withOne = <V>(keys: readonly string[], { isLarge }: Growth<V>, before: Headed, at: number): Headed =>
  isLarge ? headed(keys, before, at) : headless(keys)

/** In the middle; but what grows at its end, key by key, leaves full nodes behind. */
const parting = ({ length }: readonly string[], at: number): number => (at === length - 1 ? at : length >> 1)
