/** Parses what a program writes with Node's own llhttp, for which there is no public interface without a socket. */
import type { HttpMessage } from '#protocol/packet'
import { getBinding } from '../internals.ts'

/** A request has a method and a path, and a response a status. */
export interface MessageHead extends Pick<HttpMessage, 'headers'> {
  readonly method: string
  readonly path: string
  readonly status: number
}
interface ParserHandlers {
  /** Returns whether a body may follow. */
  onHead(head: MessageHead): boolean
  onBody(bytes: Buffer): void
  onComplete(): void
}
export interface Parser {
  /** Returns the number of bytes that were HTTP. */
  execute(bytes: Buffer): number | Error
  finish(): void
}
type Constant = 'REQUEST' | 'RESPONSE' | 'kOnHeaders' | 'kOnHeadersComplete' | 'kOnBody' | 'kOnMessageComplete'
interface ParserBinding {
  readonly HTTPParser: Record<Constant, number> &
    (new () => Parser & { initialize(type: number, resource: object, maxHeaderBytes: number): void })
  /** The parser names a method by its index in this list, which includes the methods of other protocols. */
  readonly allMethods: readonly string[]
}

/** The `DefaultMaxHeaderBytes` of Go's net/http. */
const MAX_HEADER_BYTES = 2 ** 20

/** In `raw`, names and values alternate. */
function combineHeaders(raw: readonly string[]): HttpMessage['headers'] {
  const headers = new Map<string, string | string[]>()
  for (let i = 0; i < raw.length; i += 2) {
    const name = String(raw[i]).toLowerCase()
    const values = [headers.get(name) ?? [], String(raw[i + 1])].flat()
    if (name === 'set-cookie') headers.set(name, values)
    else headers.set(name, values.join(name === 'cookie' ? '; ' : ', '))
  }
  return Object.fromEntries(headers)
}

export function createParser(type: 'REQUEST' | 'RESPONSE', handlers: ParserHandlers): Parser {
  const { HTTPParser, allMethods } = getBinding<ParserBinding>('http_parser')
  const parser = new HTTPParser()
  // The parser passes a long head on in parts.
  let earlyHeaders: string[] = []
  let earlyPath = ''
  parser.initialize(HTTPParser[type], {}, MAX_HEADER_BYTES)
  return Object.assign(parser, {
    [HTTPParser.kOnHeaders](raw: string[], path: string) {
      earlyHeaders.push(...raw)
      earlyPath += path
    },
    [HTTPParser.kOnHeadersComplete](
      _major: number,
      _minor: number,
      raw = earlyHeaders,
      method = 0,
      path = earlyPath,
      status = 0,
    ) {
      const mayHaveBody = handlers.onHead({
        method: allMethods[method] ?? '',
        path,
        status,
        headers: combineHeaders(raw),
      })
      return mayHaveBody ? 0 : 1
    },
    [HTTPParser.kOnBody]: handlers.onBody,
    [HTTPParser.kOnMessageComplete]() {
      earlyHeaders = []
      earlyPath = ''
      handlers.onComplete()
    },
  })
}
