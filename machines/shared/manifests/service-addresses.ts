/** Fits Services to the simulated network, because a real cluster may have other address families and ranges. */

import { deriveRandom } from '#actor-model/contract'
import { parseIpAddress } from '#base/net/ip-address'
import { type Cidr, cidrContains, getIndexedIp, parseCidr, parseIpv4 } from '#base/net/ipv4'
import type { ApiObject, Service } from '#protocol/objects'
import type { LocatedManifest } from './problems.ts'

/** Holds the fields as they were written, so that a change to them is still a change. */
const ORIGINAL_ANNOTATION = 'orrery.dev/original-addresses'
const [FIRST_NODE_PORT, NODE_PORT_COUNT] = [30_000, 2_768]
const MAX_PORT = 65_535

function fitPort(port: number): number {
  const isInRange = port >= FIRST_NODE_PORT && port < FIRST_NODE_PORT + NODE_PORT_COUNT
  return isInRange || port < 0 || port > MAX_PORT ? port : FIRST_NODE_PORT + (deriveRandom(0, port) % NODE_PORT_COUNT)
}

/** Lists the node ports, as they were written, that `fitServiceAddresses` has moved into the default range. */
export function listMovedNodePorts({ metadata }: ApiObject): number[] {
  const { nodePorts = [] } = JSON.parse(metadata.annotations?.[ORIGINAL_ANNOTATION] ?? '{}') as { nodePorts?: number[] }
  return nodePorts.filter((port) => port && fitPort(port) !== port)
}

/**
 * Replaces IPv6 by IPv4, and moves cluster IPs and node ports into the simulated ranges. Equal values stay equal, so a
 * collision, or a change to an immutable address, is still rejected. So is what every cluster rejects.
 *
 * @param allocatedIps The cluster IPs of a cluster dump, which stay as they are.
 */
export function fitServiceAddresses(
  manifest: LocatedManifest,
  serviceCidr: string,
  allocatedIps: readonly (string | undefined)[],
): LocatedManifest {
  const { metadata, spec } = manifest.object as Service
  if (manifest.resource !== 'services' || !spec) return manifest
  const range = parseCidr(serviceCidr) as Cidr
  const fitIp = (ip: string): string =>
    parseIpAddress(ip) === undefined || allocatedIps.includes(ip) || cidrContains(range, parseIpv4(ip) ?? -1)
      ? ip
      : getIndexedIp(range, 256 + (deriveRandom(0, ip) % (range.size - 512)))
  const { ipFamilyPolicy, ipFamilies, clusterIP, clusterIPs, ports } = spec
  const isDualStack = ipFamilyPolicy === 'RequireDualStack' || ipFamilyPolicy === 'PreferDualStack'
  const families = ipFamilies?.toSorted().join()
  const fitted = {
    ...spec,
    ...(ipFamilyPolicy === 'RequireDualStack' && { ipFamilyPolicy: 'PreferDualStack' }),
    ...((families === 'IPv6' || (isDualStack && families === 'IPv4,IPv6')) && { ipFamilies: ['IPv4'] }),
    ...(clusterIP && { clusterIP: fitIp(clusterIP) }),
    ...(clusterIPs && { clusterIPs: (isDualStack ? clusterIPs.slice(0, 1) : clusterIPs).map((ip) => ip && fitIp(ip)) }),
    ...(ports && {
      ports: ports.map((port) => (port?.nodePort ? { ...port, nodePort: fitPort(port.nodePort) } : port)),
    }),
  }
  if (JSON.stringify(fitted) === JSON.stringify(spec)) return manifest
  const original = {
    ipFamilyPolicy,
    ipFamilies,
    clusterIP,
    clusterIPs,
    nodePorts: ports?.map((port) => port?.nodePort),
  }
  const annotations = { ...metadata.annotations, [ORIGINAL_ANNOTATION]: JSON.stringify(original) }
  return {
    ...manifest,
    object: { ...manifest.object, metadata: { ...metadata, annotations }, spec: fitted } as Service,
  }
}
