/** Runs the processes of a container within a budget of steps per virtual second, like a CFS quota. */
import { hasFollowedFileChanged, printFollowedFiles } from './commands/head-tail.ts'
import { stepShellProcess } from './interpreter.ts'
import { ShellSyntaxError } from './lexer.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from './limits.ts'
import {
  type Mutable,
  pushShellStackFrames,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
} from './process.ts'
import { abandonUnsupportedShellScript } from './unknown.ts'
import { UnsetVariableError } from './variables.ts'

const PERIOD_MS = 1_000
/** After this many steps in a period, processes that keep running without waiting are throttled. */
const SOFT_QUOTA = 2_000
/** The steps that a process may still take at one instant, so that a busy loop does not starve the others. */
const GRACE_STEPS = 50
/** After this many steps in a period, all processes are throttled. */
const HARD_QUOTA = 10_000
/** Copying one variable takes about as long as copying this many characters. */
const VARIABLE_COST = 16

/** Runs every process until it waits or is throttled. */
export function runProcessesUntilBlocked(run: ShellRunContext): void {
  if (run.now >= run.stepsSince + PERIOD_MS) {
    run.steps = 0
    run.stepsSince = run.now
  }
  const stepsTaken = new Map<ShellProcess, number>()
  for (;;) {
    const process = run.processes.find(({ blocked }) => blocked === undefined)
    if (process === undefined) {
      const follower = run.processes.find((candidate) => hasFollowedFileChanged(run, candidate))
      if (follower === undefined) return
      stepWithinLimits(run, follower, printFollowedFiles)
      continue
    }
    const taken = stepsTaken.get(process) ?? 0
    if (run.steps >= (taken < GRACE_STEPS ? HARD_QUOTA : SOFT_QUOTA)) throttle(run, process)
    else {
      stepsTaken.set(process, taken + 1)
      run.steps++
      stepWithinLimits(run, process)
    }
  }
}

function throttle(run: ShellRunContext, process: Mutable<ShellProcess>): void {
  const periods = Math.max(1, Math.floor(run.steps / HARD_QUOTA))
  process.blocked = { on: 'time', until: run.now + periods * PERIOD_MS, status: process.status }
  recordShellSimulationGap(run, 'shell-limit', 'busy script slowed down')
}

export function stepWithinLimits(run: ShellRunContext, process: Mutable<ShellProcess>, step = stepShellProcess): void {
  const { variables } = process
  try {
    step(run, process)
    checkShellLimit('nested commands', process.frames.length)
    if (process.variables !== variables) checkVariables(run, process)
  } catch (error) {
    process.variables = variables
    if (error instanceof UnsupportedScriptError) abandonUnsupportedShellScript(run, process, error)
    else if (error instanceof ShellSyntaxError || error instanceof SyntaxError)
      abandonUnsupportedShellScript(run, process, new UnsupportedScriptError(error.message))
    else if (error instanceof RangeError || error instanceof UnsetVariableError) failScript(process, error.message)
    else throw error
  }
}

function checkVariables(run: ShellRunContext, { variables }: ShellProcess): void {
  const entries = Object.entries(variables)
  consumeShellStepBudgetForText(run, entries.length * VARIABLE_COST)
  checkShellLimit('variables', entries.length)
  checkShellLimit(
    'characters in variables',
    entries.reduce((size, [name, value]) => size + name.length + value.length, 0),
  )
}

/** An expansion error ends a shell unless it is interactive. */
function failScript(process: Mutable<ShellProcess>, message: string): void {
  const status = process.options.includes('bash') ? 1 : 2
  process.frames = [process.frames[0]?.is === 'prompting' ? { is: 'prompting' } : { is: 'exiting', status }]
  pushShellStackFrames(process, { is: 'failing', message: `sh: ${message}`, status })
}
