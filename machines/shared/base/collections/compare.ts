/** Comparators for `sort` that, unlike `localeCompare`, do not depend on the locale. */

/** Orders strings by their UTF-16 code units. For ASCII, this is the order of Go's `strings.Compare`. */
export const compareStrings = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)

/** Orders the entries of an object or a map by their keys. */
export const compareKeys = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number =>
  compareStrings(a, b)
