import { describe, expect, test } from 'vitest'
import {
  canServeFromCache,
  checkApiRequest,
  isRequestRejected,
  normalizeBindingRequest,
  rejectInvalidRequest,
  rejectRequest,
  serveFromCache,
} from '#machines/control-plane/kube-apiserver/handlers/dispatch'
import { newServiceUnavailable } from '#machines/control-plane/kube-apiserver/statuses'
import { EMPTY_WATCH_CACHE } from '#machines/control-plane/kube-apiserver/watch-cache/watch-cache'
import type { ApiRequest } from '#protocol/api'
import { BUILT_IN_API } from '#test/support/profile'
import { makeApiObject, makeWatchCache } from '../fixtures.ts'

const admin = { name: 'kubernetes-admin', groups: ['system:masters'] }
const get: ApiRequest = {
  type: 'api.request',
  user: admin,
  verb: 'get',
  resource: 'pods',
  namespace: 'default',
  name: 'p',
}

const SERVER = { cache: EMPTY_WATCH_CACHE, servedApi: BUILT_IN_API }
describe('request checks', () => {
  test.each([
    ['an unknown user', { ...get, user: { name: '', groups: [] } }, 401],
    ['an unauthorized user', { ...get, user: { name: 'alice', groups: [] } }, 403],
    ['an unknown resource', { ...get, resource: 'nothings' }, 404],
    ['an unknown subresource', { ...get, subresource: 'scale' as const }, 404],
    ['a get of a write-only subresource', { ...get, subresource: 'binding' as const }, 405],
    ['exec into a missing pod', { ...get, subresource: 'exec' as const }, 404],
    ['a bad version', { ...get, options: { resourceVersion: 'abc' } }, 500],
    ['a bad selector', { ...get, verb: 'list' as const, options: { fieldSelector: 'foo' } }, 400],
  ])('rejects %s', (_, request, code) => {
    expect(checkApiRequest(EMPTY_WATCH_CACHE, BUILT_IN_API, request)?.code).toBe(code)
    expect(isRequestRejected(SERVER, request)).toBe(true)
  })
  test('accepts a valid request', () => {
    expect(checkApiRequest(EMPTY_WATCH_CACHE, BUILT_IN_API, get)).toBeUndefined()
  })
})

test('a rejected call gets a Status response, and a rejected watch gets a single error event', () => {
  expect(rejectInvalidRequest(SERVER, { ...get, resource: 'nothings' }, 'kubectl/w/1', 5)).toMatchObject([
    { do: 'respond', to: 'kubectl/w/1', call: 5 },
  ])
  expect(rejectRequest({ ...get, verb: 'watch' }, 'kubectl/w/1', 5, newServiceUnavailable())).toMatchObject([
    { do: 'push', stream: 5, event: { type: 'watch.failed' } },
    { do: 'end', stream: 5 },
  ])
})

describe('the watch cache', () => {
  const cache = makeWatchCache({
    'pods/default/p': makeApiObject('Pod', { spec: { nodeName: 'n' } }, { name: 'p' }),
    'pods/other/q': makeApiObject('Pod', {}, { name: 'q', namespace: 'other' }),
  })
  test.each([
    [{ resourceVersion: '0' }, true],
    [{ resourceVersion: '10' }, true],
    [{ resourceVersion: '11' }, false],
    [{}, false],
  ])('can serve %o: %s', (options, expected) => {
    expect(canServeFromCache(cache, { ...get, options })).toBe(expected)
  })
  test.each([
    ['all pods', {}, ['default/p', 'other/q']],
    ['pods by namespace', { namespace: 'other' }, ['other/q']],
    ['pods by node', { options: { fieldSelector: 'spec.nodeName=n' } }, ['default/p']],
    ['a pod by name', { namespace: 'default', options: { fieldSelector: 'metadata.name=p' } }, ['default/p']],
  ])('lists %s', (_, overrides, keys) => {
    const { namespace: __, name: ___, ...list } = { ...get, verb: 'list' as const }
    expect(
      serveFromCache({ cache, servedApi: BUILT_IN_API }, { ...list, ...overrides }, 0).list?.objects.keys(),
    ).toEqual(keys)
  })
  test('returns an object or 404', () => {
    expect(serveFromCache({ cache, servedApi: BUILT_IN_API }, get, 0).object?.metadata.resourceVersion).toBe('2')
    expect(serveFromCache({ cache, servedApi: BUILT_IN_API }, { ...get, name: 'z' }, 0).code).toBe(404)
  })
})

test('rewrites a legacy bindings request to the binding subresource', () => {
  expect(
    normalizeBindingRequest({ ...get, verb: 'create', resource: 'bindings', body: { metadata: { name: 'q' } } }),
  ).toMatchObject({
    resource: 'pods',
    subresource: 'binding',
    name: 'q',
  })
  expect(normalizeBindingRequest(get)).toBe(get)
})
