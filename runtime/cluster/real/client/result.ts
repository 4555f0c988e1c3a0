/** Turns what the client pod has seen of a connection into the result of a request. */
import type { RequestFailure, RequestResult } from '#machines/container/network/types'
import type { PacketPayload } from '#protocol/packet'
import { RealClusterError } from '../../real-connection/connection.ts'
import { parseHttpResponse } from './http.ts'
import { type ConnectionEnd, EXIT_CODES, MAX_RESPONSE_MEBIBYTES } from './script.ts'

/** The messages of BusyBox with glibc, musl and uClibc. */
const NETWORK_ERRORS: readonly (readonly [RegExp, RequestFailure['error'], reason: string])[] = [
  [/bad address/, 'unknown-host', 'the host name was not resolved'],
  [/Connection refused/, 'refused', 'the connection was refused'],
  [/No route to host|is unreachable|Network unreachable/, 'unreachable', 'the host was unreachable'],
  [/reset by peer|Broken pipe/, 'reset', 'the connection was reset'],
  [/timed out/, 'timeout', 'the connection timed out'],
]

/** The fields that only a simulation knows. Those that the types require hold placeholders, which no test can read. */
export const UNKNOWN_RESULT_FIELDS = ['server', 'pod', 'ip', 'records', 'hops'] as const
export const UNKNOWN_FAILURE_FIELDS = ['hop', 'policies', 'isServerFailure'] as const

const createFailure = (error: RequestFailure['error'], reason: string): RequestFailure => ({
  hop: 'client',
  error,
  reason,
})

function findConnectionFailure({ exitCode, stderr }: ConnectionEnd): RequestFailure | undefined {
  if (exitCode === 0) return undefined
  if (exitCode === EXIT_CODES.timeout) return createFailure('timeout', 'no response arrived within the timeout')
  if (exitCode === EXIT_CODES.responseTooLarge || stderr.includes('File too large'))
    throw new RealClusterError(
      `a response on a real cluster may have at most ${MAX_RESPONSE_MEBIBYTES} MiB; request a smaller one`,
    )
  for (const [pattern, error, reason] of NETWORK_ERRORS) if (pattern.test(stderr)) return createFailure(error, reason)
  throw new RealClusterError(`the client pod could not send a request: nc ended with ${exitCode}: ${stderr}`)
}

/** @throws {RealClusterError} When the client has failed, as opposed to the network or the server. */
export function toRequestResult(payload: PacketPayload, end: ConnectionEnd, received: Uint8Array): RequestResult {
  // The address leads a failure report to the Service, but nc does not always print it.
  const ip = /\(([\d.]+)[:)]/.exec(end.stderr)?.[1] ?? ''
  const base = { ip, records: [], hops: [], durationMs: end.durationMs }
  const failure = findConnectionFailure(end)
  if (payload.kind !== 'http') return { ...base, ...(failure && { failure }) }
  const response = parseHttpResponse(received, payload.method)
  if (response === undefined)
    return { ...base, failure: failure ?? createFailure('reset', 'the server sent no complete HTTP response') }
  if (failure !== undefined && response.endsWithConnection) return { ...base, failure }
  if (failure?.error === 'timeout')
    throw new RealClusterError(
      'a server has responded, but kept the connection open until the timeout, so the duration of the request is unknown; it must honour "Connection: close"',
    )
  const { status, headers, body } = response
  return {
    ...base,
    status,
    headers,
    body,
    ...(body === undefined && { hasBinaryBody: true }),
    ...(status >= 400 && { failure: createFailure('status', `the server responded with ${status}`) }),
  }
}
