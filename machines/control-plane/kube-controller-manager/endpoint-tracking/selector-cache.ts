/**
 * Finds the objects that match a selector and the Services that select a pod. Results are memoized folds over informer
 * caches, so a pod change recomputes one SortedMap path instead of scanning every pod.
 */

import { MemoizedTreeFold, type SortedMap } from '#actor-model/base/sorted-map'
import { type Labels, matchesLabelSet } from '#api/selectors/selector'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { getOwnProperty } from '#base/collections/own-property'
import type { ApiObject, Service } from '#protocol/objects'

const NONE: readonly never[] = []
const concat = <T>(a: readonly T[], b: readonly T[]): readonly T[] => {
  if (a.length === 0) return b
  return b.length === 0 ? a : a.concat(b)
}

/** Caches one fold per selector object. A selector is an immutable part of its Service and has the same lifetime. */
const getSelectorFold = memoizeByIdentity(
  (selector: Labels) =>
    new MemoizedTreeFold<ApiObject, readonly ApiObject[]>(
      NONE,
      (object) => (matchesLabelSet(selector, object.metadata.labels) ? [object] : NONE),
      concat,
    ),
)

/**
 * Returns the objects that have all of the selector's labels, in key order. Results are memoized by selector identity,
 * so pass the same object each time.
 */
export const selectObjectsByLabels = <T extends ApiObject>(
  objects: SortedMap<T> | undefined,
  selector: Labels,
): readonly T[] =>
  objects === undefined ? NONE : ((objects as SortedMap<ApiObject>).fold(getSelectorFold(selector)) as readonly T[])

/** Indexes Services by the alphabetically first label of their selector, which any selected pod must have. */
type ServiceIndex = ReadonlyMap<string, readonly Service[]>
const serviceIndexFold = new MemoizedTreeFold<Service, ServiceIndex>(
  new Map(),
  (service) => {
    const indexKey = getIndexKey(service)
    return indexKey === undefined ? new Map() : new Map([[indexKey, [service]]])
  },
  (a, b) => {
    if (a.size === 0) return b
    if (b.size === 0) return a
    const merged = new Map(a)
    for (const [indexKey, services] of b) merged.set(indexKey, concat(merged.get(indexKey) ?? NONE, services))
    return merged
  },
)
/** A Service with an empty or missing selector is not indexed, because its endpoints are managed manually. */
function getIndexKey({ spec }: Service): string | undefined {
  const keys = Object.keys(spec.selector ?? {}).sort()
  const firstKey = keys[0]
  return firstKey === undefined ? undefined : `${firstKey}=${getOwnProperty(spec.selector, firstKey)}`
}

/** Whether any of the Services has a non-empty selector. */
export const hasServiceWithSelector = (services: SortedMap<Service> | undefined): boolean =>
  services !== undefined && services.fold(serviceIndexFold).size > 0

/** Returns the Services of one namespace that select a pod with these labels (`ServiceSelectorCache`). */
export function findServicesSelectingLabels(
  services: SortedMap<Service> | undefined,
  labels: Labels | undefined,
): readonly Service[] {
  if (services === undefined || labels === undefined) return NONE
  const index = services.fold(serviceIndexFold)
  return Object.entries(labels)
    .flatMap(([key, value]) => index.get(`${key}=${value}`) ?? NONE)
    .filter(({ spec }) => matchesLabelSet(spec.selector ?? {}, labels))
}
