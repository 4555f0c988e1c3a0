/** The open sockets of a process. */

import { cancelTimer, defineChildActor, send, stop } from '#actor-model/contract'
import type { InClusterRequestProtocol } from '#protocol/in-cluster-request'
import type { SocketId } from '#protocol/program'
import type { NetworkClientProtocol } from '../network/types.ts'
import type { Destination, OutgoingHttpSocket, ProcessStep, Socket } from './types.ts'

const clientActor = defineChildActor<NetworkClientProtocol>()

/** Returns the address of the network client of a DNS query, or of a connection that the program has opened. */
export const getClientAddress = ({ delivery }: ProcessStep, purpose: 'dns' | 'socket', id: number) =>
  clientActor.under(delivery.self, `${purpose}-${id}`)

const apiRequestActor = defineChildActor<InClusterRequestProtocol>()

export const getApiRequestAddress = ({ delivery }: ProcessStep, id: SocketId, { requestCount }: OutgoingHttpSocket) =>
  apiRequestActor.under(delivery.self, `api-${id}-${requestCount}`)

export const getSocket = ({ context }: ProcessStep, id: SocketId): Socket | undefined => context.sockets.get(String(id))

export const listSockets = ({ context: { sockets } }: ProcessStep): (readonly [SocketId, Socket])[] =>
  sockets.keys().map((key) => [Number(key), sockets.get(key) as Socket])

export function setSocket({ context }: ProcessStep, id: SocketId, socket: Socket): void {
  context.sockets = context.sockets.set(String(id), socket)
}

export const getOwnEnd = ({ context, delivery }: ProcessStep, socket: SocketId) => ({
  process: delivery.self,
  socket,
  ip: context.source.ip,
})

/** Returns the `system` by which faults select the calls to a destination. */
export const formatSystem = ({ host, ip, port }: Destination): string => `${host || ip}:${port}`

export function hasUnacknowledgedData(socket: Socket): boolean {
  if (socket.kind === 'stream') return socket.acknowledgedCount < socket.sentCount
  return socket.kind === 'outgoing' && socket.isAwaitingResponse && !socket.isAcknowledged
}

export function reportAssumedReset({ report }: ProcessStep, { destination }: OutgoingHttpSocket): void {
  report.assumptions.push({ feature: 'connection-reset', detail: `${destination.host}:${destination.port}` })
}

export function stopKeepAlive({ context, effects }: ProcessStep, id: SocketId): void {
  if (!context.keepAlives.has(String(id))) return
  context.keepAlives = context.keepAlives.delete(String(id))
  effects.push(cancelTimer(`keep-alive ${id}`))
}

/** A client that is still connecting is closed once it has a result, because a server may have accepted it. */
export function removeSocket(step: ProcessStep, id: SocketId): void {
  const socket = getSocket(step, id)
  if (socket === undefined) return
  step.context.sockets = step.context.sockets.delete(String(id))
  stopKeepAlive(step, id)
  if (socket.kind !== 'incoming') step.effects.push(cancelTimer(`retransmission ${id}`))
  if (socket.kind === 'outgoing' && socket.apiRequest) step.effects.push(stop(getApiRequestAddress(step, id, socket)))
  const isConnecting = socket.kind === 'stream' && socket.peer === undefined
  if (id > 0 && !isConnecting) step.effects.push(send(getClientAddress(step, 'socket', id), { type: 'client.close' }))
}

export function failSocket(step: ProcessStep, id: SocketId, code: string): void {
  const socket = getSocket(step, id)
  removeSocket(step, id)
  if (socket === undefined || (socket.kind === 'stream' && socket.isClosed)) return
  step.inputs.push({ type: 'socket.failed', socket: id, code })
}
