import { HTTPParser } from 'http-parser-js'

/** The start line and headers of a request or a response. */
export interface MessageHead {
  readonly method?: string
  readonly url?: string
  readonly statusCode?: number
  readonly statusMessage?: string
  readonly versionMajor: number
  readonly versionMinor: number
  /** Names and values alternate. */
  readonly headers: string[]
  readonly upgrade: boolean
  readonly shouldKeepAlive: boolean
}

/** What follows a head: its body, the next message, or another protocol. */
export const NEXT = { body: 0, message: 1, otherProtocol: 2 } as const

export interface Parser {
  onHeadersComplete(head: MessageHead): number
  onBody(chunk: Buffer): void
  /** Receives the trailers. */
  onHeaders?(trailers: string[]): void
  onMessageComplete(): void
  /** Returns the number of bytes that were HTTP. */
  execute(chunk: Buffer): number | Error
  finish(): Error | undefined
}

// The library counts bodies towards its limit, so the server checks the size of headers itself.
Object.assign(HTTPParser, { encoding: 'latin1', maxHeaderSize: Infinity })

export const STATUS_CODES: Readonly<Record<number, string>> = require('unenv/node/internal/http/constants').STATUS_CODES
export const METHODS = [...HTTPParser.methods].sort()

export const createParser = (type: 'REQUEST' | 'RESPONSE', handlers: Omit<Parser, 'execute' | 'finish'>): Parser =>
  Object.assign(new HTTPParser(type) as unknown as Parser, handlers)

export const hasNoBody = (status: number, method: string | undefined): boolean =>
  method === 'HEAD' || status < 200 || status === 204 || status === 304

/** Of these headers, Node keeps only the first. */
const SINGLE_HEADER =
  /^(age|authorization|content-(length|type)|etag|expires|from|host|if-(un)?modified-since|last-modified|location|max-forwards|proxy-authorization|referer|retry-after|server|user-agent)$/

/** Combines repeated headers as `IncomingMessage.headers` does. */
export function combineHeaders(raw: readonly string[]): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = {}
  for (let i = 0; i < raw.length; i += 2) {
    const name = (raw[i] as string).toLowerCase()
    const value = raw[i + 1] as string
    if (name === 'set-cookie') headers[name] = [...(headers[name] ?? []), value]
    else if (!Object.hasOwn(headers, name)) headers[name] = value
    else if (!SINGLE_HEADER.test(name)) headers[name] += (name === 'cookie' ? '; ' : ', ') + value
  }
  return headers
}
