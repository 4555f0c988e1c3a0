/** Applies the proxy rules to a new connection, which reaches an endpoint or is refused or dropped. */

import { isIpInCidr } from '#base/net/ranges'
import { type Connection, describeMissingEndpoints, type Endpoint } from '#protocol/network'
import type { PacketFailure } from '#protocol/packet'
import { SECONDARY_POD_CIDR } from '#protocol/pod-network'
import { type BalancerState, type EndpointSelectionInput, selectEndpoint } from './balancer.ts'
import type { NetfilterConfig } from './config.ts'
import { getNodePortIps } from './node-ports.ts'
import { hasLocalPolicy, type ProxyRules, type ServiceFrontend, toServiceFrontendKey } from './rules.ts'

export interface ProxyTables extends NetfilterConfig, BalancerState {
  readonly rules: ProxyRules
}
interface ServiceRoute {
  readonly frontend: ServiceFrontend
  readonly endpoint: Endpoint
  /** The source IP that the endpoint sees. */
  readonly sourceIp: string
  readonly change: Partial<BalancerState>
}

function fail({ service }: ServiceFrontend, kind: PacketFailure['kind'], reason: string): PacketFailure {
  const [key] = service.name.split(':')
  return { kind, hop: 'service', reason, object: `Service/${key}` }
}

/** Returns undefined if the destination is not a Service address. */
export function routeConnection(
  tables: ProxyTables,
  connection: Connection,
  selection: EndpointSelectionInput,
): ServiceRoute | PacketFailure | undefined {
  const frontend = findFrontend(tables, connection)
  if (frontend === undefined) return rejectUnknownServiceAddress(tables, connection)
  const [{ kind, service }, { sourceIp }] = [frontend, connection]
  const ranges = kind === 'loadbalancer IP' ? service.sourceRanges : []
  if (ranges.length > 0 && !ranges.some((range) => isIpInCidr(range, sourceIp)))
    return fail(frontend, 'dropped', `${sourceIp} is not in the loadBalancerSourceRanges of Service ${service.name}`)
  if (!service.hasAnyEndpoints) return rejectWithoutEndpoints(frontend)
  const endpoints = listUsableEndpoints(tables, frontend, sourceIp)
  if (endpoints.length === 0) {
    const policy = kind === 'cluster IP' ? 'internalTrafficPolicy' : 'externalTrafficPolicy'
    const reason = `Service ${service.name} has ${policy}: Local and no ready endpoint on the node ${tables.nodeIP}`
    return fail(frontend, tables.mode === 'ipvs' && kind === 'cluster IP' ? 'refused' : 'dropped', reason)
  }
  const [endpoint, change] = selectEndpoint(tables, service, endpoints, connection, selection)
  const isMasqueraded = endpoint.ip === sourceIp || needsMasquerade(tables, frontend, sourceIp)
  return { frontend, endpoint, sourceIp: isMasqueraded ? tables.nodeIP : sourceIp, change }
}

function findFrontend(tables: ProxyTables, connection: Connection): ServiceFrontend | undefined {
  const { port, protocol } = connection
  // The rules treat all of 127.0.0.0/8 alike.
  const destinationIp = connection.loopbackIp?.startsWith('127.') ? '127.0.0.1' : connection.destinationIp
  const find = (ip: string) => tables.rules.byFrontend.get(toServiceFrontendKey(ip, port, protocol))?.[0]
  const nodePort = find('node')
  return find(destinationIp) ?? (nodePort && getNodePortIps(tables).includes(destinationIp) ? nodePort : undefined)
}

function rejectWithoutEndpoints(frontend: ServiceFrontend): PacketFailure {
  const { name, missingTargetPort } = frontend.service
  const failure = fail(frontend, 'refused', describeMissingEndpoints(name, missingTargetPort))
  // If the pods lack the named port, the Service is wrong, and no later sync of the rules adds an endpoint.
  return missingTargetPort === undefined ? { ...failure, missingRule: { kind: 'endpoints' } } : failure
}

function rejectUnknownServiceAddress(
  { rules, serviceCIDR, mode, nodeIP }: ProxyTables,
  { destinationIp, port, protocol }: Connection,
): PacketFailure | undefined {
  if (!isIpInCidr(serviceCIDR, destinationIp)) return undefined
  const [other] = rules.byFrontend.between(`${destinationIp}:`, `${destinationIp};`).values().flat()
  if (other === undefined)
    return {
      kind: 'dropped',
      hop: 'service',
      reason: `the node ${nodeIP} has no rule for the Service IP ${destinationIp}`,
      missingRule: { kind: 'service-ip', ip: destinationIp },
    }
  const [name] = other.service.name.split(':')
  return fail(other, mode === 'iptables' ? 'dropped' : 'refused', `Service ${name} has no port ${port}/${protocol}`)
}

function listUsableEndpoints(
  config: NetfilterConfig,
  frontend: ServiceFrontend,
  sourceIp: string,
): readonly Endpoint[] {
  const { kind, service } = frontend
  if (!hasLocalPolicy(frontend)) return service.cluster
  const isInside = sourceIp === config.nodeIP || isPodIp(config.clusterCIDR, sourceIp)
  if (kind === 'cluster IP' || !isInside) return service.local
  return config.mode === 'ipvs' ? listIpvsRealServers(frontend) : service.cluster
}

/**
 * A virtual server has one list for all clients. Without a local endpoint, an external address falls back to the remote
 * ones, whose replies reach only clients inside the cluster.
 */
export const listIpvsRealServers = (frontend: ServiceFrontend): readonly Endpoint[] =>
  hasLocalPolicy(frontend) && (frontend.kind === 'cluster IP' || frontend.service.local.length > 0)
    ? frontend.service.local
    : frontend.service.cluster

const needsMasquerade = (config: NetfilterConfig, { kind, service }: ServiceFrontend, sourceIp: string): boolean =>
  kind === 'cluster IP'
    ? config.masqueradeAll === true || !isPodIp(config.clusterCIDR, sourceIp)
    : !service.externalPolicyLocal

export const isPodIp = (clusterCIDR: string, ip: string): boolean =>
  isIpInCidr(clusterCIDR, ip) || isIpInCidr(SECONDARY_POD_CIDR, ip)
