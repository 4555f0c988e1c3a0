/** Runs commands inside a container, for exec probes, lifecycle hooks and `kubectl exec`. */

import {
  type ActionResult,
  deriveRandom,
  getMonotonicTime,
  type HostClock,
  respond,
  setTimer,
} from '#actor-model/contract'
import type { CriErrorResponse, CriResponse } from '#protocol/cri'
import type { ContainerExecRequest, ContainerTerminalInput } from '#protocol/workload'
import { recordContainerSimulationGap } from './assumptions.ts'
import { getContainerHealth } from './behaviour.ts'
import {
  applyShellResult,
  type ContainerContext,
  getContainerAgeMs,
  getCurrentShellState,
  getProcessEnvironment,
} from './container-context.ts'
import { isCallingAtStart } from './dependencies/start.ts'
import { findImageFacts } from './images/lookup.ts'
import { formatRuncExecError, namesNoExecutable, runsInShell } from './program.ts'
import { KEEP_PROBING, type PendingContainerCaller } from './responses.ts'
import { isExecutionDenied } from './shell/permissions.ts'
import {
  closeTerminal,
  interruptTerminal,
  isProcessRunning,
  killExecProcess,
  sendTerminalInput,
  startExecProcess,
  withMainProgram,
} from './shell/shell.ts'
import { classifyUnsimulatedProgram } from './shell/unknown.ts'
import { notePasswordChange } from './stored-passwords.ts'

export function execInContainer(
  context: ContainerContext,
  caller: PendingContainerCaller,
  request: ContainerExecRequest,
  clock: HostClock,
  seed: number,
): ActionResult<ContainerContext> {
  const result = startExec(context, caller, request, clock, seed)
  if (request.probe !== undefined) return result
  const [change, effects] = result
  const getVariables = () => getProcessEnvironment(context).variables
  const notes = notePasswordChange([...request.command, request.stdin ?? ''], context.shell.files, getVariables)
  return [change, [effects, notes].flat()]
}

function startExec(
  context: ContainerContext,
  caller: PendingContainerCaller,
  { command, timeoutMs, stdin = '', tty, isStdinOpen = false, probe }: ContainerExecRequest,
  clock: HostClock,
  seed: number,
): ActionResult<ContainerContext> {
  const { faults, program, config } = context
  const isUserCommand = tty !== undefined
  if (probe !== undefined && faults[probe] === 'failing')
    return [{}, respond(caller.from, caller.call, FAILED_PROBE_RESPONSE)]
  const [name = ''] = command
  const isDenied = isExecutionDenied(context.shell, name, config.workingDir)
  if (!faults.isPaused && (isDenied || namesNoExecutable(name)))
    return [
      {},
      respond(caller.from, caller.call, createExecError(formatRuncExecError(name, isDenied), seed + caller.call)),
    ]
  const assumedStatus = getAssumedExitCode(context, probe, clock)
  // In a paused container, every command waits in the shell.
  if (!faults.isPaused && !runsInShell(command, program.behaviour, context.shell.files, config)) {
    const reply = simulateUnknownCommand(context, { name, isUserCommand }, assumedStatus, seed + caller.call)
    const assumptions = reply.type === 'cri.failed' ? [] : [{ feature: classifyUnsimulatedProgram(name), detail: name }]
    return [
      {},
      [respond(caller.from, caller.call, reply), ...recordContainerSimulationGap(context.config, assumptions)],
    ]
  }
  const hasCommand = program.argv[0]?.startsWith('-') === false
  const { server } = findImageFacts(config.image)
  const argv = hasCommand ? program.argv : [server?.process ?? config.image, ...program.argv]
  const current = withMainProgram(getCurrentShellState(context, clock), argv)
  const [shell, result, pid] = startExecProcess(current, getMonotonicTime(clock), {
    ...getProcessEnvironment(context),
    argv: command,
    isUserCommand,
    isProbe: probe !== undefined,
    assumedStatus,
    stdin,
    terminal: tty === true,
    isStdinOpen,
  })
  const waiting = { ...context, execs: { ...context.execs, [pid]: caller } }
  const [change, effects] = applyShellResult(waiting, [shell, result], clock)
  const hasResponded = [...result.finished, ...result.prompted].some((process) => process.pid === pid)
  const timer =
    timeoutMs > 0 && !hasResponded ? [setTimer(`exec ${pid}`, timeoutMs, { type: 'exec.expired', pid, timeoutMs })] : []
  const mayNotRepeat = result.mayNotRepeat || shell.files !== context.shell.files
  return [change, [effects, timer, mayNotRepeat ? [KEEP_PROBING] : []].flat()]
}

const FAILED_PROBE_RESPONSE: CriResponse = {
  type: 'cri.response',
  reply: { exitCode: 1, stdout: '', stderr: 'injected fault' },
}

/**
 * Passes input, end of input or Ctrl-C to an interactive shell. The response to input is sent at the next prompt or
 * exit.
 */
export function handleTerminalInput(
  context: ContainerContext,
  caller: PendingContainerCaller,
  { pid, text, interrupts = false }: ContainerTerminalInput,
  clock: HostClock,
): ActionResult<ContainerContext> {
  const shell = getCurrentShellState(context, clock)
  const notFound = respond(caller.from, caller.call, createCriError('NotFound', `no process ${pid}`))
  if (pid === 1 && context.program.runs !== 'script') {
    const gap = { feature: 'main-process-stdin', detail: context.program.argv[0] ?? context.config.image } as const
    return [{}, [notFound, ...recordContainerSimulationGap(context.config, text ? [gap] : [])]]
  }
  if (!isProcessRunning(shell, pid)) return [{}, notFound]
  if (!interrupts) {
    const run =
      text === undefined
        ? closeTerminal(shell, getMonotonicTime(clock), pid)
        : sendTerminalInput(shell, getMonotonicTime(clock), pid, text)
    return applyShellResult({ ...context, execs: { ...context.execs, [pid]: caller } }, run, clock)
  }
  const [change, effects] = applyShellResult(context, interruptTerminal(shell, getMonotonicTime(clock), pid), clock)
  return [change, [effects, respond(caller.from, caller.call, EMPTY_EXEC_RESPONSE)].flat()]
}
const EMPTY_EXEC_RESPONSE: CriResponse = { type: 'cri.response', reply: { exitCode: 0, stdout: '', stderr: '' } }

export function handleExecTimeout(
  context: ContainerContext,
  pid: number,
  timeoutMs: number,
  clock: HostClock,
): ActionResult<ContainerContext> {
  const caller = context.execs[pid]
  if (caller === undefined) return [{}, []]
  const [change, effects] = applyShellResult(
    context,
    killExecProcess(getCurrentShellState(context, clock), getMonotonicTime(clock), pid),
    clock,
  )
  const { [pid]: _, ...execs } = context.execs
  const error = `failed to exec in container: timeout ${timeoutMs / 1_000}s exceeded: context deadline exceeded`
  return [
    { ...change, execs },
    [effects, respond(caller.from, caller.call, createCriError('DeadlineExceeded', error))].flat(),
  ]
}

export const createCriError = (code: string, error: string): CriErrorResponse => ({ type: 'cri.failed', code, error })

/** A program that is not simulated ends with the assumed exit code. In a base image it is not found. */
function simulateUnknownCommand(
  context: ContainerContext,
  { name, isUserCommand }: { readonly name: string; readonly isUserCommand: boolean },
  exitCode: number,
  seed: number,
): CriResponse | CriErrorResponse {
  if (!context.shell.hasOtherPrograms) return createExecError(formatRuncExecError(name, false), seed)
  return {
    type: 'cri.response',
    reply: { exitCode, stdout: '', stderr: '', ...(isUserCommand && { unsimulated: name }) },
  }
}

function createExecError(runcError: string, seed: number): CriErrorResponse {
  const id = [1, 2, 3, 4, 5, 6, 7, 8].map((i) => deriveRandom(seed, 'exec', i).toString(16).padStart(8, '0')).join('')
  const reason = `OCI runtime exec failed: exec failed: ${runcError}`
  return createCriError('Unknown', `failed to exec in container: failed to start exec "${id}": ${reason}`)
}

/** Only a probe is known to test the container's health. A postStart hook, for one, runs before the container is healthy. */
function getAssumedExitCode(context: ContainerContext, probe: ContainerExecRequest['probe'], clock: HostClock): number {
  if (probe === undefined) return 0
  if (isCallingAtStart(context)) return 1
  return getContainerHealth(context.program.behaviour, getContainerAgeMs(context, clock)) === 'healthy' ? 0 : 1
}
