/**
 * Tracks slice writes that the informer cache may not show yet (`EndpointSliceTracker` in k8s.io/endpointslice/util).
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { ApiObject, EndpointSlice } from '#protocol/objects'

interface Version {
  readonly generation: number
  readonly resourceVersion: number
}
/** The last written version of each slice, or `'deleted'`, by UID. */
export type EndpointSliceTracker = SortedMap<Version | 'deleted'>
export const EMPTY_SLICE_TRACKER: EndpointSliceTracker = SortedMap.of()

export const trackEndpointSliceWrite = (tracker: EndpointSliceTracker, { metadata }: ApiObject): EndpointSliceTracker =>
  tracker.set(metadata.uid ?? '', {
    generation: metadata.generation ?? 0,
    resourceVersion: Number(metadata.resourceVersion),
  })

export const trackEndpointSliceDeletion = (
  tracker: EndpointSliceTracker,
  uid: string | undefined,
): EndpointSliceTracker => tracker.set(uid ?? '', 'deleted')

/**
 * Returns whether the cache predates a tracked write (`StaleSlices`). A slice that is missing from a cache newer than
 * its write was deleted by another client and is not stale.
 */
export function hasStaleEndpointSlices(
  tracker: EndpointSliceTracker,
  cached: readonly EndpointSlice[],
  cacheVersion: string,
): boolean {
  if (tracker.size === 0) return false
  const generations = new Map(cached.map(({ metadata }) => [metadata.uid, metadata.generation ?? 0]))
  return tracker.entries().some(([uid, expected]) => {
    const generation = generations.get(uid)
    if (expected === 'deleted') return generation !== undefined
    if (generation === undefined) return Number(cacheVersion) < expected.resourceVersion
    return generation < expected.generation
  })
}
