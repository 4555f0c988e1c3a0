/**
 * The CNI plugin `bridge`: connects a network namespace to the node's bridge with a veth pair, using addresses from
 * host-local. Resources created before a failure remain until DEL.
 *
 * Modelled on containernetworking/plugins v1.1.1, plugins/main/bridge/bridge.go.
 */

import { SortedMap } from '#actor-model/base/sorted-map'
import {
  type AllocatedIp,
  allocateContainerIps,
  EMPTY_IP_ALLOCATIONS,
  type IpAllocationFailure,
  type IpAllocations,
  releaseContainerIps,
} from './host-local.ts'
import type { IpRangeConfig } from './range-set.ts'

export interface CniNetworkConfig {
  /** The name of the bridge. */
  readonly bridge: string
  readonly ranges: readonly (readonly IpRangeConfig[])[]
  /** Routes passed to the container unchanged. */
  readonly routes?: readonly CniRoute[]
}
export interface CniRoute {
  readonly dst: string
}
/** Builds the configuration of a node's pod network with a single IP range. */
export const createPodNetworkConfig = (range: IpRangeConfig): CniNetworkConfig => ({
  bridge: 'cni0',
  ranges: [[range]],
})

export interface CniAttachments extends IpAllocations {
  /** Containers that have an `eth0`. The interface is created before an IP is allocated. */
  readonly interfaces: SortedMap<true>
}
export const EMPTY_CNI_ATTACHMENTS: CniAttachments = { ...EMPTY_IP_ALLOCATIONS, interfaces: SortedMap.of<true>() }

export interface CniAddResult {
  readonly ips: readonly AllocatedIp[]
  /** The bridge, the host end of the veth pair (randomly named on a real node), and the container's interface. */
  readonly interfaces: readonly string[]
  readonly routes: readonly CniRoute[] | null
  readonly allocations: CniAttachments
}
/** Arguments that the container runtime passes to a CNI call. */
export interface CniArguments {
  readonly requested?: readonly string[]
  /** Simulates a failure to open the network namespace at this path. */
  readonly missingNetns?: string
}

const CONTAINER_INTERFACE = 'eth0'

/** CNI ADD: creates the container's interface and allocates its IPs. */
export function runCniAdd(
  { bridge, ranges, routes = [] }: CniNetworkConfig,
  previous: CniAttachments,
  container: string,
  { requested = [], missingNetns }: CniArguments = {},
): CniAddResult | IpAllocationFailure<CniAttachments> {
  if (missingNetns !== undefined) {
    const reason = `failed to Statfs "${missingNetns}": no such file or directory`
    return { error: `failed to open netns "${missingNetns}": ${reason}`, allocations: previous }
  }
  if (previous.interfaces.has(container))
    return { error: `container veth name provided (${CONTAINER_INTERFACE}) already exists`, allocations: previous }
  const interfaces = previous.interfaces.set(container, true)
  const reservation = allocateContainerIps(ranges, previous, container, requested)
  const allocations = { ...reservation.allocations, interfaces }
  if ('error' in reservation) return { error: reservation.error, allocations }
  return {
    ips: reservation.ips,
    interfaces: [bridge, 'veth', CONTAINER_INTERFACE],
    routes: routes.length === 0 ? null : routes,
    allocations,
  }
}

/** CNI DEL: releases the interface and IPs. It succeeds even if they or the network namespace no longer exist. */
export const runCniDel = (previous: CniAttachments, container: string): CniAttachments => ({
  ...releaseContainerIps(previous, container),
  interfaces: previous.interfaces.delete(container),
})
