/** Simulated process, network and system utilities, such as `sleep`, `kill`, `ps` and `httpd`. */

import { findImageFacts } from '../../images/lookup.ts'
import { checkShellLimit, UnsupportedScriptError } from '../limits.ts'
import { findShellProcess, recordShellSimulationGap } from '../process.ts'
import { SIGNAL_NUMBERS, type SignalName } from '../signal-types.ts'
import { deliverSignal } from '../signals.ts'
import { stubUnsimulatedProgram } from '../unknown.ts'
import { assumeFileExists } from '../unknown-files.ts'
import { resolveUser } from '../user.ts'
import {
  assumeBusyBox,
  failShellCommand,
  findBuiltinDialect,
  resolveCommandPath,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  writeStdout,
} from './command.ts'
import { isPortNumber } from './network.ts'
import {
  booleanOption,
  defineTool,
  failArgument,
  refuse,
  stringOption,
  type ToolInvocation,
  type Tools,
} from './tool.ts'
import { findFile, recordAssumedOutput } from './tool-io.ts'

const SIGNAL_SENDER = {
  minOperands: 1,
  syntax: 'The signal can also be given as in `-TERM`.',
  normalizeArguments: (words: readonly string[]) =>
    words.map((word, i) => (i === 0 || words[i - 1] === '-f' ? word.replace(/^-(\d+|\w{3,})$/, '--signal=$1') : word)),
}
const KILL_OPTIONS = { signal: stringOption('-s', '--signal') }
type KillInvocation = ToolInvocation<typeof KILL_OPTIONS>

/** Makes a negative duration an invalid operand instead of an unknown option. */
const keepNegativeNumber = (words: readonly string[]) => (/^-\d/.test(words[0] ?? '') ? ['--', ...words] : words)

export const systemTools: Tools = {
  sleep: defineTool({
    options: {},
    normalizeArguments: keepNegativeNumber,
    minOperands: 1,
    run(invocation) {
      const { operands } = invocation
      const invalid = operands.find((word) => Number.isNaN(parseSleepDurationMs(word)))
      if (invalid !== undefined) failArgument(invocation, `invalid number '${invalid}'`)
      return sleepFor(
        invocation,
        operands.reduce((sum, word) => sum + parseSleepDurationMs(word), 0),
      )
    },
  }),
  usleep: defineTool({
    options: {},
    normalizeArguments: keepNegativeNumber,
    minOperands: 1,
    maxSimulatedOperands: 1,
    run(invocation) {
      const [micros = ''] = invocation.operands
      if (!/^\d+$/.test(micros)) failArgument(invocation, `invalid number '${micros}'`)
      return sleepFor(invocation, Math.round(Number(micros) / 1_000))
    },
  }),
  kill: defineTool({
    ...SIGNAL_SENDER,
    options: KILL_OPTIONS,
    run(invocation) {
      const signal = getSignal(invocation)
      if (/^SIG/i.test(invocation.options.signal ?? '')) {
        const dialect = findBuiltinDialect(invocation)
        if (dialect === 'dash') return failShellCommand(invocation, 'Illegal option -S', 2)
        if (dialect === 'ash') assumeBusyBox(invocation, 'with the prefix SIG')
      }
      let failures = 0
      for (const word of invocation.operands) {
        if (/^[-%]|^0?$/.test(word)) refuse(invocation, `'${word}'`)
        if (/^\d+$/.test(word)) failures += killProcess(invocation, Number(word), signal)
        else failures += failShellCommand(invocation, `invalid number '${word}'`)
      }
      return failures
    },
  }),
  pkill: defineTool({
    ...SIGNAL_SENDER,
    options: { signal: stringOption('--signal'), full: booleanOption('-f') },
    run: (invocation) => killByName(invocation, 'pkill', invocation.options.full),
  }),
  killall: defineTool({
    ...SIGNAL_SENDER,
    options: KILL_OPTIONS,
    run: (invocation) => killByName(invocation, 'killall'),
  }),
  ps: defineTool({
    // BusyBox lists every process in one format, whatever these say.
    options: { all: booleanOption('-A', '-a', '-e'), full: booleanOption('-f') },
    syntax: '`ps aux` also works.',
    run(invocation) {
      const { run, operands } = invocation
      for (const word of operands) if (!/^[auxw]+$/.test(word)) refuse(invocation, word)
      const { uid, name = String(uid), isAssumed } = resolveUser(run.settings)
      if (isAssumed) recordShellSimulationGap(run, 'process-environment', `ps reports uid ${uid}`)
      if (run.settings.sharesProcesses) recordShellSimulationGap(run, 'shared-processes', 'ps')
      // A shell runs most tools without a process of their own, and the columns depend on how ps was built.
      recordAssumedOutput(invocation, 'ps has three columns, and omits what shells and programs have started')
      const rows = run.processes.map(({ pid, title }) => `${String(pid).padStart(5)} ${name.padEnd(8)} ${title}\n`)
      writeStdout(invocation, `PID   USER     COMMAND\n${rows.join('')}`)
      return 0
    },
  }),
  httpd: defineTool({
    options: { foreground: booleanOption('-f'), address: stringOption('-p'), home: stringOption('-h') },
    maxSimulatedOperands: 0,
    run(invocation) {
      const { run } = invocation
      const { foreground, address = '80', home = '.' } = invocation.options
      // An address without a port is valid, and so is one with a host name or IPv6.
      if (/^(?:|\[.*|localhost|[\w-]*\.[\w.-]*|[a-z][\w.-]*:\d+)$/i.test(address)) refuse(invocation, `-p ${address}`)
      const [, ip = '0.0.0.0', digits = ''] = /^(?:([\d.]+):)?(\d+)$/.exec(address) ?? []
      if (!isPortNumber(digits)) failArgument(invocation, `bad address '${address}'`)
      if (ip !== '0.0.0.0')
        recordShellSimulationGap(run, 'bind-address', `httpd listens on every address, not only ${ip}`)
      const port = Number(digits)
      const root = resolveCommandPath(invocation, home)
      // The BusyBox image has an empty /var/www.
      if (findFile(invocation, home) === undefined && root !== '/var/www' && !assumeFileExists(run, root))
        return failShellCommand(invocation, `can't change directory to '${home}': No such file or directory`)
      if (run.servers.some((server) => server.port === port))
        return failShellCommand(invocation, 'bind: Address already in use')
      checkShellLimit('listening ports', run.servers.length + 1)
      run.servers = [...run.servers, { port, root, ...(foreground && { pid: invocation.process.pid }) }]
      return foreground ? { on: 'forever' } : 0
    },
  }),
}

/** A sleep of no length does not block, so a loop around it is throttled like any other busy loop. */
function sleepFor({ run }: ShellCommandInvocation, ms: number): ShellCommandOutcome {
  if (ms === 0) return 0
  return ms > Number.MAX_SAFE_INTEGER ? { on: 'forever' } : { on: 'time', until: run.now + ms, status: 0 }
}

function getSignal(invocation: KillInvocation): SignalName | '0' {
  const { signal = 'TERM' } = invocation.options
  if (signal === '0') return signal
  return requireSignal(invocation, signal)
}

/** The signals of Linux that are not simulated. */
const OTHER_SIGNAL =
  /^(?:SIG)?(?:[0-5]?\d|6[0-4]|EXIT|ILL|TRAP|ABRT|IOT?|BUS|FPE|SEGV|PIPE|(?:VT)?ALRM|STKFLT|CH?LD|TSTP|TTIN|TTOU|URG|XCPU|XFSZ|PROF|WINCH|POLL|PWR|SYS|RTM.*)$/

export function requireSignal(invocation: ShellCommandInvocation, text: string): SignalName {
  const signal = parseSignalName(text.toUpperCase())
  if (signal !== undefined) return signal
  if (OTHER_SIGNAL.test(text.toUpperCase())) refuse(invocation, `with the signal ${text}`)
  assumeBusyBox(invocation, 'exits with 1 for an unknown signal')
  failArgument(invocation, `bad signal name '${text}'`)
}

/** Only PID 1 can be found by name, and only of a well-known server is it known that it starts no other program. */
function killByName(
  invocation: KillInvocation,
  tool: 'pkill' | 'killall',
  matchesArguments = false,
): ShellCommandOutcome {
  const { run, process, operands } = invocation
  const name = getSignal(invocation)
  const [pattern = ''] = operands
  const { title = run.image, isShell } = findShellProcess(run, 1) ?? {}
  const [command = ''] = title.split(' ')
  const isSupported = operands.length === 1 && /^\w[\w.-]*$/.test(pattern)
  const server = findImageFacts(run.image).server?.process
  const isUnnamed = command === run.image && server === undefined
  if (!isSupported || isShell || isUnnamed) return stubUnsimulatedProgram(invocation, tool)
  const program = command.split('/').at(-1) ?? ''
  const text = matchesArguments ? title : program
  if (tool === 'pkill' ? text.includes(pattern) : text === pattern) return killProcess(invocation, 1, name)
  const isAlone = !run.settings.sharesProcesses && run.processes.every(({ pid }) => pid === 1 || pid === process.pid)
  if (!isAlone || program !== server) return stubUnsimulatedProgram(invocation, tool)
  return tool === 'pkill' ? 1 : failShellCommand(invocation, `${pattern}: no process killed`)
}

/** The signal 0 only tests whether the process exists. */
function killProcess(invocation: ShellCommandInvocation, pid: number, name: SignalName | '0'): number {
  const { run, process } = invocation
  const exists = findShellProcess(run, pid) !== undefined
  if (run.settings.sharesProcesses && (pid === 1 || !exists))
    recordShellSimulationGap(run, 'shared-processes', `kill ${pid}`)
  if (!exists) return failShellCommand(invocation, `can't kill pid ${pid}: No such process`)
  if (name === '0' || name === 'CONT') return 0
  if (name === 'STOP' && pid !== 1) throw new UnsupportedScriptError('kill -STOP')
  if (deliverSignal(run, pid, name, process.pid) || !process.isUserCommand) return 0
  const hint = 'To stop the container from outside, use the fault `crash` or `pause`.'
  return failShellCommand(invocation, `PID 1 has no handler for SIG${name}, so Linux discards the signal. ${hint}`, 0)
}

/** Parses a signal written as `9`, `KILL` or `SIGKILL`. */
export function parseSignalName(text: string): SignalName | undefined {
  const name = text.replace(/^SIG/, '')
  return (Object.keys(SIGNAL_NUMBERS) as SignalName[]).find(
    (each) => each === name || String(SIGNAL_NUMBERS[each]) === name,
  )
}

/** Parses a `sleep` operand such as `1.5`, `2m` or `infinity`. Returns NaN if it is invalid. */
export function parseSleepDurationMs(text: string): number {
  if (text.startsWith('inf')) return Number.POSITIVE_INFINITY
  const match = /^(\d+\.?|\d*\.\d+)([smhd]?)$/.exec(text)
  if (match === null) return Number.NaN
  const units: Readonly<Record<string, number>> = { '': 1_000, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }
  return Math.round(Number(match[1]) * (units[match[2] ?? ''] as number))
}
