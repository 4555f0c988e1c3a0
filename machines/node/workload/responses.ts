/** The delayed responses of a container, and how injected faults show in its responses, whatever runs in it. */
import type { FailureCause, Packet, PacketOutcome } from '#protocol/packet'
import type { ContainerFaults } from '#protocol/workload'
import type { Effect } from '#runtime/contract'
import type { ActiveFaults } from './node-process/types.ts'

/** The request time of a packet has passed. */
export interface ResponseDue {
  readonly type: 'response.due'
  readonly packet: Packet
  readonly outcome: PacketOutcome
}
export interface CallResponse {
  readonly effects: readonly Effect[]
  /** What the caller gets instead if the container exits first. */
  readonly effectsOnExit: readonly Effect[]
}
/** A response that waits for CPU: the answer to a call, or the reply to a packet. */
export type QueuedResponse =
  | CallResponse
  /** `dueAt` is the monotonic time at which `requestMs` has passed. */
  | { readonly due: ResponseDue; readonly dueAt: number; readonly delayReason: string }

export const FAULT_BODY = 'injected fault'

/** Adds the fault to the reason if it is active. */
export function explainByFault(
  { faults, faultOrigins }: ActiveFaults,
  reason: string,
  fault: keyof ContainerFaults,
): FailureCause {
  const origin = faults[fault] === undefined ? undefined : faultOrigins[fault]
  if (origin === undefined) return { hop: 'container', reason }
  return { hop: 'container', reason: `${reason} because of the fault "${origin.description}"`, faultId: origin.faultId }
}

/** Returns the error response that a fault gives in place of the container's own, if any. */
export function createFaultResponse(active: ActiveFaults, server: string): PacketOutcome | undefined {
  const { httpStatus: status } = active.faults
  if (status === undefined) return undefined
  const cause = explainByFault(active, `${server} responded with ${status}`, 'httpStatus')
  return { kind: 'response', status, body: FAULT_BODY, server, cause }
}
