/** TCP's keep-alive probes (`tcp_keepalive_timer` in Linux). The kernel sends and answers them, even during a pause. */

import { getAddressHost, housekeeping, periodic, send, setTimer } from '#actor-model/contract'
import { nodeNetworkActor } from '#protocol/cni'
import type { SocketPeer } from '#protocol/packet'
import type { KeepAlive, SocketId } from '#protocol/program'
import { createSegment, UNORDERED } from '#protocol/segment'
import {
  failSocket,
  getOwnEnd,
  getSocket,
  hasUnacknowledgedData,
  reportAssumedReset,
  setSocket,
  stopKeepAlive,
} from './socket-table.ts'
import type { ProcessStep, Socket, SocketTimerDue } from './types.ts'

/** Idle time is skipped only after a whole round of each periodic timer, so rarer probes are simply sent on time. */
const MAX_SKIPPED_PERIOD_MS = 10_000

/** Returns who answers probes. For a peer that is not a program, that is its node. */
export function findPeer(socket: Socket): SocketPeer | undefined {
  if (socket.kind !== 'incoming') return socket.peer
  const { client, sourceIp, port } = socket.packet
  return { process: nodeNetworkActor.at(getAddressHost(client)), socket: 1, ip: sourceIp, port }
}

export function sendProbe(step: ProcessStep, id: SocketId, peer: SocketPeer): void {
  const probe = createSegment(getOwnEnd(step, id), peer, { message: { type: 'tcp.probe' }, sequence: UNORDERED })
  step.effects.push(send(peer.process, probe))
}

export function setKeepAlive(step: ProcessStep, id: SocketId, keepAlive: KeepAlive | undefined): void {
  if (keepAlive === undefined || getSocket(step, id) === undefined) return stopKeepAlive(step, id)
  step.context.keepAlives = step.context.keepAlives.set(String(id), { ...keepAlive, isProbing: false })
  const timer = createTimer(id, keepAlive.idleMs, 0)
  step.effects.push(keepAlive.idleMs <= MAX_SKIPPED_PERIOD_MS ? periodic(timer) : housekeeping(timer))
}

const createTimer = (socket: SocketId, delayMs: number, attempts: number) =>
  setTimer<SocketTimerDue<'keepAlive.due'>>(`keep-alive ${socket}`, delayMs, {
    type: 'keepAlive.due',
    socket,
    attempts,
  })

/** Starts the idle time again, because the peer has been heard from. */
export function restartKeepAlive(step: ProcessStep, id: SocketId): void {
  setKeepAlive(step, id, step.context.keepAlives.get(String(id)))
}

/** The host of a peer that is not a program has answered a probe. */
export function receiveAnswerOfHost(step: ProcessStep, id: SocketId, socket: Socket): void {
  if (socket.kind !== 'outgoing') return
  if (socket.outage === 'partition') reportAssumedReset(step, socket)
  if (socket.outage !== undefined) failSocket(step, id, 'ECONNRESET')
  else setSocket(step, id, { ...socket, isAcknowledged: true })
}

export function probeIdleSocket(step: ProcessStep, id: SocketId, attempts: number): void {
  const socket = getSocket(step, id) as Socket
  const keepAlive = step.context.keepAlives.get(String(id)) as KeepAlive
  const peer = findPeer(socket)
  const isAssumedAlive = peer === undefined
  // While data is outstanding, only its retransmissions decide, so probes do not shorten their 15 minutes.
  if (isAssumedAlive || hasUnacknowledgedData(socket)) return
  if (attempts >= keepAlive.count) return failSocket(step, id, 'ETIMEDOUT')
  step.context.keepAlives = step.context.keepAlives.set(String(id), { ...keepAlive, isProbing: true })
  sendProbe(step, id, peer)
  step.effects.push(createTimer(id, keepAlive.intervalMs, attempts + 1))
}
