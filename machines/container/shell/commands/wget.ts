/** BusyBox's `wget`, without its progress bar. */
import type { RequestFailure, RequestResult } from '../../network/types.ts'
import { isBusyBoxImage } from '../dialect.ts'
import { assumeBusyBox, failShellCommand, type ShellCommandOutcome } from './command.ts'
import {
  EMPTY_PORT,
  findInvalidUrlPart,
  formatHeaderLines,
  formatStatusLine,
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
import { awaitRequest, formatSocketError, parseWholeTimeLimit } from './network.ts'
import {
  booleanOption,
  defineTool,
  failArgument,
  listOption,
  refuse,
  stringOption,
  type ToolInvocation,
} from './tool.ts'
import { findFile, isOutputRead, joinPath, writeStderr } from './tool-io.ts'

const WGET_OPTIONS = {
  output: stringOption('-O', '--output-document'),
  directory: stringOption('-P', '--directory-prefix'),
  quiet: booleanOption('-q', '--quiet'),
  showResponse: booleanOption('-S', '--server-response'),
  spider: booleanOption('--spider'),
  timeout: stringOption('-T', '--timeout'),
  headers: listOption('--header'),
  userAgent: stringOption('-U', '--user-agent'),
  data: stringOption('--post-data'),
  dataFile: stringOption('--post-file'),
  insecure: booleanOption('--no-check-certificate'),
  // BusyBox accepts these two, and ignores them.
  tries: stringOption('-t', '--tries'),
  noVerbose: booleanOption('--no-verbose'),
}

export const wgetTool = defineTool({
  options: WGET_OPTIONS,
  normalizeArguments: (words) => words.map((word) => (word === '-nv' ? '--no-verbose' : word)),
  minOperands: 1,
  maxSimulatedOperands: 1,
  syntax: 'Takes one URL, and does not follow redirects.',
  run: runWget,
})

function checkUrl(invocation: ToolInvocation): void {
  const [text = ''] = invocation.operands
  if (EMPTY_PORT.test(text) && isBusyBoxImage(invocation.run.image)) failArgument(invocation, "bad port ''")
  const part = findInvalidUrlPart(text)
  if (part === undefined) return
  assumeBusyBox(invocation, 'exits with 1 for an invalid URL')
  // What precedes an `@` may be a password.
  failArgument(invocation, `bad ${part} in '${text.slice(text.lastIndexOf('@') + 1)}'`)
}

function runWget(invocation: ToolInvocation<typeof WGET_OPTIONS>): ShellCommandOutcome {
  const { options, run } = invocation
  checkUrl(invocation)
  const url = requireUrl(invocation)
  const body = options.dataFile === undefined ? options.data : readRequestFile(invocation, options.dataFile)
  const call: HttpCall = {
    url,
    method: body === undefined ? 'GET' : 'POST',
    headers: options.headers ?? [],
    defaultHeaders: {
      'content-type': body === undefined ? undefined : 'application/x-www-form-urlencoded',
      'user-agent': options.userAgent ?? 'Wget',
    },
    body,
  }
  const attempts = listAttempts(invocation, call)
  if ('on' in attempts) return attempts
  const [result] = attempts
  if (result === undefined)
    return awaitRequest(invocation, toRequest(call), parseWholeTimeLimit(invocation, options.timeout))
  refuseRedirect(invocation, result)
  const { failure, ip, status } = result
  const report = (line: string) => options.quiet || writeStderr(invocation, `${line}\n`)
  const authority = url.port === 80 ? url.host : `${url.host}:${url.port}`
  if (ip === '') return failShellCommand(invocation, `bad address '${authority}'`)
  report(`Connecting to ${authority} (${ip}:${url.port})`)
  if (options.showResponse && status !== undefined) {
    reportOmittedHeaders(invocation, result)
    const lines = failure === undefined ? [...formatHeaderLines(result), ''] : [formatStatusLine(status)]
    writeStderr(invocation, lines.map((line) => `  ${line}\n`).join(''))
  }
  if (failure !== undefined) return failShellCommand(invocation, describeWgetFailure(failure, result))
  if (isOutputRead(invocation.process)) assumeBusyBox(invocation, 'has the request headers and messages of BusyBox')
  if (options.spider) {
    report('remote file exists')
    return 0
  }
  const defaultName = options.directory === undefined ? getFileName(url) : joinPath(options.directory, getFileName(url))
  const name = options.output ?? defaultName
  const isTaken = options.output === undefined && findFile(invocation, name) !== undefined
  // GNU's wget would choose another name.
  if (isTaken && !isBusyBoxImage(run.image)) refuse(invocation, `when ${name} exists`)
  const error = isTaken ? 'File exists' : saveBody(invocation, result, name)
  return error === undefined ? 0 : failShellCommand(invocation, `can't open '${name}': ${error}`)
}

function describeWgetFailure(failure: RequestFailure, { status, ip }: RequestResult): string {
  if (failure.error === 'status') return `server returned error: ${formatStatusLine(status)}`
  if (failure.error === 'timeout') return 'download timed out'
  if (failure.error === 'reset') return `error getting response: ${formatSocketError(failure)}`
  return `can't connect to remote host (${ip}): ${formatSocketError(failure)}`
}
