/**
 * Connects a socket of the user's Node.js program to a peer that is not such a program, such as a probe or
 * `cluster.request`. The program reads and writes bytes, whereas those peers exchange whole HTTP messages as objects.
 *
 * `HttpServerTransport` turns an `http.request` message into bytes such as `GET /healthz HTTP/1.1`, and parses the
 * program's answer into an `http.response`. `HttpClientTransport` does the reverse for the program's own requests.
 */
import { isUtf8 } from 'node:buffer'
import { clearImmediate, setImmediate } from 'node:timers'
import type { HttpMessage } from '#protocol/packet'
import type { Bytes, SocketId, SocketMessage } from '#protocol/program'
import { requireBuiltin } from '../internals.ts'
import { emit, queueIo, reportUnsupported } from '../kernel.ts'
import { createParser, type MessageHead, type Parser } from './http-parser.ts'
import { type Hello, type Receiver, Transport } from './transport.ts'

type Request = Extract<SocketMessage, { type: 'http.request' }>
type Response = Extract<SocketMessage, { type: 'http.response' }>

const SWITCHING_PROTOCOLS = 101
const REPLACEMENT_CHARACTER = '\ufffd'

const toBytes = (text = ''): Bytes => Buffer.from(text).toString('latin1')
const formatChunk = (bytes: Bytes): Bytes => `${bytes.length.toString(16)}\r\n${bytes}\r\n`

const hasNoBody = (status: number, request: Request | undefined): boolean =>
  request?.method === 'HEAD' || status < 200 || status === 204 || status === 304

/** Leaves out the headers that delimit the body. */
function formatHeaders(headers: HttpMessage['headers'] = {}): Bytes {
  let text = ''
  for (const [name, values] of Object.entries(headers)) {
    if (name === 'content-length' || name === 'transfer-encoding') continue
    for (const value of [values].flat()) text += `${name}: ${value}\r\n`
  }
  return text
}

/** Collects the messages that the program writes. */
abstract class HttpTransport extends Transport {
  /** The requests that await a response. */
  protected readonly requests: Request[] = []
  protected readonly parser: Parser
  /** The message that the program has begun to write. */
  protected head: MessageHead | undefined
  /** What the connection carries. After a partial response, it never returns to whole messages. */
  protected content: 'messages' | 'response body' | 'other protocol' = 'messages'
  readonly #body: Buffer[] = []

  constructor(socket: SocketId, receiver: Receiver, type: 'REQUEST' | 'RESPONSE') {
    super(socket, receiver)
    this.parser = createParser(type, {
      onHead: (head) => {
        this.head = head
        if (type === 'RESPONSE') return !hasNoBody(head.status, this.requests[0])
        // The peer sees only whole requests. Like nginx and Go's servers, it asks for the body in order to read it.
        if (String(head.headers?.['expect']).toLowerCase() === '100-continue')
          queueIo(() => receiver.onLocalData('HTTP/1.1 100 Continue\r\n\r\n'))
        return true
      },
      onBody: (bytes) => void this.#body.push(bytes),
      onComplete: () => {
        this.finishMessage(this.head as MessageHead)
        this.head = undefined
      },
    })
  }

  protected abstract finishMessage(head: MessageHead): void

  protected takeBody(): Buffer {
    return Buffer.concat(this.#body.splice(0))
  }

  /** A whole message does not say whether it was encrypted, so the handshake involves no peer. */
  override sendHello(): void {}

  override awaitHello(onHello: (hello: Hello) => void): void {
    queueIo(() => onHello({ protocols: ['http/1.1'] }))
  }
}

export class HttpServerTransport extends HttpTransport {
  constructor(socket: SocketId, receiver: Receiver) {
    super(socket, receiver, 'RESPONSE')
  }

  override write(bytes: Buffer): void {
    if (this.content === 'other protocol') return super.write(bytes)
    const parsed = this.parser.execute(bytes)
    if (typeof parsed !== 'number') {
      // An HTTP client fails on such an answer, whereas one that has only connected ignores it.
      if (this.requests.shift()) emit({ type: 'socket.reset', socket: this.socket })
    } else if (parsed < bytes.length) super.write(bytes.subarray(parsed))
    else if (this.head !== undefined) this.#streamResponse(this.head)
  }

  /** Sends what there is of a response without a length, such as server-sent events, if the client can take it. */
  #streamResponse(head: MessageHead): void {
    if (!this.requests[0]?.acceptsPartial || head.headers?.['content-length'] !== undefined) return
    if (this.content === 'messages') this.#sendHead(head)
    this.content = 'response body'
    const body = this.takeBody()
    if (body.length > 0) super.write(body)
  }

  #sendHead({ status, headers }: MessageHead): void {
    emit({ type: 'http.response', socket: this.socket, status, headers, body: '', isPartial: true })
  }

  protected finishMessage(head: MessageHead): void {
    const { status, headers } = head
    if (this.content === 'response body') {
      this.#streamResponse(head)
      return super.end()
    }
    const body = this.takeBody()
    const isInterim = status < 200 && status !== SWITCHING_PROTOCOLS
    if (isInterim) return
    const request = this.requests.shift()
    if (status === SWITCHING_PROTOCOLS && request?.acceptsPartial) {
      this.content = 'other protocol'
      this.#sendHead(head)
    } else if (request?.acceptsPartial && !isUtf8(body)) {
      // A whole message holds text, so a body such as a compressed one must travel as a stream.
      this.content = 'response body'
      this.#sendHead(head)
      super.write(body)
      super.end()
    } else if (request !== undefined) {
      const text = isUtf8(body) ? String(body) : undefined
      emit({ type: 'http.response', socket: this.socket, status, headers, body: text })
    }
  }

  override end(): void {
    this.parser.finish()
    // `socket.end` would say that the body is complete.
    if (this.content !== 'response body') super.end()
  }

  override receive(message: SocketMessage): void {
    if (message.type !== 'http.request') return super.receive(message)
    // The client cannot report the loss, because it does not know whether its server reads the body.
    const hasLostBytes = message.acceptsPartial && message.body?.includes(REPLACEMENT_CHARACTER)
    if (hasLostBytes) reportUnsupported('receiving a body that is not UTF-8 through an Ingress')
    const body = toBytes(message.body)
    const headers = formatHeaders({ host: 'localhost', ...message.headers })
    const length = body === '' ? '' : `content-length: ${body.length}\r\n`
    this.requests.push(message)
    this.receiver.onData(`${message.method} ${message.path} HTTP/1.1\r\n${headers}${length}\r\n${body}`)
  }
}

export class HttpClientTransport extends HttpTransport {
  #isBetweenRequests = true
  #answerCheck: NodeJS.Immediate | undefined

  constructor(socket: SocketId, receiver: Receiver) {
    super(socket, receiver, 'REQUEST')
    // A client that listens before it has sent anything needs the server to speak first, as MySQL does.
    this.#scheduleAnswerCheck()
  }

  /** The program gets two turns of its event loop, because a TLS handshake takes one. */
  #scheduleAnswerCheck(): void {
    this.#answerCheck = setImmediate(() => {
      this.#answerCheck = setImmediate(() => this.receiver.onUnanswerable())
    })
  }

  override write(bytes: Buffer): void {
    if (this.content === 'other protocol') return super.write(bytes)
    clearImmediate(this.#answerCheck)
    const isNotHttp = this.#isBetweenRequests && !/^[A-Z-]+ \S+ HTTP\/1/.test(bytes.toString('latin1'))
    this.#isBetweenRequests = isNotHttp
    if (isNotHttp || typeof this.parser.execute(bytes) !== 'number') this.#scheduleAnswerCheck()
  }

  protected finishMessage({ method, path, headers }: MessageHead): void {
    const body = String(this.takeBody())
    const request: Request = { type: 'http.request', socket: this.socket, method, path, headers, body }
    this.#isBetweenRequests = true
    this.requests.push(request)
    emit(request)
  }

  override receive(message: SocketMessage): void {
    if (message.type === 'http.response') return this.receiver.onData(this.#beginResponse(message))
    if (this.content !== 'response body') return super.receive(message)
    if (message.type === 'socket.end') this.receiver.onData(formatChunk(''))
    if (message.type === 'socket.data' && message.bytes !== '') this.receiver.onData(formatChunk(message.bytes))
  }

  /** Returns the bytes of the response so far. */
  #beginResponse(response: Response): Bytes {
    const { status, headers } = response
    const request = this.requests.shift()
    const { STATUS_CODES } = requireBuiltin<typeof import('node:http')>('node:http')
    const statusLine = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n`
    if (status === SWITCHING_PROTOCOLS) this.content = 'other protocol'
    if (hasNoBody(status, request)) return `${statusLine}${formatHeaders(headers)}\r\n`
    const body = toBytes(response.body)
    if (response.isPartial) {
      this.content = 'response body'
      // The connection ends with the body, and this hint keeps clients from using it again. With `connection: close`,
      // undici would take a body that is cut off for a complete one.
      const head = statusLine + formatHeaders({ ...headers, 'keep-alive': 'timeout=1' })
      return `${head}transfer-encoding: chunked\r\n\r\n${body && formatChunk(body)}`
    }
    if (response.body === undefined) this.receiver.onUnknownBody(request?.path ?? '')
    return `${statusLine}${formatHeaders(headers)}content-length: ${body.length}\r\n\r\n${body}`
  }
}
