/**
 * Topology aware hints for Services with `service.kubernetes.io/topology-mode: Auto`. Endpoints are allocated to zones
 * in proportion to allocatable CPU, preferring their own zone (`AddHints` in k8s.io/endpointslice/topologycache).
 */
import type { RecordEventMessage } from '#protocol/cache'
import type { Service } from '#protocol/objects'
import type { SliceEndpoint } from './endpoint.ts'
import type { EndpointSliceChanges } from './packing.ts'
import type { EndpointSliceDraft } from './slice.ts'
import { allocateEndpointsToZones, type ZoneAllocations, type ZoneCpuRatios } from './zones.ts'

/** The deprecated annotation takes precedence. */
const ANNOTATIONS = ['service.kubernetes.io/topology-aware-hints', 'service.kubernetes.io/topology-mode']
export const isTopologyAware = ({ metadata: { annotations = {} } }: Service): boolean => {
  const mode = ANNOTATIONS.map((name) => annotations[name]).find((value) => value !== undefined)
  return mode === 'Auto' || mode === 'auto'
}

/** Either topology aware hints are enabled, or the reason why they could not be assigned. */
export type TopologyHintsStatus = 'enabled' | { readonly reason: string }

/**
 * Returns the Events to record: one when hints are enabled or disabled, and one on every sync that cannot assign them.
 */
export function getTopologyHintEvents(
  hintsStatus: TopologyHintsStatus | undefined,
  hadHints: boolean,
): readonly [Event['kind'], string, string][] {
  if (hintsStatus === 'enabled')
    return hadHints
      ? []
      : [['Normal', 'TopologyAwareHintsEnabled', `Topology Aware Hints has been enabled, ${ADDRESS_TYPE_SUFFIX}`]]
  if (hintsStatus === undefined && !hadHints) return []
  return [
    ['Warning', 'TopologyAwareHintsDisabled', `${hintsStatus?.reason ?? DISABLED_MESSAGE}, ${ADDRESS_TYPE_SUFFIX}`],
  ]
}
type Event = Pick<RecordEventMessage, 'kind'>
const DISABLED_MESSAGE = 'Topology Aware Hints has been disabled'
const ADDRESS_TYPE_SUFFIX = 'addressType: IPv4'

type CountsByZone = Map<string, number>
const isReady = ({ conditions }: SliceEndpoint): boolean => conditions?.ready === true
const NO_ZONE_MESSAGE = 'One or more endpoints do not have a zone specified'

/**
 * Returns the plan with hints, including updates to otherwise unchanged slices, or the reason why hints cannot be
 * assigned.
 */
export function addTopologyAwareHints(
  plan: EndpointSliceChanges,
  unchanged: readonly EndpointSliceDraft[],
  shares: ZoneCpuRatios,
): EndpointSliceChanges | string {
  const ready = [...plan.create, ...plan.update, ...unchanged].flatMap(({ endpoints }) => endpoints.filter(isReady))
  const allocations = allocateEndpointsToZones(ready.length, shares)
  if (typeof allocations === 'string') return allocations
  const counts: CountsByZone = new Map()
  const outdated = unchanged.filter((slice) => !tryKeepHints(slice, counts, allocations))
  const slicesToHint = [...plan.create, ...plan.update, ...outdated]
  const endpointsToHint = slicesToHint.flatMap(({ endpoints }) => endpoints.filter(isReady))
  if (endpointsToHint.some(({ zone }) => !zone)) return NO_ZONE_MESSAGE
  for (const { zone = '' } of endpointsToHint) counts.set(zone, (counts.get(zone) ?? 0) + 1)
  const transfers = planZoneTransfers(allocations, counts)
  const hint = (slice: EndpointSliceDraft): EndpointSliceDraft => ({
    ...slice,
    endpoints: slice.endpoints.map((endpoint) => assignHint(endpoint, transfers)),
  })
  return { ...plan, create: plan.create.map(hint), update: [...plan.update, ...outdated].map(hint) }
}

/**
 * Keeps a slice's hints, and adds them to `counts`, if they are complete and exceed no zone's maximum
 * (`getHintsByZone`).
 */
function tryKeepHints({ endpoints }: EndpointSliceDraft, counts: CountsByZone, allocations: ZoneAllocations): boolean {
  const sliceCounts: CountsByZone = new Map()
  for (const endpoint of endpoints.filter(isReady)) {
    const zones = endpoint.hints?.forZones ?? []
    if (zones.length === 0 || zones.some(({ name }) => !allocations.has(name))) return false
    for (const { name } of zones) sliceCounts.set(name, (sliceCounts.get(name) ?? 0) + 1)
  }
  const isTooMany = [...sliceCounts].some(
    ([zone, n]) => n + (counts.get(zone) ?? 0) > (allocations.get(zone)?.maximum ?? 0),
  )
  if (!isTooMany) for (const [zone, n] of sliceCounts) counts.set(zone, n + (counts.get(zone) ?? 0))
  return !isTooMany
}

/** Maps each zone with a surplus to the zones that receive one of its endpoints each (`getGivingAndReceivingZones`). */
function planZoneTransfers(allocations: ZoneAllocations, counts: CountsByZone): Map<string, string[]> {
  const surplus = new Map([...allocations].map(([zone, { desired }]) => [zone, (counts.get(zone) ?? 0) - desired]))
  const transfers = new Map<string, string[]>()
  for (;;) {
    const [[from, excess], [to, deficit]] = [findMostImbalancedZone(surplus, 1), findMostImbalancedZone(surplus, -1)]
    if (excess < 0.5 || deficit < 0.5 || (excess < 1 && deficit < 1)) return transfers
    surplus.set(from, excess - 1)
    surplus.set(to, 1 - deficit)
    transfers.getOrInsert(from, []).push(to)
  }
}
/** Returns the zone with the largest surplus (`sign` 1) or deficit (`sign` -1). */
function findMostImbalancedZone(
  surplus: ReadonlyMap<string, number>,
  sign: 1 | -1,
): readonly [zone: string, by: number] {
  let largest: readonly [string, number] = ['', 0]
  for (const [zone, n] of surplus) if (n * sign > largest[1]) largest = [zone, n * sign]
  return largest
}

function assignHint(endpoint: SliceEndpoint, transfers: Map<string, string[]>): SliceEndpoint {
  const { hints: _, ...bare } = endpoint
  const { zone } = endpoint
  if (!isReady(endpoint) || zone === undefined) return bare
  return { ...bare, hints: { forZones: [{ name: transfers.get(zone)?.shift() ?? zone }] } }
}
