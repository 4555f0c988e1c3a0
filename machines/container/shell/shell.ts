/**
 * The entry points of the simulated shell: start the main process, advance time, send a signal, exec a command. Each is
 * a pure function that returns the next state and the side effects.
 */

import type { ContainerFileSystem } from '../files.ts'
import type { RequestResult } from '../network/types.ts'
import { ASSUMED_RESPONSE, serveStaticFile, type WebRequest, type WebResponse } from '../web/static-files.ts'
import { parseSignalName } from './commands/system.ts'
import { expireDeadline, getDeadlineTime } from './commands/timeout.ts'
import { NO_INPUT, openPipe } from './pipes.ts'
import {
  createLiteralCommandStackFrame,
  findShellProcess,
  INITIAL_SHELL_STATE,
  isSinkFull,
  type Mutable,
  type NodeProcessOutput,
  type ProcessSettings,
  pushShellStackFrames,
  recordShellSimulationGap,
  removeDescendantProcesses,
  type ShellProcess,
  type ShellRunContext,
  type ShellRunOutput,
  type ShellStackFrame,
  type ShellState,
  setContainerFile,
  type UnsimulatedProgramBehaviour,
  writeToShellOutputSink,
} from './process.ts'
import { exitProcess } from './process-exit.ts'
import { runProcessesUntilBlocked, stepWithinLimits } from './scheduler.ts'
import type { SignalName } from './signal-types.ts'
import { deliverSignal } from './signals.ts'
import { findSimulatedProgram, resumeNetworkCommand } from './simple-command.ts'
import { unwindStack } from './unwind.ts'

export type { ShellRunOutput, ShellState } from './process.ts'
export type { SignalName }

export interface MainProcessOptions {
  readonly argv: readonly string[]
  readonly variables: Readonly<Record<string, string>>
  readonly directory: string
  readonly hostname: string
  readonly settings?: ProcessSettings
  readonly image?: string
  readonly files: ContainerFileSystem
  readonly hasOtherPrograms: boolean
  readonly unknownProgram?: UnsimulatedProgramBehaviour
  readonly nodeProgram?: ShellState['nodeProgram']
  readonly packageFolder?: string | undefined
  readonly isClusterPartial?: boolean | undefined
  readonly now: number
  readonly skewMs?: number
  readonly isDiskFull?: true | undefined
  /** Makes a shell without a terminal wait for `sendTerminalInput`. */
  readonly isStdinOpen?: boolean
  /** Holds the process until `sendTerminalInput` gives it all of its input. */
  readonly awaitsStdin?: boolean
  /** Whether the process has a terminal, which makes a shell interactive. */
  readonly terminal?: boolean
}

export const NO_SHELL_OUTPUT: ShellRunOutput = {
  assumptions: [],
  output: [],
  changes: [],
  finished: [],
  prompted: [],
  mayNotRepeat: false,
}

/** Whether the simulated shell implements this command. */
export const isSimulatedCommand = ([name]: readonly string[], hasOtherPrograms = true): boolean =>
  name !== undefined && findSimulatedProgram(name, hasOtherPrograms) !== undefined

/** Creates a shell state without processes. A container that runs no script uses it only for execs. */
export function createShellState({
  hostname,
  files,
  hasOtherPrograms,
  settings = {},
  image = '',
  unknownProgram = {},
  nodeProgram,
  packageFolder,
  isClusterPartial,
  now,
  skewMs = 0,
  isDiskFull,
}: Omit<MainProcessOptions, 'argv' | 'terminal' | 'variables'>): ShellState {
  return {
    now,
    skewMs,
    ...(isDiskFull && { isDiskFull }),
    processes: [],
    pipes: {},
    files,
    hostname,
    settings,
    hasOtherPrograms,
    unknownProgram,
    ...(nodeProgram && { nodeProgram, packageFolder }),
    ...(isClusterPartial && { isClusterPartial }),
    image,
    requestCount: 0,
    steps: 0,
    stepsSince: now,
    storedSize: 0,
    servers: [],
    oomKilled: false,
    exitCode: undefined,
  }
}

/** Starts the main process (PID 1) and runs it until it blocks or exits. */
export function startShell(options: MainProcessOptions): readonly [ShellState, ShellRunOutput] {
  return advanceAndApply(createShellState(options), options.now, (run) => {
    run.processes.push(createProcess(1, options, { log: true }))
  })
}

/** Adds a PID 1 that stands for a program outside the shell, so that commands can list and signal it. */
export function withMainProgram(state: ShellState, argv: readonly string[]): ShellState {
  if (isProcessRunning(state, 1)) return state
  const process = createProcess(1, { argv, variables: {}, directory: '/' }, { log: true })
  const main: ShellProcess = { ...process, frames: [], blocked: { on: 'forever', isUnknownProgram: true } }
  return { ...state, processes: [main, ...state.processes] }
}

/** Runs the processes up to time `at`, waking those whose sleep has ended. */
export const runShellUntil = (state: ShellState, at: number): readonly [ShellState, ShellRunOutput] =>
  advanceAndApply(state, at)

/** Returns the earliest wake-up time of any process, or undefined if none is waiting for a timer. */
export function getNextShellWakeTime({ processes, isPaused }: ShellState): number | undefined {
  if (isPaused) return undefined
  let earliest: number | undefined
  for (const process of processes) {
    const { blocked } = process
    const deadline = getDeadlineTime(processes, process)
    if (deadline !== undefined) earliest = Math.min(earliest ?? deadline, deadline)
    if ((blocked?.on === 'time' || blocked?.on === 'memory') && (earliest === undefined || blocked.until < earliest)) {
      earliest = blocked.until
    }
  }
  return earliest
}

/** Sends a signal from the container runtime to PID 1. */
export const signalMainProcess = (
  state: ShellState,
  at: number,
  name: SignalName,
): readonly [ShellState, ShellRunOutput] => advanceAndApply(state, at, (run) => deliverSignal(run, 1, name, 0))

/** Resumes the process that waits for the network request `id`. */
export const completeNetworkRequest = (
  state: ShellState,
  at: number,
  id: number,
  result: RequestResult,
): readonly [ShellState, ShellRunOutput] =>
  advanceAndApply(state, at, (run) => {
    // A response does not renew the step budget, or a loop of requests would never be throttled.
    run.steps = state.steps
    const process = run.processes.find(({ blocked }) => blocked?.on === 'network' && blocked.id === id)
    if (process !== undefined) stepWithinLimits(run, process, () => resumeNetworkCommand(run, process, result))
  })

/** Applies what the user's program has done in the process that waits for the Node.js process `id`. */
export const applyNodeProcessOutput = (
  state: ShellState,
  at: number,
  id: number,
  { output, writes, kills, assumptions, exitCode }: NodeProcessOutput,
): readonly [ShellState, ShellRunOutput] =>
  advanceAndApply(state, at, (run) => {
    const process = run.processes.find(({ blocked }) => blocked?.on === 'node' && blocked.id === id)
    if (process?.blocked?.on !== 'node') return
    for (const { feature, detail } of assumptions) recordShellSimulationGap(run, feature, detail)
    stepWithinLimits(run, process, () => {
      for (const { path, file } of writes) setContainerFile(run, path, file)
      for (const { stream, text } of output) {
        const sink = stream === 'stdout' ? process.out : process.err
        if (isSinkFull(run, sink)) recordShellSimulationGap(run, 'full-disk', `node, whose ${stream} goes to a file`)
        writeToShellOutputSink(run, sink, text)
      }
    })
    for (const { pid, name } of kills) {
      const signal = parseSignalName(name)
      if (signal === undefined) recordShellSimulationGap(run, 'unsupported-call', `process.kill with ${name}`)
      else deliverSignal(run, pid, signal, process.pid)
    }
    if (exitCode !== undefined) Object.assign(process, { blocked: undefined, status: exitCode })
  })

/** A command to exec in the container, and its input. */
export interface ShellExecOptions
  extends Pick<MainProcessOptions, 'argv' | 'variables' | 'directory'>,
    Partial<Pick<ShellProcess, 'isUserCommand' | 'isProbe' | 'assumedStatus'>> {
  readonly stdin?: string
  /** Makes a shell without a terminal wait for `sendTerminalInput`. */
  readonly isStdinOpen?: boolean
  /** Makes a shell interactive: it prompts and waits for `sendTerminalInput`. */
  readonly terminal?: boolean
}

/** Starts a command alongside the running processes. The returned PID identifies its entry in `finished`. */
export function startExecProcess(
  state: ShellState,
  at: number,
  command: ShellExecOptions,
): readonly [ShellState, ShellRunOutput, number] {
  let pid = 0
  const [next, output] = advanceAndApply(state, at, (run) => {
    // PID 1 is reserved for the main process, even if the shell does not run it.
    pid = run.processes.reduce((max, candidate) => Math.max(max, candidate.pid), 1) + 1
    const input = command.stdin ? openPipe(run, command.stdin) : NO_INPUT
    run.processes.push({ ...createProcess(pid, command, { log: false }), input })
  })
  return [next, output, pid]
}

export const isProcessRunning = ({ processes }: ShellState, pid: number): boolean =>
  processes.some((candidate) => candidate.pid === pid)

/** The input with which a terminal discards the lines of an incomplete command. */
export const CTRL_C = '\x03'

/** Sends complete lines to an interactive shell. They are ignored unless it is at its prompt. */
export const sendTerminalInput = (
  state: ShellState,
  at: number,
  pid: number,
  text: string,
): readonly [ShellState, ShellRunOutput] =>
  advanceAndApply(state, at, (run) => {
    const process = findShellProcess(run, pid)
    if (process?.blocked?.on !== 'input') return
    process.blocked = undefined
    if (text === CTRL_C && process.frames[0]?.is === 'prompting') process.frames = [{ is: 'prompting' }]
    else process.input = openPipe(run, text)
  })

/** Handles Ctrl-C: aborts the running command and prompts again. */
export const interruptTerminal = (state: ShellState, at: number, pid: number): readonly [ShellState, ShellRunOutput] =>
  advanceAndApply(state, at, (run) => {
    const process = findShellProcess(run, pid)
    if (process?.blocked?.on !== 'input') replaceStack(run, pid, { is: 'prompting' }, SIGINT_EXIT_CODE)
  })
const SIGINT_EXIT_CODE = 130

/** Closes the terminal, which ends the shell and its descendants. */
export const closeTerminal = (state: ShellState, at: number, pid: number): readonly [ShellState, ShellRunOutput] =>
  advanceAndApply(state, at, (run) => {
    const process = findShellProcess(run, pid)
    const frame = process?.frames.at(-1)
    // The end of a piped script also ends its last command, which is usually a syntax error.
    const endsCommand = frame?.is === 'prompting' && frame.pending && !process?.terminal
    replaceStack(run, pid, endsCommand ? { ...frame, isClosed: true } : { is: 'exiting', status: undefined })
  })

/** Aborts a shell's current command and its descendants, and continues with the frame `next`. */
function replaceStack(run: ShellRunContext, pid: number, next: ShellStackFrame, status?: number): void {
  const process = findShellProcess(run, pid)
  if (process === undefined) return
  removeDescendantProcesses(run, pid)
  process.blocked = undefined
  process.status = status ?? process.status
  unwindStack(process, 0)
  process.frames = [next]
}

/** Kills an exec process and its descendants. */
export const killExecProcess = (state: ShellState, at: number, pid: number): readonly [ShellState, ShellRunOutput] =>
  advanceAndApply(state, at, (run) => {
    removeDescendantProcesses(run, pid)
    run.processes = run.processes.filter((candidate) => candidate.pid !== pid)
  })

/**
 * Opens a connection to `httpd` or `nc -l`. The response is undefined if no process listens on the port.
 *
 * @param request Undefined if the client only connects.
 */
export function connectToShellPort(
  state: ShellState,
  at: number,
  port: number,
  request?: WebRequest,
): readonly [ShellState, ShellRunOutput, WebResponse | 'no-response' | undefined] {
  const server = state.servers.find((candidate) => candidate.port === port)
  if (server !== undefined) {
    const httpd = { kind: 'busybox', root: server.root, hasUnknownImageFiles: state.hasOtherPrograms } as const
    const served = request === undefined ? ASSUMED_RESPONSE : serveStaticFile(httpd, state.files, request)
    return [state, NO_SHELL_OUTPUT, served]
  }
  let served: WebResponse | 'no-response' | undefined
  const [next, output] = advanceAndApply(state, at, (run) => {
    const listener = run.processes.find(({ blocked }) => blocked?.on === 'connection' && blocked.port === port)
    if (listener?.blocked?.on === 'connection') served = accept(listener, listener.blocked)
  })
  return [next, output, served]
}

/**
 * Accepts a connection for `nc -l`, which sends its stdin and exits. With `-e` it runs the program and sends nothing.
 */
function accept(listener: Mutable<ShellProcess>, { reply, program }: { reply: string; program: readonly string[] }) {
  listener.blocked = undefined
  listener.status = 0
  if (program.length > 0) {
    pushShellStackFrames(listener, createLiteralCommandStackFrame(program))
    return 'no-response' as const
  }
  const status = /^HTTP\/1\.\d (\d{3})/.exec(reply)?.[1]
  if (status === undefined) return { status, body: reply }
  return {
    status: Number(status),
    body: reply
      .split(/\r?\n\r?\n/)
      .slice(1)
      .join(''),
  }
}

function createProcess(
  pid: number,
  {
    argv,
    variables,
    directory,
    terminal = false,
    isStdinOpen = false,
    isUserCommand = false,
    isProbe,
    assumedStatus = 0,
    awaitsStdin,
  }: ShellExecOptions & Pick<MainProcessOptions, 'awaitsStdin'>,
  { log }: { log: boolean },
): Mutable<ShellProcess> {
  // A terminal merges stderr into stdout.
  const errorStream = terminal ? 'stdout' : 'stderr'
  const collected = (stream: 'stdout' | 'stderr') => ({ to: 'collector', pid, stream }) as const
  const process: Mutable<ShellProcess> = {
    ...INITIAL_SHELL_STATE,
    pid,
    parent: 0,
    title: argv.join(' '),
    isExec: !log,
    isUserCommand,
    ...(isProbe && { isProbe }),
    assumedStatus,
    frames: [],
    blocked: awaitsStdin ? { on: 'input' } : undefined,
    variables,
    directory,
    traps: {},
    pendingSignals: [],
    input: NO_INPUT,
    descriptors: {},
    terminal,
    isStdinOpen: isStdinOpen || terminal,
    out: log ? { to: 'log', stream: 'stdout' } : collected('stdout'),
    err: log ? { to: 'log', stream: errorStream } : collected(errorStream),
    collected: { stdout: '', stderr: '' },
  }
  pushShellStackFrames(process, createLiteralCommandStackFrame(argv))
  return process
}

function advanceAndApply(
  state: ShellState,
  at: number,
  change?: (run: ShellRunContext) => unknown,
): readonly [ShellState, ShellRunOutput] {
  const processes = state.processes.map((process) => ({ ...process }))
  const run: ShellRunContext = {
    ...state,
    processes,
    assumptions: [],
    output: [],
    changes: [],
    finished: [],
    prompted: [],
    mayNotRepeat: false,
  }
  for (let due = getNextShellWakeTime(run); due !== undefined && due <= at; due = getNextShellWakeTime(run)) {
    run.now = Math.max(run.now, due)
    wakeDueProcesses(run)
    runProcessesUntilBlocked(run)
  }
  run.now = at
  // A probe, an exec or a signal must not wait because the script has used up the step budget.
  if (change !== undefined) run.steps = 0
  change?.(run)
  if (!run.isPaused) runProcessesUntilBlocked(run)
  const { assumptions, output, changes, finished, prompted, mayNotRepeat, ...next } = run
  return [next, { assumptions, output, changes, finished, prompted, mayNotRepeat }]
}

function wakeDueProcesses(run: ShellRunContext): void {
  for (const process of run.processes) {
    if ((getDeadlineTime(run.processes, process) ?? Infinity) <= run.now) expireDeadline(run, process)
    const { blocked } = process
    if (blocked?.on === 'time' && blocked.until <= run.now) {
      process.blocked = undefined
      process.status = blocked.status
    } else if (blocked?.on === 'memory' && blocked.until <= run.now) oomKill(run, process)
  }
}

/** Kills the command that exhausted memory. The container is marked OOMKilled even if that was not PID 1. */
function oomKill(run: ShellRunContext, process: Mutable<ShellProcess>): void {
  run.oomKilled = true
  process.blocked = undefined
  process.status = 137
  if (process.isShell) pushShellStackFrames(process, { is: 'failing', message: 'Killed', status: 137 })
  else exitProcess(run, process, 137)
}
