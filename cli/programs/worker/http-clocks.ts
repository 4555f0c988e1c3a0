/**
 * Puts simulated time into the parts of HTTP in which Node's C++ reads the real clock: a server's `headersTimeout` and
 * `requestTimeout`, the order of its connections, and the durations of HTTP/2 pings and settings. For example, a client
 * that connects to the user's program and sends nothing times out in simulated time.
 */
import { getBinding, type Method, replace, whenLoaded, wrap } from './internals.ts'
import { getUptimeMs } from './kernel.ts'

interface Parser {
  /** The last message whose headers were complete. */
  readonly incoming: object | null
  order: number
  /** The message that is being received, until it expires. */
  message: { readonly startMs: number; readonly previous: object | null } | undefined
}

interface ParserBinding {
  readonly HTTPParser: { readonly prototype: object; readonly kOnMessageBegin: number }
  readonly ConnectionsList: { readonly prototype: object }
}

const PING_BYTES = 8

export function installHttpClocks(): void {
  whenLoaded('_http_server', patchConnectionLists)
  whenLoaded('internal/http2/core', patchPings)
}

function beginMessage(this: Parser): void {
  this.message = { startMs: getUptimeMs(), previous: this.incoming }
}

/** C++ orders a server's connections by real time and memory address, and applies its timeouts. */
function patchConnectionLists(): void {
  const { HTTPParser, ConnectionsList } = getBinding<ParserBinding>('http_parser')
  let parserCount = 0
  wrap<Parser>(HTTPParser.prototype, 'initialize', (initialize, args, parser) => {
    parser.order = parserCount++
    Reflect.set(parser, HTTPParser.kOnMessageBegin, beginMessage)
    // A connection that sends nothing times out too.
    beginMessage.call(parser)
    return initialize(...args)
  })
  for (const name of ['all', 'idle', 'active'])
    wrap(ConnectionsList.prototype, name, (list) => (list() as Parser[]).sort((a, b) => a.order - b.order))
  replace(ConnectionsList.prototype, { expired: takeExpired })
}

/** Follows `ConnectionsList::Expired` in node_http_parser.cc. A timeout of 0 is none. */
function takeExpired(this: { active(): Parser[] }, headersTimeoutMs: number, requestTimeoutMs: number): Parser[] {
  const isSwapped = requestTimeoutMs > 0 && headersTimeoutMs > requestTimeoutMs
  if (isSwapped) return takeExpired.call(this, requestTimeoutMs, headersTimeoutMs)
  const expired = this.active().filter(({ message, incoming }) => {
    if (message === undefined) return false
    const hasPassed = (timeoutMs: number) => timeoutMs > 0 && getUptimeMs() - message.startMs > timeoutMs
    const hasHeaders = incoming !== null && incoming !== message.previous
    return hasPassed(requestTimeoutMs) || (!hasHeaders && hasPassed(headersTimeoutMs))
  })
  for (const parser of expired) parser.message = undefined
  return expired
}

function patchPings(): void {
  const { prototype } = getBinding<{ Http2Session: { prototype: object } }>('http2').Http2Session
  // The default payload is the real time.
  wrap(prototype, 'ping', (ping, [payload, done]) =>
    ping(payload ?? Buffer.alloc(PING_BYTES), withSimulatedDuration(done)),
  )
  wrap(prototype, 'settings', (settings, [done]) => settings(withSimulatedDuration(done)))
}

function withSimulatedDuration(done: unknown): Method {
  const startMs = getUptimeMs()
  return (isAnswered, _realMs, payload) => (done as Method)(isAnswered, getUptimeMs() - startMs, payload)
}
