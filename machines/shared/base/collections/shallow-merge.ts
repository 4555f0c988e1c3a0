/**
 * Equivalent to `{ ...object, ...fields }`, for objects that are retained and read often.
 *
 * In Node 20's V8, a literal that starts with a spread and then gains a field or is frozen gets a unique hidden class,
 * which defeats inline caches. Spreading an empty object first, or putting the new fields before the spread, lets
 * objects with the same fields share a hidden class.
 */
export const shallowMerge = <A extends object, B extends object>(
  object: A,
  fields: B = {} as B,
): Omit<A, keyof B> & B => ({
  ...EMPTY_OBJECT,
  ...object,
  ...fields,
})
const EMPTY_OBJECT = Object.freeze({})

/** Removes `readonly` from a type. Use it only for a fresh copy that has not been shared yet. */
export type Mutable<T> = { -readonly [K in keyof T]: T[K] }
