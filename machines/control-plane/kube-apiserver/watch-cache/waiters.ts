/** Deferred responses: readers waiting for a revision, and watchers that are due a bookmark. */

import { type SortedMap, toSortableKey } from '#actor-model/base/sorted-map'
import { type Address, type CallId, type Effect, periodic, respond, setTimer } from '#actor-model/contract'
import type { ResourceName } from '#protocol/objects'
import type { CacheRevisionReached } from '../messages.ts'
import type { WatchCache } from './watch-cache.ts'
import { hasBookmarkWatchers, type IndexedWatchers } from './watchers.ts'

export interface WatchCacheRevisionWaiter {
  readonly client: Address
  readonly call: CallId<CacheRevisionReached>
}
/** Returns a key that sorts waiters by the revision they wait for. */
export const toRevisionWaiterKey = (revision: number, reader: Address): string => `${toSortableKey(revision)} ${reader}`

/** Responds to the waiters whose revision the cache has reached, and returns the remaining waiters. */
export function releaseRevisionWaiters(
  waiters: SortedMap<WatchCacheRevisionWaiter>,
  cache: WatchCache,
): readonly [SortedMap<WatchCacheRevisionWaiter>, readonly Effect[]] {
  if (waiters.size === 0) return [waiters, []]
  let remaining = waiters
  const effects: Effect[] = []
  waiters.range('', toSortableKey(cache.revision + 1), ({ client, call }, key) => {
    remaining = remaining.delete(key)
    effects.push(respond(client, call, { type: 'cache.revisionReached', cache }))
    return true
  })
  return [remaining, effects]
}

export interface WatchBookmarksDueEvent {
  readonly type: 'bookmarks.due'
  readonly resource: ResourceName
}
const BOOKMARK_INTERVAL_MS = 60_000

/**
 * Starts a one-minute bookmark timer for each changed resource whose watchers want bookmarks, unless one is pending.
 */
export function scheduleBookmarks(
  pending: SortedMap<true>,
  watchers: IndexedWatchers,
  resources: readonly ResourceName[],
): readonly [SortedMap<true>, readonly Effect[]] {
  let due = pending
  const effects: Effect[] = []
  for (const resource of resources) {
    if (due.has(resource) || !hasBookmarkWatchers(watchers, resource)) continue
    due = due.set(resource, true)
    const event: WatchBookmarksDueEvent = { type: 'bookmarks.due', resource }
    effects.push(periodic(setTimer(`bookmarks ${resource}`, BOOKMARK_INTERVAL_MS, event), { round: 0 }))
  }
  return [due, effects]
}
