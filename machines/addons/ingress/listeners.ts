/** Selects the listeners of a Gateway at which a request arrives. */
import { getListenerHostname, type Listener, matchesHostname } from './gateway-api.ts'
import type { RoutedRequest } from './request.ts'

/** Without an HTTPS listener, TLS is assumed to end before the Gateway, as it does at a cloud's load balancer. */
export const getArrivalProtocol = (listeners: readonly Listener[], request: RoutedRequest): string =>
  listeners.some(({ protocol }) => protocol === 'HTTPS') ? request.protocol : 'HTTP'

/** The port only chooses among several listeners, because a platform may map it: Traefik exposes 8000 as 80. */
export function selectListeners(listeners: readonly Listener[], request: RoutedRequest): Listener[] {
  const protocol = getArrivalProtocol(listeners, request)
  const matching = listeners.filter(
    (listener) => listener.protocol === protocol && matchesHostname(getListenerHostname(listener), request.host),
  )
  const onPort = matching.filter(({ port }) => port === request.port)
  return onPort.length > 0 ? onPort : matching
}
