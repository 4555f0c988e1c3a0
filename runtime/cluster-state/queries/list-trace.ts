/** Finds the items that a failed condition picks from a list. The item that it reads last may merely be the last one. */

type Predicate<T> = (item: T, index: number, list: T[]) => unknown

/**
 * Makes the searches of `list` report their outcome: the item at which `every`, `some` or `find` has stopped, or the
 * items that `filter` has kept. A search that singles out nothing reports an empty list.
 */
export function traceList<T>(list: T[], onPick: (items: readonly T[], isFiltered: boolean) => void): T[] {
  const find = (matches: Predicate<T>): T | undefined => {
    const item = list[list.findIndex(matches)]
    onPick(item === undefined ? [] : [item], false)
    return item
  }
  const filter = (matches: Predicate<T>): T[] => {
    const kept = [...list].filter(matches)
    onPick(kept, true)
    return traceList(kept, onPick)
  }
  const some = (matches: Predicate<T>): boolean => find(matches) !== undefined
  const every = (matches: Predicate<T>): boolean => !some((...args) => !matches(...args))
  for (const [name, search] of Object.entries({ find, filter, some, every })) {
    const value = (matches: Predicate<T>, self?: unknown): unknown => search(matches.bind(self))
    Object.defineProperty(list, name, { value })
  }
  return list
}
