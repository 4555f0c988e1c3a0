/** The connection tracking table. A tracked connection keeps its translation and verdict when the rules change. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'
import type { Connection } from '#protocol/network'
import type { Packet } from '#protocol/packet'
import { toServiceFrontendKey } from './rules.ts'

interface ConntrackEntry {
  /** The destination before translation, such as `10.96.0.10:53/UDP`. */
  readonly destination: string
  readonly translated: Pick<Packet, 'sourceIp' | 'destinationIp' | 'port' | 'target'>
}
export type ConntrackTable = SortedMap<ConntrackEntry>

export const getDestinationKey = ({ destinationIp, port, protocol }: Connection): string =>
  toServiceFrontendKey(destinationIp, port, protocol)
const getKey = (packet: Packet): string => `${packet.client} ${packet.connection} ${getDestinationKey(packet)}`

export const findConnection = (table: ConntrackTable, packet: Packet): ConntrackEntry | undefined =>
  table.size === 0 ? undefined : table.get(getKey(packet))

export const addConnection = (
  table: ConntrackTable,
  original: Packet,
  { sourceIp, destinationIp, port, target }: Packet,
): ConntrackTable =>
  table.set(getKey(original), {
    destination: getDestinationKey(original),
    translated: { sourceIp, destinationIp, port, target },
  })

/** Removes one connection of a client, or all of them. */
export function removeConnections(table: ConntrackTable, client: Address, connection?: number): ConntrackTable {
  const prefix = connection === undefined ? client : `${client} ${connection}`
  return table
    .between(`${prefix} `, `${prefix}!`)
    .keys()
    .reduce((rest, key) => rest.delete(key), table)
}

/** Counts the open connections to a Service address by endpoint (`ip:port`). */
export function countConnections(table: ConntrackTable, frontendKey: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>()
  table.forEach(({ destination, translated }) => {
    const endpoint = `${translated.destinationIp}:${translated.port}`
    if (destination === frontendKey) counts.set(endpoint, (counts.get(endpoint) ?? 0) + 1)
  })
  return counts
}
