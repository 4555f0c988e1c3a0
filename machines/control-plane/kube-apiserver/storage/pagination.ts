/**
 * Paginated and exact-revision lists, which are read from etcd's history (`GetList` in apiserver/pkg/storage/etcd3).
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ResourceInfo } from '#api/schema/schema'
import type { ApiRequest, ApiResponse, Status } from '#protocol/api'
import { getPrefixRangeEnd, type RangeReply, type RangeRequest } from '#protocol/etcd'
import type { ApiObject } from '#protocol/objects'
import {
  newBadRequest,
  newContinueExpiredError,
  newListExpiredError,
  newTooLargeResourceVersionError,
  toErrorResponse,
} from '../statuses.ts'
import { buildListResult } from '../watch-cache/reads.ts'
import {
  hasNoSelectors,
  matchesSelectionPredicate,
  type SelectionPredicate,
} from '../watch-cache/selection-predicate.ts'
import { type ContinueToken, decodeContinueToken, encodeContinueToken } from './continue-token.ts'
import { toEtcdKey } from './etcd-keys.ts'
import { withResourceVersion } from './versioner.ts'

/**
 * Whether a list must be read from etcd. The watch cache keeps no old revisions, and `limit` is ignored at
 * resourceVersion 0.
 */
export function isPaginatedList({ verb, options }: ApiRequest): boolean {
  if (verb !== 'list' || options === undefined) return false
  if ((options.continue ?? '') !== '' || options.resourceVersionMatch === 'Exact') return true
  return (options.limit ?? 0) > 0 && options.resourceVersion !== '0'
}

/** Returns a BadRequest Status if the continue token is malformed or combined with a resourceVersion. */
export function validateContinueOption({ verb, options }: ApiRequest): Status | undefined {
  const token = options?.continue ?? ''
  if (verb !== 'list' || token === '') return undefined
  if ((options?.resourceVersion || '0') !== '0') {
    return newBadRequest('specifying resource version is not allowed when using continue')
  }
  const decoded = decodeContinueToken(token)
  return typeof decoded === 'string'
    ? newBadRequest(`invalid continue token: continue key is not valid: ${decoded}`)
    : undefined
}

/** The token has been validated by `validateContinueOption`. */
const getContinueToken = (options: ApiRequest['options']): ContinueToken | undefined =>
  options?.continue ? (decodeContinueToken(options.continue) as ContinueToken) : undefined

/** Returns the revision at which to read the page, or 0 for the latest. */
function getPageRevision(options: ApiRequest['options']): number {
  if (options?.resourceVersionMatch === 'NotOlderThan') return 0
  return Math.max(0, getContinueToken(options)?.revision ?? Number(options?.resourceVersion || 0))
}

/** The error for a page whose revision has been compacted. */
export function toCompactedListStatus({ options }: ApiRequest): Status {
  const token = getContinueToken(options)
  return token === undefined
    ? newListExpiredError()
    : newContinueExpiredError(encodeContinueToken({ ...token, revision: -1 }))
}

export function buildPageRangeRequest({ namespace, options }: ApiRequest, resourceInfo: ResourceInfo): RangeRequest {
  const keyPrefix = toEtcdKey(resourceInfo, namespace === undefined ? '' : `${namespace}/`)
  const revision = getPageRevision(options)
  return {
    type: 'etcd.Range',
    key: keyPrefix + (getContinueToken(options)?.start ?? ''),
    rangeEnd: getPrefixRangeEnd(keyPrefix),
    ...(revision === 0 ? {} : { revision }),
  }
}

export function buildListPage(
  { namespace, resource, options }: ApiRequest,
  resourceInfo: ResourceInfo,
  selection: SelectionPredicate,
  { kvs }: RangeReply,
  revision: number,
): ApiResponse {
  const requested = Number(options?.resourceVersion ?? 0)
  if (requested > revision) return toErrorResponse(newTooLargeResourceVersionError(requested, revision))
  const listRevision = getPageRevision(options) || revision
  const limit = (options?.limit ?? 0) > 0 ? (options?.limit as number) : Number.POSITIVE_INFINITY
  const prefix = toEtcdKey(resourceInfo, '')
  let objects: SortedMap<ApiObject> = SortedMap.of()
  let lastKey = ''
  let scanned = 0
  for (const { key, value, modRevision } of kvs) {
    if (objects.size >= limit) break
    const object = withResourceVersion(value as ApiObject, modRevision)
    if (matchesSelectionPredicate(selection, object)) objects = objects.set(key.slice(prefix.length), object)
    lastKey = key
    scanned++
  }
  const list = buildListResult(resource, objects, listRevision)
  const remaining = kvs.length - scanned
  if (remaining === 0) return { type: 'api.response', code: 200, list }
  const after = lastKey.slice(toEtcdKey(resourceInfo, namespace === undefined ? '' : `${namespace}/`).length)
  return {
    type: 'api.response',
    code: 200,
    list: {
      ...list,
      continue: encodeContinueToken({ revision: listRevision, start: `${after}\0` }),
      ...(hasNoSelectors(selection) ? { remainingItemCount: remaining } : {}),
    },
  }
}
