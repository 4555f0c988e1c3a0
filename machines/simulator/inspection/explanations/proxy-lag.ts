/** Recognizes a request that has failed only because it preceded kube-proxy's next sync. */
import { formatObjectId } from '#api/assumptions/assumption'
import { diagnoseService, listEndpointSlices, listSelectedPods } from '#cluster-core/diagnosis/workloads'
import type { FailedRequest } from '#cluster-core/queries/request-reads'
import { PROXY_MIN_SYNC_PERIOD_MS } from '#node/kube-proxy/runner'
import type { RequestFailure } from '#node/workload/network/types'
import type { ApiObject, Service } from '#protocol/objects'
import type { Change } from '../changes/types.ts'
import { CONTROLLER_MANAGER, type History, isIntent, TraceSnapshot } from './trace-snapshot.ts'

/** Rules that are further behind the API are held up by more than the rate limit. */
const MAX_LAG_MS = 2 * PROXY_MIN_SYNC_PERIOD_MS

/** Whether the request has found no endpoint of the Service, or not even its address, in the rules of a node. */
export function lacksProxyRule(failure: RequestFailure, { metadata, spec }: Service): boolean {
  const { hop, reason } = failure.dependency ?? failure
  if (hop !== 'service' || failure.faultId !== undefined) return false
  if (reason.endsWith(`has no rule for the Service IP ${spec.clusterIP}`)) return true
  return failure.object === formatObjectId('Service', metadata) && reason.endsWith('has no ready endpoints')
}

/** `start` and `end` are the cluster when the request was sent, and when it had failed. */
export function traceProxyLag(
  start: TraceSnapshot,
  end: TraceSnapshot,
  { failure, startMs, role }: Omit<FailedRequest, 'destination'>,
): History | undefined {
  const service = start.list('services').find((each) => lacksProxyRule(failure, each))
  if (service === undefined || role === 'latest') return undefined
  const isHealthy = (snapshot: TraceSnapshot): boolean =>
    diagnoseService(snapshot, service).every(({ reason }) => reason === 'EndpointsPending') &&
    snapshot.findOutages(['kube-proxy', CONTROLLER_MANAGER]).length === 0
  if (!isHealthy(start) || !isHealthy(end)) return undefined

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
      ? 'Before the traffic starts, wait for a request to succeed with eventually'
      : 'Repeat it with eventually'
  const note = `${start.getName(service)} had a ready pod, but the request preceded kube-proxy's next sync, as it can after any wait. ${advice}`
  return { changes: changes.slice(0, 1), notes: [note] }
}
