/** The TLS and HTTP settings of an API server. It imports nothing of the simulation, so a thread loads it quickly. */
import type { IncomingMessage } from 'node:http'
import { createSecureServer, type Http2SecureServer, type Http2ServerRequest } from 'node:http2'
import { getDefaultHighWaterMark, setDefaultHighWaterMark } from 'node:stream'
import type { HttpRequest } from '#machines/control-plane/kube-apiserver/http'
import type { ServingCertificates } from './certificates.ts'

/** With Node's default of 10, one large unsent response makes other requests on its HTTP/2 connection fail. */
const SESSION_MEMORY_MB = 1_024

export function createHttpsListener({ authority, server }: ServingCertificates): Http2SecureServer {
  // Sets `noDelay`, as Go does. Otherwise the first response waits 40 ms for the client's ACK of the handshake.
  const options = { noDelay: true, allowHTTP1: true, requestCert: true, rejectUnauthorized: false }
  const httpsServer = createSecureServer({
    ...options,
    maxSessionMemory: SESSION_MEMORY_MB,
    key: server.key,
    cert: server.certificate,
    ca: authority,
  })
  // Errors from clients that disconnect during the TLS handshake are ignored.
  httpsServer.on('tlsClientError', () => undefined)
  httpsServer.on('sessionError', () => undefined)
  raiseSocketHighWaterMark(httpsServer)
  return httpsServer
}

/**
 * After a response above the mark, Node may pause its HTTP/1.1 parser, and then drops the connection if the next request
 * spans several TLS records ("Parse Error: Paused"). A TLS server ignores its own `highWaterMark` option, so the
 * process's default is raised while it creates a socket.
 */
function raiseSocketHighWaterMark(server: Http2SecureServer): void {
  const original = getDefaultHighWaterMark(false)
  server.prependListener('connection', () => setDefaultHighWaterMark(false, 64 * 1_024 * 1_024))
  server.on('connection', () => setDefaultHighWaterMark(false, original))
}

export function toHttpRequest(request: Http2ServerRequest | IncomingMessage): HttpRequest {
  const headers: Record<string, string> = {}
  for (const [name, value] of Object.entries(request.headers)) headers[name] = [value].flat().join(', ')
  return { method: request.method ?? '', path: request.url ?? '', headers }
}
