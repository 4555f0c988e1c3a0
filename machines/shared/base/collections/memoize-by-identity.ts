/**
 * Caches a function's result for the lifetime of its argument, which must be immutable. Consecutive calls with the same
 * object, the common case, skip the WeakMap lookup.
 */
export function memoizeByIdentity<K extends object, V>(compute: (object: K) => V): (object: K) => V {
  const cache = new WeakMap<K, V>()
  let lastObject: K | undefined
  let lastResult: V | undefined
  return (object) => {
    if (object === lastObject) return lastResult as V
    const cached = cache.get(object)
    lastResult = cached === undefined ? compute(object) : cached
    if (cached === undefined) cache.set(object, lastResult)
    lastObject = object
    return lastResult
  }
}
