/** Host IP addresses: control plane hosts start at 192.168.0.10, workers at 192.168.1.1. */
import { getControlPlaneIp } from '#protocol/api-endpoints'
import type { ApiObject } from '#protocol/objects'
import { getNodesFromClusterDump } from './dump.ts'

const KWOK_HOST_IP = '192.168.0.5'

/**
 * Returns the IP address of a host.
 *
 * @param host A host name such as `cp-1`, `node-17` or `kwok`.
 * @param objects The cluster's initial objects. Nodes among them get worker addresses, in order.
 */
export function getHostIp(host: string, objects: readonly ApiObject[] = []): string {
  const ordinal = getNodesFromClusterDump(objects).get(host)?.ordinal
  if (ordinal !== undefined) return getHostIp(`node-${ordinal}`)
  const dash = host.lastIndexOf('-')
  const number = Number(host.slice(dash + 1))
  if (host.startsWith('cp-')) return getControlPlaneIp(number)
  return host.startsWith('node-') ? `192.168.${1 + Math.floor(number / 250)}.${number % 250}` : KWOK_HOST_IP
}
