/** Updates the DNS zone incrementally from Service and EndpointSlice changes. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { InformerCacheChanged } from '#protocol/cache'
import type { ApiObject, EndpointSlice, Service } from '#protocol/objects'
import { type DnsZone, listReadyEndpoints } from './resolve.ts'

export function applyDnsZoneChanges(zone: DnsZone, { resource, deltas }: InformerCacheChanged): DnsZone {
  return resource === 'services'
    ? deltas.reduce(
        (next, { key, previous, current }) =>
          applyServiceChange(next, key, previous as Service | undefined, current as Service | undefined),
        zone,
      )
    : deltas.reduce(
        (next, { key, previous, current }) =>
          applySliceChange(applySliceChange(next, key, previous, undefined), key, current, current),
        zone,
      )
}

const MAX_DELETED_SERVICES = 100

function applyServiceChange(
  zone: DnsZone,
  key: string,
  previous: Service | undefined,
  now: Service | undefined,
): DnsZone {
  const services = zone.services.update(key, () => now)
  let { deletedServices } = zone
  if (now === undefined)
    deletedServices = [...deletedServices.filter((each) => each !== key), key].slice(-MAX_DELETED_SERVICES)
  return addReverseNames({ ...removeReverseNames(zone, previous), services, deletedServices }, now)
}

function applySliceChange(
  zone: DnsZone,
  key: string,
  slice: ApiObject | undefined,
  now: ApiObject | undefined,
): DnsZone {
  const name = slice?.metadata.labels?.['kubernetes.io/service-name']
  if (slice === undefined || name === undefined) return zone
  const serviceKey = `${slice.metadata.namespace ?? ''}/${name}`
  const service = zone.services.get(serviceKey)
  const slices = zone.slices.update(serviceKey, (serviceSlices = SortedMap.of<EndpointSlice>()) => {
    const next = serviceSlices.update(key, () => now as EndpointSlice | undefined)
    return next.size === 0 ? undefined : next
  })
  return addReverseNames({ ...removeReverseNames(zone, service), slices }, service)
}

const removeReverseNames = (zone: DnsZone, service: Service | undefined): DnsZone => ({
  ...zone,
  namesByIp: listReverseNames(zone, service).reduce((names, [ip]) => names.delete(ip), zone.namesByIp),
})
const addReverseNames = (zone: DnsZone, service: Service | undefined): DnsZone => ({
  ...zone,
  namesByIp: listReverseNames(zone, service).reduce((names, [ip, name]) => names.set(ip, name), zone.namesByIp),
})

/** Returns the PTR entries of a Service: its cluster IPs or, if it is headless, its endpoints. */
function listReverseNames(
  zone: DnsZone,
  service: Service | undefined,
): readonly (readonly [ip: string, name: string])[] {
  if (service === undefined || service.spec.type === 'ExternalName') return []
  const serviceFqdn = `${service.metadata.name}.${service.metadata.namespace ?? ''}.svc.${zone.domain}.`
  if (service.spec.clusterIP !== 'None')
    return (service.spec.clusterIPs ?? [service.spec.clusterIP ?? '']).map((ip) => [ip, serviceFqdn])
  return listReadyEndpoints(zone, service).map(({ ip, label }) => [ip, `${label}.${serviceFqdn}`])
}
