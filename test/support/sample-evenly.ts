/** Picks `count` evenly spaced items, including the first and, for two or more, the last. */
export function sampleEvenly<T>(items: readonly T[], count = items.length): readonly T[] {
  if (items.length <= count) return items
  const stride = (items.length - 1) / Math.max(1, count - 1)
  return Array.from({ length: count }, (_, i) => items[Math.floor(i * stride)] as T)
}
