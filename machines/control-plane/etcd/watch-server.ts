/** Serves watch streams (mvcc's `watchableStore` and v3rpc/watch.go). */

import { toSortableKey } from '#actor-model/base/sorted-map'
import {
  type CallId,
  type Effect,
  type EventDeliveryMetadata,
  endStream,
  getMonotonicTime,
  periodic,
  pushToStream,
  type RequestDelivery,
  setTimer,
} from '#actor-model/contract'
import type { EtcdWatchEvent, EtcdWatchRequest, EtcdWatchResponse, WatchProgressRequest } from '#protocol/etcd'
import type { EtcdContextUpdate, EtcdMemberContext } from './context.ts'
import { fragmentWatchResponse } from './mvcc/fragments.ts'
import type { MvccStore } from './mvcc/store.ts'
import {
  addSyncedWatcher,
  addUnsyncedWatcher,
  createWatcher,
  type EtcdWatcher,
  findClientWatchers,
  hasEmptyKeyRange,
  isKeyInBounds,
  removeWatcher,
  toWatchEvent,
} from './mvcc/watch.ts'

/** Each sync pass is limited in the number of watchers and of revisions per watcher. */
const MAX_WATCHERS_PER_SYNC = 512
const WATCH_BATCH_MAX_REVISIONS = 1_000

const WATCH_LOOP_MS = 100
/** Returns the time until the next pass of the watch sync loop, which runs at fixed intervals from startup. */
export const computeWatchSyncDelayMs = (
  { startedAt }: EtcdMemberContext,
  _: unknown,
  clock: EventDeliveryMetadata,
): number => WATCH_LOOP_MS - ((getMonotonicTime(clock) - startedAt) % WATCH_LOOP_MS)

const buildWatcher = (
  { replica }: EtcdMemberContext,
  request: EtcdWatchRequest,
  { call, from }: EventDeliveryMetadata,
): EtcdWatcher => createWatcher(request, call, from, request.startRevision || replica.store.revision + 1)

export const isWatchRangeEmpty = (
  context: EtcdMemberContext,
  request: EtcdWatchRequest,
  delivery: EventDeliveryMetadata,
): boolean => hasEmptyKeyRange(buildWatcher(context, request, delivery))
export const isHistoricalWatch = ({ replica }: EtcdMemberContext, { startRevision = 0 }: EtcdWatchRequest): boolean =>
  startRevision > 0 && startRevision <= replica.store.revision

const buildWatchResponse = (
  { replica }: EtcdMemberContext,
  rest: Partial<EtcdWatchResponse> = {},
): EtcdWatchResponse => ({
  type: 'etcd.watchResponse',
  revision: replica.store.revision,
  events: [],
  ...rest,
})

export const cancelEmptyRangeWatch = (
  context: EtcdMemberContext,
  _: EtcdWatchRequest,
  { call }: RequestDelivery<EtcdWatchResponse>,
): readonly Effect[] => [
  pushToStream(call, buildWatchResponse(context, { created: true, canceled: 'mvcc: watcher range is empty' })),
  endStream(call),
]
/** Ends the stream immediately, because learners do not serve watches. */
export const rejectWatch = (_: EtcdMemberContext, __: unknown, { call }: EventDeliveryMetadata): Effect =>
  endStream(call)

const openWatch =
  (addWatcher: typeof addSyncedWatcher) =>
  (context: EtcdMemberContext, request: EtcdWatchRequest, delivery: RequestDelivery<EtcdWatchResponse>) => {
    const watcher = buildWatcher(context, request, delivery)
    const timer = watcher.progressNotify ? [progressTimer(context)] : []
    const change: EtcdContextUpdate = { watchers: addWatcher(context.watchers, watcher) }
    return [change, [pushToStream(delivery.call, buildWatchResponse(context, { created: true })), ...timer]] as const
  }
export const openSyncedWatch = openWatch(addSyncedWatcher)
export const openUnsyncedWatch = openWatch(addUnsyncedWatcher)
export const closeWatch = (
  { watchers }: EtcdMemberContext,
  { stream }: { readonly stream: CallId<EtcdWatchResponse> },
): EtcdContextUpdate => ({
  watchers: removeWatcher(watchers, stream),
})

export const hasUnsyncedWatchers = ({ watchers }: EtcdMemberContext): boolean => watchers.unsynced.size > 0

/** Sends a response, in fragments if the watcher requested them. */
export const pushWatchResponse = ({ stream, fragment }: EtcdWatcher, response: EtcdWatchResponse): readonly Effect[] =>
  (fragment ? fragmentWatchResponse(response) : [response]).map((part) => pushToStream(stream, part))

/** Sends unsynced watchers their missed events, or cancels them if those were compacted. */
export function syncWatchers(context: EtcdMemberContext): readonly [EtcdContextUpdate, readonly Effect[]] {
  const { store } = context.replica
  const effects: Effect[] = []
  let { watchers } = context
  for (const watcher of context.watchers.unsynced.values().slice(0, MAX_WATCHERS_PER_SYNC)) {
    watchers = removeWatcher(watchers, watcher.stream)
    if (watcher.from < store.compactRevision) {
      const compactRevision = store.compactRevision
      effects.push(
        pushToStream(watcher.stream, buildWatchResponse(context, { canceled: '', compactRevision })),
        endStream(watcher.stream),
      )
      continue
    }
    const { events, next } = readMissedEvents(store, watcher)
    if (events.length > 0)
      effects.push(...pushWatchResponse(watcher, buildWatchResponse(context, { events, revision: next - 1 })))
    const advanced = { ...watcher, from: next }
    watchers = next > store.revision ? addSyncedWatcher(watchers, advanced) : addUnsyncedWatcher(watchers, advanced)
  }
  return [{ watchers }, effects]
}

function readMissedEvents({ changes, compactRevision, revision }: MvccStore, watcher: EtcdWatcher) {
  const events: EtcdWatchEvent[] = []
  let next = Math.max(revision + 1, watcher.from)
  let remaining = WATCH_BATCH_MAX_REVISIONS
  changes.range(watcher.from, (entry) => {
    if (remaining-- === 0) {
      next = entry.revision
      return false
    }
    for (const change of entry.changes) {
      const event = isKeyInBounds(watcher.bounds, change.kv.key)
        ? toWatchEvent(watcher, change, compactRevision)
        : undefined
      if (event !== undefined) events.push(event)
    }
    return true
  })
  return { events, next }
}

/** Makes every watcher catch up after a snapshot has replaced the store. */
export function markAllWatchersUnsynced({ watchers, replica }: EtcdMemberContext): EtcdMemberContext['watchers'] {
  const next = replica.store.revision + 1
  return watchers.all.values().reduce((result, watcher) => {
    const from = watchers.unsynced.has(toSortableKey(watcher.stream)) ? watcher.from : Math.max(watcher.from, next)
    return addUnsyncedWatcher(removeWatcher(result, watcher.stream), { ...watcher, from })
  }, watchers)
}

export const handleWatchProgressRequest = (
  context: EtcdMemberContext,
  { key }: WatchProgressRequest,
  { from }: EventDeliveryMetadata,
): readonly Effect[] =>
  findClientWatchers(context.watchers, from, key).map(({ stream }) => pushToStream(stream, buildWatchResponse(context)))

const progressTimer = ({ progressNotifyIntervalMs }: EtcdMemberContext) =>
  periodic(setTimer('progress', progressNotifyIntervalMs, { type: 'progress.due' }), { round: 0 })

/** Sends a periodic progress notification to synced watchers that requested it. */
export function sendProgressNotifications(context: EtcdMemberContext): readonly Effect[] {
  const { all, unsynced } = context.watchers
  const subscribed = all.values().filter(({ progressNotify }) => progressNotify)
  if (subscribed.length === 0) return []
  const synced = subscribed.filter(({ stream }) => !unsynced.has(toSortableKey(stream)))
  return [...synced.map(({ stream }) => pushToStream(stream, buildWatchResponse(context))), progressTimer(context)]
}
