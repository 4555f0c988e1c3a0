/** `curl`, without its progress meter. */
import { encodeBase64 } from '#base/encoding/base64'
import type { ParsedUrl } from '#base/net/url'
import type { RequestResult } from '../../network/types.ts'
import { recordShellSimulationGap } from '../process.ts'
import {
  failShellCommand,
  readStdin,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  writeStdout,
} from './command.ts'
import {
  findInvalidUrlPart,
  formatHeaderLines,
  getFileName,
  type HttpCall,
  listAttempts,
  readRequestFile,
  refuseRedirect,
  reportOmittedHeaders,
  requireUrl,
  saveBody,
  toRequest,
} from './http-clients.ts'
import { awaitRequest, parseTimeLimit } from './network.ts'
import { decodeEscape } from './print.ts'
import {
  booleanOption,
  defineTool,
  listOption,
  refuse,
  requireKnownArguments,
  stringOption,
  type ToolInvocation,
} from './tool.ts'
import { parsePlainCount, writeStderr } from './tool-io.ts'

const CURL_OPTIONS = {
  silent: booleanOption('-s', '--silent'),
  showError: booleanOption('-S', '--show-error'),
  verbose: booleanOption('-v', '--verbose'),
  fail: booleanOption('-f', '--fail'),
  failWithBody: booleanOption('--fail-with-body'),
  output: stringOption('-o', '--output'),
  remoteName: booleanOption('-O', '--remote-name'),
  include: booleanOption('-i', '--include'),
  head: booleanOption('-I', '--head'),
  writeOut: stringOption('-w', '--write-out'),
  location: booleanOption('-L', '--location'),
  method: stringOption('-X', '--request'),
  headers: listOption('-H', '--header'),
  userAgent: stringOption('-A', '--user-agent'),
  cookie: stringOption('-b', '--cookie'),
  user: stringOption('-u', '--user'),
  data: listOption('-d', '--data'),
  binaryData: listOption('--data-binary'),
  rawData: listOption('--data-raw'),
  json: listOption('--json'),
  get: booleanOption('-G', '--get'),
  maxTime: stringOption('-m', '--max-time'),
  connectTimeout: stringOption('--connect-timeout'),
  retries: stringOption('--retry'),
  retryDelay: stringOption('--retry-delay'),
  retryRefused: booleanOption('--retry-connrefused'),
  retryAll: booleanOption('--retry-all-errors'),
  ipv4: booleanOption('-4'),
  insecure: booleanOption('-k', '--insecure'),
  caCertificate: stringOption('--cacert'),
  certificate: stringOption('-E', '--cert'),
  key: stringOption('--key'),
}
type CurlInvocation = ToolInvocation<typeof CURL_OPTIONS>
type CurlError = readonly [exitCode: number, message: string]

export const curlTool = defineTool({
  options: CURL_OPTIONS,
  minOperands: 1,
  maxSimulatedOperands: 1,
  failureStatus: 2,
  syntax:
    'Takes one URL, and does not follow redirects. `-w` supports `http_code`, `response_code`, `time_total` and `remote_ip`.',
  run: runCurl,
})

function readData(invocation: CurlInvocation): string | undefined {
  const { data, binaryData, rawData, json, retries } = invocation.options
  const read = (value: string): string => {
    if (!value.startsWith('@')) return value
    // Standard input can be read only for the first attempt.
    return value === '@-' && retries === undefined ? readStdin(invocation) : readRequestFile(invocation, value.slice(1))
  }
  if ([data, binaryData, rawData, json].filter(Boolean).length > 1) refuse(invocation, 'with several kinds of data')
  const formData = data?.map((value) => (value.startsWith('@') ? read(value).replace(/[\r\n]/g, '') : value))
  return json?.map(read).join('') ?? (formData ?? binaryData?.map(read) ?? rawData)?.join('&')
}

function describeCall(invocation: CurlInvocation): HttpCall {
  const { options, operands } = invocation
  const { headers = [], user, cookie } = options
  let url = requireUrl(invocation)
  if (/[{[]/.test(operands.join(''))) refuse(invocation, 'with a pattern of URLs')
  if (headers.some((line) => !/:\s*\S/.test(line))) refuse(invocation, '-H without a value')
  if (cookie?.includes('=') === false) refuse(invocation, '-b with a file')
  if (user?.includes(':') === false) refuse(invocation, '-u without a password')
  let body = readData(invocation)
  if (options.get && body !== undefined) {
    url = { ...url, query: url.query ? `${url.query}&${body}` : `?${body}` }
    body = undefined
  }
  const contentType = options.json ? 'application/json' : 'application/x-www-form-urlencoded'
  const methodWithoutBody = options.head ? 'HEAD' : 'GET'
  return {
    url,
    method: options.method ?? (body === undefined ? methodWithoutBody : 'POST'),
    headers,
    defaultHeaders: {
      'content-type': body === undefined ? undefined : contentType,
      'user-agent': options.userAgent ?? 'curl/7.88.1',
      accept: options.json ? contentType : '*/*',
      authorization: user && `Basic ${encodeBase64(user)}`,
      cookie,
    },
    body,
    hasClientCertificate: options.certificate !== undefined,
  }
}

function runCurl(invocation: CurlInvocation): ShellCommandOutcome {
  const { options, run } = invocation
  const retries = parsePlainCount(invocation, options.retries ?? '0')
  const retryDelayMs = parseTimeLimit(invocation, options.retryDelay)
  const invalidPart = findInvalidUrlPart(invocation.operands[0] ?? '')
  if (invalidPart === 'scheme') return failBeforeRequest(invocation, 1, 'Protocol not supported or disabled in libcurl')
  if (invalidPart !== undefined) return failBeforeRequest(invocation, 3, 'URL using bad/illegal format or missing URL')
  const call = describeCall(invocation)
  const results = listAttempts(invocation, call)
  if ('on' in results) return results
  const connectTimeoutMs = parseTimeLimit(invocation, options.connectTimeout)
  const send = (delayMs: number) =>
    awaitRequest(
      invocation,
      { ...toRequest(call), delayMs, connectTimeoutMs },
      parseTimeLimit(invocation, options.maxTime),
    )
  const result = results.at(-1)
  if (result === undefined) return send(0)
  if (options.location) refuseRedirect(invocation, result)
  if (options.verbose) {
    recordShellSimulationGap(run, 'process-environment', 'curl -v shows only the head of the response')
    if (result.status !== undefined)
      for (const line of formatHeaderLines(result)) writeStderr(invocation, `< ${line}\r\n`)
  }
  const failure = toCurlError(invocation, result, call.url)
  const showsResponse = failure === undefined || (result.status !== undefined && (options.failWithBody || options.head))
  const error = (showsResponse ? printResponse(invocation, result, call.url) : undefined) ?? failure
  if (error !== undefined && (!options.silent || options.showError))
    failShellCommand(invocation, `(${error[0]}) ${error[1]}`)
  if (results.length <= retries && isRetriable(invocation, result, failure))
    return send(retryDelayMs ?? Math.min(500 * 2 ** results.length, 600_000))
  if (options.writeOut) writeStdout(invocation, formatWriteOut(invocation, options.writeOut, result))
  return error?.[0] ?? 0
}

function failBeforeRequest(invocation: CurlInvocation, code: number, message: string): number {
  requireKnownArguments(invocation)
  const { silent, showError, writeOut } = invocation.options
  if (!silent || showError) failShellCommand(invocation, `(${code}) ${message}`)
  if (writeOut) writeStdout(invocation, formatWriteOut(invocation, writeOut, { ip: '', durationMs: 0 }))
  return code
}

function isRetriable(
  { options }: CurlInvocation,
  { status = 0, failure }: RequestResult,
  error: CurlError | undefined,
): boolean {
  if ([408, 429, 500, 502, 503, 504].includes(status)) return true
  if (error === undefined) return false
  return (
    [6, 28].includes(error[0]) ||
    options.retryAll === true ||
    (failure?.error === 'refused' && options.retryRefused === true)
  )
}

function toCurlError(
  invocation: CurlInvocation,
  { failure, status, durationMs, ip }: RequestResult,
  { host, port }: ParsedUrl,
): CurlError | undefined {
  if (failure === undefined) return undefined
  const { options } = invocation
  const ms = Math.round(durationMs)
  if (ip === '')
    return ms === parseTimeLimit(invocation, options.maxTime)
      ? [28, `Resolving timed out after ${ms} milliseconds`]
      : [6, `Could not resolve host: ${host}`]
  if (failure.error === 'status')
    return options.fail || options.failWithBody ? [22, `The requested URL returned error: ${status}`] : undefined
  if (failure.error === 'reset') return [56, 'Recv failure: Connection reset by peer']
  if (failure.error !== 'timeout')
    return [7, `Failed to connect to ${host} port ${port} after ${ms} ms: Couldn't connect to server`]
  return failure.hop === 'container'
    ? [28, `Operation timed out after ${ms} milliseconds with 0 bytes received`]
    : [28, `Connection timed out after ${ms} milliseconds`]
}

function printResponse(invocation: CurlInvocation, result: RequestResult, url: ParsedUrl): CurlError | undefined {
  const { options } = invocation
  if (options.remoteName && url.path.endsWith('/')) refuse(invocation, '-O without a file name')
  const name = options.output ?? (options.remoteName ? getFileName(url) : '-')
  const head = `${formatHeaderLines(result).join('\r\n')}\r\n\r\n`
  if ((options.include || options.head) && name !== '/dev/null') reportOmittedHeaders(invocation, result)
  if (options.include && !options.head && name !== '/dev/null') {
    if (name !== '-') refuse(invocation, '-i into a file')
    writeStdout(invocation, head)
  }
  const error = saveBody(invocation, options.head ? { ...result, body: head } : result, name)
  return error === undefined ? undefined : [23, 'Failure writing output to destination']
}

function formatWriteOut(
  invocation: ShellCommandInvocation,
  format: string,
  { status = 0, durationMs, ip }: Pick<RequestResult, 'status' | 'durationMs' | 'ip'>,
): string {
  return format.replace(/^@|\\[nrt]|%%|%\w*\{\w*\}?/g, (token) => {
    if (token.startsWith('\\')) return decodeEscape(invocation, token)
    if (token === '%%') return '%'
    if (token === '%{http_code}' || token === '%{response_code}') return String(status).padStart(3, '0')
    if (token === '%{time_total}') return (durationMs / 1_000).toFixed(6)
    if (token === '%{remote_ip}') return ip
    return refuse(invocation, `-w ${token}`)
  })
}
