/**
 * The shell interpreter, modelled on BusyBox ash. Each step pops and runs one frame of a process's explicit stack, so
 * that the process can be suspended whenever it blocks.
 */

import { requireText } from './binary-data.ts'
import { loadScript } from './commands/launchers.ts'
import { stepPackageScripts } from './commands/npm.ts'
import { runTest } from './conditional.ts'
import { splitCompleteLines } from './continuation.ts'
import { PendingSubstitution, ShellWordExpander } from './expansion.ts'
import { matchesGlob } from './glob.ts'
import { checkShellLimit, consumeShellStepBudgetForText, SHELL_LIMITS, UnsupportedScriptError } from './limits.ts'
import { hasWriter, NO_INPUT, openPipe, takeFromPipe } from './pipes.ts'
import {
  canReplaceShell,
  createShellScriptStackFrame,
  forkProcess,
  getWallClockTime,
  isShellExitStatusTested,
  type Mutable,
  pushShellStackFrames,
  type ShellProcess,
  type ShellRunContext,
  type ShellStackFrame,
  writeToShellOutputSink,
} from './process.ts'
import { exitProcess } from './process-exit.ts'
import { applyRedirections, expandRedirections } from './redirect.ts'
import { invokeCommand, runSimpleCommand } from './simple-command.ts'
import { PendingConnection } from './sockets.ts'
import type { ShellAndOrList, ShellCaseCommand, ShellCommand, ShellPipeline, ShellScript } from './syntax.ts'
import { leaveFrame, unwindStack } from './unwind.ts'
import { setVariable } from './variables.ts'

type Frame<Kind> = Extract<ShellStackFrame, { is: Kind }>

/** Performs one step of a process that is not blocked. */
export function stepShellProcess(run: ShellRunContext, process: Mutable<ShellProcess>): void {
  const [signal, ...later] = process.pendingSignals
  const frame = process.frames.at(-1)
  if (signal !== undefined && !isWithinCommand(frame)) {
    process.pendingSignals = later
    return runTrap(run, process, signal)
  }
  if (frame === undefined) return exitWithTrap(run, process, process.status)
  process.frames = process.frames.slice(0, -1)
  advance(run, process, frame)
}

/** A trap runs only after the current command has finished, and its redirections are undone. */
function isWithinCommand(frame: ShellStackFrame | undefined): boolean {
  if (frame?.is === 'expanding') return frame.substitution !== undefined
  return frame !== undefined && ['pipeline', 'invoking', 'restoring', 'assigned'].includes(frame.is)
}

function runTrap(run: ShellRunContext, process: Mutable<ShellProcess>, name: string): void {
  const handler = loadScript(run, process.traps[name] ?? '', process.dialect)
  pushShellStackFrames(process, { is: 'trapped', name, status: process.status }, handler)
}

/** Exits the process, first running its EXIT trap if it has one. */
function exitWithTrap(run: ShellRunContext, process: Mutable<ShellProcess>, status: number): void {
  const { EXIT, ...traps } = process.traps
  if (!EXIT) return exitProcess(run, process, status)
  // The trap sees the local variables of the `exit`, and in Bash also its redirections.
  if (process.dialect !== 'bash')
    for (const frame of process.frames.toReversed()) if (frame.is === 'restoring') leaveFrame(process, frame)
  process.status = status
  process.frames = [{ is: 'exiting', status }]
  runTrap(run, process, 'EXIT')
  process.traps = traps
  process.untrappable = [...process.untrappable, 'EXIT']
}

function advance(run: ShellRunContext, process: Mutable<ShellProcess>, frame: ShellStackFrame): void {
  switch (frame.is) {
    case 'script':
      return runNextStatement(run, process, frame)
    case 'andOr':
      // An error in one test of `[[ … ]]` is the result of the whole.
      if (process.status > 1 && process.frames.at(-1)?.is === 'conditional') return
      return continueAndOr(run, process, frame)
    case 'pipeline':
      return waitForPipeline(process, frame)
    case 'command':
      return startCommand(run, process, frame.of)
    case 'negation':
      process.status = process.status === 0 ? 1 : 0
      return
    case 'errexit':
      return checkExitStatus(run, process)
    case 'failing':
      process.status = frame.status
      return writeToShellOutputSink(run, process.err, `${frame.message}\n`)
    case 'if': {
      const branch = process.status === 0 ? frame.of.then : frame.of.otherwise
      return pushShellStackFrames(process, createShellScriptStackFrame(branch))
    }
    case 'loop':
      return continueLoop(process, frame)
    case 'for':
      return continueFor(process, frame)
    case 'expanding':
      return expandAndRun(run, process, frame)
    case 'package-scripts':
      return stepPackageScripts(run, process, frame)
    case 'invoking':
      return invokeCommand({ run, process, argv: frame.argv, statusSoFar: frame.statusSoFar })
    case 'conditional':
    case 'restoring':
    case 'assigned':
    case 'call':
      return leaveFrame(process, frame)
    case 'trapped':
      process.status = frame.status
      return
    case 'exiting':
      return exitWithTrap(run, process, frame.status ?? process.status)
    case 'aborting':
      return unwindStack(process, 1)
    case 'prompting':
      return readOrPrompt(run, process, frame)
  }
}

/** Applies `set -e` and the trap on ERR. */
function checkExitStatus(run: ShellRunContext, process: Mutable<ShellProcess>): void {
  const { status, options, traps, frames } = process
  if (status === 0 || isShellExitStatusTested(process)) return
  if (options.includes('errexit')) pushShellStackFrames(process, { is: 'exiting', status })
  const isInTrap = frames.some((frame) => frame.is === 'trapped' && frame.name === 'ERR')
  if (!traps['ERR'] || isInTrap) return
  // Whether a function or a subshell has the trap depends on where it was set, and differs between shells.
  if (process.functionName !== undefined || process.pid !== process.shellPid)
    throw new UnsupportedScriptError('trap on ERR in a function or a subshell')
  runTrap(run, process, 'ERR')
}

function readOrPrompt(run: ShellRunContext, process: Mutable<ShellProcess>, frame: Frame<'prompting'>): void {
  const { isClosed = false } = frame
  const input = (frame.pending ?? '') + requireText(takeFromPipe(run, process.input))
  if (isClosed && input === '') return pushShellStackFrames(process, { is: 'exiting', status: undefined })
  // This frame remains if the input cannot be parsed, after which only an interactive shell reads on.
  const isInteractive = process.terminal || process.options.includes('interactive')
  pushShellStackFrames(process, { is: 'prompting', isClosed: isClosed || !isInteractive })
  const { complete, pending } = isClosed ? { complete: input, pending: '' } : splitCompleteLines(input)
  const script = complete.trim() === '' ? undefined : loadScript(run, complete, process.dialect)
  process.frames = [...process.frames.slice(0, -1), { ...frame, pending }]
  if (script !== undefined) pushShellStackFrames(process, script)
  else if (!isClosed) promptForInput(run, process, pending === '' ? `${process.directory} # ` : '> ')
}

function promptForInput(run: ShellRunContext, process: Mutable<ShellProcess>, terminalPrompt: string): void {
  const { pid } = process
  // The prompt bypasses the output limits, so that the shell stays usable after a command has reached them.
  const prompt = process.terminal ? terminalPrompt : ''
  const { stdout, stderr } = process.collected
  if (!process.isExec && process.terminal)
    run.output.push({ at: getWallClockTime(run), stream: 'stdout', text: prompt })
  run.prompted.push({ pid, stdout: process.isExec ? stdout + prompt : stdout, stderr })
  process.collected = { stdout: '', stderr: '' }
  process.blocked = { on: 'input' }
}

function runNextStatement(run: ShellRunContext, process: Mutable<ShellProcess>, frame: Frame<'script'>): void {
  const andOr = frame.script[frame.next]
  if (andOr === undefined) {
    process.status = 0
    return
  }
  if (frame.next + 1 < frame.script.length) pushShellStackFrames(process, { ...frame, next: frame.next + 1 })
  if (andOr.background) return startBackgroundJob(run, process, andOr)
  if (andOr.rest.length > 0) pushShellStackFrames(process, { is: 'andOr', rest: andOr.rest, next: 0 })
  startPipeline(run, process, andOr.first)
}

function startBackgroundJob(run: ShellRunContext, process: Mutable<ShellProcess>, andOr: ShellAndOrList): void {
  // POSIX lets a shell forget a finished job whose `$!` was never read.
  process.jobs = process.jobs.filter((job) => job.status === undefined || job.isKnown).slice(-SHELL_LIMITS.processes)
  const { first, rest } = andOr
  const hasOwnStatus = rest.length > 0 || first.negated || process.options.includes('pipefail')
  const group: ShellCommand = { is: 'group', body: [{ ...andOr, background: false }], subshell: false }
  const children = forkPipeline(run, process, hasOwnStatus ? [group] : first.commands)
  Object.assign(children[0] as ShellProcess, { input: NO_INPUT, isStdinOpen: false })
  for (const child of children) {
    child.traps = { ...child.traps, INT: '', QUIT: '' }
    process.jobs = [...process.jobs, { pid: child.pid, status: undefined }]
    process.lastJobPid = child.pid
  }
  process.status = 0
}

/** Starts a subshell for each command, with a pipe from each to the next. */
function forkPipeline(run: ShellRunContext, process: Mutable<ShellProcess>, commands: readonly ShellCommand[]) {
  let { input } = process
  return commands.map((of, i) => {
    const child = forkProcess(run, process, { input, isStdinOpen: i === 0 && process.isStdinOpen })
    pushShellStackFrames(child, { is: 'command', of })
    if (i < commands.length - 1) {
      input = openPipe(run)
      child.out = { to: 'pipe', pipe: input.pipe }
    }
    return child
  })
}

/** Other compound commands fail only through a command inside them, which has its own check. */
function hasOwnFailure(command: ShellCommand): boolean {
  if (command.is === 'redirected') return hasOwnFailure(command.command)
  return command.is === 'simple' || command.is === 'conditional' || (command.is === 'group' && command.subshell)
}

function startPipeline(run: ShellRunContext, process: Mutable<ShellProcess>, pipeline: ShellPipeline): void {
  const { negated, commands } = pipeline
  if (negated) pushShellStackFrames(process, { is: 'negation' })
  const first = commands[0] as ShellCommand
  const checksStatus = process.options.includes('errexit') || 'ERR' in process.traps
  if (checksStatus && (commands.length > 1 || hasOwnFailure(first))) pushShellStackFrames(process, { is: 'errexit' })
  if (commands.length === 1) return startCommand(run, process, first)
  const stages = forkPipeline(run, process, commands).map(({ pid }) => ({ pid, status: undefined }))
  waitForPipeline(process, { is: 'pipeline', stages })
}

function waitForPipeline(process: Mutable<ShellProcess>, frame: Frame<'pipeline'>): void {
  const { stages } = frame
  const running = stages.find(({ status }) => status === undefined)
  if (running !== undefined) {
    pushShellStackFrames(process, frame)
    process.blocked = { on: 'child', pid: running.pid }
    return
  }
  const decisive = process.options.includes('pipefail') ? stages.findLast(({ status }) => status !== 0) : stages.at(-1)
  process.status = decisive?.status ?? 0
}

function continueAndOr(run: ShellRunContext, process: Mutable<ShellProcess>, { rest, next }: Frame<'andOr'>): void {
  const { after, pipeline } = rest[next] as (typeof rest)[number]
  if (next + 1 < rest.length) pushShellStackFrames(process, { is: 'andOr', rest, next: next + 1 })
  if ((process.status === 0) === (after === 'success')) startPipeline(run, process, pipeline)
}

/** Copying one function's entry takes about as long as copying this many characters. */
const FUNCTION_COST = 16

function startCommand(run: ShellRunContext, process: Mutable<ShellProcess>, node: ShellCommand): void {
  switch (node.is) {
    case 'if':
      return pushShellStackFrames(process, { is: 'if', of: node }, createShellScriptStackFrame(node.condition))
    case 'loop':
      return pushShellStackFrames(
        process,
        { is: 'loop', of: node, testing: true, bodyStatus: 0 },
        createShellScriptStackFrame(node.condition),
      )
    case 'group':
      if (node.subshell) return startSubshell(run, process, node.body)
      return pushShellStackFrames(process, createShellScriptStackFrame(node.body))
    case 'conditional':
      return pushShellStackFrames(process, { is: 'conditional' }, createShellScriptStackFrame(node.body))
    case 'function': {
      const count = Object.keys(process.functions).length
      checkShellLimit('functions', count)
      consumeShellStepBudgetForText(run, count * FUNCTION_COST)
      process.functions = { ...process.functions, [node.name]: node.body }
      process.status = 0
      return
    }
    case 'unsupported':
      throw new UnsupportedScriptError(node.detail)
    default:
      return pushShellStackFrames(process, { is: 'expanding', of: node, outputs: [] })
  }
}

function startSubshell(run: ShellRunContext, process: Mutable<ShellProcess>, body: ShellScript): void {
  // `( … ) &` is one process, so that `kill $!` reaches it.
  const isSubshellAlready = process.pid !== process.shellPid && canReplaceShell(process) && process.jobs.length === 0
  const subshell = isSubshellAlready ? process : forkProcess(run, process, {})
  pushShellStackFrames(subshell, createShellScriptStackFrame(body))
  if (subshell !== process) process.blocked = { on: 'child', pid: subshell.pid }
}

function continueLoop(process: Mutable<ShellProcess>, frame: Frame<'loop'>): void {
  const { condition, continuesOnSuccess, body, update } = frame.of
  if (!frame.testing) {
    const next: ShellStackFrame = { ...frame, testing: true, bodyStatus: process.status }
    pushShellStackFrames(process, next, createShellScriptStackFrame(condition))
    if (update !== undefined) pushShellStackFrames(process, createShellScriptStackFrame(update))
  } else if ((process.status === 0) === continuesOnSuccess)
    pushShellStackFrames(process, { ...frame, testing: false, bodyStatus: 0 }, createShellScriptStackFrame(body))
  else process.status = frame.bodyStatus
}

function continueFor(process: Mutable<ShellProcess>, frame: Frame<'for'>): void {
  const value = frame.fields[frame.next]
  if (frame.fields.length === 0) process.status = 0
  if (value === undefined) return
  setVariable(process, frame.of.name, value)
  pushShellStackFrames(process, { ...frame, next: frame.next + 1 }, createShellScriptStackFrame(frame.of.body))
}

/** Expands and runs a command. At each `$(…)` or connection, it undoes the expansion, waits, and starts again. */
function expandAndRun(run: ShellRunContext, process: Mutable<ShellProcess>, frame: Frame<'expanding'>): void {
  const { of, substitution } = frame
  if (substitution !== undefined && hasWriter(run, substitution.source)) {
    // A background job of the substitution can still write.
    pushShellStackFrames(process, frame)
    process.blocked = { on: 'pipe', source: substitution.source }
    return
  }
  const outputs = substitution
    ? [...frame.outputs, { text: requireText(takeFromPipe(run, substitution.source)), status: process.status }]
    : frame.outputs
  if (substitution !== undefined) process.status = substitution.previousStatus
  const { variables, unexported, unsetExports, status } = process
  try {
    runExpandableCommand(run, process, frame, new ShellWordExpander(run, process, outputs))
  } catch (thrown) {
    if (thrown instanceof PendingConnection) {
      Object.assign(process, { variables, unexported, unsetExports })
      pushShellStackFrames(process, { is: 'expanding', of, outputs, connections: frame.connections ?? [] })
      process.blocked = thrown.wait
      return
    }
    if (!(thrown instanceof PendingSubstitution)) throw thrown
    const source = openPipe(run)
    const child = forkProcess(run, process, { out: { to: 'pipe', pipe: source.pipe } })
    child.isTested &&= child.dialect === 'bash'
    // Only dash keeps `set -e` in a command substitution.
    if (child.dialect !== 'dash') child.options = child.options.filter((name) => name !== 'errexit')
    pushShellStackFrames(child, createShellScriptStackFrame(thrown.script))
    Object.assign(process, { variables, unexported, unsetExports })
    pushShellStackFrames(process, { ...frame, outputs, substitution: { source, previousStatus: status } })
    process.blocked = { on: 'child', pid: child.pid }
  }
}

function runExpandableCommand(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  { of: command, connections = [] }: Frame<'expanding'>,
  expander: ShellWordExpander,
): void {
  switch (command.is) {
    case 'simple':
      return runSimpleCommand(run, process, command, expander, connections)
    case 'for': {
      const fields = command.words.flatMap((word) => expander.expandToFields(word))
      expander.rejectIncompleteGlob()
      return pushShellStackFrames(process, { is: 'for', of: command, fields, next: 0 })
    }
    case 'case':
      return pushShellStackFrames(process, createShellScriptStackFrame(selectCaseBody(run, command, expander)))
    case 'test':
      return runTest(run, process, command, expander)
    case 'redirected':
      if (applyRedirections(run, process, expandRedirections(run, process, command.redirects, expander, connections)))
        startCommand(run, process, command.command)
      else if (process.dialect !== 'ash') pushShellStackFrames(process, { is: 'errexit' })
  }
}

function selectCaseBody(run: ShellRunContext, { word, arms }: ShellCaseCommand, expander: ShellWordExpander) {
  const text = expander.expandToString(word)
  const arm = arms.find(({ patterns }) =>
    patterns.some((each) => matchesGlob(run, expander.expandToPattern(each), text)),
  )
  return arm?.body ?? []
}
