import { expect, test } from 'vitest'
import type { ResourceQuota } from '#api/quota/usage'
import {
  checkQuotas,
  listNamespaceQuotas,
  needsQuotaCheck,
  type PendingQuotaCheck,
  pickNewestQuotas,
} from '#machines/control-plane/kube-apiserver/quota/claims'
import type { ApiRequest } from '#protocol/api'
import { makeApiObject, makeWatchCache, TEST_TIME_MS } from '../fixtures.ts'

const hard = { pods: '2' }
const quota = (used: string, metadata: Record<string, unknown> = {}) =>
  makeApiObject('ResourceQuota', { spec: { hard }, status: { hard, used: { pods: used } } }, metadata) as ResourceQuota
const cache = makeWatchCache({
  'resourcequotas/default/x': quota('0'),
  'resourcequotas/other/x': quota('0', { namespace: 'other' }),
})
const pod = makeApiObject('Pod', { spec: { containers: [] } })
const claim = (call: number, dryRun = false): PendingQuotaCheck => ({
  from: `request/cp-1/${call}`,
  call,
  request: { type: 'quota.request', resource: 'pods', object: pod, previous: undefined, dryRun },
})
const request = (overrides: Partial<ApiRequest>): ApiRequest => ({
  type: 'api.request',
  user: { name: 'a', groups: [] },
  verb: 'create',
  resource: 'pods',
  namespace: 'default',
  ...overrides,
})

test('checks only requests that can consume quota in a namespace with quotas', () => {
  expect(needsQuotaCheck(cache, request({}))).toBe(true)
  expect(needsQuotaCheck(cache, request({ verb: 'patch', resource: 'services' }))).toBe(true)
  expect(needsQuotaCheck(cache, request({ verb: 'patch', patchType: 'apply' }))).toBe(true)
  expect(needsQuotaCheck(cache, request({ verb: 'patch' }))).toBe(true)
  expect(needsQuotaCheck(cache, request({ verb: 'update', resource: 'secrets' }))).toBe(false)
  expect(needsQuotaCheck(cache, request({ subresource: 'status' }))).toBe(false)
  expect(needsQuotaCheck(cache, request({ resource: 'events' }))).toBe(false)
  expect(needsQuotaCheck(cache, request({ namespace: 'quiet' }))).toBe(false)
  expect(needsQuotaCheck(makeWatchCache(), request({}))).toBe(false)
})
test('lists only the quotas of the given namespace', () => {
  expect(listNamespaceQuotas(cache, 'default').map(({ metadata }) => metadata.namespace)).toEqual(['default'])
})
test('picks the newer of the cached and the written quota', () => {
  const [older, newer] = [quota('1', { resourceVersion: '5' }), quota('2', { resourceVersion: '9' })]
  expect(pickNewestQuotas([older], [newer])).toEqual([newer])
  expect(pickNewestQuotas([newer], [older])).toEqual([newer])
  expect(pickNewestQuotas([older], [])).toEqual([older])
})
test('checks each claim against the quota left by earlier claims', () => {
  const { claims, changed } = checkQuotas([quota('0')], [claim(1), claim(2), claim(3)], TEST_TIME_MS)
  expect(claims.map(({ rejection }) => rejection?.message)).toEqual([
    undefined,
    undefined,
    'pods "x" is forbidden: exceeded quota: x, requested: pods=1, used: pods=2, limited: pods=2',
  ])
  expect(changed.map(({ status }) => status?.used)).toEqual([{ pods: '2' }])
})
test('a dry run consumes no quota, and a rejected claim stays rejected', () => {
  expect(checkQuotas([quota('0')], [claim(1, true)], TEST_TIME_MS).changed).toEqual([])
  const rejected = checkQuotas([quota('2')], [claim(1)], TEST_TIME_MS).claims
  expect(checkQuotas([quota('0')], rejected, TEST_TIME_MS)).toEqual({ claims: rejected, changed: [] })
})
