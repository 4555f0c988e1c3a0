/** Finds the traffic that has ended without the script asking for it. No request fails when none is sent. */
import { formatObjectId } from '#api/assumptions/assumption'
import type { Cluster } from '#cluster/cluster'
import { readContext } from '#cluster/queries/actor-context'
import type { DiagnosticInput } from './verdict.ts'

/** Describes each traffic whose sender has ended and has not been replaced, even if it was stopped since. */
export const listLostSenders = ({ system }: Cluster): DiagnosticInput[] =>
  system.addresses
    .filter((address) => system.internals.actors.get(address)?.incarnation.logic.id === 'traffic')
    .flatMap((address) => readContext<'traffic'>(system, address) ?? [])
    .flatMap(({ input: { workload, request }, senderLostAtMs }): DiagnosticInput | [] => {
      if (senderLostAtMs === undefined || workload === undefined) return []
      const object = formatObjectId(workload.kind, workload)
      const property = `traffic to ${request.host}`
      const message =
        `${property}: no request was sent after ${Math.round(senderLostAtMs)} ms, because ${object} has had no ` +
        'running pod since. Stop the traffic before its sender ends, or send it from a workload that lasts.'
      return { kind: 'coverage', property, object, message }
    })
