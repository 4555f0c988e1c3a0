/** `timeout`, which gives a child process a deadline. */

import { isBusyBoxImage } from '../dialect.ts'
import {
  createLiteralCommandStackFrame,
  findShellProcess,
  forkProcess,
  pushShellStackFrames,
  recordShellSimulationGap,
  removeDescendantProcesses,
  type ShellProcess,
  type ShellRunContext,
} from '../process.ts'
import { deliverSignal } from '../signals.ts'
import { isRunningUnsimulatedProgram } from '../unknown.ts'
import { parseSleepDurationMs, requireSignal } from './system.ts'
import { defineTool, failArgument, refuse, stringOption } from './tool.ts'

export const timeoutTool = defineTool({
  options: { signal: stringOption('-s') },
  optionPosition: 'first',
  minOperands: 2,
  run(invocation) {
    const { run, process, options } = invocation
    const [duration = '', ...argv] = invocation.operands
    const signal = requireSignal(invocation, options.signal ?? 'TERM')
    const at = run.now + parseSleepDurationMs(duration)
    if (Number.isNaN(at)) failArgument(invocation, `invalid number '${duration}'`)
    // BusyBox signals after a second, and GNU never.
    if (at === run.now) refuse(invocation, duration)
    const child = forkProcess(run, process, { title: argv.join(' '), isShell: false })
    if (at < (process.deadline?.at ?? Infinity)) child.deadline = { pid: child.pid, at, signal }
    pushShellStackFrames(child, createLiteralCommandStackFrame(argv))
    return { on: 'child', pid: child.pid }
  },
})

/** Returns when `timeout` signals this process. An open request ends at the deadline by itself, and reports why it hung. */
export function getDeadlineTime(processes: readonly ShellProcess[], process: ShellProcess): number | undefined {
  const { pid, deadline } = process
  if (deadline?.pid !== pid) return undefined
  const group = processes.filter((other) => other.deadline?.pid === pid)
  // An unknown program that ends is assumed to work, and therefore to end in time.
  const isAssumedToEnd = group.some((other) => other.blocked?.on === 'time' && isRunningUnsimulatedProgram(other))
  return isAssumedToEnd || group.some(({ blocked }) => blocked?.on === 'network') ? undefined : deadline.at
}

export function expireDeadline(run: ShellRunContext, { deadline }: ShellProcess): void {
  if (deadline === undefined) return
  const { pid, signal } = deadline
  for (const process of run.processes) if (process.deadline?.pid === pid) process.deadline = undefined
  if (!isBusyBoxImage(run.image))
    recordShellSimulationGap(run, 'tool-variant', 'timeout has the exit code of BusyBox, not 124')
  if (signal === 'KILL' || findShellProcess(run, pid)?.traps[signal] === undefined) removeDescendantProcesses(run, pid)
  deliverSignal(run, pid, signal, pid)
}
