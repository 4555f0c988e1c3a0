/** Passes faults to the sockets on which the user's programs make their calls. */
import type { EventObject } from 'xstate'
import type { CallFault, CallFaultEvent } from '#node/workload/node-process/types'
import type { InClusterRequestInput } from '#protocol/in-cluster-request'
import type { Packet, SocketPeer } from '#protocol/packet'
import type { ActorSystem, EventQueueItem } from '#runtime/actor-system'
import type { Address } from '#runtime/contract'
import { deliverNow } from '#runtime/fault-operations'

type Caller = Pick<SocketPeer, 'process' | 'socket'>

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
    const context = system.snapshot(address)?.context as ApiCallContext
    const isSender = address === client || context.route?.request === request
    if (isSender) return { process: context.owner, socket: context.request.socket }
  }
  return undefined
}

export function createCallFaultMessage({ process, socket }: Caller, fault: CallFault) {
  const event: CallFaultEvent = { type: 'call.fault', socket, fault }
  return { from: process, to: process, event, number: 0, receiverStartSeq: 0 }
}

/** Gives the server a reset in place of a rejected segment, so that no retransmission of it is executed either. */
export function resetServerEnd(system: ActorSystem, item: EventQueueItem): void {
  const packet = item.event as Packet
  const { payload } = packet
  if (payload.kind !== 'segment') return
  const message = { type: 'socket.reset', socket: payload.message.socket }
  const event: Packet = { ...packet, payload: { ...payload, message, request: undefined } }
  deliverNow(system, { ...item, event })
}
