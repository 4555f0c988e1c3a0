/** The DNS queries, connections and requests of a program. Each query and each connection has a `network-client`. */

import type { Address } from '#actor-model/contract'
import { getAddressHost, hashString, monitor, send, spawn } from '#actor-model/contract'
import { findApiEndpoint } from '#protocol/api-endpoints'
import { nodeNetworkActor } from '#protocol/cni'
import type { PacketPayload } from '#protocol/packet'
import type { ProgramEffect, SocketId, SocketMessage } from '#protocol/program'
import { isLoopback } from '../network/resolver.ts'
import type {
  NetworkRequest,
  RequestFailure,
  RequestFinished,
  RequestResult,
  RequestStarted,
} from '../network/types.ts'
import { toEphemeralPort } from './incoming.ts'
import { restartKeepAlive, sendProbe } from './keep-alive.ts'
import { startApiRequest } from './kubernetes-api.ts'
import {
  failSocket,
  getClientAddress,
  getOwnEnd,
  getSocket,
  removeSocket,
  reportAssumedReset,
  setSocket,
} from './socket-table.ts'
import { NEW_STREAM, openStream, scheduleRetransmission, sendControlSegment } from './streams.ts'
import type { Destination, OutgoingHttpSocket, ProcessStep, StreamSocket } from './types.ts'

/** A program sets its own timeouts. This one stands for the time after which TCP gives up. */
const REQUEST_TIMEOUT_MS = 924_600

const ERROR_CODES: Partial<Record<RequestFailure['error'], string>> = {
  refused: 'ECONNREFUSED',
  unreachable: 'EHOSTUNREACH',
  timeout: 'ETIMEDOUT',
}

function createRequest(
  { context: { source, resolver } }: ProcessStep,
  id: number,
  fields: Pick<NetworkRequest, 'host' | 'port'> & Partial<NetworkRequest>,
): RequestStarted {
  return { type: 'request.start', id, source, request: { resolver, timeoutMs: REQUEST_TIMEOUT_MS, ...fields } }
}

export function queryDns(step: ProcessStep, { id, name, record }: ProgramEffect & { type: 'dns.query' }): void {
  const address = getClientAddress(step, 'dns', id)
  step.context.dnsQueries = { ...step.context.dnsQueries, [id]: name }
  const request = createRequest(step, hashString(address) >>> 10, { host: name, port: 0, record })
  step.effects.push(spawn(address, 'network-client', request))
}

function answerDnsQuery(step: ProcessStep, id: number, { ip, records, failure }: RequestResult): void {
  const { [id]: name = '', ...dnsQueries } = step.context.dnsQueries
  step.context.dnsQueries = dnsQueries
  step.effects.push(send(getClientAddress(step, 'dns', id), { type: 'client.close' }))
  if (failure !== undefined) {
    const error = failure.error === 'unknown-host' && !failure.isServerFailure ? 'ENOTFOUND' : 'EAI_AGAIN'
    return void step.inputs.push({ type: 'dns.answer', id, records: [], error })
  }
  const hostsEntry = { name, record: 'A', ttlSeconds: 0, value: ip } as const
  step.inputs.push({ type: 'dns.answer', id, records: records.length > 0 ? records : [hostsEntry] })
}

/** The request 0 of a socket opens its connection. */
const createSocketRequest = (step: ProcessStep, number: number, { ip, port }: Destination, payload: PacketPayload) =>
  createRequest(step, number, {
    host: ip,
    port,
    payload,
    keepAlive: true,
    connectTimeoutMs: number === 0 ? undefined : REQUEST_TIMEOUT_MS,
  })

export function connect(
  step: ProcessStep,
  { socket, ip, port, host }: ProgramEffect & { type: 'socket.connect' },
): void {
  const destination = { ip, port, host }
  const peer = { ...getOwnEnd(step, socket), port }
  setSocket(step, socket, { ...NEW_STREAM, destination })
  const request = createSocketRequest(step, 0, destination, { kind: 'connect', peer })
  step.effects.push(spawn(getClientAddress(step, 'socket', socket), 'network-client', request))
}

function finishConnecting(
  step: ProcessStep,
  id: SocketId,
  socket: StreamSocket,
  { result, endpoint }: RequestFinished,
): void {
  const { peer, hops } = result
  const destination = socket.destination as Destination
  step.inputs.push({
    type: 'socket.connected',
    socket: id,
    mode: peer === undefined ? 'http' : 'bytes',
    localIp: isLoopback(destination.ip) ? '127.0.0.1' : step.context.source.ip,
    localPort: toEphemeralPort(id),
    remoteIp: destination.ip,
    remotePort: destination.port,
  })
  if (peer !== undefined) return openStream(step, id, socket, peer)
  const isExternal = hops.at(-1)?.hop === 'external'
  const apiserver = endpoint && findApiEndpoint({ protocol: 'TCP', destinationIp: endpoint.ip, port: endpoint.port })
  const isApi = apiserver !== undefined
  setSocket(step, id, {
    kind: 'outgoing',
    ...(endpoint !== undefined && (isApi || !isExternal) && watchServerHost(step, endpoint, apiserver)),
    earlySegments: {},
    destination,
    isExternal,
    isApiServer: isApi,
    requestCount: 0,
    isAwaitingResponse: false,
  })
}

/** The host of an API server may have no netfilter tables, so the server itself is monitored. */
function watchServerHost(
  step: ProcessStep,
  { server, ip, port }: NonNullable<RequestFinished['endpoint']>,
  apiserver: Address | undefined,
) {
  const monitored = apiserver ?? nodeNetworkActor.at(getAddressHost(server))
  step.effects.push(monitor(monitored))
  const peer = { process: nodeNetworkActor.at(getAddressHost(monitored)), socket: -1, ip, port }
  return { monitored, peer, server: apiserver ?? server }
}

/** Handles what the program writes to a server that takes only whole requests. */
export function writeToServer(step: ProcessStep, socket: OutgoingHttpSocket, message: SocketMessage): void {
  const { destination, isExternal } = socket
  const id = message.socket
  const host = destination.host || destination.ip
  if (isExternal && !socket.isApiServer && !socket.hasEnded && message.type === 'http.request')
    step.report.assumptions.push({ feature: 'external-host', detail: host })
  if (message.type === 'http.request') {
    const { method, headers, body } = message
    const [, path = '/', query] = /^([^?]*)(\?.*)?/s.exec(message.path) ?? []
    const virtualHost = String(headers?.['host'] ?? host)
      .replace(/:\d+$/, '')
      .toLowerCase()
    const requestCount = socket.requestCount + 1
    const peer = { ...getOwnEnd(step, id), port: destination.port }
    const payload = { kind: 'http', host: virtualHost, path, query, method, headers, body, peer } as const
    setSocket(step, id, {
      ...socket,
      requestCount,
      isAwaitingResponse: true,
      isAcknowledged: false,
      ...(socket.isApiServer && { apiRequest: message }),
    })
    if (socket.outage !== undefined) return scheduleRetransmission(step, id, 0)
    // Such a server acknowledges nothing, so its node is asked to.
    if (socket.peer !== undefined) sendProbe(step, id, socket.peer)
    // For the API server, the packet only tests the path.
    const request = createSocketRequest(
      step,
      requestCount,
      destination,
      socket.isApiServer ? { kind: 'connect' } : payload,
    )
    step.effects.push(send(getClientAddress(step, 'socket', id), request))
  } else if (message.type === 'socket.data') {
    const detail = `a protocol other than HTTP with ${host}:${destination.port}, where no program listens`
    step.report.assumptions.push({ feature: 'unsupported-call', detail })
  } else if (message.type === 'socket.end' && socket.isAwaitingResponse)
    setSocket(step, id, { ...socket, hasEnded: true })
  else {
    removeSocket(step, id)
    if (message.type === 'socket.end') step.inputs.push(message)
  }
}

function finishHttpRequest(step: ProcessStep, id: SocketId, socket: OutgoingHttpSocket, result: RequestResult): void {
  const { status, headers, body, failure } = result
  if (socket.outage !== undefined) return
  if (status === undefined) return failSocket(step, id, failure?.error === 'timeout' ? 'ETIMEDOUT' : 'ECONNRESET')
  if (socket.isApiServer) return startApiRequest(step, id, socket, result.server ?? '')
  const response = { type: 'http.response', socket: id, status, headers, body } as const
  if (result.peer === undefined) return receiveFromServer(step, response)
  const { destination, earlySegments } = socket
  step.inputs.push({ ...response, isPartial: true })
  restartKeepAlive(step, id)
  openStream(step, id, { ...NEW_STREAM, destination, earlySegments }, result.peer)
}

/** Passes a response, or a part of one, from a server that takes only whole requests to the program. */
export function receiveFromServer(step: ProcessStep, message: SocketMessage): void {
  const id = message.socket
  const socket = getSocket(step, id)
  if (socket?.kind !== 'outgoing' || socket.outage !== undefined) return
  restartKeepAlive(step, id)
  step.inputs.push(message)
  if (message.type === 'socket.reset') reportAssumedReset(step, socket)
  if (message.type === 'socket.end' || message.type === 'socket.reset') return removeSocket(step, id)
  const idle = { ...socket, isAwaitingResponse: false }
  setSocket(step, id, idle)
  if (socket.hasEnded) writeToServer(step, idle, { type: 'socket.end', socket: id })
}

/** Passes the result of the network client that has sent the current event to the program. */
export function receiveResult(step: ProcessStep, finished: RequestFinished): void {
  const { result } = finished
  const [, purpose, digits] = /(dns|socket)-(\d+)$/.exec(step.delivery.from) ?? []
  const id = Number(digits)
  if (purpose === 'dns') return answerDnsQuery(step, id, result)
  const socket = getSocket(step, id)
  if (socket?.kind === 'outgoing') return finishHttpRequest(step, id, socket, result)
  if (socket?.kind === 'stream' && result.failure === undefined) return finishConnecting(step, id, socket, finished)
  step.effects.push(send(getClientAddress(step, 'socket', id), { type: 'client.close' }))
  if (result.failure !== undefined) failSocket(step, id, ERROR_CODES[result.failure.error] ?? 'ECONNRESET')
  else if (result.peer !== undefined) sendControlSegment(step, id, result.peer, 'socket.reset')
}
