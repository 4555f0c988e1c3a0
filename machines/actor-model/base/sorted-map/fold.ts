/** Aggregates over a B+tree, cached per node so that an update recomputes only the copied path. */

import type { BTreeNode } from './nodes.ts'
import { findBTreeChildIndex, lowerBound } from './search.ts'

/**
 * An aggregate for `SortedMap.fold`. `map` and `combine` must be pure, and `combine` must be associative with identity
 * `zero`. The instance holds the cache, so create it once and reuse it.
 */
export class MemoizedTreeFold<V, S> {
  readonly zero: S
  readonly map: (value: V, key: string) => S
  readonly combine: (a: S, b: S) => S
  readonly cache = new WeakMap<object, S>()

  constructor(zero: S, map: (value: V, key: string) => S, combine: (a: S, b: S) => S) {
    this.zero = zero
    this.map = map
    this.combine = combine
  }
}

export function foldTreeNode<V, S>(node: BTreeNode<V>, aggregate: MemoizedTreeFold<V, S>): S {
  const cached = aggregate.cache.get(node)
  if (cached !== undefined) return cached
  let sum = aggregate.zero
  if (!node.leaf) for (const child of node.nodes) sum = aggregate.combine(sum, foldTreeNode(child, aggregate))
  else
    for (let i = 0; i < node.keys.length; i++)
      sum = aggregate.combine(sum, aggregate.map(node.values[i] as V, node.keys[i] as string))
  aggregate.cache.set(node, sum)
  return sum
}

/** Aggregates the keys in `[from, to)`, using cached results for children that lie entirely within the range. */
export function foldTreeRange<V, S>(
  node: BTreeNode<V>,
  from: string,
  to: string | undefined,
  aggregate: MemoizedTreeFold<V, S>,
): S {
  const { keys } = node
  const isInside = (i: number): boolean => (keys[i] as string) >= from && isBefore(keys[i + 1], to)
  let sum = aggregate.zero
  for (let i = node.leaf ? lowerBound(keys, from) : findBTreeChildIndex(keys, from); i < keys.length; i++) {
    const key = keys[i] as string
    if (to !== undefined && key >= to) break
    if (node.leaf) sum = aggregate.combine(sum, aggregate.map(node.values[i] as V, key))
    else {
      const child = node.nodes[i] as BTreeNode<V>
      sum = aggregate.combine(
        sum,
        isInside(i) ? foldTreeNode(child, aggregate) : foldTreeRange(child, from, to, aggregate),
      )
    }
  }
  return sum
}

/** Returns whether a child ends within the range, given the first key of its next sibling. */
const isBefore = (next: string | undefined, to: string | undefined): boolean =>
  to === undefined || (next !== undefined && next <= to)
