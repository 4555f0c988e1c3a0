/** The processes attached to each IP address of a node. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import type { Address, Effect } from '#actor-model/contract'
import { recordSimulatorAssumption } from '#api/assumptions/assumption'
import type { PortMapping } from '#protocol/cri/sandboxes'
import type { Packet, SocketBound } from '#protocol/packet'

type Socket = SocketBound & { readonly owner: Address }
/** Sockets by IP address. */
export type NodeSockets = SortedMap<readonly Socket[]>

const listOtherSockets = (sockets: NodeSockets, ip: string, owner: Address): readonly Socket[] =>
  (sockets.get(ip) ?? []).filter((socket) => socket.owner !== owner)

export const bindSocket = (sockets: NodeSockets, owner: Address, event: SocketBound): NodeSockets =>
  sockets.set(event.ip, [...listOtherSockets(sockets, event.ip, owner), { ...event, owner }])

/** Whether another process is known to listen on the port, as opposed to being assumed to. */
export const isPortTaken = (sockets: NodeSockets, owner: Address, ip: string, port: number): boolean =>
  listOtherSockets(sockets, ip, owner).some(
    ({ exclusivePort, claim }) => exclusivePort === port || claim?.ports.includes(String(port)),
  )

/** A program's `listen` has already succeeded, so it cannot fail with `EADDRINUSE` as it should. */
export function reportPortConflict(sockets: NodeSockets, owner: Address, { ip, claim }: SocketBound): Effect[] {
  if (claim === undefined) return []
  const port = claim.ports.find((each) => isPortTaken(sockets, owner, ip, Number(each)))
  if (port === undefined) return []
  const detail = `listening on port ${port}, which another process already uses (EADDRINUSE)`
  const feature = claim.isShell ? 'tool-variant' : 'unsupported-call'
  return [recordSimulatorAssumption({ feature, ...claim.origin, detail })]
}

export function closeSockets(sockets: NodeSockets, owner: Address): NodeSockets {
  let remaining = sockets
  for (const attached of sockets.values()) {
    const ip = attached.find((socket) => socket.owner === owner)?.ip
    if (ip === undefined) continue
    const others = listOtherSockets(sockets, ip, owner)
    remaining = others.length === 0 ? remaining.delete(ip) : remaining.set(ip, others)
  }
  return remaining
}

/** Lists the processes that may listen on a packet's destination, most specific first. */
export function listListeners(sockets: NodeSockets, { destinationIp, port, target }: Packet): Address[] {
  const isTarget = (socket: Socket): boolean => target !== undefined && socket.target === target
  const rank = ({ ports, anyPort }: Socket): number => Number(anyPort) + Number(!ports.includes(port))
  return (sockets.get(destinationIp) ?? [])
    .filter((socket) => socket.anyPort || socket.ports.includes(port) || isTarget(socket))
    .sort((a, b) => rank(a) - rank(b) || Number(isTarget(b)) - Number(isTarget(a)))
    .map(({ owner }) => owner)
}

/** The CNI plugin `portmap` restricts a mapping to its `hostIP`, unless that is unspecified (`fillDnatRules`). */
function matchesPortMapping({ hostIp, hostPort, protocol }: PortMapping, packet: Packet): boolean {
  if (hostPort !== packet.port || protocol !== packet.protocol) return false
  return !hostIp || hostIp === '0.0.0.0' || hostIp === (packet.loopbackIp ?? packet.destinationIp)
}

/** Translates a packet for the node itself to the pod that has its `hostPort`, if any. */
export function translateHostPort(sockets: NodeSockets, packet: Packet): Packet {
  for (const { ip, hostPorts } of sockets.values().flat()) {
    const mapping = hostPorts?.find((each) => matchesPortMapping(each, packet))
    if (mapping === undefined) continue
    return { ...packet, destinationIp: ip, port: mapping.containerPort, loopbackIp: undefined }
  }
  return packet
}
