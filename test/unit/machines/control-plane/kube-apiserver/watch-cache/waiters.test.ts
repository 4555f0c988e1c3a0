import { expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { MATCH_ALL_PREDICATE } from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import {
  releaseRevisionWaiters,
  scheduleBookmarks,
  toRevisionWaiterKey,
} from '#machines/control-plane/kube-apiserver/watch-cache/waiters'
import { addWatcher, NO_WATCHERS } from '#machines/control-plane/kube-apiserver/watch-cache/watchers'
import { makeWatchCache } from '../fixtures.ts'

test('releases only the waiters whose revision has been reached', () => {
  const waiting = SortedMap.of(
    [9, 10, 11].map((revision) => [toRevisionWaiterKey(revision, 'r'), { client: 'r', call: revision }] as const),
  )
  const [rest, effects] = releaseRevisionWaiters(waiting, makeWatchCache())
  expect(effects.map((effect) => (effect as { call: number }).call)).toEqual([9, 10])
  expect(rest.keys()).toEqual([toRevisionWaiterKey(11, 'r')])
})

test('schedules one bookmark timer, and only for resources whose watchers want bookmarks', () => {
  const selection = { ...MATCH_ALL_PREDICATE, namespace: 'default' }
  const watchers = addWatcher(NO_WATCHERS, 'pods', { stream: 1, selection, bookmarks: true, after: 0 })
  const [due, effects] = scheduleBookmarks(SortedMap.of(), watchers, ['pods', 'nodes'])
  expect(effects).toMatchObject([{ do: 'setTimer', key: 'bookmarks pods', afterMs: 60_000 }])
  expect(scheduleBookmarks(due, watchers, ['pods'])[1]).toEqual([])
})
