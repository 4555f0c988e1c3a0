import { expect, test } from 'vitest'
import type { ResourceInfo } from '#api/schema/schema'
import { findServedResource } from '#machines/control-plane/kube-apiserver/served-resources'
import {
  buildListPage,
  buildPageRangeRequest,
  isPaginatedList,
  validateContinueOption,
} from '#machines/control-plane/kube-apiserver/storage/pagination'
import {
  MATCH_ALL_PREDICATE,
  type SelectionPredicate,
} from '#machines/control-plane/kube-apiserver/watch-cache/selection-predicate'
import type { ApiRequest, RequestOptions } from '#protocol/api'
import { BUILT_IN_API } from '#test/support/profile'

const resourceInfo = findServedResource(BUILT_IN_API, 'configmaps') as ResourceInfo
const list = (options: RequestOptions): ApiRequest => ({
  type: 'api.request',
  user: { name: 'a', groups: [] },
  verb: 'list',
  resource: 'configmaps',
  namespace: 'n',
  options,
})
const kvs = ['a', 'b', 'c'].map((name, i) => ({
  key: `/registry/configmaps/n/${name}`,
  value: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'n', labels: { i: String(i) } } },
  createRevision: 1,
  modRevision: i + 1,
  version: 1,
}))
const page = (options: RequestOptions, from = 0, selection: SelectionPredicate = MATCH_ALL_PREDICATE) =>
  buildListPage(list(options), resourceInfo, selection, { kvs: kvs.slice(from), count: 3, more: false }, 9).list

test.each([
  [{}, false],
  [{ limit: 5 }, true],
  [{ limit: 5, resourceVersion: '0' }, false],
  [{ resourceVersion: '7' }, false],
  [{ resourceVersion: '7', resourceVersionMatch: 'Exact' }, true],
  [{ continue: 'x' }, true],
] as const)('%o is paginated: %s', (options, paged) => {
  expect(isPaginatedList(list(options))).toBe(paged)
})

test('the pages cover the whole list at the revision of the first page', () => {
  const first = page({ limit: 2 })
  expect([first?.objects.keys(), first?.remainingItemCount, first?.resourceVersion]).toEqual([['n/a', 'n/b'], 1, '9'])
  const rest = { limit: 2, continue: first?.continue as string }
  expect(buildPageRangeRequest(list(rest), resourceInfo)).toMatchObject({
    key: '/registry/configmaps/n/b\0',
    revision: 9,
  })
  const second = buildListPage(
    list(rest),
    resourceInfo,
    MATCH_ALL_PREDICATE,
    { kvs: kvs.slice(2), count: 1, more: false },
    12,
  ).list
  expect([second?.objects.keys(), second?.continue, second?.resourceVersion]).toEqual([['n/c'], undefined, '9'])
})

test('omits remainingItemCount when a selector is used', () => {
  const selection: SelectionPredicate = {
    ...MATCH_ALL_PREDICATE,
    labels: [{ key: 'i', operator: 'NotIn', values: ['0'] }],
  }
  const first = page({ limit: 1 }, 0, selection)
  expect([first?.objects.keys(), first?.remainingItemCount]).toEqual([['n/b'], undefined])
})

test('rejects a continue token that is malformed or combined with a resourceVersion', () => {
  expect(validateContinueOption(list({ continue: 'x', resourceVersion: '5' }))?.message).toBe(
    'specifying resource version is not allowed when using continue',
  )
  expect(validateContinueOption(list({ continue: 'x' }))?.code).toBe(400)
  expect(validateContinueOption(list({}))).toBeUndefined()
})
