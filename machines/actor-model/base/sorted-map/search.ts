/** Binary search in the sorted keys of a tree node. */

/** The index of the first key that is not less than `key`. */
export function lowerBound(keys: readonly string[], key: string): number {
  let low = 0
  let high = keys.length
  while (low < high) {
    const middle = (low + high) >> 1
    if ((keys[middle] as string) < key) low = middle + 1
    else high = middle
  }
  return low
}

/** The index of the last child whose least key is not greater than `key`, or 0. */
export function findBTreeChildIndex(keys: readonly string[], key: string): number {
  const index = lowerBound(keys, key)
  return index < keys.length && keys[index] === key ? index : Math.max(0, index - 1)
}
