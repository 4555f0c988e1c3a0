/** Upgrades HTTP connections to WebSockets or SPDY for watches, `kubectl exec`, `attach` and `port-forward`. */

import { type IncomingMessage, ServerResponse } from 'node:http'
import type { Http2ServerResponse } from 'node:http2'
import type { Duplex } from 'node:stream'
import type { ServerOptions, WebSocket, WebSocketServer } from 'ws'
import { PORT_FORWARD_PROTOCOL } from '#machines/control-plane/kube-apiserver/http'
import { writeExceptionResponse } from './exception-response.ts'
import { SpdyConnection, type SpdyStreamListener } from './spdy/connection.ts'
import { MAX_RESPONSE_BACKLOG_BYTES, writeHttpResponse } from './transport.ts'

export interface HttpUpgradeRequest {
  readonly request: IncomingMessage
  readonly socket: Duplex
  /** The bytes of the upgraded protocol that have already been received. */
  readonly head: Buffer
  /** The HTTP response or upgraded protocol that has taken over the socket, if any. */
  owner?: Http2ServerResponse | 'upgraded'
}

/** Creates an ordinary HTTP response on the socket, declining the upgrade. */
export function createNonUpgradeResponse(upgrade: HttpUpgradeRequest): Http2ServerResponse {
  const { request, socket } = upgrade
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  response.assignSocket(socket as never)
  response.on('finish', () => socket.end())
  // Node detects a client's disconnect only on a socket that is being read.
  socket.on('end', () => socket.end()).resume()
  upgrade.owner = response as unknown as Http2ServerResponse
  return upgrade.owner
}

/** Reports an error with status 500, or closes the connection if it has already been upgraded. */
export function failHttpUpgrade(upgrade: HttpUpgradeRequest, error: unknown): void {
  if (upgrade.owner === 'upgraded') upgrade.socket.destroy()
  else writeExceptionResponse(upgrade.owner ?? createNonUpgradeResponse(upgrade), error)
}

/** The close code of a WebSocket that has served its purpose. */
export const NORMAL_CLOSURE = 1_000
/** `DefaultMaxPayloadBytes` of golang.org/x/net/websocket. */
const MAX_MESSAGE_BYTES = 32 * 1_024 * 1_024

/** Imports `ws` on first use, to keep startup fast. */
export async function createWebSocketServer(options: ServerOptions = {}): Promise<WebSocketServer> {
  const { WebSocketServer } = await import('ws')
  return new WebSocketServer({ noServer: true, maxPayload: MAX_MESSAGE_BYTES, ...options })
}

const acceptWebSocket = (server: WebSocketServer, upgrade: HttpUpgradeRequest): Promise<WebSocket> =>
  new Promise((resolve) => performHandshake(server, upgrade, resolve))

/** Calls `onOpen` before it returns, or answers an invalid handshake with an error and closes the socket. */
export function performHandshake(
  server: WebSocketServer,
  upgrade: HttpUpgradeRequest,
  onOpen: (client: WebSocket) => void,
): void {
  upgrade.owner = 'upgraded'
  server.handleUpgrade(upgrade.request, upgrade.socket, upgrade.head, (client) => {
    // On a malformed frame, `ws` has already sent the close code that RFC 6455 requires.
    client.on('error', () => undefined)
    // Pongs and echoes would pile up for a client that sends without reading.
    upgrade.socket.on('data', () => {
      if (client.bufferedAmount > MAX_RESPONSE_BACKLOG_BYTES + MAX_MESSAGE_BYTES) client.terminate()
    })
    onOpen(client)
  })
}

/** `ws` rejects the slash in the name of the port-forward subprotocol, so the header is negotiated by hand. */
export async function acceptPortForwardWebSocket(upgrade: HttpUpgradeRequest): Promise<WebSocket> {
  const server = await createWebSocketServer()
  server.on('headers', (headers) => headers.push(`Sec-WebSocket-Protocol: ${PORT_FORWARD_PROTOCOL}`))
  delete upgrade.request.headers['sec-websocket-protocol']
  return acceptWebSocket(server, upgrade)
}

/** Accepts a WebSocket with the client's first subprotocol that is supported. */
export async function acceptChannelWebSocket(
  upgrade: HttpUpgradeRequest,
  supported: readonly string[],
): Promise<WebSocket> {
  const handleProtocols = (offered: Set<string>) =>
    [...offered].find((protocol) => supported.includes(protocol)) ?? false
  return acceptWebSocket(await createWebSocketServer({ handleProtocols }), upgrade)
}

export const isSpdyUpgrade = ({ request }: HttpUpgradeRequest): boolean =>
  request.headers.upgrade?.toLowerCase() === 'spdy/3.1'

/** Switches to SPDY, which client-go uses by default, or answers 403 if the client does not offer `protocol`. */
export function acceptSpdy(upgrade: HttpUpgradeRequest, protocol: string, onStream: SpdyStreamListener): void {
  const { request, socket, head } = upgrade
  const offered = String(request.headers['x-stream-protocol-version'] ?? '').split(/,\s*/)
  if (!offered.includes(protocol)) {
    const body = `unable to upgrade: unable to negotiate protocol: client supports [${offered.join(' ')}], server accepts [${protocol}]\n`
    return writeHttpResponse(createNonUpgradeResponse(upgrade), { code: 403, headers: {}, body })
  }
  upgrade.owner = 'upgraded'
  socket.write(
    `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: ${protocol}\r\n\r\n`,
  )
  const spdy = new SpdyConnection((frame) => socket.write(frame), onStream)
  const receive = (bytes: Buffer): void => {
    if (socket.writableLength > MAX_RESPONSE_BACKLOG_BYTES + MAX_MESSAGE_BYTES) socket.destroy()
    else spdy.receive(bytes).catch(() => socket.destroy())
  }
  receive(head)
  socket
    .on('data', receive)
    .on('end', () => socket.end())
    .once('close', () => spdy.end())
}
