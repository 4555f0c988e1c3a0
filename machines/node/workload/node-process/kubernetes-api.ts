/** A program's requests to the Kubernetes API, whose servers are not on the data path. */
import { EXTERNAL_HOST_IP } from '#protocol/external-hosts'
import { API_SERVER_PORT, API_SERVICE_IP } from '#protocol/in-cluster-request'
import type { SocketId } from '#protocol/program'
import { spawn } from '#runtime/actor/contract'
import type { RequestResult } from '../network/types.ts'
import { failSocket, getApiRequestAddress } from './socket-table.ts'
import type { Destination, OutgoingHttpSocket, ProcessStep } from './types.ts'

/** Whether a connection has reached one of the API servers, through their Service or at the address of their host. */
export const isApiServer = ({ ip, port }: Destination, { hops }: RequestResult): boolean =>
  hops.at(-1)?.hop === 'external' && (ip === API_SERVICE_IP || (port === API_SERVER_PORT && ip !== EXTERNAL_HOST_IP))

/** Sends the request of a socket, once a packet has got through to the host `serverIp`. */
export function startApiRequest(step: ProcessStep, id: SocketId, socket: OutgoingHttpSocket, serverIp: string): void {
  const { source, origin } = step.context
  const { apiserver, firstHop, ip: sourceIp } = source
  const request = socket.apiRequest
  if (apiserver === undefined || origin === undefined || request === undefined)
    return failSocket(step, id, 'ECONNRESET')
  const connection = { protocol: 'TCP', sourceIp, destinationIp: serverIp, port: API_SERVER_PORT } as const
  const input = { request, apiserver, connection, firstHop, origin }
  step.effects.push(spawn(getApiRequestAddress(step, id, socket), 'in-cluster-request', input))
}
