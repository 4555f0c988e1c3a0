/** Lists the listeners of a Gateway and its ListenerSets, and selects those at which a request arrives. */
import { objectKey } from '#protocol/objects'
import type { RouteController } from '../controllers/route-controller.ts'
import { getCreationTime } from '../ingresses/order.ts'
import type { RoutedRequest } from '../request.ts'
import {
  findListenerSetObjection,
  GATEWAYS,
  type Gateway,
  getListenerHostname,
  getParentKey,
  LISTENER_SET_RESOURCES,
  type Listener,
  type ListenerSet,
  type ListObjects,
  listItems,
  matchesHostname,
} from './gateway-api.ts'

/** Names are unique only among the listeners of one Gateway or ListenerSet. */
interface MergedListener extends Listener {
  readonly listenerSet?: ListenerSet
}

/**
 * Lists the Gateway's own listeners, and then those of the ListenerSets that it allows, the oldest set first. A set's
 * listener that conflicts with an earlier one is left out.
 *
 * @param key The Gateway as `namespace/name`. One that does not exist is taken to allow every set.
 */
export function listMergedListeners(list: ListObjects, key: string): MergedListener[] {
  const gateway: Gateway | undefined = list(GATEWAYS).find((each) => objectKey(each) === key)
  const sets: ListenerSet[] = LISTENER_SET_RESOURCES.flatMap((resource) => list(resource))
  const merged: MergedListener[] = [...listItems(gateway?.spec?.listeners)]
  for (const listenerSet of sets.sort((a, b) => getCreationTime(a) - getCreationTime(b))) {
    if (getParentKey(listenerSet) !== key) continue
    if (gateway !== undefined && findListenerSetObjection(list, gateway, listenerSet) !== undefined) continue
    const added = listItems(listenerSet.spec?.listeners).filter((each) => findConflict(each, merged) === undefined)
    merged.push(...added.map((listener) => ({ ...listener, listenerSet })))
  }
  return merged
}

/** HTTPS and TLS can share a port, because the server name tells their connections apart. */
const getWireProtocol = ({ protocol }: Listener) => (protocol === 'HTTPS' ? 'TLS' : protocol)

export function findConflict(
  listener: Listener,
  others: readonly Listener[],
): Readonly<Record<'reason' | 'message', string>> | undefined {
  const { port } = listener
  const isUdp = listener.protocol === 'UDP'
  const rivals = others.filter((other) => other.port === port && (other.protocol === 'UDP') === isUdp)
  if (rivals.some((other) => getWireProtocol(other) !== getWireProtocol(listener)))
    return { reason: 'ProtocolConflict', message: `Another listener on port ${port} has another protocol` }
  if (rivals.some((other) => getListenerHostname(other) === getListenerHostname(listener)))
    return { reason: 'HostnameConflict', message: `Another listener on port ${port} has the same hostname` }
  return undefined
}

/** Without an HTTPS listener, TLS is assumed to end before the Gateway, as it does at a cloud's load balancer. */
export const getArrivalProtocol = (listeners: readonly Listener[], request: RoutedRequest): string =>
  listeners.some(({ protocol }) => protocol === 'HTTPS') ? request.protocol : 'HTTP'

/** Among names that match the same host, an exact one ranks highest, and then the longest wildcard. */
export const rankHostname = (hostname: string): number => hostname.replace('*', '').length

/** @param matching The listeners whose host names match a request. */
export const findMoreSpecificListener = (listener: Listener, matching: readonly Listener[]): Listener | undefined =>
  matching.find(
    (other) =>
      other.port === listener.port &&
      rankHostname(getListenerHostname(other)) > rankHostname(getListenerHostname(listener)),
  )

/** The port only chooses among several listeners, because a platform may map it: Traefik exposes 8000 as 80. */
export function selectListeners<T extends Listener>(
  listeners: readonly T[],
  request: RoutedRequest,
  { httpRouteRules }: RouteController,
): T[] {
  const protocol = getArrivalProtocol(listeners, request)
  const matching = listeners.filter(
    (listener) => listener.protocol === protocol && matchesHostname(getListenerHostname(listener), request.host),
  )
  const onPort = matching.filter(({ port }) => port === request.port)
  const selected = onPort.length > 0 ? onPort : matching
  if (!httpRouteRules.isolatesListeners) return selected
  return selected.filter((listener) => findMoreSpecificListener(listener, selected) === undefined)
}
