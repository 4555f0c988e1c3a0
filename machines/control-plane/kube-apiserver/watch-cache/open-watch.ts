/** Starts a watch from a revision in the cache's history or from the current state (`Watch` in storage/cacher). */

import {
  type CallId,
  deriveRandom,
  type Effect,
  endStream,
  housekeeping,
  periodic,
  pushToStream,
  setTimer,
} from '#actor-model/contract'
import { CRD_RESOURCE } from '#api/crd/crd'
import type { ApiRequest, WatchChange, WatchEvents, WatchFailed } from '#protocol/api'
import type { ApiObject } from '#protocol/objects'
import { findRequestedResource, type ServedApi } from '../served-resources.ts'
import { newResourceExpired } from '../statuses.ts'
import { parseRequestedRevision, selectCachedObjects } from './reads.ts'
import {
  isSelectionPredicate,
  MATCH_ALL_PREDICATE,
  parseSelectionPredicate,
  type SelectionPredicate,
} from './selection-predicate.ts'
import {
  getCacheEventsSince,
  getResourceCache,
  type ResourceCache,
  rewindResourceCache,
  type WatchCache,
} from './watch-cache.ts'
import { addWatcher, filterEventsForWatcher, type IndexedWatchers, toWatchEvents } from './watchers.ts'

/** A watch without `timeoutSeconds` lasts between 30 and 60 minutes (`--min-request-timeout`). */
const [MIN_WATCH_TIMEOUT_S, MAX_WATCH_TIMEOUT_S] = [1_800, 3_600]

export function openWatch(
  cache: WatchCache,
  watchers: IndexedWatchers,
  servedApi: ServedApi,
  request: ApiRequest,
  stream: CallId<WatchEvents | WatchFailed>,
  seed: number,
): readonly [IndexedWatchers, readonly Effect[]] {
  const { resource, options } = request
  const resourceCache = getResourceCache(cache, resource)
  const requestedRevision = parseRequestedRevision(request) as number | undefined
  const startsWithState = options?.sendInitialEvents ?? (requestedRevision === undefined || requestedRevision === 0)
  const startRevision = requestedRevision === undefined || requestedRevision === 0 ? cache.revision : requestedRevision
  const oldestRevision = Math.max(resourceCache.completeFrom, findCrdChangeRevision(cache, resource, startRevision))
  if (!startsWithState && startRevision < oldestRevision) {
    const status = newResourceExpired(startRevision, oldestRevision)
    return [watchers, [pushToStream(stream, { type: 'watch.failed', status }), endStream(stream)]]
  }
  const selection = getPredicate(servedApi, request)
  const bookmarks = options?.allowWatchBookmarks ?? false
  const watcher = { stream, selection, bookmarks, after: startsWithState ? cache.revision : startRevision }
  const { staleRevision = cache.revision } = request
  const firstRevision = startsWithState
    ? Math.min(Math.max(staleRevision, resourceCache.completeFrom), cache.revision)
    : startRevision
  const batches: WatchEvents[] = []
  if (startsWithState) {
    const state = buildInitialEvents(rewindResourceCache(resourceCache, firstRevision), selection, firstRevision)
    if (state.changes.length > 0) batches.push(options?.sendInitialEvents ? { ...state, isInitial: true } : state)
    if (bookmarks && (options?.sendInitialEvents || requestedRevision === undefined))
      batches.push({ ...toWatchEvents([], String(firstRevision)), initialEventsEnd: true })
  }
  const history = getCacheEventsSince(resourceCache, firstRevision)
  const changes = filterEventsForWatcher({ ...watcher, after: firstRevision }, history)
  if (changes.length > 0) batches.push(toWatchEvents(changes, String(cache.revision)))
  const effects: Effect[] = batches.map((batch) => pushToStream(stream, batch))
  const timeoutMs = computeWatchTimeoutMs(options?.timeoutSeconds, seed, stream)
  const timer = setTimer(`watch ${stream}`, timeoutMs, { type: 'watch.expired', stream })
  // A program or an external client sees its watch end. The components' informers open the next one unnoticed.
  const isFromComponent = request.userAgent === undefined && !request.isFromProgram
  effects.push(isFromComponent ? periodic(timer, { round: 0 }) : housekeeping(timer))
  return [addWatcher(watchers, resource, watcher), effects]
}

/** Upstream starts a new cache, without history, when a CRD's spec changes. Returns 0 if it has not changed. */
const findCrdChangeRevision = (cache: WatchCache, resource: string, since: number): number =>
  getCacheEventsSince(getResourceCache(cache, CRD_RESOURCE), since).findLast(
    ({ change: { key, object }, previous }) =>
      key === resource && object.metadata.generation !== previous?.metadata.generation,
  )?.revision ?? 0

const computeWatchTimeoutMs = (seconds: number | undefined, seed: number, stream: number): number =>
  (seconds ||
    MIN_WATCH_TIMEOUT_S + (deriveRandom(seed, 'watch', stream) % (MAX_WATCH_TIMEOUT_S - MIN_WATCH_TIMEOUT_S))) * 1_000

function getPredicate(servedApi: ServedApi, request: ApiRequest): SelectionPredicate {
  const resourceInfo = findRequestedResource(servedApi, request)
  const selection = resourceInfo === undefined ? MATCH_ALL_PREDICATE : parseSelectionPredicate(request, resourceInfo)
  return isSelectionPredicate(selection) ? selection : MATCH_ALL_PREDICATE
}

/** Returns a synthetic ADDED event for every matching object. */
function buildInitialEvents(cache: ResourceCache, selection: SelectionPredicate, revision: number): WatchEvents {
  const changes: WatchChange[] = []
  selectCachedObjects(cache, selection).forEach((object: ApiObject, key) =>
    changes.push({ type: 'ADDED', key, object }),
  )
  return toWatchEvents(changes, String(revision))
}
