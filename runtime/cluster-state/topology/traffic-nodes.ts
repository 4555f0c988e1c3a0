/** The nodes through which traffic enters the network if its user has named none. */

import type { TrafficNodeRole } from '#machines/container/network/traffic'
import type { RequestSource } from '#machines/container/network/types'
import { nodeNetworkActor } from '#protocol/cni'
import { ROUTER_ADDRESS } from '#protocol/router'
import type { ResolvedClusterOptions } from '../options/options.ts'
import { getHostIp } from './addresses.ts'

/** The last address of the pod network. */
const DEFAULT_CLIENT_IP = '10.244.255.254'
/** Its address is reserved for documentation (RFC 5737). */
export const OUTSIDE_SOURCE: RequestSource = { ip: '198.51.100.1', firstHop: ROUTER_ADDRESS }

export function createNodeSource(
  { objects }: ResolvedClusterOptions,
  host: string,
  role: TrafficNodeRole,
): RequestSource {
  if (role === 'client') return { ip: DEFAULT_CLIENT_IP, firstHop: nodeNetworkActor.at(host) }
  return { ...OUTSIDE_SOURCE, nodeIp: getHostIp(host, objects) }
}
