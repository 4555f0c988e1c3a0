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
  parent.jobs = parent.jobs.map((job) => (job.pid === child.pid ? { ...job, status: code } : job))
  const { blocked } = parent
  if (blocked?.on === 'child' && blocked.pid === child.pid) {
    parent.blocked = undefined
    parent.status = code
    parent.childOutput = child.collected.stdout
  } else if (blocked?.on === 'jobs' && blocked.pids.every((pid) => getBackgroundJobStatus(parent, pid) !== undefined)) {
    parent.blocked = undefined
    parent.status = blocked.pids.length === 0 ? 0 : (getBackgroundJobStatus(parent, blocked.pids.at(-1) as number) ?? 0)
  }
}

export const getBackgroundJobStatus = ({ jobs }: ShellProcess, pid: number): number | undefined =>
  jobs.find((job) => job.pid === pid)?.status
