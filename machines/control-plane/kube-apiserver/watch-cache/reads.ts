/** Serves get and list from the watch cache. Reads that must wait for etcd are in `handlers/read.ts`. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiRequest, ApiResponse, ListResult, Status } from '#protocol/api'
import { type ApiObject, type ResourceName, toNamespacedKey } from '#protocol/objects'
import { newInvalidResourceVersionError, newNotFoundForRequest, toErrorResponse } from '../statuses.ts'
import { hasNoSelectors, matchesSelectionPredicate, type SelectionPredicate } from './selection-predicate.ts'
import { getResourceCache, type ResourceCache, type WatchCache } from './watch-cache.ts'

/** Returns the cache key of the requested object. */
export const getRequestObjectKey = ({ namespace, name }: ApiRequest): string => toNamespacedKey(namespace, name ?? '')

export function getFromWatchCache(cache: WatchCache, request: ApiRequest): ApiResponse {
  const object = getResourceCache(cache, request.resource).objects.get(getRequestObjectKey(request))
  return object === undefined
    ? toErrorResponse(newNotFoundForRequest(request))
    : { type: 'api.response', code: 200, object }
}

export function listFromWatchCache(
  cache: WatchCache,
  resource: ResourceName,
  selection: SelectionPredicate,
): ApiResponse {
  const objects = selectCachedObjects(getResourceCache(cache, resource), selection)
  return { type: 'api.response', code: 200, list: buildListResult(resource, objects, cache.revision) }
}
export const buildListResult = (
  resource: ResourceName,
  objects: SortedMap<ApiObject>,
  revision: number,
): ListResult => ({
  view: `${resource}@${revision}`,
  objects,
  resourceVersion: String(revision),
})

/** Returns the matching objects. Without selectors, the result shares the cache's own tree. */
export function selectCachedObjects(cache: ResourceCache, selection: SelectionPredicate): SortedMap<ApiObject> {
  const { namespace, node, name } = selection
  if (hasNoSelectors(selection))
    return namespace === undefined ? cache.objects : cache.objects.between(`${namespace}/`, `${namespace}0`)
  let matches: SortedMap<ApiObject> = SortedMap.of()
  const addIfMatching = (object: ApiObject, key: string): boolean => {
    if (matchesSelectionPredicate(selection, object)) matches = matches.set(key, object)
    return true
  }
  const candidates = node === undefined ? cache.objects : (cache.byNode.get(node) ?? SortedMap.of<ApiObject>())
  if (namespace === undefined) candidates.range('', undefined, addIfMatching)
  else if (name === undefined) candidates.range(`${namespace}/`, `${namespace}0`, addIfMatching)
  else {
    const object = candidates.get(toNamespacedKey(namespace, name))
    if (object !== undefined) addIfMatching(object, toNamespacedKey(namespace, name))
  }
  return matches
}

/** Parses the request's resourceVersion. Returns undefined if it is unset, or an error Status if it is malformed. */
export function parseRequestedRevision({ options }: ApiRequest): number | undefined | Status {
  const text = options?.resourceVersion
  if (text === undefined || text === '') return undefined
  return /^\d+$/.test(text) ? Number(text) : newInvalidResourceVersionError(text)
}
