/**
 * Checks that test traffic was really sent and examined. Otherwise "no request failed" would prove nothing. A traffic
 * generator sends the requests of one call of `cluster.traffic`, and counts their results.
 */

import type { Address } from '#actor-model/contract'
import { formatSimulatedTime } from '#actor-model/options/duration'
import { formatObjectId } from '#api/assumptions/assumption'
import { getRequestedHost } from '#machines/container/network/request-names'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import type { Cluster } from '#runtime/cluster/cluster'
import { listTrafficWithOperations, readTrafficContext } from '#runtime/cluster/traffic/traffic'
import { type CounterRead, getClusterObservers } from '#runtime/faults/observers'
import type { WarningAdvice } from '../verdict.ts'
import type { CheckLog } from './check-log.ts'
import type { CoverageCheck } from './names.ts'

/** The longest pause in traffic that causes no warning. A rollout or restart of the sending pod takes less. */
const MAX_TRAFFIC_PAUSE_MS = 60_000

/** A real cluster has no actors, so its generators are kept in `realTraffic`. */
export const listTrafficGenerators = (system: ActorSystem): readonly Address[] => [
  ...system.addresses.filter((address) => system.machineId(address) === 'traffic'),
  ...getClusterObservers(system).realTraffic.keys(),
]

/**
 * Lets the test's traffic go on while time advances after the script, or stops it. Traffic that keeps a history of
 * operations for `linearizable` always stops, because that history would grow for hours.
 */
export function prepareTrafficForLookAhead({ system }: Cluster, keepsTraffic: boolean): void {
  const withOperations = listTrafficWithOperations(system)
  for (const address of listTrafficGenerators(system)) {
    const goesOn = keepsTraffic && !withOperations.includes(address)
    system.send(address, { type: goesOn ? 'traffic.lookAhead' : 'traffic.stop' })
  }
}

/**
 * Requires each traffic generator to have a running sender, and the test to read its request counters.
 *
 * @param checks Absent for a run that is only a part of a test, which may read the counters later.
 */
export const listTrafficRequirements = ({ system }: Cluster, checks?: CheckLog): CoverageCheck[] =>
  listTrafficGenerators(system).flatMap((address) => {
    const traffic = readTrafficContext(system, address) as TrafficContext
    const reader =
      checks && checkCountersWereRead(traffic, address, getClusterObservers(system).counterReads.get(address), checks)
    return [checkSenderHadPods(traffic), reader].filter((each) => each !== undefined)
  })

/** Reports traffic whose sending workload has lost its pods, either permanently or for over `MAX_TRAFFIC_PAUSE_MS`. */
function checkSenderHadPods({ input, senderLostAtMs, unsent }: TrafficContext): CoverageCheck | undefined {
  const { workload, request, intervalMs } = input
  const gapMs = unsent * intervalMs
  if (workload === undefined || (senderLostAtMs === undefined && gapMs <= MAX_TRAFFIC_PAUSE_MS)) return undefined
  const object = formatObjectId(workload.kind, workload)
  const property = `traffic to ${getRequestedHost(request)}`
  const describe = (reason: string) =>
    ({ kind: 'coverage', property, object, message: `${property}: no request was sent ${reason}` }) as const
  if (senderLostAtMs === undefined) {
    return {
      id: `${property} from ${object}: gap`,
      problem: {
        id: `timing-gap:${getRequestedHost(request)}`,
        property,
        object,
        message: `The ${property} sent no request for ${formatSimulatedTime(gapMs)} in all, because ${object} had no running pod.`,
        why: "The requests are sent from that workload's pods, so an outage during the pause would not show as failed requests.",
        fix: 'set `from` to a workload that keeps running, or omit `from`.',
      },
    }
  }
  const advice = 'Stop the traffic before its sender ends, or send it from a workload that keeps running.'
  const reason = `after ${formatSimulatedTime(senderLostAtMs)}, because ${object} has had no running pod since. ${advice}`
  return { id: `${property} from ${object}: end`, problem: describe(reason) }
}

/** Says why the test's reads of a traffic's results could not have shown its failures, if there is a reason. */
function describeUnreadResults(
  { sent, failed }: TrafficContext,
  read: CounterRead | undefined,
): (WarningAdvice & { readonly finding: string }) | undefined {
  if (read === 'read') return undefined
  const failures = `${failed} of ${sent} requests failed`
  if (read === 'only latency') {
    if (failed === 0) return undefined
    return {
      finding: `were read only for their latency, and ${failures}`,
      why: 'The latency does not show a failure, because a refused request is fast.',
      fix: 'check `failed` too, as in expect(requests.failed).toBe(0).',
    }
  }
  const reason = read === 'too early' ? 'were read too early, when at most one request had finished' : 'were never read'
  return {
    finding: failed === 0 ? reason : `${reason}, and ${failures}`,
    why: 'A failed request does not fail the test by itself.',
    fix: "keep the result of traffic(), and check it after time has passed, or with always('no request fails', () => requests.failed === 0).",
  }
}

/** Checks that the test has read a traffic's counters. Mere load in which no request has failed is exempt. */
function checkCountersWereRead(
  traffic: TrafficContext,
  address: Address,
  read: CounterRead | undefined,
  checks: CheckLog,
): CoverageCheck | undefined {
  if (read === undefined && traffic.failed === 0 && !checks.isTrafficOnlyCheck(traffic.input.startMs)) return undefined
  const host = getRequestedHost(traffic.input.request)
  const property = `results of the traffic to ${host}`
  const id = `${property} from ${address}`
  const unread = describeUnreadResults(traffic, read)
  if (unread === undefined) return { id, problem: undefined }
  const { finding, ...advice } = unread
  const mark = checks.findMarkOfTraffic(traffic.input.startMs)
  // A check of the latency could have failed. An assertion about results that were read too early could not.
  const ignored = { assertions: read === 'too early' ? 1 : 0 }
  const isVoid = read !== 'only latency' && mark !== undefined && !checks.hasCheckSince(mark, ignored)
  const message = `The ${property} ${finding}.`
  return { id, problem: { id: `unread-traffic:${host}`, property, message, ...advice, isVoid } }
}
