/**
 * Finds the Services that have too few endpoints for some zone after a node change (`GetOverloadedServices` in
 * topologycache).
 */

import { MemoizedTreeFold } from '#actor-model/base/sorted-map'
import { getObjectsInNamespace } from '#client/namespace-objects'
import type { InformerCaches } from '#protocol/cache'
import { type EndpointSlice, objectKey, type Service } from '#protocol/objects'
import { selectObjectsByLabels } from '../../endpoint-tracking/selector-cache.ts'
import { ENDPOINT_SLICE_CONTROLLER_NAME, MANAGED_BY_LABEL, SERVICE_NAME_LABEL } from './slice.ts'
import { isTopologyAware } from './topology-aware.ts'
import { computeMinZoneEndpoints, computeZoneCpuRatios, type ZoneCpuRatios } from './zones.ts'

export function getServicesWithOverloadedZones(view: InformerCaches): readonly string[] {
  const aware = view.services?.objects.fold(TOPOLOGY_AWARE_SERVICES) ?? []
  if (aware.length === 0 || view.nodes === undefined) return []
  const shares = computeZoneCpuRatios(view.nodes.objects)
  return aware.filter((service) => isOverloaded(listHintedZones(service, view), shares)).map(objectKey)
}
/** A memoized fold, so that a node change does not scan all Services. */
const TOPOLOGY_AWARE_SERVICES = new MemoizedTreeFold<Service, readonly Service[]>(
  [],
  (service) => (isTopologyAware(service) ? [service] : []),
  (left, right) => (right.length === 0 ? left : [...left, ...right]),
)

/** Returns one zone name per hint on the Service's endpoints. */
function listHintedZones({ metadata: { name, namespace } }: Service, view: InformerCaches): readonly string[] {
  const slices = getObjectsInNamespace(view['endpointslices.discovery.k8s.io'], namespace)
  const serviceSlices = selectObjectsByLabels(slices, {
    [SERVICE_NAME_LABEL]: name,
    [MANAGED_BY_LABEL]: ENDPOINT_SLICE_CONTROLLER_NAME,
  }) as readonly EndpointSlice[]
  return serviceSlices.flatMap(({ endpoints }) =>
    (endpoints ?? []).flatMap(({ hints }) => hints?.forZones?.map((zone) => zone.name) ?? []),
  )
}

/** Models `serviceOverloaded`. A Service without hints is never overloaded. */
function isOverloaded(hints: readonly string[], shares: ZoneCpuRatios): boolean {
  if (hints.length === 0 || shares === undefined) return hints.length > 0
  return [...shares].some(
    ([zone, share]) =>
      hints.filter((hintedZone) => hintedZone === zone).length < computeMinZoneEndpoints(share, hints.length),
  )
}
