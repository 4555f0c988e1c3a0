/** Explains a request that has failed only because it preceded kube-proxy's next sync. */

import { PROXY_MIN_SYNC_PERIOD_MS } from '#machines/node/kube-proxy/runner'
import type { ApiObject } from '#protocol/objects'
import { findUnsyncedService, PROXY_LAG_HINT } from '#runtime/cluster-state/diagnosis/proxy-lag'
import { diagnoseService, listEndpointSlices, listSelectedPods } from '#runtime/cluster-state/diagnosis/workloads'
import type { FailedRequest } from '#runtime/cluster-state/queries/request-reads'
import type { Change } from '../changes/types.ts'
import { CONTROLLER_MANAGER, type History, isIntent, TraceSnapshot } from './trace-snapshot.ts'

/** Rules that are further behind the API are held up by more than the rate limit. */
const MAX_LAG_MS = 2 * PROXY_MIN_SYNC_PERIOD_MS

/** `start` and `end` are the cluster when the request was sent, and when it had failed. */
export function traceProxyLag(
  start: TraceSnapshot,
  end: TraceSnapshot,
  { failure, startMs, role }: Omit<FailedRequest, 'destination'>,
): History | undefined {
  if (role === 'latest') return undefined
  const service = findUnsyncedService(start, failure)
  if (service === undefined || findUnsyncedService(end, failure) === undefined) return undefined
  if ([start, end].some((each) => each.findOutages(['kube-proxy', CONTROLLER_MANAGER]).length > 0)) return undefined

  const isRecent = ({ step }: Change): boolean => (start.trace.steps[step]?.atMs ?? 0) >= startMs - MAX_LAG_MS
  const listRecent = (objects: readonly ApiObject[], matches: (change: Change) => boolean): Change[] =>
    objects.flatMap((object) => start.findChange(object, matches) ?? []).filter(isRecent)
  const slices = listEndpointSlices(start, service)
  const earlier = new TraceSnapshot(start.trace, start.trace.findStepAt(startMs - MAX_LAG_MS))
  // Traffic meets a short loss of all endpoints late, when the API may have new ones. That is a true outage.
  if (role === 'first' && diagnoseService(earlier, service).length === 0) return undefined
  const changes = [
    ...listRecent([...slices, ...listSelectedPods(start, service)], ({ topic }) => topic === 'readiness'),
    ...listRecent([service], isIntent),
  ]
  if (changes.length === 0) return undefined
  const advice =
    role === 'first'
      ? 'Before you start the traffic, use eventually(…) to wait until one request succeeds'
      : 'Send the request inside eventually(…), which retries'
  const note = `${start.getName(service)} had a ready pod, but ${PROXY_LAG_HINT}. ${advice}`
  return { changes: changes.slice(0, 1), notes: [note] }
}
