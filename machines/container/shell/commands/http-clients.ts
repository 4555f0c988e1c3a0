/** What `curl` and `wget` share. TLS is assumed to succeed. Only the user's own program reads a request's body. */
import { formatHostWithPort, type ParsedUrl, parseUrl } from '#base/net/url'
import { type PacketPayload, toHttpHeaders } from '#protocol/packet'
import { isAbridgedPage } from '../../images/lookup.ts'
import type { RequestResult } from '../../network/types.ts'
import { UnsupportedScriptError } from '../limits.ts'
import { type ProcessBlockReason, recordShellSimulationGap } from '../process.ts'
import { ANONYMOUS_USER, awaitAccessReview, parseHttpAccess, readTokenUser, recordDenial } from './api-access.ts'
import { readFileContent, type ShellCommandInvocation, writeOutput } from './command.ts'
import { isPortNumber, printResponseBody, reportUnknownBody } from './network.ts'
import { refuse, requireKnownArguments, type ToolInvocation } from './tool.ts'
import { isOutputRead, openOutput } from './tool-io.ts'

/** The request that a command line describes. */
export interface HttpCall {
  readonly url: ParsedUrl
  readonly method: string
  /** Lines such as `Accept: text/plain`. */
  readonly headers: readonly string[]
  /** Sent unless `headers` has the same name. */
  readonly defaultHeaders: Readonly<Record<string, string | undefined>>
  readonly body: string | undefined
  readonly hasClientCertificate?: boolean
}

const STATUS_TEXTS: Readonly<Record<number, string>> = {
  200: 'OK',
  201: 'Created',
  202: 'Accepted',
  204: 'No Content',
  301: 'Moved Permanently',
  302: 'Found',
  400: 'Bad Request',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  405: 'Method Not Allowed',
  429: 'Too Many Requests',
  500: 'Internal Server Error',
  502: 'Bad Gateway',
  503: 'Service Unavailable',
  504: 'Gateway Timeout',
}
export const formatStatusLine = (status = 0): string => `HTTP/1.1 ${status} ${STATUS_TEXTS[status] ?? ''}`

export const formatHeaderLines = ({ status, headers = {} }: RequestResult): readonly string[] => [
  formatStatusLine(status),
  ...Object.entries(headers).flatMap(([name, values]) => [values].flat().map((value) => `${name}: ${value}`)),
]

/** A real web server sends `Date` with `Server`. An imitated one omits that header and several others. */
export function reportOmittedHeaders({ run, argv }: ShellCommandInvocation, { headers = {} }: RequestResult): void {
  if ('server' in headers && !('date' in headers))
    recordShellSimulationGap(run, 'unknown-response', `headers such as Content-Length, which ${argv[0]} would show`)
}

/** For curl and GNU's wget, a colon without a port means the default port. */
export const EMPTY_PORT = /^(https?:\/\/[\w.-]+):(?=\/|$)/

/** The other schemes that curl supports. */
const OTHER_SCHEME = /^(?:dict|file|[st]?ftp|gopher|imap|ldap|mqtt|pop3|rtmp|rtsp|scp|smb|smtp|telnet|ws)s?:/i

/** Returns the part of a URL that no client accepts, as after a variable that is unset or was not expanded. */
export function findInvalidUrlPart(text: string): 'scheme' | 'address' | 'port' | undefined {
  const [, scheme = 'http', authority = ''] = /^(?:([a-z]+):\/\/)?([^/?#]*)/i.exec(text) ?? []
  if (OTHER_SCHEME.test(`${scheme}:`) || text.startsWith('file:')) return undefined
  if (!/^https?$/i.test(scheme)) return 'scheme'
  const address = authority.slice(authority.lastIndexOf('@') + 1)
  // Brackets and braces enclose an IPv6 address or a pattern of curl.
  if (/[[{]/.test(address)) return undefined
  const [host = '', ...ports] = address.split(':')
  if (host === '' || /[\s$"'<>]/.test(host)) return 'address'
  const port = ports.join(':')
  return port === '' || isPortNumber(port) ? undefined : 'port'
}

export function requireUrl(invocation: ToolInvocation): ParsedUrl {
  const [text = ''] = invocation.operands
  if (EMPTY_PORT.test(text)) requireKnownArguments(invocation)
  // What precedes an `@` may be a password.
  return (
    parseUrl(text.replace(EMPTY_PORT, '$1')) ??
    refuse(invocation, `with the URL '${text.slice(text.lastIndexOf('@') + 1)}'`)
  )
}

export const readRequestFile = (invocation: ShellCommandInvocation, name: string): string =>
  readFileContent(invocation, name) ?? refuse(invocation, `with data from ${name}`)

export function refuseRedirect(invocation: ShellCommandInvocation, { status = 0 }: RequestResult): void {
  if ([301, 302, 303, 307, 308].includes(status)) refuse(invocation, 'following a redirect')
}

export function toRequest(call: HttpCall) {
  const { host, port, path, query } = call.url
  const defaults = Object.entries({ host: formatHostWithPort(call.url), ...call.defaultHeaders }).flatMap(
    ([name, value]) => (value === undefined ? [] : [[name, value] as const]),
  )
  const given = call.headers.map((line) => [line.split(':', 1)[0] ?? '', line.replace(/^[^:]*:?\s*/, '')] as const)
  const headers = toHttpHeaders([...defaults, ...given])
  const payload: PacketPayload = {
    kind: 'http',
    host: headers['host']?.replace(/:.*/, '').toLowerCase() || host,
    path,
    query,
    method: call.method,
    headers,
    body: call.body,
  }
  return { host, port, payload }
}

export const getFileName = ({ path }: ParsedUrl): string => path.split('/').at(-1) || 'index.html'

const API_SERVER_NAME = /^kubernetes(?:\.default(?:\.svc(?:\.cluster\.local)?)?)?\.?$/

const isApiServer = ({ process }: ShellCommandInvocation, { host }: ParsedUrl): boolean =>
  API_SERVER_NAME.test(host) || host === process.variables['KUBERNETES_SERVICE_HOST']

/** Returns the user and the access of a call to the API server, unless one of them is unknown. */
function findApiCall(invocation: ShellCommandInvocation, { url, method, headers, hasClientCertificate }: HttpCall) {
  if (!isApiServer(invocation, url) || hasClientCertificate) return undefined
  const access = parseHttpAccess(method.replace('HEAD', 'GET'), url.path, url.path + (url.query ?? ''))
  const token = /^authorization:\s*bearer\s*(\S*)/im.exec(headers.join('\n'))?.[1]
  const user = token === undefined ? ANONYMOUS_USER : readTokenUser(token)
  return access && user && { access, user }
}

/** Returns the result of each attempt. One that has reached the API server is followed by its access review. */
export function listAttempts(
  invocation: ShellCommandInvocation,
  httpCall: HttpCall,
): readonly RequestResult[] | ProcessBlockReason {
  const { results = [] } = invocation
  // `external-host` already covers the servers that are not pods.
  const hasReachedPod = results.some(({ status, hops }) => status !== undefined && hops.at(-1)?.hop !== 'external')
  if (httpCall.url.scheme === 'https' && hasReachedPod && !isApiServer(invocation, httpCall.url))
    recordShellSimulationGap(invocation.run, 'tls', httpCall.url.host)
  const call = findApiCall(invocation, httpCall)
  if (call === undefined) return results
  const attempts: RequestResult[] = []
  const rest = [...results]
  for (let result = rest.shift(); result !== undefined; result = rest.shift()) {
    const review = result.failure === undefined ? rest.shift() : result
    if (review === undefined) return awaitAccessReview(invocation, call.user, call.access, result.server)
    if (review === result || review.status === 200) attempts.push(result)
    else if (review.status === undefined)
      attempts.push({
        ...result,
        status: undefined,
        failure: { hop: 'external', error: 'refused', reason: 'the API server is down' },
      })
    else {
      const message = recordDenial(invocation, call.user, call.access)
      const body = `${JSON.stringify({ kind: 'Status', apiVersion: 'v1', status: 'Failure', message, reason: 'Forbidden', code: 403 })}\n`
      attempts.push({ ...result, status: 403, body, failure: { hop: 'external', error: 'status', reason: message } })
    }
  }
  return attempts
}

/** Writes the response to a file or to `-`, and returns the reason if that fails. */
export function saveBody(invocation: ShellCommandInvocation, result: RequestResult, name: string): string | undefined {
  const isPrinted = name === '-' || name === '/dev/stdout'
  const isRead = isPrinted ? isOutputRead(invocation.process) : name !== '/dev/null'
  if (isRead && isAbridgedPage(result.body ?? ''))
    recordShellSimulationGap(
      invocation.run,
      'unknown-response',
      `the rest of nginx's page, which ${invocation.argv[0]} reads`,
    )
  if (isPrinted) printResponseBody(invocation, result)
  if (isPrinted || name === '/dev/null') return undefined
  // The rest of the script would unpack or run a file whose content is unknown.
  if (result.hops.at(-1)?.hop === 'external') throw new UnsupportedScriptError(`download of ${name}`, 'unknown-program')
  const sink = openOutput(invocation, name)
  if (typeof sink === 'string') return sink
  if (result.body === undefined) reportUnknownBody(invocation, result, sink)
  else writeOutput(invocation, sink, result.body)
  return undefined
}
