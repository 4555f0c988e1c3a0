/**
 * The CNI IPAM plugin `host-local`. It allocates round-robin from the last reserved IP, so that a released IP is reused
 * as late as possible.
 *
 * Modelled on containernetworking/plugins v1.1.1, plugins/ipam/host-local (main.go, backend/allocator/allocator.go).
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import { formatIpAddress, type IpAddress, parseIpAddress } from '#base/net/ip-address'
import {
  findRangeContainingIp,
  formatIpRangeSet,
  type IpRange,
  type IpRangeConfig,
  type IpRangeSet,
  iterateIpsRoundRobin,
  parseIpRangeSets,
} from './range-set.ts'

/** The contents of host-local's data directory: the owner of each IP and the last reserved IP of each range set. */
export interface IpAllocations {
  readonly byAddress: SortedMap<string>
  readonly byContainer: SortedMap<readonly string[]>
  /** The last reserved IP by range set index, or `''` if there is none. */
  readonly lastReserved: readonly string[]
}
export const EMPTY_IP_ALLOCATIONS: IpAllocations = {
  byAddress: SortedMap.of<string>(),
  byContainer: SortedMap.of<readonly string[]>(),
  lastReserved: [],
}

export interface AllocatedIp {
  readonly ip: string
  readonly prefixLength: number
  readonly gateway: string
}
export interface IpAllocationFailure<T> {
  readonly error: string
  /** The state after the failure, which can differ from the state before the attempt. */
  readonly allocations: T
}
export type IpAllocationResult =
  { readonly ips: readonly AllocatedIp[]; readonly allocations: IpAllocations } | IpAllocationFailure<IpAllocations>

/**
 * CNI ADD: allocates one IP from each range set, using a requested IP if the set contains it. Any failure releases all
 * of them.
 */
export function allocateContainerIps(
  config: readonly (readonly IpRangeConfig[])[],
  previous: IpAllocations,
  container: string,
  requested: readonly string[],
): IpAllocationResult {
  const sets = parseIpRangeSets(config)
  if (typeof sets === 'string') return { error: sets, allocations: previous }
  let allocations = previous
  let remaining = requested
  const ips: AllocatedIp[] = []
  const rollBack = (error: string): IpAllocationFailure<IpAllocations> => ({
    error,
    allocations: releaseContainerIps(allocations, container),
  })
  for (const [index, set] of sets.entries()) {
    const requestedIp = remaining.find((ip) => isInRangeSet(set, ip))
    const result =
      requestedIp === undefined
        ? pickNextFreeIp(set, index, allocations, container)
        : pickRequestedIp(set, allocations, requestedIp)
    if (typeof result === 'string') return rollBack(`failed to allocate for range ${index}: ${result}`)
    remaining = remaining.filter((ip) => ip !== requestedIp)
    allocations = recordAllocation(allocations, container, index, result.ip)
    ips.push(result)
  }
  return remaining.length > 0
    ? rollBack(`failed to allocate all requested IPs: ${remaining.join(' ')}`)
    : { ips, allocations }
}

/** CNI DEL: releases the container's IPs. It succeeds even if there are none. */
export function releaseContainerIps(allocations: IpAllocations, container: string): IpAllocations {
  const ips = allocations.byContainer.get(container)
  if (ips === undefined) return allocations
  return {
    ...allocations,
    byAddress: ips.reduce((remaining, ip) => remaining.delete(ip), allocations.byAddress),
    byContainer: allocations.byContainer.delete(container),
  }
}

function isInRangeSet(set: IpRangeSet, ip: string): boolean {
  const address = parseIpAddress(ip)
  return address !== undefined && findRangeContainingIp(set, address) !== undefined
}

function pickRequestedIp(set: IpRangeSet, { byAddress }: IpAllocations, ip: string): AllocatedIp | string {
  const address = parseIpAddress(ip) as IpAddress
  const range = findRangeContainingIp(set, address) as IpRange
  const allocated = toAllocatedIp(address, range)
  if (allocated.ip === allocated.gateway) return `requested ip ${ip} is subnet's gateway`
  return byAddress.has(allocated.ip)
    ? `requested IP address ${ip} is not available in range set ${formatIpRangeSet(set)}`
    : allocated
}

function pickNextFreeIp(
  set: IpRangeSet,
  index: number,
  allocations: IpAllocations,
  container: string,
): AllocatedIp | string {
  const existing = allocations.byContainer.get(container)?.find((ip) => isInRangeSet(set, ip))
  if (existing !== undefined)
    return `${existing} has been allocated to ${container}, duplicate allocation is not allowed`
  for (const [address, range] of iterateIpsRoundRobin(set, parseIpAddress(allocations.lastReserved[index] ?? ''))) {
    if (!allocations.byAddress.has(formatIpAddress(address))) return toAllocatedIp(address, range)
  }
  return `no IP addresses available in range set: ${formatIpRangeSet(set)}`
}

const toAllocatedIp = (address: IpAddress, { prefixLength, gateway }: IpRange): AllocatedIp => ({
  ip: formatIpAddress(address),
  prefixLength,
  gateway: formatIpAddress(gateway),
})

export function recordAllocation(
  allocations: IpAllocations,
  container: string,
  index: number,
  ip: string,
): IpAllocations {
  const { byAddress, byContainer, lastReserved } = allocations
  const last = Array.from({ length: Math.max(lastReserved.length, index + 1) }, (_, i) => lastReserved[i] ?? '')
  return {
    byAddress: byAddress.set(ip, container),
    byContainer: byContainer.set(container, [...(byContainer.get(container) ?? []), ip]),
    lastReserved: last.with(index, ip),
  }
}
