/**
 * Approximates client-go's 4096-entry LRU cache without bookkeeping on reads. It keeps two generations and drops the
 * old one when the young one is full.
 */
import { SortedMap } from '#actor-model/base/sorted-map'

export interface ApproximateLruCache<T> {
  readonly young: SortedMap<T>
  readonly old: SortedMap<T>
}
export const LRU_CACHE_CAPACITY = 4_096

export const createLruCache = <T>(): ApproximateLruCache<T> => ({ young: SortedMap.of<T>(), old: SortedMap.of<T>() })

export const getLruEntry = <T>({ young, old }: ApproximateLruCache<T>, key: string): T | undefined =>
  young.get(key) ?? old.get(key)

export function setLruEntry<T>({ young, old }: ApproximateLruCache<T>, key: string, value: T): ApproximateLruCache<T> {
  const next = young.set(key, value)
  return next.size > LRU_CACHE_CAPACITY / 2 ? { young: SortedMap.of<T>(), old: next } : { young: next, old }
}
