/** The traffic of a run, at its end. No request fails when none is sent, so traffic must not end unnoticed. */

import { formatObjectId } from '#api/assumptions/assumption'
import type { Cluster } from '#cluster/cluster'
import { readContext } from '#cluster/queries/actor-context'
import { getCounterRead } from '#cluster/traffic'
import { type TrafficContext } from '#node/workload/network/traffic'
import { type ActorSystem } from '#runtime/actor-system'
import { type Address } from '#runtime/contract'
import type { DiagnosticInput } from './verdict.ts'

const listTraffic = (system: ActorSystem): readonly Address[] =>
  system.addresses.filter((address) => system.internals.actors.get(address)?.incarnation.logic.id === 'traffic')

/** @param isJudged Whether an `always` is active. Nothing else can judge further requests, so they are then not sent. */
export function prepareTrafficForLookAhead({ system }: Cluster, isJudged: boolean): void {
  for (const address of listTraffic(system))
    system.send(address, { type: isJudged ? 'traffic.lookAhead' : 'traffic.stop' })
}

/** Describes each traffic whose sender has ended and has not been replaced, even if it was stopped since. */
export const listLostSenders = ({ system }: Cluster): DiagnosticInput[] =>
  listTraffic(system)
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

/** Describes for each traffic, as `problem`, why the test cannot have judged its requests. */
export const listTrafficReads = ({ system }: Cluster) =>
  listTraffic(system).flatMap((address): { readonly id: string; readonly problem?: DiagnosticInput } | [] => {
    const { input, sent, failed } = readContext<'traffic'>(system, address) as TrafficContext
    const property = `results of the traffic to ${input.request.host}`
    const read = getCounterRead(system, address)
    const id = `${property} from ${address}`
    if (read === 'read') return { id }
    if (read === undefined && failed === 0) return []
    const reason = read === 'too early' ? 'were read only before any request had finished' : 'were never read'
    const message = `the ${property} ${reason}, and ${failed} of ${sent} requests failed. Check them in an always, or after time has passed.`
    return { id, problem: { kind: 'coverage', property, message } }
  })
