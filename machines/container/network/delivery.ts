import type { RequestResult } from './types.ts'

/**
 * - `undelivered`: no server has got the request, and none will.
 * - `unacknowledged`: a node on the route has not confirmed it. It is lost, unless it is late or only the way back is cut.
 * - `possible`: a server has got it, or may have.
 */
type RequestDelivery = 'undelivered' | 'unacknowledged' | 'possible'

/** Decides whether a request that has ended can have reached a server. A proxy does not count as one. */
export function classifyDelivery({
  failure,
  status,
  ip,
}: Partial<Pick<RequestResult, 'failure' | 'status' | 'ip'>>): RequestDelivery {
  if (failure === undefined) return 'possible'
  const { hop, error, policies, isResent } = failure
  if (hop === 'dns' || ip === '') return 'undelivered'
  // A Service or a NetworkPolicy that stopped an earlier SYN may let the latest one through. A drop on the route never
  // proves that a request was not delivered, so it needs no exception.
  if (isResent && hop !== 'route') return 'possible'
  if (hop === 'service') return 'undelivered'
  if (error === 'refused' || error === 'unreachable') return 'undelivered'
  // A denial behind an Ingress names no policies. It does not count, because the proxy goes on to its next endpoint.
  if (policies !== undefined) return 'undelivered'
  const hasNoEndpoints = hop === 'ingress' && status === 503
  if (hasNoEndpoints) return 'undelivered'
  if (hop === 'route' && error === 'timeout') return 'unacknowledged'
  return 'possible'
}
