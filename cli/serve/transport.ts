/** Bounded reading of requests and writing of responses, for both HTTP/1.1 and HTTP/2. */
import type { IncomingHttpHeaders } from 'node:http'
import { constants, type Http2ServerResponse } from 'node:http2'
import type { Readable } from 'node:stream'
import { MAX_BODY_BYTES } from '#api/meta/request-limits'
import type { HttpResponse } from '#machines/control-plane/kube-apiserver/http'

/** kube-apiserver's `--request-timeout`, in real time. */
const BODY_TIMEOUT_MS = 60_000
/** How far a client may fall behind a stream before it is disconnected. */
export const MAX_RESPONSE_BACKLOG_BYTES = 16 * 1_024 * 1_024
export const SWITCHING_PROTOCOLS = 101

/** `IsWebSocketRequest` in apimachinery/pkg/util/httpstream/wsstream. */
export const isWebSocketRequest = ({ upgrade = '', connection = '' }: IncomingHttpHeaders): boolean =>
  upgrade.toLowerCase() === 'websocket' && /(^|,)\s*upgrade\s*(,|$)/i.test(connection)

/**
 * Reads a request body. An oversized body is returned as soon as it exceeds the limit, and the rest is discarded: the
 * router answers 413, unless the request fails earlier, for example in authorization.
 */
export function readRequestBody(request: Readable): Promise<Buffer | 'aborted' | 'timeout'> {
  return new Promise((resolve) => {
    const chunks: Buffer[] = []
    let size = 0
    const finish = (failure?: 'aborted' | 'timeout'): void => {
      clearTimeout(timer)
      request.off('data', collect)
      resolve(failure ?? Buffer.concat(chunks))
      chunks.length = 0
    }
    const collect = (chunk: Buffer): void => {
      chunks.push(chunk)
      size += chunk.length
      if (size > MAX_BODY_BYTES) finish()
    }
    const timer = setTimeout(() => finish('timeout'), BODY_TIMEOUT_MS)
    request.on('data', collect).on('end', () => finish())
    for (const event of ['aborted', 'error', 'close']) request.on(event, () => finish('aborted'))
  })
}

/** Whether nothing more can be sent. An HTTP/2 response has this state only on its stream. */
export const isResponseClosed = ({ writableEnded, destroyed, stream }: Http2ServerResponse): boolean =>
  writableEnded || (stream === undefined ? destroyed : stream.closed || stream.destroyed)

export function writeHttpResponse(response: Http2ServerResponse, { code, headers, body, bytes }: HttpResponse): void {
  if (isResponseClosed(response)) return
  response.writeHead(code, { 'cache-control': 'no-cache, private', ...headers })
  response.end(bytes ?? body)
}

/** Resets the stream or connection and drops whatever is still unsent. */
export function abortHttpResponse(response: Http2ServerResponse): void {
  response.stream?.close(constants.NGHTTP2_INTERNAL_ERROR)
  response.destroy()
}

/**
 * Returns a function that writes to a streaming response and disconnects a client that stops reading, as the watch
 * cache does. The largest chunk does not count as backlog, because a watch's initial events can have any size.
 */
export function createResponseStreamWriter(response: Http2ServerResponse): (chunk: string | Uint8Array) => void {
  let largest = 0
  return (chunk) => {
    if (isResponseClosed(response)) return
    largest = Math.max(largest, chunk.length)
    if (response.writableLength > MAX_RESPONSE_BACKLOG_BYTES + largest) abortHttpResponse(response)
    else response.write(chunk)
  }
}
