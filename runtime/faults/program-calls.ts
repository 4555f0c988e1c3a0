/**
 * Passes faults to the sockets on which the user's Node.js programs make their calls. A fault intercepts a packet or an
 * API request, but the program must notice it on a socket, for example as a reset in place of the response. These
 * functions find that socket, and send a `call.fault` event to its process.
 *
 * A segment is a packet with the raw data of a socket.
 */

import type { EventObject } from 'xstate'
import type { Address } from '#actor-model/contract'
import { formatSystem } from '#machines/container/node-process/socket-table'
import type { CallFault, CallFaultEvent, NodeProcessContext, Socket } from '#machines/container/node-process/types'
import type { InClusterRequestInput } from '#protocol/in-cluster-request'
import type { Packet, PacketReply, SocketPeer } from '#protocol/packet'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system/actor-system'
import { deliverNow } from '#runtime/actor-system/fault-operations'
import type { ClusterHosts } from '#runtime/cluster-state/topology/node-membership'
import type { FaultEffect } from './definition.ts'

type Caller = Pick<SocketPeer, 'process' | 'socket'>

/** The kinds of fault that act on a single call of a program. */
export const CALL_FAULT_KINDS: readonly string[] = ['lose-response', 'fail-request', 'delay-response']

/** How long the searches delay the response to a program's call. */
export const CALL_DELAY_MS = 5_000
/** The status with which the searches fail a program's call. Clients commonly treat it as temporary. */
export const CALL_FAILURE_CODE = 503

/** @param packet A packet in which `findOutgoingRequest` has found a call. */
export function getCaller({ payload, client, connection }: Packet): Caller {
  if (payload.kind === 'http' && payload.peer !== undefined) return payload.peer
  return { process: client, socket: connection }
}

interface ApiCallContext extends InClusterRequestInput {
  readonly owner: Address
  readonly route?: { readonly request: EventObject }
}

/** Finds the program that has sent an API request. Behind the load balancer, only the request itself identifies it. */
export function findApiCaller(system: ActorSystem, client: Address, request: EventObject): Caller | undefined {
  for (const address of system.addresses) {
    if (system.machineId(address) !== 'in-cluster-request') continue
    const context = system.peek(address)?.context as ApiCallContext
    const isSender = address === client || context.route?.request === request
    if (isSender) return { process: context.owner, socket: context.request.socket }
  }
  return undefined
}

export function createCallFaultMessage({ process, socket }: Caller, fault: CallFault) {
  const event: CallFaultEvent = { type: 'call.fault', socket, fault }
  return { from: process, to: process, event, number: 0, receiverStartSeq: 0 }
}

/** Gives the receiver a reset in place of a rejected segment, so that no retransmission of it is executed either. */
export function replaceSegmentWithReset(system: ActorSystem, item: EventQueueItem): void {
  const packet = item.event as Packet
  const { payload } = packet
  if (payload.kind !== 'segment') return
  const message = { type: 'socket.reset', socket: payload.message.socket }
  const event: Packet = { ...packet, payload: { ...payload, message, request: undefined } }
  deliverNow(system, { ...item, event })
}

/** Gives the client a reset in place of a program's response. */
export function replaceResponseWithReset(system: ActorSystem, item: EventQueueItem, faultId?: number): void {
  if (item.event.type === 'packet') {
    deliverNow(system, createCallFaultMessage(getCaller(item.event as Packet), { action: 'disconnect' }))
    return replaceSegmentWithReset(system, item)
  }
  const reason = 'a fault reset the connection in place of the response'
  const outcome = { kind: 'reset', hop: 'fault', reason, ...(faultId !== undefined && { faultId }) } as const
  const event: PacketReply = { ...(item.event as PacketReply), outcome }
  deliverNow(system, { ...item, event })
}

/** A connection that a program has opened, or is opening. */
interface ProgramConnection extends Caller {
  readonly podUid: string
  /** The `host:port`, as the program names it. */
  readonly destination: string
}

function findConnection(system: ActorSystem, { process, socket: id }: Caller): ProgramConnection | undefined {
  if (system.machineId(process) !== 'node-process') return undefined
  const { sockets, podUid } = system.peek(process)?.context as NodeProcessContext
  const socket: Socket | undefined = sockets.get(String(id))
  if (socket?.kind === 'incoming' || socket?.destination === undefined || 'isClosed' in socket) return undefined
  return { process, socket: id, podUid, destination: formatSystem(socket.destination) }
}

/** Returns the connection that a packet opens, as the packet leaves its program. */
export function findNewConnection(system: ActorSystem, { from, event }: EventQueueItem): ProgramConnection | undefined {
  if (event.type !== 'packet') return undefined
  const { client, payload } = event as Packet
  if (client !== from || payload.kind !== 'connect' || payload.peer === undefined) return undefined
  return findConnection(system, payload.peer)
}

export function listProgramConnections({ system }: ClusterHosts): ProgramConnection[] {
  const processes = system.addresses.filter((address) => system.machineId(address) === 'node-process')
  return processes.flatMap((process) => {
    const { sockets } = system.peek(process)?.context as NodeProcessContext
    return sockets.keys().flatMap((id) => findConnection(system, { process, socket: Number(id) }) ?? [])
  })
}

/** Returns an effect that resets the connections, at both ends. */
export function planDisconnection(connections: readonly ProgramConnection[]): FaultEffect {
  const messages = connections.map((connection) => createCallFaultMessage(connection, { action: 'disconnect' }))
  return {
    target: 'connections of programs',
    apply({ system }) {
      for (const message of messages) deliverNow(system, message)
    },
  }
}
