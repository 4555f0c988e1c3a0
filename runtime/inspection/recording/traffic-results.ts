/** Recognizes the steps in which a traffic generator counts the result of a request. */

import { formatRequestTarget, getRequestedHost } from '#machines/container/network/request-names'
import type { TrafficContext, TrafficInput } from '#machines/container/network/traffic'
import type { NetworkRequest, RequestResult } from '#machines/container/network/types'
import type { ActorStepSnapshots, TraceRecord } from '#runtime/actor-system/observation/trace'
import type { TracedTrafficResult } from '../trace/trace.ts'

/** Returns undefined for any other step, and for a result that is no part of a measured rate. */
export function findTrafficResult(
  { machine }: TraceRecord,
  { before, after }: ActorStepSnapshots,
): Omit<TracedTrafficResult, 'step'> | undefined {
  if (machine !== 'traffic' || before === undefined || after === undefined) return undefined
  const previous = before.context as TrafficContext
  const { input, last, failed, succeeded } = after.context as TrafficContext
  if (last === undefined || last === previous.last) return undefined
  // A single request, such as a test of connectivity, has no rate.
  if (input.limit === 1) return undefined
  const isWarmUp = failed + succeeded <= (input.measurement?.warmUpRequests ?? 0)
  if (isWarmUp) return undefined
  const failure = toTracedFailure(input.request, last)
  return {
    target: input.measurement?.label ?? getRequestedHost(input.request),
    ...(input.measurement === undefined && { url: formatUrl(input) }),
    counter: failure === undefined ? 'succeeded' : 'failed',
    durationMs: last.durationMs,
    ...(failure && { failure }),
  }
}

/** The query is left out, as it may be secret. */
function formatUrl({ request }: TrafficInput): string {
  const path = request.payload?.kind === 'http' ? request.payload.path : ''
  return formatRequestTarget(request) + path
}

function toTracedFailure(
  request: NetworkRequest,
  { failure, hops, records, ip }: RequestResult,
): TracedTrafficResult['failure'] {
  if (failure === undefined) return undefined
  const { object, reason, dependency } = failure
  const calls = (dependency?.calls ?? []).map(({ pod, destination }) => ({
    pod: `pods/${pod}`,
    destination,
  }))
  const [, namespace, service] = request.service?.split('/') ?? []
  const host = service === undefined ? (records[0]?.name ?? ip) : `${service}.${namespace}`
  // The ingress controller adds no hop to a request that it rejects.
  const route = hops.find(({ hop }) => hop === 'ingress')?.backend ?? failure.backend
  return { object, reason, host, route, calls }
}
