/** Operations on lists and records that Node.js 20 lacks. */

/** Groups items by key, in the order of their first appearance, like `Map.groupBy`. */
export function groupToMap<T, Key>(items: readonly T[], getKey: (item: T) => Key): Map<Key, [T, ...T[]]> {
  const groups = new Map<Key, [T, ...T[]]>()
  for (const item of items) {
    const key = getKey(item)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return groups
}

/** Groups items with the same key, in the order of their first appearance. */
export function groupBy<T>(items: readonly T[], getKey: (item: T) => unknown): [T, ...T[]][] {
  return [...groupToMap(items, getKey).values()]
}

/** Keeps the first item with each key. */
export function uniqueBy<T>(items: readonly T[], getKey: (item: T) => unknown): T[] {
  return groupBy(items, getKey).map(([first]) => first)
}

export function sumBy<T>(items: readonly T[], getAmount: (item: T) => number): number {
  return items.reduce((sum, item) => sum + getAmount(item), 0)
}

export function mapValues<T, Result>(
  record: Readonly<Record<string, T>>,
  transform: (value: T, key: string) => Result,
): Record<string, Result> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, transform(value, key)]))
}
