import { describe, expect, test } from 'vitest'
import { getServedResources } from '#machines/control-plane/kube-apiserver/served-resources'
import { openWatch } from '#machines/control-plane/kube-apiserver/watch-cache/open-watch'
import { applyEtcdEvents } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import { NO_WATCHERS } from '#machines/control-plane/kube-apiserver/watch-cache/watchers'
import type { RequestOptions } from '#protocol/api'
import { BUILT_IN_API } from '#test/support/profile'
import { makeApiObject, makeWatchCache } from '../fixtures.ts'

const configMap = (name: string) => makeApiObject('ConfigMap', {}, { name })
const kv = (name: string, modRevision: number) => ({
  key: `/registry/configmaps/default/${name}`,
  value: configMap(name),
  createRevision: 1,
  modRevision,
  version: 1,
})
const [cache] = applyEtcdEvents(
  makeWatchCache({ 'configmaps/default/a': configMap('a') }),
  [{ type: 'PUT', kv: kv('b', 11) }],
  12,
  0,
  getServedResources(BUILT_IN_API).prefixes,
)
const open = (options: RequestOptions) => {
  const request = {
    type: 'api.request' as const,
    user: { name: 'a', groups: [] },
    verb: 'watch' as const,
    resource: 'configmaps',
    options,
  }
  const [watchers, effects] = openWatch(cache, NO_WATCHERS, BUILT_IN_API, request, 3, 7)
  const pushed = effects.flatMap((effect) =>
    effect.do === 'push' ? [effect.event as { type: string; changes?: readonly { key: string }[] }] : [],
  )
  return { watchers, effects, pushed, keys: pushed.flatMap(({ changes }) => changes ?? []).map(({ key }) => key) }
}

describe('a new watch', () => {
  test.each([
    ['sends the current state if resourceVersion is unset', {}, ['default/a', 'default/b']],
    ['sends the cached state at resourceVersion 0', { resourceVersion: '0' }, ['default/a', 'default/b']],
    ['sends the events after its resourceVersion', { resourceVersion: '10' }, ['default/b']],
    ['sends nothing at the current resourceVersion', { resourceVersion: '12' }, []],
    [
      'sends the current state if sendInitialEvents is true',
      { resourceVersion: '5', sendInitialEvents: true },
      ['default/a', 'default/b'],
    ],
    ['sends nothing if sendInitialEvents is false', { resourceVersion: '0', sendInitialEvents: false }, []],
  ])('%s', (_, options, keys) => {
    expect(open(options).keys).toEqual(keys)
    expect(open(options).watchers.byStream.size).toBe(1)
  })
  test('fails with Expired if its resourceVersion is older than the history', () => {
    const { pushed, effects, watchers } = open({ resourceVersion: '5' })
    expect(pushed).toMatchObject([
      { type: 'watch.failed', status: { code: 410, message: 'too old resource version: 5 (10)' } },
    ])
    expect([effects.at(-1)?.do, watchers.byStream.size]).toEqual(['end', 0])
  })
  test('marks the end of the initial events with a bookmark', () => {
    expect(open({ sendInitialEvents: true, allowWatchBookmarks: true }).pushed.at(-1)).toMatchObject({
      changes: [],
      initialEventsEnd: true,
      resourceVersion: '12',
    })
    expect(open({ sendInitialEvents: true }).pushed).toHaveLength(1)
    expect(open({ resourceVersion: '0', allowWatchBookmarks: true }).pushed).toHaveLength(1)
  })
})

test('a watch ends after timeoutSeconds, or by default after 30 to 60 minutes', () => {
  const getTimeoutMs = (options: RequestOptions) =>
    open(options).effects.flatMap((effect) => (effect.do === 'setTimer' ? [effect.afterMs] : []))[0] ?? 0
  expect(getTimeoutMs({ timeoutSeconds: 5 })).toBe(5_000)
  expect(getTimeoutMs({}) >= 1_800_000 && getTimeoutMs({}) < 3_600_000).toBe(true)
})
