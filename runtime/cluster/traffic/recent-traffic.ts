/** `Traffic.last`: the requests that have finished in a recent period. */

import { SortedMap } from '#actor-model/base/sorted-map'
import type { Address } from '#actor-model/contract'
import { formatElapsedTime } from '#actor-model/options/duration'
import { refuseUnknownMembers } from '#actor-model/options/members'
import { UsageError } from '#actor-model/options/usage-error'
import { deepFreeze } from '#base/collections/deep-freeze'
import { summarizeLatency, type TrafficLatency, toHistogram } from '#machines/container/network/latency'
import type { TrafficOutage } from '#machines/container/network/outages'
import { listResultsSince } from '#machines/container/network/recent-results'
import { formatRequestTarget } from '#machines/container/network/request-names'
import type { TrafficContext, trafficMachine } from '#machines/container/network/traffic'
import { isInState } from '#protocol/states'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { getEvaluation, reportOtherRead } from '#runtime/actor-system/handles/reads'
import { NoDataError } from '#runtime/cluster-state/condition'
import { reportCounterRead, reportRequestsRead } from '#runtime/cluster-state/queries/reads'
import { type CounterRead, getClusterObservers } from '#runtime/faults/observers'
import { listOutageRequests } from './failed-requests.ts'

/**
 * The result of `traffic.last(period)`: the requests that finished in that period. It does not update, so call `last`
 * inside your condition.
 *
 * If no request finished in the period, reading `failed`, `outages` or `latencyMs` throws an error. An assertion then
 * fails, an `always` check skips that moment, and a wait keeps waiting.
 */
export interface RecentTraffic {
  /** The sum of `succeeded` and `failed`. Requests in flight are not included. */
  readonly sent: number
  /** The number of requests in the period that succeeded. */
  readonly succeeded: number
  /** The number of requests in the period that got no response in time, or an HTTP status of 400 or above. */
  readonly failed: number
  /**
   * The outages during which these requests were sent, oldest first. It is empty if `failed` is 0. An outage that began
   * before the period is listed whole.
   */
  readonly outages: readonly TrafficOutage[]
  /**
   * The median (`p50`), 99th percentile (`p99`) and maximum (`max`) of the requests' durations, in milliseconds. Failed
   * requests are included.
   */
  readonly latencyMs: TrafficLatency
}

export function noteCounterRead(
  system: ActorSystem,
  address: Address,
  { last }: TrafficContext,
  kind: CounterRead,
): void {
  const reads = getClusterObservers(system).counterReads
  if (last === undefined) reads.set(address, 'too early')
  else if (reads.get(address) !== 'read') reads.set(address, kind)
}

/** @param periodMs Omit it for all requests since the start. */
export function createNoDataError({ input, last }: TrafficContext, field: string, periodMs = 0): NoDataError {
  const problem = `"${field}" is unknown, because no request to ${formatRequestTarget(input.request)} has finished`
  if (last === undefined) return new NoDataError(`${problem} yet. Let time pass first.`)
  return new NoDataError(
    `${problem} in the last ${formatElapsedTime(periodMs)}. Keep the traffic running for as long as the test reads it, including the time for which a condition must stay true, or choose a longer period.`,
  )
}

/** Whether the look-ahead has skipped requests since the simulated time `sinceMs`. It skips only those that succeed. */
function hasSkippedRequests(system: ActorSystem, address: Address, context: TrafficContext, sinceMs: number): boolean {
  const { input, sent, unsent, isLookingAhead, skippedUntilMs = -Infinity } = context
  if (skippedUntilMs > sinceMs) return true
  // The traffic counts the skipped requests only when it sends the next one.
  const nextDueMs = input.startMs + (sent + unsent) * input.intervalMs
  const isBehind = system.internals.now > nextDueMs + input.intervalMs
  return isLookingAhead && isBehind && isInState<typeof trafficMachine>(system.peek(address)?.value, 'sending')
}

export function measureRecentTraffic(
  system: ActorSystem,
  address: Address,
  context: TrafficContext,
  periodMs: number,
): RecentTraffic {
  const { recent = SortedMap.of(), input, last } = context
  const sinceMs = system.internals.now - periodMs
  const [first] = listResultsSince(recent, sinceMs, 1)
  const [, succeededBefore, failedBefore] = first ?? [0, context.succeeded, context.failed]
  const succeeded = context.succeeded - succeededBefore
  const failed = context.failed - failedBefore
  const hasData = first !== undefined || hasSkippedRequests(system, address, context, sinceMs)
  const measureLatency = (): TrafficLatency => {
    const durationsMs = listResultsSince(recent, sinceMs).map(([durationMs]) => durationMs)
    // A skipped request is like the last one that was simulated.
    if (durationsMs.length === 0 && last !== undefined) durationsMs.push(last.durationMs)
    return Object.freeze(summarizeLatency(toHistogram(durationsMs)))
  }
  reportOtherRead(system, `${address} last ${periodMs}`, () => {
    const subject = `the last ${formatElapsedTime(periodMs)} of the traffic to ${formatRequestTarget(input.request)}`
    if (!hasData) return `${subject}: no request finished`
    const { p50, p99, max } = measureLatency()
    const [, , , reason] = listResultsSince(recent, sinceMs).findLast(([durationMs]) => durationMs === max) ?? []
    const cause = reason === undefined ? '' : `; the slowest request: ${reason}`
    return `${subject}: ${failed} of ${succeeded + failed} requests failed; p50 ${p50}ms, p99 ${p99}ms, max ${max}ms${cause}`
  })
  const madeIn = getEvaluation()
  const noteRead = (field: keyof RecentTraffic): void => {
    const evaluation = getEvaluation()
    if (evaluation !== undefined && evaluation !== madeIn) throw createEarlierResultError(field, periodMs)
    // Only successful requests are skipped as idle time, so a `failed` of 0 stays 0.
    const isAboutFailures = field === 'failed' || field === 'outages'
    if (!isAboutFailures || failed > 0) system.idle.noteTimeRead()
    noteCounterRead(system, address, context, field === 'latencyMs' ? 'only latency' : 'read')
    if (isAboutFailures) reportCounterRead(system, address, field)
    reportRequestsRead(system, address, () => (failed > 0 ? listOutageRequests(context) : []))
  }
  const result: RecentTraffic = {
    get sent() {
      noteRead('sent')
      return succeeded + failed
    },
    get succeeded() {
      noteRead('succeeded')
      return succeeded
    },
    get failed() {
      noteRead('failed')
      if (!hasData) throw createNoDataError(context, 'failed', periodMs)
      return failed
    },
    get outages() {
      noteRead('outages')
      if (!hasData) throw createNoDataError(context, 'outages', periodMs)
      if (failed === 0) return Object.freeze([])
      // Outages are dated by when their requests were sent, and a request that timed out was sent before the period.
      const sentSinceMs = sinceMs - measureLatency().max
      return deepFreeze(context.outages.filter(({ endMs }) => endMs > sentSinceMs))
    },
    get latencyMs() {
      noteRead('latencyMs')
      if (!hasData) throw createNoDataError(context, 'latencyMs', periodMs)
      return measureLatency()
    },
  }
  const cures = { errors: 'Write failed.' }
  return Object.freeze(refuseUnknownMembers(result, 'the result of last', { cures }))
}

function createEarlierResultError(field: string, periodMs: number): UsageError {
  const call = `requests.last('${formatElapsedTime(periodMs)}')`
  return new UsageError(
    `this result of last() was computed outside the condition, and does not update. For the present value, call last() inside the condition: ${call}.${field}. ` +
      `For the earlier value, copy it at that time: const { ${field} } = ${call}`,
  )
}
