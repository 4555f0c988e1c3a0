/** How injected faults show in the responses of a container, whatever runs in it. */
import type { FailureCause, PacketOutcome } from '#protocol/packet'
import type { ContainerFaults } from '#protocol/workload'
import type { ActiveFaults } from './node-process/types.ts'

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
