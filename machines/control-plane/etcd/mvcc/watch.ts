/**
 * Indexes watchers so that a change visits only the matching ones (mvcc's `watcherGroup`): by key, by prefix ending in
 * `/` (the common case), and in a list for other ranges.
 */

import { SortedMap, toSortableKey } from '#actor-model/base/sorted-map'
import type { CallId } from '#actor-model/contract'
import { type EtcdWatchEvent, type EtcdWatchRequest, type EtcdWatchResponse, getPrefixRangeEnd } from '#protocol/etcd'
import { type EtcdKeyBounds, type MvccKeyChange, toEtcdKeyBounds } from './store.ts'
import { isLiveKeyVersion } from './versions.ts'

export interface EtcdWatcher {
  /** The ID of the watcher's stream. */
  readonly stream: CallId<EtcdWatchResponse>
  readonly owner: string
  readonly key: string
  readonly bounds: EtcdKeyBounds
  /** The lowest revision still to deliver. A synced watcher skips events before it. */
  readonly from: number
  readonly prevKv: boolean
  readonly noPut: boolean
  readonly noDelete: boolean
  readonly progressNotify: boolean
  readonly fragment: boolean
}
/** All watchers of a member. Each is either in `unsynced` or in exactly one of the three indexes of synced watchers. */
export interface WatcherGroup {
  readonly all: SortedMap<EtcdWatcher>
  readonly unsynced: SortedMap<EtcdWatcher>
  readonly byKey: SortedMap<readonly EtcdWatcher[]>
  readonly byPrefix: SortedMap<readonly EtcdWatcher[]>
  readonly others: readonly EtcdWatcher[]
}
export const EMPTY_WATCHER_GROUP: WatcherGroup = {
  all: SortedMap.of<EtcdWatcher>(),
  unsynced: SortedMap.of<EtcdWatcher>(),
  byKey: SortedMap.of<readonly EtcdWatcher[]>(),
  byPrefix: SortedMap.of<readonly EtcdWatcher[]>(),
  others: [],
}

/** Creates a watcher. An empty key stands for the smallest possible key. */
export function createWatcher(request: EtcdWatchRequest, stream: number, owner: string, from: number): EtcdWatcher {
  const key = request.key === '' ? '\0' : request.key
  const { filters = [] } = request
  return {
    stream,
    owner,
    key,
    bounds: toEtcdKeyBounds({ ...request, key }),
    from,
    prevKv: request.prevKv === true,
    noPut: filters.includes('noput'),
    noDelete: filters.includes('nodelete'),
    progressNotify: request.progressNotify === true,
    fragment: request.fragment === true,
  }
}
/** Whether no key can match the watcher's range. */
export const hasEmptyKeyRange = ({ bounds: { from, to } }: EtcdWatcher): boolean => to !== undefined && to <= from

const streamKey = toSortableKey

/** Adds a watcher that is up to date with the store. */
export function addSyncedWatcher(watchers: WatcherGroup, watcher: EtcdWatcher): WatcherGroup {
  return updateIndex({ ...watchers, all: watchers.all.set(streamKey(watcher.stream), watcher) }, watcher, (list) => [
    ...list,
    watcher,
  ])
}
/** Adds a watcher that must first catch up on earlier events. */
export function addUnsyncedWatcher(watchers: WatcherGroup, watcher: EtcdWatcher): WatcherGroup {
  const key = streamKey(watcher.stream)
  return { ...watchers, all: watchers.all.set(key, watcher), unsynced: watchers.unsynced.set(key, watcher) }
}
export function removeWatcher(watchers: WatcherGroup, stream: number): WatcherGroup {
  const key = streamKey(stream)
  const watcher = watchers.all.get(key)
  if (watcher === undefined) return watchers
  const rest = { ...watchers, all: watchers.all.delete(key) }
  if (watchers.unsynced.has(key)) return { ...rest, unsynced: watchers.unsynced.delete(key) }
  return updateIndex(rest, watcher, (list) => list.filter((other) => other.stream !== stream))
}

type ListUpdater = (list: readonly EtcdWatcher[]) => readonly EtcdWatcher[]

function updateIndex(watchers: WatcherGroup, { key, bounds }: EtcdWatcher, updateList: ListUpdater): WatcherGroup {
  const updateEntry = (list: readonly EtcdWatcher[] = []) => {
    const updated = updateList(list)
    return updated.length === 0 ? undefined : updated
  }
  if (bounds.to === `${key}\0`) return { ...watchers, byKey: watchers.byKey.update(key, updateEntry) }
  if (key.endsWith('/') && bounds.to === getPrefixRangeEnd(key))
    return { ...watchers, byPrefix: watchers.byPrefix.update(key, updateEntry) }
  return { ...watchers, others: updateList(watchers.others) }
}

/** Returns the synced watchers whose range contains the key. */
export function findWatchersForKey(watchers: WatcherGroup, key: string): readonly EtcdWatcher[] {
  const matches = watchers.byKey.get(key)?.slice() ?? []
  if (watchers.byPrefix.size > 0) {
    for (let slash = key.indexOf('/'); slash >= 0; slash = key.indexOf('/', slash + 1))
      matches.push(...(watchers.byPrefix.get(key.slice(0, slash + 1)) ?? []))
  }
  for (const watcher of watchers.others) if (isKeyInBounds(watcher.bounds, key)) matches.push(watcher)
  return matches
}
/** Returns a client's synced watchers whose range starts at exactly this key. */
export function findClientWatchers(watchers: WatcherGroup, owner: string, key: string): readonly EtcdWatcher[] {
  const candidates = [...(watchers.byKey.get(key) ?? []), ...(watchers.byPrefix.get(key) ?? []), ...watchers.others]
  return candidates.filter((watcher) => watcher.owner === owner && watcher.key === key)
}

export const isKeyInBounds = ({ from, to }: EtcdKeyBounds, key: string): boolean =>
  key >= from && (to === undefined || key < to)

/**
 * Converts a change to an event, or returns undefined if the watcher filters it out. The previous value is omitted if
 * it has been compacted.
 */
export function toWatchEvent(
  watcher: EtcdWatcher,
  { kv, prev }: MvccKeyChange,
  compactRevision: number,
): EtcdWatchEvent | undefined {
  const isPut = isLiveKeyVersion(kv)
  if (kv.modRevision < watcher.from || (isPut ? watcher.noPut : watcher.noDelete)) return undefined
  const type = isPut ? 'PUT' : 'DELETE'
  const includePrevKv = watcher.prevKv && prev !== undefined && kv.modRevision - 1 >= compactRevision
  return includePrevKv ? { type, kv, prevKv: prev } : { type, kv }
}
