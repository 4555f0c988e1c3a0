/**
 * Lists whose `x-kubernetes-list-type` is `set` or `map` (`unstructuredSetList` and `unstructuredMapList` in
 * k8s.io/apiserver/pkg/cel/common). Only the left operand decides how `==` and `+` treat two lists.
 */

type List = readonly unknown[]
type GetItemKey = (item: unknown) => string

/** cel-js accepts only plain arrays as lists, so their list type is kept beside them. */
const itemKeyGetters = new WeakMap<List, GetItemKey>()

export function markUnordered(list: List, getKey: GetItemKey): List {
  itemKeyGetters.set(list, getKey)
  return list
}

/** Puts the items of `right` in the order of `left`, if that is unordered. A missing item is undefined. */
export function alignItems(left: List, right: List): List {
  const getKey = itemKeyGetters.get(left)
  if (getKey === undefined) return right
  const byKey = indexItems(right, getKey)
  return left.map((item) => byKey.get(getKey(item)))
}

/** An item of `right` replaces the one with the same key. Returns undefined unless `left` is unordered. */
export function mergeUnordered(left: List, right: List): List | undefined {
  const getKey = itemKeyGetters.get(left)
  if (getKey === undefined) return undefined
  return markUnordered([...indexItems([...left, ...right], getKey).values()], getKey)
}

const indexItems = (list: List, getKey: GetItemKey) => new Map(list.map((item) => [getKey(item), item]))
