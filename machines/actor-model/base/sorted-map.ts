/**
 * A persistent sorted map with string keys, implemented as a B+tree. An update copies one path and shares the rest, so
 * old versions stay valid and forks are free.
 *
 * Iteration callbacks must be pure. Use a `MemoizedFold` for aggregates that are computed repeatedly.
 */
import { diffTreeNodes, type MapDifferenceVisitor } from './sorted-map/differences.ts'
import { foldTreeNode, foldTreeRange, MemoizedTreeFold } from './sorted-map/fold.ts'
import {
  type BTreeNode,
  collapseBTreeRoot,
  EMPTY_BTREE_LEAF,
  forEachBTreeEntry,
  insertBTreeKey,
  lookUpBTreeKey,
  removeBTreeKey,
  sliceBTreeKeyRange,
  visitKeyRange,
} from './sorted-map/nodes.ts'

export { MemoizedTreeFold } from './sorted-map/fold.ts'
export { toSortableKey } from './sorted-map/number-key.ts'

const COUNT_FOLD = new MemoizedTreeFold<unknown, number>(
  0,
  () => 1,
  (a, b) => a + b,
)

/**
 * An immutable map whose string keys are ordered as `<` compares them. `get`, `set` and `delete` take O(log n).
 *
 * @example
 * SortedMap.of([['b', 2]]).set('a', 1).keys() // ['a', 'b']
 */
export class SortedMap<V> {
  private readonly root: BTreeNode<V>
  readonly size: number

  private constructor(root: BTreeNode<V>, size: number) {
    this.root = root
    this.size = size
  }

  private static readonly empty: SortedMap<never> = new SortedMap<never>(EMPTY_BTREE_LEAF, 0)

  /** Creates a map from key-value pairs, or an empty map. */
  static of<V>(entries?: Iterable<readonly [string, V]>): SortedMap<V> {
    let map: SortedMap<V> = SortedMap.empty
    if (entries !== undefined) for (const [key, value] of entries) map = map.set(key, value)
    return map
  }

  get(key: string): V | undefined {
    return lookUpBTreeKey(this.root, key)
  }

  has(key: string): boolean {
    return this.get(key) !== undefined
  }

  set(key: string, value: V): SortedMap<V> {
    const { root, isNewKey } = insertBTreeKey(this.root, key, value)
    return new SortedMap(root, isNewKey ? this.size + 1 : this.size)
  }

  delete(key: string): SortedMap<V> {
    const root = removeBTreeKey(this.root, key)
    if (root === this.root) return this
    return root === undefined ? SortedMap.empty : new SortedMap(collapseBTreeRoot(root), this.size - 1)
  }

  /** Returns a map in which the key's value is the result of `change`. A result of `undefined` deletes the key. */
  update(key: string, change: (value: V | undefined) => V | undefined): SortedMap<V> {
    const value = change(this.get(key))
    return value === undefined ? this.delete(key) : this.set(key, value)
  }

  /** Visits every entry in key order. */
  forEach(visit: (value: V, key: string) => void): void {
    forEachBTreeEntry(this.root, visit)
  }

  /** Visits the keys in `[from, to)` in order until `visit` returns false. An undefined `to` means no upper bound. */
  range(from: string, to: string | undefined, visit: (value: V, key: string) => boolean | undefined): void {
    visitKeyRange(this.root, from, to, visit)
  }

  /** Returns the submap of the keys in `[from, to)`, or this same map if the range covers all its keys. */
  between(from: string, to: string): SortedMap<V> {
    const root = sliceBTreeKeyRange(this.root, from, to)
    if (root === this.root) return this
    return root === undefined ? SortedMap.empty : new SortedMap(collapseBTreeRoot(root), foldTreeNode(root, COUNT_FOLD))
  }

  /**
   * Aggregates all entries. Results are cached per tree node, so only the copied path is recomputed after an update.
   */
  fold<S>(aggregate: MemoizedTreeFold<V, S>): S {
    return foldTreeNode(this.root, aggregate)
  }

  /**
   * Aggregates the keys in `[from, to)`, recomputing only the two boundary paths. An undefined `to` means no upper
   * bound.
   */
  foldBetween<S>(from: string, to: string | undefined, aggregate: MemoizedTreeFold<V, S>): S {
    return foldTreeRange(this.root, from, to, aggregate)
  }

  /**
   * Visits each entry that differs from `previous`, in no particular order. Shared subtrees are skipped, so consecutive
   * versions cost one path, while unrelated maps are compared in full.
   */
  differences(previous: SortedMap<V>, visit: MapDifferenceVisitor<V>): void {
    diffTreeNodes(this.root, previous.root, visit)
  }

  keys(): string[] {
    const keys: string[] = []
    this.forEach((_, key) => keys.push(key))
    return keys
  }

  values(): V[] {
    const values: V[] = []
    this.forEach((value) => values.push(value))
    return values
  }

  entries(): (readonly [string, V])[] {
    const entries: (readonly [string, V])[] = []
    this.forEach((value, key) => entries.push([key, value]))
    return entries
  }

  toJSON(): Record<string, V> {
    return Object.fromEntries(this.entries())
  }
}
