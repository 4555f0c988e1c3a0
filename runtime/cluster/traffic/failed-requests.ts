/** Finds the failed requests behind what a test reads from its traffic, for the report of a failure. */
import { type ParsedUrl, parseUrl } from '#base/net/url'
import type { TrafficOutage } from '#machines/container/network/outages'
import { formatRequestTarget } from '#machines/container/network/request-names'
import type { TrafficContext } from '#machines/container/network/traffic'
import type { RequestResult } from '#machines/container/network/types'
import type { FailedRequest } from '#runtime/cluster-state/queries/request-reads'

/**
 * Lists the first request of the last outage, and its latest one if the outage goes on. A limit on failures or on their
 * duration may have been broken by an earlier outage, so the longest since `toleratedUntilMs` is listed too.
 */
export function listOutageRequests(
  { input, outages, last }: TrafficContext,
  toleratedUntilMs = Infinity,
): FailedRequest[] {
  const lastOutage = outages.at(-1)
  if (lastOutage === undefined) return []
  const destination = formatRequestTarget(input.request)
  const toFirstRequest = (outage: TrafficOutage): FailedRequest => ({
    destination,
    role: 'first',
    failure: outage,
    startMs: outage.startMs,
    endMs: outage.startMs + input.request.timeoutMs,
  })
  const longest = outages
    .filter(({ startMs }) => startMs >= toleratedUntilMs)
    .reduce((longer, each) => (each.durationMs > longer.durationMs ? each : longer), lastOutage)
  const requests = [...new Set([longest, lastOutage])].map(toFirstRequest)
  if (last?.failure === undefined || lastOutage.failed === 1) return requests
  const startMs = lastOutage.endMs - input.intervalMs
  return [
    ...requests,
    { destination, role: 'latest', failure: last.failure, startMs, endMs: startMs + last.durationMs },
  ]
}

/** Lists the request of `cluster.request`, if it has failed. */
export function listSingleRequest(url: string, { failure, durationMs }: RequestResult, endMs: number): FailedRequest[] {
  if (failure === undefined) return []
  const { host, port } = parseUrl(url) as ParsedUrl
  return [{ destination: `${host}:${port}`, role: 'single', failure, startMs: endMs - durationMs, endMs }]
}
