/** `http.Server`, with the defaults and the shutdown behaviour of Node 20. */
import { formatHeader } from './bytes.ts'
import { type CodedError, createError } from './errors.ts'
import { IncomingMessage } from './http-incoming.ts'
import { OutgoingMessage } from './http-outgoing.ts'
import { createParser, hasNoBody, type MessageHead, NEXT, STATUS_CODES } from './http-parser.ts'
import { type Listener, Server } from './server.ts'
import type { Socket } from './socket.ts'

export const MAX_HEADER_SIZE = 16384
/** Node closes an idle connection this much later than it tells the client. */
const KEEP_ALIVE_BUFFER_MS = 1000
const ERROR_STATUSES: Readonly<Record<string, number>> = { HPE_HEADER_OVERFLOW: 431, ERR_HTTP_REQUEST_TIMEOUT: 408 }

const DEFAULTS = {
  keepAliveTimeout: 5000,
  headersTimeout: 60_000,
  requestTimeout: 300_000,
  connectionsCheckingInterval: 30_000,
  maxHeaderSize: MAX_HEADER_SIZE,
  requireHostHeader: true,
}

export class ServerResponse extends OutgoingMessage {
  statusCode = 200
  declare statusMessage?: string
  sendDate = true
  readonly req: IncomingMessage
  _keepAliveTimeout = 0

  constructor(request: IncomingMessage) {
    super()
    this.req = request
    this.useChunkedEncodingByDefault = request.httpVersion !== '1.0'
  }

  _implicitHeader(): void {
    this.writeHead(this.statusCode)
  }

  writeHead(statusCode: number, reason?: string | object, headers?: object): this {
    this._assertHeadersUnsent('write')
    const status = statusCode | 0
    if (status < 100 || status > 999) {
      throw createError('ERR_HTTP_INVALID_STATUS_CODE', `Invalid status code: ${statusCode}`, RangeError)
    }
    this.statusCode = status
    this.statusMessage = typeof reason === 'string' ? reason : this.statusMessage || STATUS_CODES[status] || 'unknown'
    const fields = headers ?? reason
    if (fields && typeof fields === 'object') this._setRawHeaders(fields)
    this._hasBody = !hasNoBody(status, this.req.method ?? undefined)
    const date = this.sendDate && !this.hasHeader('date') ? formatHeader('Date', new Date().toUTCString()) : ''
    const hasHint = this._keepAliveTimeout > 0 && !this.hasHeader('keep-alive')
    const hint = hasHint ? `Keep-Alive: timeout=${Math.floor(this._keepAliveTimeout / 1000)}\r\n` : ''
    this._storeHeader(`HTTP/1.1 ${status} ${this.statusMessage}`, date, hint)
    return this
  }

  writeContinue(callback?: () => void): void {
    this._writeRaw('HTTP/1.1 100 Continue\r\n\r\n', callback)
  }
}

/** Reads the requests of one connection, and writes their responses in the same order. */
class Connection {
  readonly socket: Socket
  private readonly server: HttpServer
  private readonly responses: ServerResponse[] = []
  private request: IncomingMessage | undefined
  private requestCount = 0
  /** When the request that is still arriving began. A new connection counts as one. */
  private startedAtMs: number | undefined = performance.now()
  private isKeptAlive = false
  private readonly parser = createParser('REQUEST', {
    onHeadersComplete: (head) => this.startRequest(head),
    onBody: (chunk) => void this.request?.push(chunk),
    onHeaders: (trailers) => this.request?._setTrailers(trailers),
    onMessageComplete: () => {
      this.startedAtMs = undefined
      this.request?._finishBody()
    },
  })
  private readonly listeners = Object.entries<Listener>({
    data: (chunk) => this.parse(chunk),
    end: () =>
      this.parser.finish() ? this.fail(createError('HPE_INVALID_EOF_STATE', 'Parse Error')) : this.socket.end(),
    error: (error) => this.fail(error),
    timeout: () => this.handleTimeout(),
    close: () => this.abortRequests(),
  })

  constructor(server: HttpServer, socket: Socket) {
    this.server = server
    this.socket = socket
    server._httpConnections.add(this)
    if (server.timeout) socket.setTimeout(server.timeout)
    for (const [event, listener] of this.listeners) socket.on(event, listener)
  }

  get isIdle(): boolean {
    return this.startedAtMs === undefined && (this.responses[0]?.finished ?? true)
  }

  checkDeadline(): void {
    const { headersTimeout, requestTimeout } = this.server
    const limitMs = this.request?.complete === false ? requestTimeout : headersTimeout || requestTimeout
    const isLate = limitMs > 0 && performance.now() - (this.startedAtMs ?? Infinity) > limitMs
    if (isLate) this.fail(createError('ERR_HTTP_REQUEST_TIMEOUT', 'Request timeout'))
  }

  private parse(chunk: Buffer): void {
    this.startedAtMs ??= performance.now()
    const parsed = this.parser.execute(chunk)
    if (parsed instanceof Error) return this.fail(parsed)
    if (!this.request?.upgrade) return
    this.server._httpConnections.delete(this)
    for (const [event, listener] of this.listeners) this.socket.off(event, listener)
    Object.assign(this.socket, { readableFlowing: null })
    const event = this.request.method === 'CONNECT' ? 'connect' : 'upgrade'
    if (!this.server.emit(event, this.request, this.socket, chunk.subarray(parsed))) this.socket.destroy()
  }

  private startRequest(head: MessageHead): number {
    const { server, socket } = this
    if (head.headers.reduce((size, text) => size + text.length, head.url?.length ?? 0) > server.maxHeaderSize) {
      this.fail(createError('HPE_HEADER_OVERFLOW', 'Parse Error: Header overflow'))
      return NEXT.otherProtocol
    }
    if (this.isKeptAlive) socket.setTimeout(server.timeout)
    this.isKeptAlive = false
    const request = new server._classes.IncomingMessage(socket)
    request._setHead(head)
    request.upgrade = head.upgrade && (head.method === 'CONNECT' || server.listenerCount('upgrade') > 0)
    this.request = request
    if (request.upgrade) return NEXT.otherProtocol

    const response = new server._classes.ServerResponse(request)
    const remainingRequests = (server.maxRequestsPerSocket || Infinity) - ++this.requestCount
    response._keepAliveTimeout = server.keepAliveTimeout
    response.shouldKeepAlive = head.shouldKeepAlive && remainingRequests > 0
    if (this.responses.push(response) === 1) response.assignSocket(socket)
    response.on('finish', () => this.finishResponse(response))
    const expectsContinue = /100-continue/i.test(String(request.headers.expect))
    if (server.requireHostHeader && head.versionMinor === 1 && request.headers.host === undefined) {
      response.writeHead(400, { Connection: 'close' }).end()
    } else if (!expectsContinue || !server.emit('checkContinue', request, response)) {
      if (expectsContinue) response.writeContinue()
      server.emit('request', request, response)
    }
    return NEXT.body
  }

  private finishResponse(response: ServerResponse): void {
    const { server, socket } = this
    this.responses.shift()
    if (!response.req.readableDidRead) response.req.resume()
    response.socket = socket._httpMessage = null
    process.nextTick(() => response._emitClose())
    if (response._last) return socket.destroySoon()
    if (this.responses[0]) return this.responses[0].assignSocket(socket)
    this.isKeptAlive = server.keepAliveTimeout > 0
    if (this.isKeptAlive) socket.setTimeout(server.keepAliveTimeout + KEEP_ALIVE_BUFFER_MS)
  }

  private handleTimeout(): void {
    const targets = [this.request?.complete ? undefined : this.request, this.responses[0], this.server]
    const handled = targets.filter((target) => target?.emit('timeout', this.socket))
    if (handled.length === 0) this.socket.destroy()
  }

  private fail(error: CodedError): void {
    this.socket.removeAllListeners('data').off('error', this.listeners[2]?.[1] as Listener)
    this.socket.on('error', () => {})
    if (this.server.emit('clientError', error, this.socket)) return
    const status = ERROR_STATUSES[error.code ?? ''] ?? 400
    if (this.socket.writable && !this.responses[0]?._headerSent) {
      this.socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close\r\n\r\n`)
    }
    this.socket.destroy(error)
  }

  private abortRequests(): void {
    this.server._httpConnections.delete(this)
    for (const response of this.responses.splice(0)) {
      response.req.destroy(createError('ECONNRESET', 'aborted'))
      response._emitClose()
    }
  }
}

export class HttpServer extends Server {
  declare keepAliveTimeout: number
  declare headersTimeout: number
  declare requestTimeout: number
  declare connectionsCheckingInterval: number
  declare maxHeaderSize: number
  declare requireHostHeader: boolean
  timeout = 0
  maxRequestsPerSocket = 0
  readonly _httpConnections = new Set<Connection>()
  readonly _classes: { IncomingMessage: typeof IncomingMessage; ServerResponse: typeof ServerResponse }
  #deadlineTimer: NodeJS.Timeout | undefined

  constructor(options?: Record<string, unknown> | Listener, listener?: Listener) {
    super({ allowHalfOpen: true })
    const given = typeof options === 'object' ? { ...options } : {}
    for (const [name, value] of Object.entries(DEFAULTS)) Reflect.set(this, name, given[name] ?? value)
    if (given.headersTimeout === undefined) this.headersTimeout = Math.min(this.headersTimeout, this.requestTimeout)
    this._classes = { IncomingMessage, ServerResponse, ...given }
    const onRequest = typeof options === 'function' ? options : listener
    if (onRequest) this.on('request', onRequest)
    this.on('connection', (socket) => new Connection(this, socket))
    this.on('listening', () => {
      const checkDeadlines = (): void => this._httpConnections.forEach((connection) => void connection.checkDeadline())
      this.#deadlineTimer = setInterval(checkDeadlines, this.connectionsCheckingInterval).unref()
    })
  }

  setTimeout(ms: number, callback?: Listener): this {
    this.timeout = ms
    return callback ? this.on('timeout', callback) : this
  }

  /** Closes the connections that are idle now. A busy one stays open after its response, and may carry more requests. */
  override close(callback?: (error?: Error) => void): this {
    this.closeIdleConnections()
    clearInterval(this.#deadlineTimer)
    return super.close(callback)
  }

  closeIdleConnections(): void {
    for (const connection of this._httpConnections) if (connection.isIdle) connection.socket.destroy()
  }

  closeAllConnections(): void {
    for (const connection of this._httpConnections) connection.socket.destroy()
  }
}
