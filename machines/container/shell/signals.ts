/** Signal delivery, including the Linux rule that PID 1 ignores signals for which it has no handler. */

import {
  findShellProcess,
  isLastCommand,
  type Mutable,
  needsChild,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
} from './process.ts'
import { exitProcess } from './process-exit.ts'
import { SIGNAL_NUMBERS, type SignalName } from './signal-types.ts'
import { isRunningUnsimulatedProgram } from './unknown.ts'

/** Returns false if the process is missing, or if Linux discards the signal. A `senderPid` of 0 means the container runtime. */
export function deliverSignal(run: ShellRunContext, pid: number, name: SignalName, senderPid: number): boolean {
  const process = findShellProcess(run, pid)
  if (process === undefined) return false
  const canBeCaught = name !== 'KILL' && name !== 'STOP'
  const trap = canBeCaught ? process.traps[name] : undefined
  const { blocked } = process
  // Go's runtime handles SIGTERM, so kubectl exits even as PID 1.
  const endsKubectl = name === 'TERM' && blocked?.on === 'network' && blocked.request.kubectl && isLastCommand(process)
  if (canBeCaught && forwardSignal(run, process, name)) return true
  if (canBeCaught && blocked?.on === 'node') process.blocked = { ...blocked, signals: [...blocked.signals, name] }
  else if (trap !== undefined) {
    if (trap !== '') queueTrap(process, name)
  } else if (canBeCaught && process.dialect === 'bash' && process.traps['EXIT']) {
    // Bash handles fatal signals in order to run this trap.
    process.blocked = undefined
    process.frames = [{ is: 'exiting', status: 128 + SIGNAL_NUMBERS[name] }]
  } else if (pid !== 1 || endsKubectl || (name === 'KILL' && senderPid === 0)) terminateBySignal(run, process, name)
  else if (!canBeCaught || !signalUnknownProgram(run, process, name, senderPid)) {
    if (run.settings.sharesProcesses) recordShellSimulationGap(run, 'shared-processes', `PID 1 ignores SIG${name}`)
    return false
  }
  return true
}

/** Returns false if the process does not pass this signal on. */
function forwardSignal(run: ShellRunContext, process: Mutable<ShellProcess>, name: SignalName): boolean {
  const { blocked } = process
  if (blocked?.on !== 'child' || blocked.forwards === undefined) return false
  const { to, only, exitCode } = blocked.forwards
  if (only?.includes(name) === false) return false
  const recipients = to === 'group' ? listProcessTree(run, blocked.pid) : [blocked.pid]
  for (const pid of recipients) deliverSignal(run, pid, name, process.pid)
  if (exitCode !== undefined) exitProcess(run, process, exitCode)
  return true
}

function listProcessTree(run: ShellRunContext, pid: number): number[] {
  const children = run.processes.filter(({ parent }) => parent === pid)
  return [pid, ...children.flatMap((child) => listProcessTree(run, child.pid))]
}

/** A shell runs a trap only after the foreground command finishes, but the signal interrupts `wait`. */
function queueTrap(process: Mutable<ShellProcess>, name: SignalName): void {
  if (!process.pendingSignals.includes(name)) process.pendingSignals = [...process.pendingSignals, name]
  if (process.blocked?.on !== 'jobs') return
  process.blocked = undefined
  process.status = 128 + SIGNAL_NUMBERS[name]
}

function terminateBySignal(run: ShellRunContext, process: Mutable<ShellProcess>, name: SignalName): void {
  exitProcess(run, process, 128 + SIGNAL_NUMBERS[name])
}

/** A program receives the signal only if it has replaced the shell: through `exec`, or as the last command of `sh -c`. */
function signalUnknownProgram(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  name: SignalName,
  senderPid: number,
): boolean {
  if (needsChild(process) || !isRunningUnsimulatedProgram(process)) return false
  if (name !== 'TERM') recordShellSimulationGap(run, 'program-signal', `SIG${name}`)
  if (name !== 'TERM' && name !== 'QUIT') return true
  const { onTerm } = run.unknownProgram
  if (onTerm === undefined) return false
  const until = run.now + onTerm.afterMs
  const exitsSooner = process.blocked?.on === 'time' && process.blocked.until < until
  if (exitsSooner) return true
  process.blocked = { on: 'time', until, status: onTerm.code ?? 0, isUnknownProgram: true }
  const sender = findShellProcess(run, senderPid)
  if (sender?.isExec) run.stoppedBy = `SIG${name} from the exec "${sender.title}"`
  return true
}
