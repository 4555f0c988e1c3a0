/** The HTTPS server of `orrery serve`, for HTTP/2 and HTTP/1.1. Requests are interpreted by `routeHttpRequest`. */

import type { IncomingMessage } from 'node:http'
import type { Http2SecureServer, Http2ServerRequest, Http2ServerResponse, Http2Session } from 'node:http2'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { memoizeByIdentity } from '#base/collections/memoize-by-identity'
import {
  ANONYMOUS_USER,
  type HttpRequest,
  routeHttpRequest,
  statusToHttpResponse,
} from '#machines/control-plane/kube-apiserver/http'
import { formatWarningHeader } from '#machines/control-plane/kube-apiserver/http/response/warning-header'
import { newWriteTimeoutError } from '#machines/control-plane/kube-apiserver/statuses'
import type { UserInfo } from '#protocol/api'
import type { ApiHttpHandlers } from './api-handlers.ts'
import type { ServingCertificates } from './certificates.ts'
import { type ControlApiContext, handleControlApiRequest } from './control-api.ts'
import { writeExceptionResponse } from './exception-response.ts'
import { createHttpsListener, toHttpRequest } from './https-listener.ts'
import type { PodStreamHandlers } from './pod-streams.ts'
import { isResponseClosed, isWebSocketRequest, readRequestBody, writeHttpResponse } from './transport.ts'
import { createNonUpgradeResponse, failHttpUpgrade, type HttpUpgradeRequest } from './upgrade.ts'
import { createWatchUpgradeResponse } from './websocket-watch.ts'

/** The handlers to which the HTTPS server dispatches requests. */
export interface HttpsServerHandlers {
  readonly api: ApiHttpHandlers
  readonly streams: PodStreamHandlers
  readonly control: ControlApiContext
  /** Warning headers for the response to `/apis`, which nearly every client requests once. */
  readonly warnings: readonly string[]
}

export function createApiHttpsServer(
  certificates: ServingCertificates,
  handlers: HttpsServerHandlers,
): Http2SecureServer {
  const { api } = handlers
  const httpsServer = createHttpsListener(certificates)
  const onRequest = (request: Http2ServerRequest, response: Http2ServerResponse): void => {
    response.on('error', () => response.destroy())
    handleRequest(request, response, handlers).catch((error) => {
      writeExceptionResponse(response, error)
      api.logError(error)
    })
  }
  const onUpgrade = (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
    socket.on('error', () => socket.destroy())
    const upgrade = { request, socket, head }
    handleUpgrade(upgrade, handlers).catch((error) => {
      failHttpUpgrade(upgrade, error)
      api.logError(error)
    })
  }
  httpsServer.on('request', onRequest)
  httpsServer.on('upgrade', onUpgrade)
  // Without a listener, Node closes an HTTP/1.1 CONNECT without a response.
  httpsServer.on('connect', (request, peer, head) =>
    request.httpVersionMajor === 2 ? onRequest(request, peer) : onUpgrade(request, peer, head),
  )
  return httpsServer
}

async function handleRequest(
  request: Http2ServerRequest,
  response: Http2ServerResponse,
  handlers: HttpsServerHandlers,
): Promise<void> {
  const body = await readRequestBody(request)
  if (body === 'aborted' || isResponseClosed(response)) return
  if (body === 'timeout') return writeHttpResponse(response, statusToHttpResponse(newWriteTimeoutError()))
  if (handlers.warnings.length > 0 && /^\/apis(\?|$)/.test(request.url))
    response.setHeader('warning', formatWarningHeader(handlers.warnings))
  const httpRequest = { ...toHttpRequest(request), body }
  const user = request.stream?.session
    ? getSessionUser(request.stream.session)
    : getCertificateUser(request.socket as TLSSocket)
  return respond(httpRequest, user, response, handlers)
}

/** Upgrades watch, exec, attach and port-forward requests. Any other upgrade request gets an ordinary HTTP response. */
async function handleUpgrade(upgrade: HttpUpgradeRequest, handlers: HttpsServerHandlers): Promise<void> {
  const { api, streams } = handlers
  const { request, socket } = upgrade
  const httpRequest = toHttpRequest(request)
  const user = getCertificateUser(socket as TLSSocket)
  const route = routeHttpRequest(api, httpRequest, user)
  if (route.actionType === 'exec') return streams.exec(route, upgrade)
  if (route.actionType === 'attach') return streams.attach(route, upgrade)
  if (route.actionType === 'forward') return streams.forward(route, upgrade)
  if (route.actionType === 'watch' && isWebSocketRequest(request.headers))
    return api.watch(route, await createWatchUpgradeResponse(upgrade))
  return respond(httpRequest, user, createNonUpgradeResponse(upgrade), handlers)
}

async function respond(
  httpRequest: HttpRequest,
  user: UserInfo,
  response: Http2ServerResponse,
  { api, control }: HttpsServerHandlers,
): Promise<void> {
  const controlResponse = await handleControlApiRequest(httpRequest, user, control, response)
  if (controlResponse !== undefined) return writeHttpResponse(response, controlResponse)
  api.serve(httpRequest, user, response)
}

/** Caches the user per HTTP/2 session. Decoding a certificate is slow, and it cannot change within a session. */
const getSessionUser = memoizeByIdentity(({ socket }: Http2Session) => getCertificateUser(socket as TLSSocket))

/**
 * Reads the user (CN) and groups (O) from a client certificate signed by the cluster CA. Without one, the user is
 * anonymous.
 */
function getCertificateUser(socket: TLSSocket): UserInfo {
  if (!socket.authorized) return ANONYMOUS_USER
  const { subject } = socket.getPeerCertificate()
  // Node reports a resumed TLS 1.3 session as authorized even when the client never sent a certificate.
  if (subject === undefined) return ANONYMOUS_USER
  const groups = subject.O === undefined ? [] : [subject.O].flat()
  return { name: [subject.CN].flat()[0] ?? '', groups: [...groups, 'system:authenticated'] }
}
