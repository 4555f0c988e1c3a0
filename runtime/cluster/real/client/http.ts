/** Writes a request and reads a response in HTTP/1.1 (RFC 9112). Node's parser is not available to simulation code. */

import { tryCall } from '#actor-model/base/try-call'
import { UsageError } from '#actor-model/options/usage-error'
import { encodeUtf8 } from '#base/encoding/base64'
import type { HttpRequestMessage } from '#protocol/packet'
import { RealClusterError } from '../../real-connection/connection.ts'

const FRAMING_HEADERS = ['connection', 'content-length', 'transfer-encoding', 'upgrade']

/** The request asks the server to close the connection, which is how the client notices the end of the response. */
export function formatHttpRequest(request: HttpRequestMessage & { readonly host: string }): string {
  const { method = 'GET', path, query = '', body = '' } = request
  const headers: Record<string, unknown> = { host: request.host, ...request.headers }
  const framing = FRAMING_HEADERS.find((name) => name in headers)
  if (framing !== undefined)
    throw new RealClusterError(`the request header "${framing}" cannot be set on a real cluster; leave it out`)
  headers['connection'] = 'close'
  if (body !== '' || ['POST', 'PUT', 'PATCH'].includes(method)) headers['content-length'] = encodeUtf8(body).length
  const fields = Object.entries(headers).map(([name, value]) => {
    if (/^[\w!#$%&'*+.^`|~-]+$/.test(name) && !/[\r\n]/.test(String(value))) return `${name}: ${value}`
    throw new UsageError(`the header ${JSON.stringify(name)} has an invalid name, or a line break in its value`)
  })
  const target = (path + query).replaceAll(/[^!-~]+/g, encodeURIComponent)
  return [`${method} ${target} HTTP/1.1`, ...fields, '', body].join('\r\n')
}

export interface HttpResponse {
  readonly status: number
  readonly headers: Readonly<Record<string, string | readonly string[]>>
  /** Undefined if the body is not UTF-8. */
  readonly body: string | undefined
  /** The response has no length, so it is complete only if the server has closed the connection in order. */
  readonly endsWithConnection: boolean
}

/** Returns undefined if the bytes are not HTTP, or end too early. */
export function parseHttpResponse(bytes: Uint8Array, method = 'GET'): HttpResponse | undefined {
  // With one character for each byte, lengths and offsets apply to the text.
  const text = Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')
  const [head, code, fields = ''] = /^HTTP\/1\.[01] (\d{3}).*\r?\n((?:.+\r?\n)*)\r?\n/.exec(text) ?? []
  if (head === undefined) return undefined
  const status = Number(code)
  if (status < 200) return parseHttpResponse(bytes.subarray(head.length), method)
  const headers = parseHeaders(fields)
  const rest = text.slice(head.length)
  const length = Number(headers['content-length'])
  let content: string | undefined
  let endsWithConnection = false
  if (method === 'HEAD' || status === 204 || status === 304) content = ''
  else if (/chunked$/i.test(String(headers['transfer-encoding']))) content = joinChunks(rest)
  else if (Number.isNaN(length)) {
    content = rest
    endsWithConnection = true
  } else if (rest.length >= length) content = rest.slice(0, length)
  if (content === undefined) return undefined
  return { status, headers, body: decodeBody(content), endsWithConnection }
}

function parseHeaders(fields: string): HttpResponse['headers'] {
  const headers = new Map<string, string | string[]>()
  for (const [, name = '', value = ''] of fields.matchAll(/^(.+?):(.*)$/gm)) {
    const earlier = headers.get(name.toLowerCase())
    headers.set(name.toLowerCase(), earlier === undefined ? value.trim() : [earlier, value.trim()].flat())
  }
  return Object.fromEntries(headers)
}

function joinChunks(text: string): string | undefined {
  const sizeLine = /(?:\r?\n)?([\da-f]+).*\r?\n/iy
  let content = ''
  for (let match = sizeLine.exec(text); match !== null; match = sizeLine.exec(text)) {
    const size = Number.parseInt(String(match[1]), 16)
    if (size === 0) return content
    content += text.slice(sizeLine.lastIndex, sizeLine.lastIndex + size)
    sizeLine.lastIndex += size
  }
  return undefined
}

function decodeBody(content: string): string | undefined {
  const bytes = Uint8Array.from(content, (byte) => byte.charCodeAt(0))
  return tryCall(() => new TextDecoder('utf-8', { fatal: true }).decode(bytes))
}
