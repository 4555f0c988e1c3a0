/** The API servers on the data path: the endpoints of the `kubernetes` Service. */
import { defineActor, type RefusalTracking } from '#actor-model/contract'
import type { ApiServerProtocol } from './api.ts'
import { API_SERVER_PORT } from './in-cluster-request.ts'
import type { Connection } from './network.ts'
import type { Packet } from './packet.ts'

export interface ApiEndpointProtocol extends ApiServerProtocol {
  readonly events: Packet & RefusalTracking
}
const apiEndpointActor = defineActor<ApiEndpointProtocol>('kube-apiserver')

const IP_PREFIX = '192.168.0.'
const IP_OFFSET = 9

/** Returns the IP address of the host `cp-<ordinal>`. */
export const getControlPlaneIp = (ordinal: number): string => `${IP_PREFIX}${IP_OFFSET + ordinal}`

/** Returns the API server that belongs at an IP address, whether or not it runs. */
export function findApiServerByIp(ip: string) {
  if (!ip.startsWith(IP_PREFIX)) return undefined
  const ordinal = Number(ip.slice(IP_PREFIX.length)) - IP_OFFSET
  return ordinal > 0 ? apiEndpointActor.at(`cp-${ordinal}`) : undefined
}

/** Returns the API server to which a connection goes after Service translation, if it goes to one. */
export const findApiEndpoint = ({ protocol, destinationIp, port }: Omit<Connection, 'sourceIp'>) =>
  port === API_SERVER_PORT && protocol === 'TCP' ? findApiServerByIp(destinationIp) : undefined
