import { describe, expect, test } from 'vitest'
import {
  MATCH_ALL_PREDICATE,
  type SelectionPredicate,
} from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import type { WatchCacheEvent } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import {
  addWatcher,
  convertToWatchEvent,
  dispatchWatchEvents,
  hasBookmarkWatchers,
  type IndexedWatchers,
  NO_WATCHERS,
  removeWatcher,
  sendWatchBookmarks,
} from '#machines/control-plane/kube-apiserver/watch-cache/watchers'
import type { ApiObject } from '#protocol/objects'

const pod = (labels: Record<string, string>, nodeName?: string): ApiObject =>
  ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', namespace: 'default', resourceVersion: '11', labels },
    spec: { nodeName },
  }) as ApiObject
const makeCacheEvent = (
  previous: ApiObject | undefined,
  object: ApiObject,
  type: 'ADDED' | 'MODIFIED' | 'DELETED' = 'MODIFIED',
): WatchCacheEvent => ({
  revision: 12,
  change: { type, key: 'default/p', object },
  previous,
})
const byLabel: SelectionPredicate = { ...MATCH_ALL_PREDICATE, labels: [{ key: 'a', operator: 'In', values: ['b'] }] }
const byNode = (node: string): SelectionPredicate => ({
  ...MATCH_ALL_PREDICATE,
  node,
  fields: [{ field: 'spec.nodeName', value: node, equal: true }],
})
const makeWatchers = (...selections: readonly SelectionPredicate[]): IndexedWatchers =>
  selections.reduce(
    (watchers, selection, i) => addWatcher(watchers, 'pods', { stream: i + 1, selection, bookmarks: true, after: 0 }),
    NO_WATCHERS,
  )
const getNotifiedStreams = (watchers: IndexedWatchers, event: WatchCacheEvent) =>
  dispatchWatchEvents(watchers, { pods: [event] }, 12).map((effect) => (effect as { stream: number }).stream)

describe('the event type for a watcher with a selector', () => {
  test.each([
    ['keeps matching', pod({ a: 'b' }), pod({ a: 'b', c: 'd' }), 'MODIFIED'],
    ['starts matching', pod({}), pod({ a: 'b' }), 'ADDED'],
    ['stops matching', pod({ a: 'b' }), pod({}), 'DELETED'],
    ['never matches', pod({}), pod({}), undefined],
  ])('an object that %s', (_, previous, current, type) => {
    expect(convertToWatchEvent(byLabel, makeCacheEvent(previous, current))?.type).toBe(type)
  })
  test('an object that stops matching is sent in its previous state with the new revision', () => {
    expect(convertToWatchEvent(byLabel, makeCacheEvent(pod({ a: 'b' }), pod({})))?.object.metadata).toMatchObject({
      labels: { a: 'b' },
      resourceVersion: '12',
    })
  })
  test('a deletion is sent only if the object matched', () => {
    expect(convertToWatchEvent(byLabel, makeCacheEvent(pod({ a: 'b' }), pod({ a: 'b' }), 'DELETED'))?.type).toBe(
      'DELETED',
    )
    expect(convertToWatchEvent(byLabel, makeCacheEvent(pod({}), pod({}), 'DELETED'))).toBeUndefined()
  })
})

describe('event dispatch', () => {
  const byName: SelectionPredicate = {
    ...MATCH_ALL_PREDICATE,
    namespace: 'default',
    name: 'p',
    fields: [{ field: 'metadata.name', value: 'p', equal: true }],
  }
  const watchers = makeWatchers(MATCH_ALL_PREDICATE, byNode('node-1'), byNode('node-2'), byName, {
    ...MATCH_ALL_PREDICATE,
    namespace: 'other',
  })
  test('notifies unfiltered watchers and those with a matching node or name', () => {
    expect(getNotifiedStreams(watchers, makeCacheEvent(undefined, pod({}, 'node-1'), 'ADDED')).toSorted()).toEqual([
      1, 2, 4,
    ])
  })
  test('notifies each watcher once, and only for its resource', () => {
    expect(getNotifiedStreams(watchers, makeCacheEvent(pod({}, 'node-1'), pod({ a: 'b' }, 'node-1')))).toHaveLength(3)
    expect(dispatchWatchEvents(watchers, { nodes: [makeCacheEvent(undefined, pod({}))] }, 12)).toEqual([])
  })
  test('skips removed watchers', () => {
    expect(getNotifiedStreams(removeWatcher(watchers, 1), makeCacheEvent(undefined, pod({}), 'ADDED'))).toEqual([4])
    expect(removeWatcher(watchers, 99)).toBe(watchers)
  })
  test('skips watchers that already have the revision from another server', () => {
    const ahead = addWatcher(NO_WATCHERS, 'pods', {
      stream: 1,
      selection: MATCH_ALL_PREDICATE,
      bookmarks: false,
      after: 12,
    })
    expect(dispatchWatchEvents(ahead, { pods: [makeCacheEvent(undefined, pod({}), 'ADDED')] }, 12)).toEqual([])
  })
})

test('bookmarks go only to filtered watchers that requested them', () => {
  expect(hasBookmarkWatchers(makeWatchers(MATCH_ALL_PREDICATE), 'pods')).toBe(false)
  expect(hasBookmarkWatchers(makeWatchers(MATCH_ALL_PREDICATE, byLabel), 'pods')).toBe(true)
  expect(sendWatchBookmarks(makeWatchers(MATCH_ALL_PREDICATE, byLabel), 'pods', 12)).toMatchObject([
    { do: 'push', stream: 2, event: { changes: [], resourceVersion: '12' } },
  ])
})
