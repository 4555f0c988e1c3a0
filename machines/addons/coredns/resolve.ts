/**
 * Resolves cluster DNS queries. Models the CoreDNS `kubernetes` plugin with `pods insecure`, following the Kubernetes
 * DNS specification 1.1.0.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { resolvePublicName } from '#protocol/external-hosts'
import {
  type DnsQuery,
  type DnsRecord,
  type DnsRecordType,
  type DnsResponse,
  type Endpoint,
  toEndpointTarget,
} from '#protocol/network'
import type { EndpointSlice, Service } from '#protocol/objects'
import { CLUSTER_DNS_IP } from '#protocol/packet'

export interface DnsZone {
  /** The cluster domain, for example `cluster.local`. */
  readonly domain: string
  readonly externalHosts: readonly string[]
  readonly services: SortedMap<Service>
  /** The keys of the Services that were deleted last. They only explain failures. */
  readonly deletedServices: readonly string[]
  /** EndpointSlices by Service key, then by slice key. */
  readonly slices: SortedMap<SortedMap<EndpointSlice>>
  /** The reverse lookup table for cluster IPs and the endpoints of headless Services. */
  readonly namesByIp: SortedMap<string>
}
export const createEmptyDnsZone = (domain: string, externalHosts: readonly string[] = []): DnsZone => ({
  domain,
  externalHosts,
  services: SortedMap.of<Service>(),
  deletedServices: [],
  slices: SortedMap.of<SortedMap<EndpointSlice>>(),
  namesByIp: SortedMap.of<string>(),
})

const TTL_SECONDS = 30

const MAX_CNAME_DEPTH = 8

/** Also forwards public names upstream, and follows the CNAME of an ExternalName Service. */
export function resolveRecursively(zone: DnsZone, query: DnsQuery, depth = 0): DnsResponse {
  const response = resolveDnsQuery(zone, query)
  if (response.code === 'NXDOMAIN') return resolvePublicName(query, zone.externalHosts)
  const [alias] = response.answers
  if (alias?.record !== 'CNAME' || query.record !== 'A' || depth === MAX_CNAME_DEPTH) return response
  const target = resolveRecursively(zone, { name: alias.value.replace(/\.+$/, ''), record: 'A' }, depth + 1)
  return { ...response, answers: [alias, ...target.answers] }
}

/** Finds the present or deleted Service to which a name belongs, as `Service/namespace/name`. */
export function findServiceOfName({ domain, services, deletedServices }: DnsZone, name: string): string | undefined {
  const suffix = `.svc.${domain}`
  const queryName = name.toLowerCase().replace(/\.+$/, '')
  if (!queryName.endsWith(suffix)) return undefined
  const [namespace, serviceName] = queryName.slice(0, -suffix.length).split('.').reverse()
  const key = `${namespace}/${serviceName}`
  return services.has(key) || deletedServices.includes(key) ? `Service/${key}` : undefined
}

function resolveDnsQuery(zone: DnsZone, { name, record }: DnsQuery): DnsResponse {
  const queryName = name.toLowerCase().replace(/\.$/, '')
  const records = lookUpRecords(zone, queryName)
  if (records === undefined) return { type: 'dns.response', code: 'NXDOMAIN', answers: [] }
  const matching = records.filter((entry) => entry.record === record || (entry.record === 'CNAME' && record !== 'SRV'))
  return { type: 'dns.response', code: 'NOERROR', answers: matching }
}

/** Returns all records of a name, or `undefined` if the name does not exist. */
function lookUpRecords(zone: DnsZone, name: string): readonly DnsRecord[] | undefined {
  const suffix = `.${zone.domain}`
  if (name.endsWith('.in-addr.arpa')) return lookUpPtrRecord(zone, name)
  if (!name.endsWith(suffix)) return undefined
  const labels = name.slice(0, -suffix.length).split('.')
  const kind = labels.at(-1)
  if (kind === 'dns-version') return [createRecord(name, 'TXT', '1.1.0')]
  if (kind === 'pod' && labels.length === 3) return lookUpPodRecord(name, labels[0] as string)
  if (kind !== 'svc' || labels.length < 3) return undefined
  const [serviceName, namespace] = labels.slice(-3, -1) as [string, string]
  const key = `${namespace}/${serviceName}`
  const service = zone.services.get(key)
  // Without system pods, the name server has its usual address but no Service.
  const isOwnName = key === 'kube-system/kube-dns' && labels.length === 3 && !zone.deletedServices.includes(key)
  if (service === undefined && isOwnName) return [createRecord(name, 'A', CLUSTER_DNS_IP)]
  return service === undefined ? undefined : lookUpServiceRecords(zone, service, name, labels.slice(0, -3))
}

function lookUpPtrRecord({ namesByIp }: DnsZone, name: string): readonly DnsRecord[] | undefined {
  const ip = name.slice(0, -'.in-addr.arpa'.length).split('.').reverse().join('.')
  const target = namesByIp.get(ip)
  return target === undefined ? undefined : [createRecord(name, 'PTR', target)]
}

/** Resolves a name such as `10-244-1-7.default.pod.cluster.local` without checking that the pod exists. */
function lookUpPodRecord(name: string, dashed: string): readonly DnsRecord[] | undefined {
  const ip = dashed.replaceAll('-', '.')
  return /^\d{1,3}(\.\d{1,3}){3}$/.test(ip) ? [createRecord(name, 'A', ip)] : undefined
}

/** @param prefixLabels The DNS labels that precede the Service name. */
function lookUpServiceRecords(
  zone: DnsZone,
  service: Service,
  name: string,
  prefixLabels: readonly string[],
): readonly DnsRecord[] | undefined {
  const { spec } = service
  if (spec.type === 'ExternalName')
    return prefixLabels.length === 0 ? [createRecord(name, 'CNAME', `${spec.externalName ?? ''}.`)] : undefined
  const isHeadless = spec.clusterIP === 'None'
  const [first, second] = prefixLabels
  if (prefixLabels.length === 2 && first?.startsWith('_') && second?.startsWith('_')) {
    return lookUpSrvRecords(zone, service, name, first.slice(1), second.slice(1))
  }
  if (prefixLabels.length === 1 && isHeadless) {
    const ips = listReadyEndpoints(zone, service).filter(({ label }) => label === first)
    return ips.length === 0 ? undefined : ips.map((endpoint) => createEndpointRecord(name, endpoint))
  }
  if (prefixLabels.length > 0) return undefined
  if (!isHeadless) return (spec.clusterIPs ?? [spec.clusterIP ?? '']).map((ip) => createRecord(name, 'A', ip))
  const byIp = new Map(listReadyEndpoints(zone, service).map((endpoint) => [endpoint.ip, endpoint]))
  // A headless Service without ready endpoints resolves to NXDOMAIN.
  if (byIp.size === 0) return undefined
  return [...byIp.values()].map((endpoint) => createEndpointRecord(name, endpoint))
}

const createEndpointRecord = (name: string, { ip, target }: EndpointName): DnsRecord => ({
  ...createRecord(name, 'A', ip),
  ...(target && { target }),
})

function lookUpSrvRecords(
  zone: DnsZone,
  service: Service,
  name: string,
  port: string,
  protocol: string,
): readonly DnsRecord[] | undefined {
  const serviceFqdn = name.slice(name.indexOf('.', name.indexOf('.') + 1) + 1)
  if (service.spec.clusterIP === 'None') {
    const targets = listReadyEndpoints(zone, service).flatMap(({ label, ports }) =>
      ports
        .filter((entry) => entry.name === port && entry.protocol.toLowerCase() === protocol)
        .map((entry) => ({ target: `${label}.${serviceFqdn}.`, number: entry.port })),
    )
    if (targets.length === 0) return undefined
    const weight = Math.max(1, Math.floor(100 / targets.length))
    return targets.map(({ target, number }) => createRecord(name, 'SRV', `0 ${weight} ${number} ${target}`))
  }
  const servicePort = service.spec.ports?.find(
    (entry) => entry.name === port && (entry.protocol ?? 'TCP').toLowerCase() === protocol,
  )
  return servicePort === undefined
    ? undefined
    : [createRecord(name, 'SRV', `0 100 ${servicePort.port} ${serviceFqdn}.`)]
}

interface EndpointName extends Pick<Endpoint, 'ip' | 'target'> {
  /** The endpoint's hostname, or its IP with dashes instead of dots. */
  readonly label: string
  readonly ports: readonly { readonly name: string; readonly protocol: string; readonly port: number }[]
}

/** Returns the Service's ready endpoints. With `publishNotReadyAddresses`, the slices mark all endpoints as ready. */
export function listReadyEndpoints(
  { slices }: Pick<DnsZone, 'slices'>,
  { metadata }: Service,
): readonly EndpointName[] {
  const serviceSlices = slices.get(`${metadata.namespace ?? ''}/${metadata.name}`)
  return (serviceSlices?.values() ?? []).flatMap(({ endpoints, ports }) =>
    (endpoints ?? [])
      .filter(({ conditions }) => conditions?.ready ?? true)
      .flatMap(({ addresses, hostname, targetRef }) =>
        addresses.map((ip) => ({
          ip,
          ...toEndpointTarget(targetRef),
          label: hostname ?? ip.replaceAll('.', '-'),
          ports: (ports ?? []).map((entry) => ({
            name: entry.name ?? '',
            protocol: entry.protocol ?? 'TCP',
            port: entry.port ?? 0,
          })),
        })),
      ),
  )
}

const createRecord = (name: string, kind: DnsRecordType, value: string): DnsRecord => ({
  name: `${name}.`,
  record: kind,
  ttlSeconds: TTL_SECONDS,
  value,
})
