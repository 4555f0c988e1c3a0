/** BusyBox's `nc`, for TCP. A listener serves one connection, and a client's input is discarded. */
import { recordShellSimulationGap, writeToShellOutputSink } from '../process.ts'
import { isShellOutputCaptured } from '../unknown.ts'
import { assumeBusyBox, failShellCommand, readStdin, type ShellCommandOutcome } from './command.ts'
import { awaitRequest, formatSocketError, isPortNumber, parseWholeTimeLimit, printResponseBody } from './network.ts'
import {
  booleanOption,
  defineTool,
  failArgument,
  failInBusyBox,
  refuse,
  stringOption,
  type ToolInvocation,
} from './tool.ts'

const NC_OPTIONS = {
  listen: booleanOption('-l'),
  port: stringOption('-p'),
  program: { type: 'command', spellings: ['-e'] },
  timeout: stringOption('-w'),
  verbose: booleanOption('-v'),
  scan: booleanOption('-z'),
} as const
type NetcatInvocation = ToolInvocation<typeof NC_OPTIONS>

export const ncTool = defineTool({
  options: NC_OPTIONS,
  syntax: 'Supports only TCP. A listener serves one connection, and does not print what it receives.',
  run: (invocation) => (invocation.options.listen ? listen(invocation) : connect(invocation)),
})

/** Common names from /etc/services, which the image may have. */
const SERVICE_NAME =
  /^(?:amqps?|domain|echo|ftps?|git|https?|http-alt|imap[2s]?|kerberos|ldaps?|memcache|mongodb|mqtt|ms-sql-s|mysql|nfs|ntp|pop3s?|postgres(?:ql)?|redis|rsync|smtps?|ssh|submission|syslog|telnet|www)$/

function checkPort(invocation: NetcatInvocation, port: string): void {
  if (isPortNumber(port)) return
  if (SERVICE_NAME.test(port)) refuse(invocation, `with the port '${port}'`)
  // Other implementations take a range, or ignore what follows the digits.
  if (/^\d/.test(port)) failInBusyBox(invocation, `bad port '${port}'`)
  failArgument(invocation, `bad port '${port}'`)
}

function listen(invocation: NetcatInvocation): ShellCommandOutcome {
  const { run, process, argv, options, operands } = invocation
  const { port = operands.at(-1) ?? '', program = [] } = options
  if (options.port !== undefined) checkPort(invocation, options.port)
  if (!isPortNumber(port) || options.timeout !== undefined || argv.some((word) => word.startsWith('-ll')))
    refuse(invocation, argv.slice(1).join(' '))
  if (isShellOutputCaptured(process) || process.out.to === 'file') refuse(invocation, '-l whose output is used')
  // OpenBSD's nc has no -e, and the traditional one passes no arguments.
  if (program.length > 0) assumeBusyBox(invocation, 'with -e')
  // The connection is not attached to the program, which is right only for one that neither reads nor writes.
  if (program.length > 0 && !/(?:^|\/)(?:sleep|true|false)$/.test(program[0] as string))
    recordShellSimulationGap(run, 'network-client', `nc -e ${program[0]} sends nothing`)
  if (program.length === 0 && process.out.to !== 'nothing')
    recordShellSimulationGap(run, 'tool-variant', 'nc -l does not print what it receives')
  if (operands.some((word) => /^(?:127\.|localhost$)/.test(word)))
    recordShellSimulationGap(run, 'bind-address', 'nc -l')
  return { on: 'connection', port: Number(port), reply: readStdin(invocation), program }
}

function connect(invocation: NetcatInvocation): ShellCommandOutcome {
  const { argv, run, process, options, operands, results: [result] = [] } = invocation
  if (operands.length > 2 || options.program || options.port) refuse(invocation, argv.slice(1).join(' '))
  const [host = '', port = ''] = operands.length === 1 ? (operands[0] as string).split(/:(?=\d+$)/) : operands
  if (host === '') failArgument(invocation, "bad address ''")
  checkPort(invocation, port)
  if (result === undefined && !options.scan && readStdin(invocation).trim() !== '')
    recordShellSimulationGap(run, 'network-client', 'the data that is piped to nc')
  if (result === undefined)
    return awaitRequest(invocation, {
      host,
      port: Number(port),
      payload: { kind: 'connect' },
      connectTimeoutMs: parseWholeTimeLimit(invocation, options.timeout),
    })
  const { failure, ip } = result
  const peer = `${host} (${ip}:${port})`
  if (ip === '') return failShellCommand(invocation, `bad address '${host}'`)
  if (failure !== undefined)
    return options.verbose ? failShellCommand(invocation, `${peer}: ${formatSocketError(failure)}`) : 1
  if (options.verbose) writeToShellOutputSink(run, process.err, `${peer} open\n`)
  if (!options.scan) printResponseBody(invocation, result)
  return 0
}
