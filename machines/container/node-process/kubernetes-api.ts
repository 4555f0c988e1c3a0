/** A program's requests to the Kubernetes API, which go to the server that its connection has reached. */

import { spawn } from '#actor-model/contract'
import { findApiServerByIp } from '#protocol/api-endpoints'
import { API_SERVER_PORT } from '#protocol/in-cluster-request'
import type { SocketId } from '#protocol/program'
import { failSocket, getApiRequestAddress } from './socket-table.ts'
import type { OutgoingHttpSocket, ProcessStep } from './types.ts'

/** Sends the request of a socket, once a packet has got through to the host `serverIp`. */
export function startApiRequest(step: ProcessStep, id: SocketId, socket: OutgoingHttpSocket, serverIp: string): void {
  const { source, origin } = step.context
  const { firstHop, ip: sourceIp } = source
  const apiserver = findApiServerByIp(serverIp)
  const request = socket.apiRequest
  if (apiserver === undefined || origin === undefined || request === undefined)
    return failSocket(step, id, 'ECONNRESET')
  const connection = { protocol: 'TCP', sourceIp, destinationIp: serverIp, port: API_SERVER_PORT } as const
  const input = { request, apiserver, connection, firstHop, origin }
  step.effects.push(spawn(getApiRequestAddress(step, id, socket), 'in-cluster-request', input))
}
