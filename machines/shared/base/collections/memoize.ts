/**
 * The bounded cache for results of pure functions. To cache by the identity of an immutable object, use
 * `memoizeByIdentity`.
 */
import { LRUCache } from 'lru-cache'

/** A least-recently-used cache. Whether an entry is present must never affect behaviour, only speed. */
export class MemoCache<K extends NonNullable<unknown>, V> {
  /** Values are boxed because `LRUCache` cannot store `undefined`. */
  private readonly entries: LRUCache<K, { readonly value: V }>

  constructor(maxEntries: number) {
    this.entries = new LRUCache({ max: maxEntries })
  }

  /** @param key Must identify everything that the result of `compute` depends on. */
  getOrCompute(key: K, compute: (key: K) => V): V {
    const entry = this.entries.get(key)
    if (entry !== undefined) return entry.value
    const value = compute(key)
    this.entries.set(key, { value })
    return value
  }

  clear(): void {
    this.entries.clear()
  }
}

/** Caches the results of a pure function for its `maxEntries` most recently used arguments. Errors are not cached. */
export function memoize<K extends NonNullable<unknown>, V>(compute: (key: K) => V, maxEntries = 1_024): (key: K) => V {
  const cache = new MemoCache<K, V>(maxEntries)
  return (key) => cache.getOrCompute(key, compute)
}
