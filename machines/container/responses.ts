/** The delayed responses of a container, and how injected faults show in its responses, whatever runs in it. */

import { type Address, type CallId, type Effect, setTimer } from '#actor-model/contract'
import type { CriErrorResponse, CriResponse, ProbeResponse } from '#protocol/cri'
import type { HttpResponse } from '#protocol/network'
import type { FailureCause, Packet, PacketOutcome } from '#protocol/packet'
import type { ContainerFaults, ContainerInput } from '#protocol/workload'
import type { ActiveFaults } from './node-process/types.ts'

export interface PendingContainerCaller {
  readonly from: Address
  readonly call: CallId<CriResponse | CriErrorResponse | ProbeResponse | HttpResponse>
}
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

export const describeServer = ({ network, config }: Pick<ContainerInput, 'network' | 'config'>): string =>
  `${network?.pod ?? ''} (${config.metadata.name})`

/** This ordinary timer only keeps the next run of a probe from being skipped as idle time. */
export const KEEP_PROBING = setTimer('probe may differ', 0, { type: 'probe.mayDiffer' })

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
