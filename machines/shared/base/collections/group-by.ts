/** Groups items with the same key, in the order of their first appearance. */
export function groupBy<T>(items: readonly T[], getKey: (item: T) => unknown): [T, ...T[]][] {
  const groups = new Map<unknown, [T, ...T[]]>()
  for (const item of items) if (!groups.get(getKey(item))?.push(item)) groups.set(getKey(item), [item])
  return [...groups.values()]
}
