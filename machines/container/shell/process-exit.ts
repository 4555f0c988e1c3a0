/** Handles process exit: unblocks a waiting parent and reparents orphans. The container exits with PID 1. */
import { findShellProcess, type Mutable, type ShellProcess, type ShellRunContext } from './process.ts'

export function exitProcess(run: ShellRunContext, process: Mutable<ShellProcess>, code: number): void {
  run.processes = run.processes.filter((other) => other !== process)
  if (process.pid === 1) {
    run.exitCode = code
    for (const other of run.processes) reportExec(run, other, 137)
    run.processes = []
    return
  }
  run.servers = run.servers.filter(({ pid }) => pid !== process.pid)
  for (const orphan of run.processes) if (orphan.parent === process.pid) orphan.parent = 1
  const parent = findShellProcess(run, process.parent)
  if (parent === undefined) reportExec(run, process, code)
  else notifyParent(parent, process, code)
}

/** Records the result of a process that was started by exec. */
function reportExec(run: ShellRunContext, { pid, parent, collected }: ShellProcess, exitCode: number): void {
  if (parent === 0 && pid !== 1) run.finished.push({ pid, exitCode, ...collected })
}

function notifyParent(parent: Mutable<ShellProcess>, child: ShellProcess, code: number): void {
  const record = (children: ShellProcess['jobs']) =>
    children.map((each) => (each.pid === child.pid ? { ...each, status: each.status ?? code } : each))
  parent.jobs = record(parent.jobs)
  const frame = parent.frames.at(-1)
  if (frame?.is === 'pipeline')
    parent.frames = [...parent.frames.slice(0, -1), { ...frame, stages: record(frame.stages) }]
  const { blocked, jobs } = parent
  if (blocked?.on === 'child' && blocked.pid === child.pid) {
    parent.blocked = undefined
    parent.status = code
  } else if (
    blocked?.on === 'jobs' &&
    jobs.every(({ pid, status }) => status !== undefined || !blocked.pids.includes(pid))
  ) {
    parent.blocked = undefined
    parent.status = getBackgroundJobStatus(parent, blocked.reportedPid)
  }
}

/** Returns the exit code of `wait`, whose last operand is `pid`. */
export const getBackgroundJobStatus = ({ jobs }: ShellProcess, pid: number | undefined): number =>
  pid === undefined ? 0 : (jobs.find((job) => job.pid === pid)?.status ?? 127)
