/**
 * kube-proxy's rules as data, independent of the proxy mode. Both routing and the printed rules derive from it.
 *
 * Modelled on pkg/proxy/serviceport.go (newBaseServiceInfo) of v1.32.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { formatIpNetwork, getNetworkBaseAddress, parseIpNetwork } from '#base/net/ip-address'
import { findMissingTargetPort, type Protocol } from '#protocol/network'
import type { EndpointSlice, Service } from '#protocol/objects'
import {
  type CategorizedEndpoints,
  categorizeEndpoints,
  isProxied,
  type ProxyNodeTopology,
} from '#protocol/proxy-endpoints'

export interface ServicePortInfo extends CategorizedEndpoints {
  /** Such as `default/web:http`, or `default/web` if the port is unnamed. */
  readonly name: string
  readonly protocol: Protocol
  readonly port: number
  readonly clusterIP: string
  readonly externalIPs: readonly string[]
  readonly loadBalancerIPs: readonly string[]
  /** The clients that may use `loadBalancerIPs`. An empty list allows all. */
  readonly sourceRanges: readonly string[]
  readonly nodePort: number | undefined
  readonly healthCheckNodePort: number | undefined
  readonly internalPolicyLocal: boolean
  readonly externalPolicyLocal: boolean
  readonly affinitySeconds: number | undefined
  /** The named `targetPort`, if no selected pod has it. It only explains failures. */
  readonly missingTargetPort?: string | undefined
}
/** One address of a Service port. */
export interface ServiceFrontend {
  readonly kind: 'cluster IP' | 'external IP' | 'loadbalancer IP' | 'node port'
  /** `'node'` for a node port. */
  readonly ip: string
  readonly port: number
  readonly service: ServicePortInfo
}
export interface ProxyRules {
  /** Keyed as in `10.96.0.10:53/UDP` or `node:30080/TCP`. Services can share an external address; the first wins. */
  readonly byFrontend: SortedMap<readonly ServiceFrontend[]>
  readonly byService: SortedMap<readonly ServicePortInfo[]>
}
export const EMPTY_PROXY_RULES: ProxyRules = { byFrontend: SortedMap.of(), byService: SortedMap.of() }

export const toServiceFrontendKey = (ip: string, port: number, protocol: Protocol): string =>
  `${ip}:${port}/${protocol}`

/** Replaces all rules of a Service, or removes them if `service` is undefined. */
export function replaceServiceRules(
  rules: ProxyRules,
  key: string,
  service: Service | undefined,
  slices: readonly EndpointSlice[],
  topology: ProxyNodeTopology,
): ProxyRules {
  const toKey = ({ ip, port, service }: ServiceFrontend) => toServiceFrontendKey(ip, port, service.protocol)
  const ports = service === undefined || !isProxied(service) ? [] : buildServicePorts(key, service, slices, topology)
  let { byFrontend } = rules
  for (const stale of (rules.byService.get(key) ?? []).flatMap(listFrontends))
    byFrontend = byFrontend.update(toKey(stale), (frontends = []) => {
      const others = frontends.filter((frontend) => frontend.service.name !== stale.service.name)
      return others.length === 0 ? undefined : others
    })
  for (const frontend of ports.flatMap(listFrontends))
    byFrontend = byFrontend.update(toKey(frontend), (others = []) => [...others, frontend])
  return { byFrontend, byService: rules.byService.update(key, () => (ports.length === 0 ? undefined : ports)) }
}

function buildServicePorts(
  key: string,
  { spec, status }: Service,
  slices: readonly EndpointSlice[],
  topology: ProxyNodeTopology,
): readonly ServicePortInfo[] {
  const { family = 'IPv4' } = topology
  const isInFamily = (address: string): boolean => address.includes(':') === (family === 'IPv6')
  const clusterIP = (spec.clusterIPs ?? [spec.clusterIP as string]).find(isInFamily)
  if (clusterIP === undefined) return []
  const familySlices = slices.filter(({ addressType }) => addressType === family)
  // With `ipMode: Proxy`, traffic must go through the load balancer itself.
  const ingress = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, ipMode }) =>
    ip && ipMode !== 'Proxy' ? ip : [],
  )
  return (spec.ports ?? []).map(({ name = '', protocol = 'TCP', port, nodePort, targetPort = port }) => ({
    name: name === '' ? key : `${key}:${name}`,
    protocol: protocol as Protocol,
    port,
    clusterIP,
    externalIPs: (spec.externalIPs ?? []).filter(isInFamily),
    loadBalancerIPs: ingress.filter(isInFamily),
    sourceRanges: (spec.loadBalancerSourceRanges ?? []).filter(isInFamily).flatMap(normalizeCidr),
    nodePort: nodePort || undefined,
    healthCheckNodePort: spec.healthCheckNodePort || undefined,
    internalPolicyLocal: spec.internalTrafficPolicy === 'Local',
    externalPolicyLocal: spec.externalTrafficPolicy === 'Local',
    affinitySeconds:
      spec.sessionAffinity === 'ClientIP'
        ? (spec.sessionAffinityConfig?.clientIP?.timeoutSeconds ?? 10_800)
        : undefined,
    missingTargetPort: findMissingTargetPort(spec, { name, port, targetPort }, familySlices),
    ...categorizeEndpoints(familySlices, name, protocol as Protocol, topology),
  }))
}

function normalizeCidr(cidr: string): readonly string[] {
  const network = parseIpNetwork(cidr.trim())
  return network === undefined ? [] : [formatIpNetwork({ ...network, address: getNetworkBaseAddress(network) })]
}

export function listFrontends(service: ServicePortInfo): readonly ServiceFrontend[] {
  const { clusterIP, externalIPs, loadBalancerIPs, port, nodePort } = service
  return [
    { kind: 'cluster IP', ip: clusterIP, port, service },
    ...externalIPs.map((ip) => ({ kind: 'external IP' as const, ip, port, service })),
    ...loadBalancerIPs.map((ip) => ({ kind: 'loadbalancer IP' as const, ip, port, service })),
    ...(nodePort === undefined ? [] : [{ kind: 'node port' as const, ip: 'node', port: nodePort, service }]),
  ]
}

/** Whether the traffic policy that applies to the frontend is Local. */
export const hasLocalPolicy = ({ kind, service }: ServiceFrontend): boolean =>
  kind === 'cluster IP' ? service.internalPolicyLocal : service.externalPolicyLocal
