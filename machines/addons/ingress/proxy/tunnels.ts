/** Relays a WebSocket or a streamed response between two programs, once the response has begun. */

import type { SortedMap } from '#actor-model/base/sorted-map'
import { type ActionResult, type Address, type Effect, housekeeping, send, setTimer } from '#actor-model/contract'
import type { SocketPeer } from '#protocol/packet'
import { answerForClosedSocket, answerSegment, createSegment, type Segment, UNORDERED } from '#protocol/segment'
import type { PodNetwork } from '#protocol/workload'

interface Tunnel {
  readonly client: SocketPeer
  readonly server: SocketPeer
  readonly isUpgraded: boolean
  /** How long both programs may be silent. Undefined if there is no limit. */
  readonly idleTimeoutMs: number | undefined
}
export interface TunnelTable {
  readonly self: Address
  readonly network: Pick<PodNetwork, 'ip' | 'pod'>
  /** By the ID of the upstream packet. That is also the ID of the socket to the server, and negated, to the client. */
  readonly tunnels: SortedMap<Tunnel>
}

/** Only its idle timeout removes a tunnel from the table, so one without a limit gets this when a program closes it. */
const LINGER_MS = 60_000

export function startIdleTimeout(id: number, idleTimeoutMs: number | undefined): Effect[] {
  if (idleTimeoutMs === undefined) return []
  return [housekeeping(setTimer(`tunnel ${id}`, idleTimeoutMs, { type: 'tunnel.timeout', id }))]
}

export function getProxySocket({ self, network }: TunnelTable, socket: number, port: number): SocketPeer {
  return { process: self, socket, ip: network.ip, port, isProxy: true }
}

/** The two programs acknowledge and retransmit for each other, so the proxy needs no buffers. */
export function relaySegment(table: TunnelTable, segment: Segment): ActionResult<TunnelTable> {
  const { message, sequence } = segment.payload
  const id = Math.abs(message.socket)
  const tunnel = table.tunnels.get(String(id))
  if (tunnel === undefined) return [{}, answerForClosedSocket(segment)]
  if (message.type === 'tcp.probe') return [{}, answerSegment(segment, 'tcp.ack')]
  const to = message.socket < 0 ? tunnel.server : tunnel.client
  const from = getProxySocket(table, -message.socket, to.port)
  const relay = send(to.process, createSegment(from, to, { message, sequence }))
  const isClosing = message.type === 'socket.end' || message.type === 'socket.reset'
  if (isClosing && tunnel.idleTimeoutMs === undefined) {
    const tunnels = table.tunnels.set(String(id), { ...tunnel, idleTimeoutMs: LINGER_MS })
    return [{ tunnels }, [relay, ...startIdleTimeout(id, LINGER_MS)]]
  }
  // A segment's ID counts its retransmissions.
  const isNewData = message.type === 'socket.data' && segment.id === 0
  return [{}, isNewData ? [relay, ...startIdleTimeout(id, tunnel.idleTimeoutMs)] : relay]
}

export function closeTunnel(table: TunnelTable, id: number): ActionResult<TunnelTable> {
  const { client, server, isUpgraded } = table.tunnels.get(String(id)) as Tunnel
  const close = (socket: number, to: SocketPeer, type: 'socket.end' | 'socket.reset'): Effect => {
    const from = getProxySocket(table, socket, to.port)
    return send(to.process, createSegment(from, to, { message: { type }, sequence: UNORDERED }))
  }
  // A response that is cut off must not look complete.
  const effects = [close(id, server, 'socket.end'), close(-id, client, isUpgraded ? 'socket.end' : 'socket.reset')]
  return [{ tunnels: table.tunnels.delete(String(id)) }, effects]
}
