/** `cluster.request`: sends one request, and tells the running test its outcome. */

import type { RequestResult } from '#machines/container/network/types'
import { reportCall, reportRequestsRead } from '#runtime/cluster-state/queries/reads'
import { awaitPrecondition } from '../commands/command-retry.ts'
import type { WaitTarget } from '../waits/checked-waits.ts'
import { WaitTimeoutError } from '../waits/checked-waits.ts'
import { type LimitOptions, resolveLimit } from '../waits/waiting.ts'
import { listSingleRequest } from './failed-requests.ts'
import { adviseOnFailure, sendRequest, withProxyLagHint } from './request.ts'
import { nameServer } from './server-names.ts'
import { describeRequest, isMeasurement, type RequestOptions } from './traffic.ts'
import type { TrafficCluster } from './traffic-source.ts'

export function requestForScript(
  cluster: TrafficCluster & WaitTarget,
  url: string,
  { within, ...options }: RequestOptions & LimitOptions,
): RequestResult {
  const limit = resolveLimit('request', { within })
  const startMs = cluster.clock.now
  const result = awaitPrecondition(cluster, () => sendRequest(cluster, url, options, limit), limit.withinMs)
  if (result !== undefined) {
    const description = describeRequest(url, result) + adviseOnFailure(cluster, result, startMs)
    const failedIp = result.failure && result.ip
    reportCall(cluster.system, { startMs, description, failedIp, targets: [] })
    const failed = listSingleRequest(url, result, cluster.clock.now)
    reportRequestsRead(cluster.system, description, () => failed)
    return nameServer(isMeasurement(options) ? result : withProxyLagHint(cluster, result))
  }
  const reason = 'the pod or node that sends it is not running, or the request\'s "timeout" is longer than that'
  throw new WaitTimeoutError(`the request to ${url} did not end within ${limit.within}: ${reason}`, cluster)
}
