/** Runs the processes of a container within a budget of steps per simulated second, like a CFS quota. */
import { hasFollowedFileChanged, printFollowedFiles } from './commands/head-tail.ts'
import { BrokenPipeError, FatalShellError, ShellSyntaxError, SIGPIPE_EXIT_CODE, WriteFailedError } from './errors.ts'
import { stepShellProcess } from './interpreter.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from './limits.ts'
import { reportDelayedInput, updatePipes } from './pipes.ts'
import {
  type Mutable,
  pushShellStackFrames,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
} from './process.ts'
import { exitProcess } from './process-exit.ts'
import { abandonUnsupportedShellScript } from './unknown.ts'

const PERIOD_MS = 1_000
/** After this many steps in a period, processes that keep running without waiting are throttled. */
const SOFT_QUOTA = 2_000
/** The steps that a process may still take at one instant, so that a busy loop does not starve the others. */
const GRACE_STEPS = 50
/** After this many steps in a period, all processes are throttled. */
const HARD_QUOTA = 10_000
/** After this many steps the next process runs, so that the reader of a pipe can stop an endless writer. */
const TIME_SLICE_STEPS = 200
/** Copying one variable takes about as long as copying this many characters. */
const VARIABLE_COST = 16

/** Runs every process until it waits or is throttled. */
export function runProcessesUntilBlocked(run: ShellRunContext): void {
  if (run.now >= run.stepsSince + PERIOD_MS) {
    run.steps = 0
    run.stepsSince = run.now
  }
  const stepsTaken = new Map<ShellProcess, number>()
  for (let runnable = listRunnable(run); runnable.length > 0; runnable = listRunnable(run))
    for (const process of runnable) runTimeSlice(run, process, stepsTaken)
  for (const process of run.processes) reportDelayedInput(run, process)
}

/** Wakes the processes whose input has arrived, and returns all that can run. */
function listRunnable(run: ShellRunContext): readonly Mutable<ShellProcess>[] {
  for (;;) {
    updatePipes(run)
    const runnable = run.processes.filter(({ blocked }) => blocked === undefined)
    if (runnable.length > 0) return runnable
    const follower = run.processes.find((candidate) => hasFollowedFileChanged(run, candidate))
    if (follower === undefined) return []
    stepWithinLimits(run, follower, printFollowedFiles)
  }
}

function runTimeSlice(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  stepsTaken: Map<ShellProcess, number>,
): void {
  for (let i = 0; i < TIME_SLICE_STEPS && process.blocked === undefined && run.processes.includes(process); i++) {
    const taken = stepsTaken.get(process) ?? 0
    if (run.steps >= (taken < GRACE_STEPS ? HARD_QUOTA : SOFT_QUOTA)) return throttle(run, process)
    stepsTaken.set(process, taken + 1)
    run.steps++
    stepWithinLimits(run, process)
  }
}

function throttle(run: ShellRunContext, process: Mutable<ShellProcess>): void {
  const periods = Math.max(1, Math.floor(run.steps / HARD_QUOTA))
  process.blocked = { on: 'time', until: run.now + periods * PERIOD_MS, status: process.status }
  recordShellSimulationGap(run, 'shell-limit', 'a shell script that never pauses was slowed down')
}

export function stepWithinLimits(run: ShellRunContext, process: Mutable<ShellProcess>, step = stepShellProcess): void {
  const { variables, unexported, frames } = process
  try {
    step(run, process)
    checkShellLimit('nested commands', process.frames.length)
    if (process.variables !== variables || process.unexported !== unexported) checkVariables(run, process)
  } catch (error) {
    Object.assign(process, { variables, unexported })
    if (error instanceof UnsupportedScriptError) abandonUnsupportedShellScript(run, process, error, frames)
    else if (error instanceof ShellSyntaxError)
      abandonUnsupportedShellScript(run, process, new UnsupportedScriptError(error.message), frames)
    else if (error instanceof RangeError || error instanceof FatalShellError) failScript(process, error.message)
    else if (error instanceof BrokenPipeError) exitProcess(run, process, SIGPIPE_EXIT_CODE)
    else if (error instanceof WriteFailedError) Object.assign(process, { blocked: undefined, status: error.status })
    else throw error
  }
}

function checkVariables(run: ShellRunContext, { variables, unexported }: ShellProcess): void {
  const entries = [...Object.entries(variables), ...Object.entries(unexported)]
  consumeShellStepBudgetForText(run, entries.length * VARIABLE_COST)
  checkShellLimit('variables', entries.length)
  checkShellLimit(
    'characters in variables',
    entries.reduce((size, [name, value]) => size + name.length + value.length, 0),
  )
}

/** An expansion error ends a shell unless it is interactive. */
function failScript(process: Mutable<ShellProcess>, message: string): void {
  const status = getFatalStatus(process)
  pushShellStackFrames(process, process.frames[0]?.is === 'prompting' ? { is: 'aborting' } : { is: 'exiting', status })
  pushShellStackFrames(process, { is: 'failing', message: `sh: ${message}`, status })
}

function getFatalStatus({ dialect, options, pid, shellPid }: ShellProcess): number {
  if (dialect !== 'bash') return 2
  return pid === shellPid && options.includes('command') && !options.includes('errexit') ? 127 : 1
}
