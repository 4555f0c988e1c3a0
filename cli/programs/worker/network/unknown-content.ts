/**
 * Keeps the user's program from relying on a response body that the simulator does not know. A server whose code does
 * not run, such as an external host or a container that an `images` profile describes, may give a status without
 * content. For example, `(await fetch(url)).ok` then works, whereas `response.json()` throws and makes the test
 * inconclusive.
 */
import type { ClientRequest, IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import { replace, requireBuiltin } from '../internals.ts'
import { throwUnsupported } from '../kernel.ts'

const ADVICE = 'Run a Node.js program as a fake of that server.'
const READ_EVENTS = ['data', 'readable']

/** The calls of `fetch` that have no response yet, each with the paths on its host that had an unknown body. */
const pendingFetches = new Set<{ readonly url: string; readonly unknownPaths: string[] }>()

/** The connections of undici, which implements `fetch`. After an aborted request, it opens one and sends nothing. */
const fetchSockets = new WeakSet<Socket>()

const describeBodyRead = (host: string): string => `reading the body of a response from ${host}, which is not a program`

/** `node:http` links a socket to its request only through this property. */
const getHttpRequest = (socket: Socket): ClientRequest | undefined => Reflect.get(socket, '_httpMessage') ?? undefined

/** Whether something reads the socket's bytes, other than an HTTP client that has yet to send its request. */
export function isListenedTo(socket: Socket): boolean {
  if (fetchSockets.has(socket) && socket.bytesWritten === 0) return false
  return getHttpRequest(socket) === undefined && READ_EVENTS.some((name) => socket.listenerCount(name) > 0)
}

function destroyAsUnsupported(stream: Readable, call: string): void {
  try {
    throwUnsupported(call, ADVICE)
  } catch (error) {
    stream.destroy(error as Error)
  }
}

export function refuseReader(socket: Socket, peer: string): void {
  destroyAsUnsupported(socket, `reading bytes from ${peer}, which is not a program`)
}

/** Guards the body of the next response. Returns false unless the client is `node:http` or the global `fetch`. */
export function guardUnknownBody(socket: Socket, host: string, path: string): boolean {
  const request = getHttpRequest(socket)
  if (request !== undefined) {
    // Node discards the response only if nothing listens for it.
    if (request.listenerCount('response') > 0)
      request.prependOnceListener('response', (response) => guardIncomingMessage(response, host))
    return true
  }
  const fetches = [...pendingFetches].filter(({ url }) => URL.canParse(url) && new URL(url).hostname === host)
  for (const { unknownPaths } of fetches) unknownPaths.push(path)
  return fetches.length > 0
}

/** A body that is only discarded, by `resume()`, need not be known. */
function guardIncomingMessage(response: IncomingMessage, host: string): void {
  response.on('newListener', (name: string) => {
    if (READ_EVENTS.includes(name) && !response.destroyed) destroyAsUnsupported(response, describeBodyRead(host))
  })
}

function guardResponse(response: Response, host: string): Response {
  const refuse = async (): Promise<never> => throwUnsupported(describeBodyRead(host), ADVICE)
  const clone = response.clone.bind(response)
  for (const method of ['arrayBuffer', 'blob', 'bytes', 'formData', 'json', 'text'])
    replace(response, { [method]: refuse })
  replace(response, {
    body: new ReadableStream({ pull: refuse }, { highWaterMark: 0 }),
    clone: () => guardResponse(clone(), host),
  })
  return response
}

export function installFetchGuard(): void {
  const channels = requireBuiltin<typeof import('node:diagnostics_channel')>('node:diagnostics_channel')
  channels.subscribe('undici:client:connected', (message) => fetchSockets.add((message as { socket: Socket }).socket))
  const nodeFetch = globalThis.fetch
  globalThis.fetch = async function fetch(input, init) {
    const pending = { url: input instanceof Request ? input.url : String(input), unknownPaths: [] as string[] }
    pendingFetches.add(pending)
    try {
      const response = await nodeFetch(input, init)
      if (pending.unknownPaths.length === 0) return response
      const { hostname, pathname, search } = new URL(response.url)
      return pending.unknownPaths.includes(pathname + search) ? guardResponse(response, hostname) : response
    } finally {
      pendingFetches.delete(pending)
    }
  }
}
