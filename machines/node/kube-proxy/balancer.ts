/**
 * Picks the endpoint of a new connection: at random for iptables and nftables, or with an IPVS scheduler.
 *
 * Modelled on Linux's net/netfilter/ipvs (ip_vs_rr.c, ip_vs_lc.c, ip_vs_sh.c).
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { deriveRandom } from '#actor-model/contract'
import { parseIpv4 } from '#base/net/ipv4'
import type { Connection, Endpoint } from '#protocol/network'
import { formatEndpoint } from '#protocol/proxy-endpoints'
import type { NetfilterConfig } from './config.ts'
import { type ConntrackTable, countConnections, getDestinationKey } from './conntrack.ts'
import type { ServicePortInfo } from './rules.ts'

export interface BalancerState {
  /** The last endpoint of each client of a Service with session affinity, keyed by `<service port> <client IP>`. */
  readonly affinities: SortedMap<{ readonly endpoint: string; readonly at: number }>
  /** The endpoint that each IPVS virtual server scheduled last. */
  readonly lastScheduled: SortedMap<string>
  readonly conntrack: ConntrackTable
}
export const EMPTY_BALANCER_STATE: BalancerState = {
  affinities: SortedMap.of(),
  lastScheduled: SortedMap.of(),
  conntrack: SortedMap.of(),
}

export interface EndpointSelectionInput {
  readonly at: number
  readonly seed: number
  /** Distinguishes the connection from others with the same source IP. */
  readonly connectionId: string
}
type Selection = readonly [Endpoint, Partial<BalancerState>]

/** The multiplier of the kernel's `hash_32`. */
const GOLDEN_RATIO_32 = 0x61c88647

/** @param endpoints At least one, sorted by address. */
export function selectEndpoint(
  state: NetfilterConfig & BalancerState,
  { name, affinitySeconds }: ServicePortInfo,
  endpoints: readonly Endpoint[],
  connection: Connection,
  { at, seed, connectionId }: EndpointSelectionInput,
): Selection {
  const key = `${name} ${connection.sourceIp}`
  const schedule = (): Selection =>
    state.mode === 'ipvs'
      ? scheduleIpvs(state, endpoints, connection)
      : [endpoints[deriveRandom(seed, 'endpoint', key, connectionId) % endpoints.length] as Endpoint, {}]
  if (affinitySeconds === undefined) return schedule()
  const last = state.affinities.get(key)
  const isRecent = last !== undefined && at - last.at < affinitySeconds * 1_000
  const sticky = isRecent ? endpoints.find((endpoint) => formatEndpoint(endpoint) === last.endpoint) : undefined
  const [endpoint, change] = sticky === undefined ? schedule() : [sticky, {}]
  return [endpoint, { ...change, affinities: state.affinities.set(key, { endpoint: formatEndpoint(endpoint), at }) }]
}

function scheduleIpvs(
  { ipvsScheduler, lastScheduled, conntrack }: NetfilterConfig & BalancerState,
  endpoints: readonly Endpoint[],
  connection: Connection,
): Selection {
  if (ipvsScheduler === 'sh') {
    const bucket = Math.imul(parseIpv4(connection.sourceIp) ?? 0, GOLDEN_RATIO_32) >>> 24
    return [endpoints[bucket % endpoints.length] as Endpoint, {}]
  }
  const key = getDestinationKey(connection)
  // The kernel breaks the ties of `lc` by recently closed connections, which has nearly the effect of round robin.
  const candidates =
    ipvsScheduler === 'lc' ? listLeastConnected(endpoints, countConnections(conntrack, key)) : endpoints
  const last = lastScheduled.get(key) ?? ''
  const next = candidates.find((endpoint) => formatEndpoint(endpoint) > last) ?? (candidates[0] as Endpoint)
  return [next, { lastScheduled: lastScheduled.set(key, formatEndpoint(next)) }]
}

function listLeastConnected(endpoints: readonly Endpoint[], counts: ReadonlyMap<string, number>): readonly Endpoint[] {
  const getCount = (endpoint: Endpoint): number => counts.get(formatEndpoint(endpoint)) ?? 0
  const least = Math.min(...endpoints.map(getCount))
  return endpoints.filter((endpoint) => getCount(endpoint) === least)
}
