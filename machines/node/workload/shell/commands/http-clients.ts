/** `curl` and BusyBox's `wget`. TLS is assumed to succeed. Only the user's own program reads a request's body. */
import { type ParsedUrl, parseUrl } from '#base/net/url'
import { type PacketPayload, toHttpHeaders } from '#protocol/packet'
import { createTextFile, findFileWriteError } from '../../files.ts'
import type { RequestFailure, RequestResult } from '../../network/types.ts'
import { UnsupportedScriptError } from '../limits.ts'
import {
  type ProcessBlockReason,
  recordShellSimulationGap,
  setContainerFile,
  writeToShellOutputSink,
} from '../process.ts'
import { ANONYMOUS_USER, awaitAccessReview, parseHttpAccess, readTokenUser, recordDenial } from './api-access.ts'
import {
  failShellCommand,
  readFileContent,
  resolveCommandPath,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  type SimulatedPrograms,
  writeStdout,
} from './command.ts'
import {
  awaitRequest,
  type ClientArguments,
  createUnsupportedUsageError,
  formatSocketError,
  parseClientArguments,
  printResponseBody,
} from './network.ts'

export const httpClientCommands: SimulatedPrograms = { curl: runCurl, wget: runWget }

const CURL_VALUE_OPTIONS =
  /^(?:[AbcdDeEFHKmoTuwxX]|cacert|cert|connect-timeout|cookie|data.*|form|header|json|key|max-redirs|max-time|noproxy|output|request|retry|retry-delay|retry-max-time|upload-file|user|user-agent|write-out)$/
const WGET_VALUE_OPTIONS =
  /^(?:[OoPtTUY]|directory-prefix|ca-certificate|header|method|output-document|post-data|post-file|timeout|tries|user-agent)$/
const STATUS_TEXTS: Readonly<Record<number, string>> = {
  200: 'OK',
  401: 'Unauthorized',
  403: 'Forbidden',
  404: 'Not Found',
  500: 'Internal Server Error',
  502: 'Bad Gateway',
  503: 'Service Unavailable',
  504: 'Gateway Timeout',
}
const formatStatusLine = (status = 0): string => `HTTP/1.1 ${status} ${STATUS_TEXTS[status] ?? ''}`

function requireUrl(invocation: ShellCommandInvocation, { operands }: ClientArguments): ParsedUrl {
  const url = operands.length === 1 ? parseUrl(operands[0] as string) : undefined
  if (url === undefined) throw createUnsupportedUsageError(invocation)
  return url
}

const DATA_OPTIONS = ['d', 'data', 'data-ascii', 'data-binary', 'json']
const IGNORED_CURL_OPTIONS = ['F', 'form', 'T', 'upload-file', 'data-urlencode', 'u', 'user']

/** Returns the data of `-d` and its relatives. A file that the simulator lacks counts as empty. */
function readRequestData(invocation: ShellCommandInvocation, args: ClientArguments): string | undefined {
  const read = (name: string) => (name === '-' ? invocation.process.stdin : (readFileContent(invocation, name) ?? ''))
  const parts = [
    ...args.list(...DATA_OPTIONS).map((data) => (data.startsWith('@') ? read(data.slice(1)) : data)),
    ...args.list('data-raw', 'post-data'),
    ...args.list('post-file').map(read),
  ]
  return parts.length === 0 ? undefined : parts.join('&')
}

function getMethod(args: ClientArguments): string {
  const hasBody = args.has(...DATA_OPTIONS, 'data-raw', 'post-data', 'post-file') && !args.has('G')
  return args.list('X', 'request', 'method').at(-1) ?? (hasBody ? 'POST' : args.has('I', 'head') ? 'HEAD' : 'GET')
}

function toRequest(invocation: ShellCommandInvocation, { host, port, path, query }: ParsedUrl, args: ClientArguments) {
  const data = readRequestData(invocation, args)
  const isInQuery = data !== undefined && args.has('G')
  const body = isInQuery ? undefined : data
  const contentType = args.has('json') ? 'application/json' : 'application/x-www-form-urlencoded'
  const headers = toHttpHeaders([
    ...(body === undefined ? [] : [['content-type', contentType] as const]),
    ...args.list('A', 'U', 'user-agent').map((value) => ['user-agent', value] as const),
    ...args.list('b', 'cookie').map((value) => ['cookie', value] as const),
    ...args.list('H', 'header').map((line) => [line.split(':', 1)[0] ?? '', line.replace(/^[^:]*:?\s*/, '')] as const),
  ])
  const payload: PacketPayload = {
    kind: 'http',
    host: headers['host']?.replace(/:.*/, '').toLowerCase() || host,
    path,
    query: isInQuery ? `${query ? `${query}&` : '?'}${data}` : query,
    method: getMethod(args),
    headers,
    body,
  }
  return { host, port, payload }
}

/** Reports the options that would have changed the request that a program has got. */
function recordIgnoredOptions(
  { run }: ShellCommandInvocation,
  args: ClientArguments,
  { headers }: RequestResult,
): void {
  const option = IGNORED_CURL_OPTIONS.find((name) => args.has(name))
  if (headers !== undefined && option !== undefined)
    recordShellSimulationGap(run, 'network-client', `the option ${option} of curl`)
}

const getFileName = ({ path }: ParsedUrl): string => path.split('/').at(-1) || 'index.html'

const API_SERVER_NAME = /^kubernetes(?:\.default(?:\.svc(?:\.cluster\.local)?)?)?\.?$/

/** Returns the user and the access of a call to the API server, unless one of them is unknown. */
function findApiCall({ process }: ShellCommandInvocation, url: ParsedUrl, args: ClientArguments) {
  const isApiServer = API_SERVER_NAME.test(url.host) || url.host === process.variables['KUBERNETES_SERVICE_HOST']
  const headers = args.list('H', 'header')
  const hasOtherCredentials = args.has('E', 'cert', 'oauth2-bearer') || headers.some((each) => each.startsWith('@'))
  if (!isApiServer || hasOtherCredentials) return undefined
  const access = parseHttpAccess(getMethod(args).replace('HEAD', 'GET'), url.path, args.operands[0] ?? '')
  const token = /^authorization:\s*bearer\s*(\S*)/im.exec(headers.join('\n'))?.[1]
  const user = token === undefined ? ANONYMOUS_USER : readTokenUser(token)
  return access && user && { access, user }
}

/** Returns the result of each attempt. One that has reached the API server is followed by its access review. */
function listAttempts(
  invocation: ShellCommandInvocation,
  url: ParsedUrl,
  args: ClientArguments,
): readonly RequestResult[] | ProcessBlockReason {
  const { results = [] } = invocation
  const call = findApiCall(invocation, url, args)
  if (call === undefined) return results
  const attempts: RequestResult[] = []
  const rest = [...results]
  for (let result = rest.shift(); result !== undefined; result = rest.shift()) {
    const review = result.failure === undefined ? rest.shift() : result
    if (review === undefined) return awaitAccessReview(invocation, call.user, call.access)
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
function saveBody(invocation: ShellCommandInvocation, result: RequestResult, name: string): string | undefined {
  const placeholder = result.failure === undefined ? 'ok\n' : `${formatStatusLine(result.status)}\n`
  if (name === '-' || name === '/dev/stdout') printResponseBody(invocation, result, placeholder)
  if (name === '-' || name.startsWith('/dev/')) return undefined
  // The rest of the script would unpack or run a file whose content is unknown.
  if (result.hops.at(-1)?.hop === 'external') throw new UnsupportedScriptError(`download of ${name}`, 'unknown-program')
  const path = resolveCommandPath(invocation, name)
  const error = findFileWriteError(invocation.run.files, path)
  if (error === undefined) setContainerFile(invocation.run, path, createTextFile(result.body ?? placeholder))
  return error
}

function runWget(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const args = parseClientArguments(invocation, WGET_VALUE_OPTIONS)
  const url = requireUrl(invocation, args)
  const attempts = listAttempts(invocation, url, args)
  if ('on' in attempts) return attempts
  const [result] = attempts
  if (result === undefined)
    return awaitRequest(invocation, toRequest(invocation, url, args), args.getMs('T', 'timeout'))
  const { failure, ip, status } = result
  const log = (line: string) => writeToShellOutputSink(invocation.run, invocation.process.err, `${line}\n`)
  const authority = url.port === 80 ? url.host : `${url.host}:${url.port}`
  if (ip === '') return failShellCommand(invocation, `bad address '${authority}'`)
  if (!args.has('q', 'quiet')) log(`Connecting to ${authority} (${ip}:${url.port})`)
  if (args.has('S', 'server-response') && status !== undefined) log(`  ${formatStatusLine(status)}`)
  if (failure !== undefined) return failShellCommand(invocation, describeWgetFailure(failure, result))
  if (args.has('spider')) return 0
  const name =
    args.list('O', 'output-document').at(-1) ?? [...args.list('P', 'directory-prefix'), getFileName(url)].join('/')
  const error = saveBody(invocation, result, name)
  return error === undefined ? 0 : failShellCommand(invocation, `can't open '${name}': ${error}`)
}

function describeWgetFailure(failure: RequestFailure, { status, ip }: RequestResult): string {
  if (failure.error === 'status') return `server returned error: ${formatStatusLine(status)}`
  if (failure.error === 'timeout') return 'download timed out'
  if (failure.error === 'reset') return `error getting response: ${formatSocketError(failure)}`
  return `can't connect to remote host (${ip}): ${formatSocketError(failure)}`
}

type CurlError = readonly [exitCode: number, message: string]

function runCurl(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const args = parseClientArguments(invocation, CURL_VALUE_OPTIONS)
  const url = requireUrl(invocation, args)
  if (args.has('x', 'K')) throw createUnsupportedUsageError(invocation)
  const results = listAttempts(invocation, url, args)
  if ('on' in results) return results
  const send = (delayMs: number) =>
    awaitRequest(
      invocation,
      { ...toRequest(invocation, url, args), delayMs, connectTimeoutMs: args.getMs('connect-timeout') },
      args.getMs('m', 'max-time'),
    )
  const result = results.at(-1)
  if (result === undefined) return send(0)
  recordIgnoredOptions(invocation, args, result)
  const failure = toCurlError(result, url, args)
  if (results.length <= Number(args.list('retry').at(-1)) && isRetriable(result, failure, args))
    return send(args.getMs('retry-delay') ?? Math.min(500 * 2 ** results.length, 600_000))
  const error = failure ?? printCurlResponse(invocation, result, url, args)
  for (const format of args.list('w', 'write-out')) writeStdout(invocation, formatWriteOut(invocation, format, result))
  if (error === undefined) return 0
  const [code, message] = error
  return args.has('s', 'silent') && !args.has('S', 'show-error')
    ? code
    : failShellCommand(invocation, `(${code}) ${message}`, code)
}

function isRetriable(
  { status = 0, failure }: RequestResult,
  error: CurlError | undefined,
  args: ClientArguments,
): boolean {
  if ([408, 429, 500, 502, 503, 504].includes(status)) return true
  if (error === undefined) return false
  return (
    [6, 28].includes(error[0]) ||
    args.has('retry-all-errors') ||
    (failure?.error === 'refused' && args.has('retry-connrefused'))
  )
}

function toCurlError(
  { failure, status, durationMs, ip }: RequestResult,
  { host, port }: ParsedUrl,
  args: ClientArguments,
): CurlError | undefined {
  if (failure === undefined) return undefined
  const ms = Math.round(durationMs)
  if (ip === '')
    return ms === args.getMs('m', 'max-time')
      ? [28, `Resolving timed out after ${ms} milliseconds`]
      : [6, `Could not resolve host: ${host}`]
  if (failure.error === 'status')
    return args.has('f', 'fail', 'fail-with-body') ? [22, `The requested URL returned error: ${status}`] : undefined
  if (failure.error === 'reset') return [56, 'Recv failure: Connection reset by peer']
  if (failure.error !== 'timeout')
    return [7, `Failed to connect to ${host} port ${port} after ${ms} ms: Couldn't connect to server`]
  return failure.hop === 'container'
    ? [28, `Operation timed out after ${ms} milliseconds with 0 bytes received`]
    : [28, `Connection timed out after ${ms} milliseconds`]
}

function printCurlResponse(
  invocation: ShellCommandInvocation,
  result: RequestResult,
  url: ParsedUrl,
  args: ClientArguments,
): CurlError | undefined {
  const name = args.list('o', 'output').at(-1) ?? (args.has('O', 'remote-name') ? getFileName(url) : '-')
  const fields = Object.entries(result.headers ?? {}).flatMap(([field, values]) =>
    [values].flat().map((value) => `${field}: ${value}\r\n`),
  )
  const head = `${formatStatusLine(result.status)}\r\n${fields.join('')}\r\n`
  if (args.has('i', 'include') && name === '-') writeStdout(invocation, head)
  const error = saveBody(invocation, args.has('I', 'head') ? { ...result, body: head } : result, name)
  return error === undefined ? undefined : [23, 'Failure writing output to destination']
}

const formatWriteOut = (
  invocation: ShellCommandInvocation,
  format: string,
  { status = 0, durationMs, ip }: RequestResult,
): string =>
  format.replaceAll('\\n', '\n').replace(/%\{(\w+)\}/g, (_, name) => {
    if (name === 'http_code' || name === 'response_code') return String(status).padStart(3, '0')
    if (name === 'time_total') return (durationMs / 1_000).toFixed(6)
    if (name === 'remote_ip') return ip
    throw createUnsupportedUsageError(invocation)
  })
