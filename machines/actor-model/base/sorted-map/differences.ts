/** Diffs two versions of a B+tree, skipping shared subtrees. */
import type { BTreeLeaf, BTreeNode } from './nodes.ts'

/** Receives a changed key with its current and previous values. An absent value is undefined. */
export type MapDifferenceVisitor<V> = (key: string, current: V | undefined, previous: V | undefined) => void

export function diffTreeNodes<V>(current: BTreeNode<V>, previous: BTreeNode<V>, visit: MapDifferenceVisitor<V>): void {
  if (current === previous) return
  if (current.leaf && previous.leaf) return diffLeaves(current, previous, visit)
  if (current.leaf || previous.leaf || current.keys !== previous.keys) return diffLevels([current], [previous], visit)
  for (let i = 0; i < current.nodes.length; i++)
    if (!Object.is(current.nodes[i], previous.nodes[i]))
      diffTreeNodes(current.nodes[i] as BTreeNode<V>, previous.nodes[i] as BTreeNode<V>, visit)
}

/** Diffs trees whose nodes were split or removed, level by level: drops shared nodes and expands the rest. */
function diffLevels<V>(
  current: readonly BTreeNode<V>[],
  previous: readonly BTreeNode<V>[],
  visit: MapDifferenceVisitor<V>,
): void {
  const [ours, theirs] = [notIn(previous, current), notIn(current, previous)]
  const highest = Math.max(getHeight(ours[0]), getHeight(theirs[0]))
  if (highest === 0)
    return diffLeaves(mergeLeaves(ours as BTreeLeaf<V>[]), mergeLeaves(theirs as BTreeLeaf<V>[]), visit)
  const expand = (nodes: readonly BTreeNode<V>[]) =>
    getHeight(nodes[0]) < highest ? nodes : concatenate(nodes.map((node) => (node.leaf ? [] : node.nodes)))
  diffLevels(expand(ours), expand(theirs), visit)
}

function notIn<T>(others: readonly T[], items: readonly T[]): readonly T[] {
  const excluded = new Set(others)
  return items.filter((item) => !excluded.has(item))
}
const getHeight = <V>(node: BTreeNode<V> | undefined): number =>
  node === undefined || node.leaf ? 0 : 1 + getHeight(node.nodes[0])

type Entries<V> = Pick<BTreeLeaf<V>, 'keys' | 'values'>
const mergeLeaves = <V>(leaves: readonly BTreeLeaf<V>[]): Entries<V> => ({
  keys: concatenate(leaves.map(({ keys }) => keys)),
  values: concatenate(leaves.map(({ values }) => values)),
})
function concatenate<T>(lists: readonly (readonly T[])[]): readonly T[] {
  const items: T[] = []
  for (const list of lists) for (const item of list) items.push(item)
  return items
}

/** Merges two sorted entry lists. `Object.is` detects identical values without dereferencing them. */
function diffLeaves<V>(current: Entries<V>, previous: Entries<V>, visit: MapDifferenceVisitor<V>): void {
  let i = 0
  let j = 0
  while (i < current.keys.length && j < previous.keys.length) {
    const key = current.keys[i] as string
    const previousKey = previous.keys[j] as string
    if (current.keys === previous.keys || key === previousKey) {
      if (!Object.is(current.values[i], previous.values[j])) visit(key, current.values[i], previous.values[j])
      i++
      j++
    } else if (key < previousKey) visit(key, current.values[i++], undefined)
    else visit(previousKey, undefined, previous.values[j++])
  }
  for (; i < current.keys.length; i++) visit(current.keys[i] as string, current.values[i], undefined)
  for (; j < previous.keys.length; j++) visit(previous.keys[j] as string, undefined, previous.values[j])
}
