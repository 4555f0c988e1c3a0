/** Packs endpoints into slices of at most 100 while minimizing writes (`reconcileByPortMapping` in reconciler.go). */

import { compareStrings } from '#base/collections/compare'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import { areEndpointDetailsEqual, getEndpointIdentity, type SliceEndpoint } from './endpoint.ts'
import type { EndpointSliceDraft } from './slice.ts'

/** The default of `--max-endpoints-per-slice`. */
export const MAX_ENDPOINTS_PER_SLICE = 100

export interface EndpointSliceChanges {
  readonly create: readonly EndpointSliceDraft[]
  readonly update: readonly EndpointSliceDraft[]
  readonly remove: readonly EndpointSliceDraft[]
}
export interface DesiredSliceLabels {
  readonly isUpToDate: (slice: EndpointSliceDraft) => boolean
  readonly labels: Record<string, string>
}
export interface DesiredEndpoint {
  readonly endpoint: SliceEndpoint
  /** True only during the packing of its ports, until a slice has it. A new Set for each sync costs far more. */
  isMissing: boolean
}
export interface DesiredEndpoints {
  /** All endpoints that have one set of ports. */
  readonly endpoints: readonly DesiredEndpoint[]
  /** These and maybe others, by `getEndpointIdentity`. */
  readonly byIdentity: ReadonlyMap<string, DesiredEndpoint>
}

/**
 * Computes the slice changes for one set of ports.
 *
 * @param existing The slices that have these ports.
 * @param emptySlice The template for new slices.
 */
export function packEndpointsIntoSlices(
  existing: readonly EndpointSliceDraft[],
  desired: DesiredEndpoints,
  emptySlice: EndpointSliceDraft,
  labelling: DesiredSliceLabels,
): EndpointSliceChanges {
  for (const each of desired.endpoints) each.isMissing = true
  const changed: EndpointSliceDraft[] = []
  const unchanged: EndpointSliceDraft[] = []
  const remove: EndpointSliceDraft[] = []
  for (const slice of existing) {
    const [retained, hasChanged] = retainEndpoints(slice, desired)
    if (hasChanged && retained.length === 0) remove.push(slice)
    else if (hasChanged || !labelling.isUpToDate(slice))
      changed.push(withLabelsAndEndpoints(slice, retained, labelling))
    else unchanged.push(slice)
  }
  const missing = desired.endpoints.filter(({ isMissing }) => isMissing)
  for (const each of missing) each.isMissing = false
  const unassigned = missing.map(({ endpoint }) => endpoint)
  const update = fillFullestFirst(changed, unassigned)
  const create: EndpointSliceDraft[] = []
  while (unassigned.length > 0) {
    const target =
      unassigned.length < MAX_ENDPOINTS_PER_SLICE ? getSliceToFill(unchanged, unassigned.length) : undefined
    if (target === undefined) create.push(fillSlice(emptySlice, unassigned))
    else {
      unchanged.splice(unchanged.indexOf(target), 1)
      update.push(fillSlice(target, unassigned))
    }
  }
  return { create, update, remove }
}

const listIdentities = memoizeByIdentity((endpoints: readonly SliceEndpoint[]) => endpoints.map(getEndpointIdentity))

/**
 * Returns the current version of the endpoints that stay in a slice, and whether the slice changed. They are then no
 * longer missing.
 */
function retainEndpoints(
  { endpoints }: EndpointSliceDraft,
  { byIdentity }: DesiredEndpoints,
): readonly [retained: readonly SliceEndpoint[], hasChanged: boolean] {
  const retained: SliceEndpoint[] = []
  let hasChanged = false
  const identities = listIdentities(endpoints)
  for (let i = 0; i < identities.length; i++) {
    const current = byIdentity.get(identities[i] as string)
    if (!current?.isMissing) continue
    current.isMissing = false
    retained.push(current.endpoint)
    if (!areEndpointDetailsEqual(current.endpoint, endpoints[i] as SliceEndpoint)) hasChanged = true
  }
  return [retained, hasChanged || retained.length !== endpoints.length]
}

const withLabelsAndEndpoints = (
  slice: EndpointSliceDraft,
  endpoints: readonly SliceEndpoint[],
  { labels }: DesiredSliceLabels,
): EndpointSliceDraft => ({
  ...slice,
  metadata: { ...slice.metadata, labels },
  endpoints,
})

/** Moves as many endpoints as fit from the front of `unassigned` into the slice. */
function fillSlice(slice: EndpointSliceDraft, unassigned: SliceEndpoint[]): EndpointSliceDraft {
  const added = unassigned.splice(0, Math.max(0, MAX_ENDPOINTS_PER_SLICE - slice.endpoints.length))
  return { ...slice, endpoints: [...slice.endpoints, ...added] }
}

/** Adds unassigned endpoints to slices that must be updated anyway. */
const fillFullestFirst = (slices: readonly EndpointSliceDraft[], unassigned: SliceEndpoint[]): EndpointSliceDraft[] =>
  [...slices]
    .sort((a, b) => b.endpoints.length - a.endpoints.length)
    .map((slice) => (unassigned.length === 0 ? slice : fillSlice(slice, unassigned)))

/** Returns the slice that is fullest after taking all `count` endpoints. */
function getSliceToFill(slices: readonly EndpointSliceDraft[], count: number): EndpointSliceDraft | undefined {
  let best: EndpointSliceDraft | undefined
  let leastRoom = MAX_ENDPOINTS_PER_SLICE
  for (const slice of [...slices].sort((a, b) => compareStrings(a.metadata.name, b.metadata.name))) {
    const room = MAX_ENDPOINTS_PER_SLICE - slice.endpoints.length - count
    if (room >= 0 && room < leastRoom) [best, leastRoom] = [slice, room]
  }
  return best
}
