/**
 * How a program learns of a dead peer: as on Linux, only from what happens to the segments that it sends. The runtime's
 * notice that a host is unreachable stands for client-go's health check, which a plain socket lacks.
 */

import { type Address, monitor, type PeerLostEvent } from '#actor-model/contract'
import type { SocketId } from '#protocol/program'
import { isSilent } from './call-faults.ts'
import { closeClientConnection } from './incoming.ts'
import { findPeer, receiveAnswerOfHost, restartKeepAlive, sendProbe } from './keep-alive.ts'
import { failSocket, getSocket, hasUnacknowledgedData, listSockets, setSocket } from './socket-table.ts'
import { retransmitSegments, scheduleRetransmission } from './streams.ts'
import type { OutgoingHttpSocket, ProcessStep, Socket } from './types.ts'

/** Linux's `tcp_retries2`, which gives up after about 15 minutes. */
const MAX_RETRANSMISSIONS = 15

export function handleRetransmissionTimeout(step: ProcessStep, id: SocketId, attempts: number): void {
  const socket = getSocket(step, id) as Socket
  if (attempts >= MAX_RETRANSMISSIONS) {
    if (hasUnacknowledgedData(socket)) failSocket(step, id, 'ETIMEDOUT')
    return
  }
  if (socket.kind === 'stream') retransmitSegments(step, id, socket, attempts + 1)
  else if (socket.kind === 'outgoing' && socket.peer !== undefined) sendProbe(step, id, socket.peer)
  scheduleRetransmission(step, id, attempts + 1)
}

/** The host of `address` is up, but has no such actor. */
export function handleRefusedSegment(step: ProcessStep, address: Address): void {
  for (const [id, socket] of listSockets(step)) {
    if (findPeer(socket)?.process !== address || !awaitsAnswer(step, id, socket)) continue
    if (socket.kind === 'stream') failSocket(step, id, 'ECONNRESET')
    else {
      // A host that is not a node has nothing that answers probes, but its refusal shows as well that it is there.
      restartKeepAlive(step, id)
      receiveAnswerOfHost(step, id, socket)
    }
  }
}

function awaitsAnswer({ context }: ProcessStep, id: SocketId, socket: Socket): boolean {
  if (socket.kind === 'outgoing' && socket.outage === 'partition') return true
  return hasUnacknowledgedData(socket) || context.keepAlives.get(String(id))?.isProbing === true
}

function findMonitoredActor(socket: Socket): Address | undefined {
  if (socket.kind === 'stream') return socket.peer?.process
  return socket.kind === 'incoming' ? socket.packet.client : socket.monitored
}

export function handlePeerLoss(step: ProcessStep, { address, reason, cause }: PeerLostEvent): void {
  for (const [id, socket] of listSockets(step)) {
    // After its response, no client of a request is left to report the exit of such a server.
    const hasServerExited = socket.kind === 'outgoing' && socket.server === address && reason !== 'unreachable'
    if (hasServerExited && isSilent(step, id)) failSocket(step, id, 'ECONNRESET')
    if (findMonitoredActor(socket) !== address) continue
    if (reason !== 'unreachable') handlePeerExit(step, id, socket, reason === 'crashed')
    else if (cause === 'reset') failSocket(step, id, 'ECONNRESET')
    else if (socket.kind === 'outgoing') cutOff(step, id, socket, cause === 'partition')
    else if (cause === 'partition') step.effects.push(monitor(address))
  }
}

function handlePeerExit(step: ProcessStep, id: SocketId, socket: Socket, hasCrashed: boolean): void {
  if (socket.kind === 'incoming') return closeClientConnection(step, socket.packet.client, socket.packet.connection)
  // The client of the request reports the exit of such a server.
  if (socket.kind !== 'stream') return
  // A program has sent its own FIN. If that was lost, its peer must not learn of the exit in another way.
  const hasSentEnd = socket.hasPeerEnded || !(hasCrashed || socket.peer?.isProxy)
  if (!hasSentEnd) failSocket(step, id, 'ECONNRESET')
}

/**
 * A simulated server forgets a connection after an outage. A real one would resume after a partition, so the program
 * then gets a reset as soon as the path is back, rather than waiting forever.
 */
function cutOff(step: ProcessStep, id: SocketId, socket: OutgoingHttpSocket, isPartition: boolean): void {
  setSocket(step, id, { ...socket, outage: isPartition ? 'partition' : 'power loss' })
  if (isPartition || hasUnacknowledgedData(socket)) scheduleRetransmission(step, id, 0)
}
