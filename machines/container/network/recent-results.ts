/** The requests that have finished lately, for `Traffic.last`. */
import type { SortedMap } from '#actor-model/base/sorted-map'

/** How long a result is kept, so that the memory of long traffic stays level. */
export const RECENT_PERIOD_MS = 600_000

/**
 * A request's duration, the traffic's counts just before it finished, and what it waited for or failed with. A period's
 * counts are thus a difference.
 */
type RecentResult = readonly [durationMs: number, succeeded: number, failed: number, reason?: string | undefined]

/** The keys sort by the time of finishing. */
export type RecentResults = SortedMap<RecentResult>

const toSortable = (integer: number): string => integer.toString(36).padStart(9, '0')

const toTimeKey = (atMs: number): string => toSortable(Math.max(0, Math.round(atMs * 1_000)))

/** Adds a request that has finished at the simulated time `atMs`, and drops the results that have expired. */
export function addRecentResult(results: RecentResults, atMs: number, result: RecentResult): RecentResults {
  const [, succeeded, failed] = result
  let kept = results
  results.range('', toTimeKey(atMs - RECENT_PERIOD_MS), (_, key) => {
    kept = kept.delete(key)
    return true
  })
  // Several requests can finish at the same time.
  return kept.set(toTimeKey(atMs) + toSortable(succeeded + failed), result)
}

/** Lists the first `limit` requests that have finished since the simulated time `sinceMs`. */
export function listResultsSince(results: RecentResults, sinceMs: number, limit = Infinity): RecentResult[] {
  const found: RecentResult[] = []
  results.range(toTimeKey(sinceMs), undefined, (result) => found.push(result) < limit)
  return found
}
