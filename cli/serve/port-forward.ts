/**
 * Serves port forwarding. Each forwarded connection has a data stream and an error stream. Node's HTTP
 * server parses the requests on the data stream.
 */
import { createServer, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http'
import { Duplex } from 'node:stream'
import type { WebSocket } from 'ws'
import { getForwardedPorts, PORT_FORWARD_PROTOCOL } from '#machines/control-plane/kube-apiserver/http'
import type { ApiResponse } from '#protocol/api'
import { omitHopByHopHeaders, type ProxiedMessage } from '#protocol/network'
import { closeChannels, onChannelMessage, sendChannelMessage, V4_CHANNEL_PROTOCOLS } from './channel-socket.ts'
import { SpdyConnection, type SpdyStreamListener } from './spdy/connection.ts'
import { MAX_RESPONSE_BACKLOG_BYTES } from './transport.ts'
import {
  acceptChannelWebSocket,
  acceptPortForwardWebSocket,
  acceptSpdy,
  type HttpUpgradeRequest,
  isSpdyUpgrade,
} from './upgrade.ts'

/**
 * Sends an HTTP request to a Pod's port through the API server. Resolves to undefined if the API server is unreachable.
 */
export type PodHttpRequester = (port: number, path: string, message: ProxiedMessage) => Promise<ApiResponse | undefined>

/**
 * Serves port forwarding until the client disconnects.
 *
 * @param pod The Pod's name, for error messages.
 */
export async function servePortForward(
  upgrade: HttpUpgradeRequest,
  pod: string,
  sendRequest: PodHttpRequester,
): Promise<void> {
  const errorStreams = new Map<string, Duplex>()
  const onStream: SpdyStreamListener = ({ streamtype, requestid = '', port }, stream) => {
    if (streamtype === 'error') return void errorStreams.set(requestid, stream.resume())
    serveConnection(stream, errorStreams.get(requestid), { pod, port: Number(port), sendRequest })
    errorStreams.delete(requestid)
  }
  if (isSpdyUpgrade(upgrade)) return acceptSpdy(upgrade, 'portforward.k8s.io', onStream)
  const { headers, url = '' } = upgrade.request
  if (!headers['sec-websocket-protocol']?.includes(PORT_FORWARD_PROTOCOL)) {
    const targets = getForwardedPorts(url).map((port) => ({ pod, port: Number(port), sendRequest }))
    return serveChannels(await acceptChannelWebSocket(upgrade, V4_CHANNEL_PROTOCOLS), targets)
  }
  const client = await acceptPortForwardWebSocket(upgrade)
  const spdy = new SpdyConnection((frame) => client.send(frame), onStream)
  client.on('message', (bytes: Buffer) => void spdy.receive(bytes).catch(() => client.close()))
  client.once('close', () => spdy.end())
}

/** The protocol of the Python and JavaScript clients: one connection per port, on a data and an error channel. */
function serveChannels(client: WebSocket, targets: readonly ForwardTarget[]): void {
  const dataStreams = targets.map((target, i) => {
    const stream = openChannel(client, 2 * i, target.port)
    serveConnection(stream, openChannel(client, 2 * i + 1, target.port), target)
    client.once('close', () => stream.destroy())
    return stream
      .once('finish', () => stream.destroy())
      .once('close', () => {
        if (dataStreams.every(({ destroyed }) => destroyed)) closeChannels(client, 1_000)
      })
  })
  onChannelMessage(client, (message) => {
    const stream = dataStreams[(message[0] ?? 0) / 2]
    if (stream === undefined || stream.destroyed) return
    if (stream.readableLength > MAX_RESPONSE_BACKLOG_BYTES) client.terminate()
    else stream.push(message.subarray(1))
  })
}

/** A channel's first message is its port, in little-endian order. */
function openChannel(client: WebSocket, channel: number, port: number): Duplex {
  sendChannelMessage(client, Uint8Array.of(channel, port % 256, port >> 8))
  return new Duplex({
    read: () => undefined,
    write(chunk: Buffer, _, done) {
      if (chunk.length > 0) sendChannelMessage(client, Buffer.concat([Buffer.of(channel), chunk]))
      done()
    },
  }).on('error', () => undefined)
}

interface ForwardTarget {
  readonly pod: string
  readonly port: number
  readonly sendRequest: PodHttpRequester
}

/** Serves one forwarded connection. Failures are written to the error stream, which closes with the data stream. */
function serveConnection(
  stream: Duplex,
  errorStream: Duplex | undefined,
  { pod, port, sendRequest }: ForwardTarget,
): void {
  stream.once('close', () => errorStream?.end())
  const server = createServer(async (request, response) => {
    const message = await readMessage(request).catch(() => undefined)
    if (message === undefined) return stream.destroy()
    const { response: podResponse, status } = (await sendRequest(port, request.url ?? '/', message)) ?? {}
    if (podResponse !== undefined) {
      const headers = omitHopByHopHeaders(podResponse.headers ?? PLAIN_TEXT_HEADERS) as OutgoingHttpHeaders
      return response.writeHead(podResponse.status, headers).end(podResponse.body)
    }
    errorStream?.end(`error forwarding port ${port} to pod ${pod}, uid : ${formatForwardError(status?.message)}`)
    return stream.end()
  })
  server.emit('connection', stream)
}

/** Rejects if the client disconnects, or if the body is too large to hold. */
async function readMessage(request: IncomingMessage): Promise<ProxiedMessage> {
  let body = ''
  for await (const text of request.setEncoding('utf8')) {
    body += text
    if (body.length > MAX_RESPONSE_BACKLOG_BYTES) throw new RangeError('the request body is too large')
  }
  const headers = omitHopByHopHeaders(request.headers as ProxiedMessage['headers'])
  return { method: request.method ?? 'GET', headers, body: body || undefined, isLoopback: true }
}

const PLAIN_TEXT_HEADERS = { 'content-type': 'text/plain; charset=utf-8' }
const formatForwardError = (message = 'the API server did not respond'): string =>
  message.replace('error trying to reach service', 'failed to execute portforward')
