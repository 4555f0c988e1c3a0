/**
 * Tracks open watches. Watchers are indexed by node, object name or namespace, so a write visits only those it can
 * affect (`indexedWatchers` in apiserver/pkg/storage/cacher).
 */

import { SortedMap, toSortableKey } from '#actor-model/base/sorted-map'
import { type CallId, type Effect, pushToStream } from '#actor-model/contract'
import type { WatchChange, WatchEvents } from '#protocol/api'
import { type ApiObject, type ResourceName, toNamespacedKey } from '#protocol/objects'
import { withoutResourceVersion, withResourceVersion } from '../storage/versioner.ts'
import { matchesAllObjects, matchesSelectionPredicate, type SelectionPredicate } from './selection-predicate.ts'
import { getBoundNodeName, type WatchCacheEvent } from './watch-cache.ts'

export interface CacheWatcher {
  readonly stream: CallId<WatchEvents>
  readonly selection: SelectionPredicate
  readonly bookmarks: boolean
  /** Only events after this revision are sent. It can be ahead of this server's cache. */
  readonly after: number
}
export interface IndexedWatchers {
  /** Keyed by resource, then by `<scope> <stream>`. */
  readonly byResource: SortedMap<SortedMap<CacheWatcher>>
  /** The position of each stream's watcher in `byResource`. */
  readonly byStream: SortedMap<{ readonly resource: ResourceName; readonly indexKey: string }>
}
export const NO_WATCHERS: IndexedWatchers = { byResource: SortedMap.of(), byStream: SortedMap.of() }

const GLOBAL_SCOPE = '*'

/** Returns the narrowest index scope that covers a predicate. */
function getWatcherScope({ namespace, name, node }: SelectionPredicate): string {
  if (node !== undefined) return `node/${node}`
  if (name !== undefined) return `name/${toNamespacedKey(namespace, name)}`
  return namespace === undefined ? GLOBAL_SCOPE : `namespace/${namespace}`
}

export function addWatcher(watchers: IndexedWatchers, resource: ResourceName, watcher: CacheWatcher): IndexedWatchers {
  const indexKey = [getWatcherScope(watcher.selection), toSortableKey(watcher.stream)].join(' ')
  const index = (watchers.byResource.get(resource) ?? SortedMap.of()).set(indexKey, watcher)
  return {
    byResource: watchers.byResource.set(resource, index),
    byStream: watchers.byStream.set(String(watcher.stream), { resource, indexKey }),
  }
}

export function removeWatcher(watchers: IndexedWatchers, stream: number): IndexedWatchers {
  const entry = watchers.byStream.get(String(stream))
  if (entry === undefined) return watchers
  const { resource, indexKey } = entry
  const index = watchers.byResource.get(resource)?.delete(indexKey) ?? SortedMap.of<CacheWatcher>()
  return { byResource: watchers.byResource.set(resource, index), byStream: watchers.byStream.delete(String(stream)) }
}

/** Sends each affected watcher one `watch.events` message with all of its changes. */
export function dispatchWatchEvents(
  watchers: IndexedWatchers,
  eventsByResource: Readonly<Record<ResourceName, readonly WatchCacheEvent[]>>,
  revision: number,
): readonly Effect[] {
  const effects: Effect[] = []
  const resourceVersion = String(revision)
  for (const resource in eventsByResource) {
    const index = watchers.byResource.get(resource)
    if (index === undefined || index.size === 0) continue
    const events = eventsByResource[resource] as readonly WatchCacheEvent[]
    let unfilteredEvents: WatchEvents | undefined
    let scopedCount = index.size
    forEachInScope(index, GLOBAL_SCOPE, (watcher) => {
      scopedCount--
      if (matchesAllObjects(watcher.selection) && watcher.after < (events[0] as WatchCacheEvent).revision) {
        unfilteredEvents ??= { type: 'watch.events', changes: events.map(({ change }) => change), resourceVersion }
        effects.push(pushToStream(watcher.stream, unfilteredEvents))
        return
      }
      const changes = filterEventsForWatcher(watcher, events)
      if (changes.length > 0) effects.push(pushToStream(watcher.stream, toWatchEvents(changes, resourceVersion)))
    })
    if (scopedCount === 0) continue
    for (const [stream, changes] of collectScopedChanges(index, events))
      effects.push(pushToStream(stream, toWatchEvents(changes, resourceVersion)))
  }
  return effects
}
export const toWatchEvents = (changes: readonly WatchChange[], resourceVersion: string): WatchEvents => ({
  type: 'watch.events',
  changes,
  resourceVersion,
})

function forEachInScope(index: SortedMap<CacheWatcher>, scope: string, visit: (watcher: CacheWatcher) => void): void {
  index.range(`${scope} `, `${scope}!`, (watcher) => {
    visit(watcher)
    return true
  })
}

/** Collects the changes for watchers indexed by node, name or namespace, keyed by stream. */
function collectScopedChanges(
  index: SortedMap<CacheWatcher>,
  events: readonly WatchCacheEvent[],
): ReadonlyMap<number, WatchChange[]> {
  const changes = new Map<number, WatchChange[]>()
  for (const event of events) {
    for (const scope of getEventScopes(event)) {
      forEachInScope(index, scope, (watcher) => {
        const change = watcher.after < event.revision ? convertToWatchEvent(watcher.selection, event) : undefined
        if (change === undefined) return
        changes.getOrInsert(watcher.stream, []).push(change)
      })
    }
  }
  return changes
}

/** Returns the scopes that an event can affect. Each watcher has one scope, so it receives an event at most once. */
function getEventScopes({ change, previous }: WatchCacheEvent): readonly string[] {
  const { namespace } = change.object.metadata
  const scopes = [`name/${change.key}`]
  if (namespace !== undefined) scopes.push(`namespace/${namespace}`, `name/${change.object.metadata.name}`)
  const [oldNode, newNode] = [getBoundNodeName(previous), getBoundNodeName(change.object)]
  if (newNode !== undefined) scopes.push(`node/${newNode}`)
  if (oldNode !== undefined && oldNode !== newNode) scopes.push(`node/${oldNode}`)
  return scopes
}

export function filterEventsForWatcher(
  { selection, after }: CacheWatcher,
  events: readonly WatchCacheEvent[],
): readonly WatchChange[] {
  const changes: WatchChange[] = []
  for (const event of events) {
    const change = event.revision > after ? convertToWatchEvent(selection, event) : undefined
    if (change !== undefined) changes.push(change)
  }
  return changes
}

/**
 * An object that starts matching is reported as ADDED. One that stops matching is reported as DELETED, in its last
 * matching state.
 */
export function convertToWatchEvent(
  selection: SelectionPredicate,
  { change, previous, revision }: WatchCacheEvent,
): WatchChange | undefined {
  const matchedBefore = previous !== undefined && matchesSelectionPredicate(selection, previous)
  const matchesNow = change.type !== 'DELETED' && matchesSelectionPredicate(selection, change.object)
  if (matchesNow) return withChangeType(change, matchedBefore ? 'MODIFIED' : 'ADDED')
  if (!matchedBefore) return undefined
  return change.type === 'DELETED'
    ? change
    : { type: 'DELETED', key: change.key, object: withRevision(previous, revision) }
}
const withChangeType = (change: WatchChange, type: WatchChange['type']): WatchChange =>
  change.type === type ? change : { ...change, type }
const withRevision = (previous: ApiObject, revision: number): ApiObject =>
  withResourceVersion(withoutResourceVersion(previous), revision)

/**
 * Sends a bookmark to watchers that allow bookmarks and have a filter. Unfiltered watchers already see every revision.
 */
export function sendWatchBookmarks(
  watchers: IndexedWatchers,
  resource: ResourceName,
  revision: number,
): readonly Effect[] {
  const bookmark = toWatchEvents([], String(revision))
  const effects: Effect[] = []
  watchers.byResource.get(resource)?.forEach(({ stream, selection, bookmarks, after }) => {
    if (bookmarks && !matchesAllObjects(selection) && after < revision) effects.push(pushToStream(stream, bookmark))
  })
  return effects
}

/** Whether any watcher of the resource would receive a bookmark. */
export function hasBookmarkWatchers(watchers: IndexedWatchers, resource: ResourceName): boolean {
  let isWanted = false
  watchers.byResource.get(resource)?.range('', undefined, ({ bookmarks, selection }) => {
    isWanted = bookmarks && !matchesAllObjects(selection)
    return !isWanted
  })
  return isWanted
}
