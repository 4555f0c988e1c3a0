/** Operations on lists and records that JavaScript lacks. */

/** Groups items with the same key, in the order of their first appearance. */
export function groupBy<T>(items: readonly T[], getKey: (item: T) => unknown): [T, ...T[]][] {
  return [...Map.groupBy(items, getKey).values()] as [T, ...T[]][]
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
