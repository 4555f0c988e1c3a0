/**
 * A list with one more. Most are short, and many empty: behind a spread the engine leaves room for sixteen, and a list of
 * one is made as such for a third of the time.
 */
export const appended = <T>(list: readonly T[], item: T): T[] =>
  list.length === 0 ? [item] : list.toSpliced(list.length, 0, item)
