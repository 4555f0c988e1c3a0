/** Shell builtins, which change the shell's own state: control flow, traps, jobs and the working directory. */

import { findMountForPath, getFileEntry, STANDARD_DIRECTORIES } from '../../files.ts'
import { assumeDialect } from '../dialect.ts'
import { FatalShellError } from '../errors.ts'
import { checkShellLimit, UnsupportedScriptError } from '../limits.ts'
import {
  createLiteralCommandStackFrame,
  keepIgnoredSignals,
  pushShellStackFrames,
  recordShellSimulationGap,
} from '../process.ts'
import { getBackgroundJobStatus } from '../process-exit.ts'
import { isUnknownFile } from '../unknown-files.ts'
import { unwindStack } from '../unwind.ts'
import { exportVariable, failSpecialBuiltin, getVariable, setVariable, withEntry } from '../variables.ts'
import {
  failShellCommand,
  readFileContent,
  resolveCommandPath,
  type ShellCommandOutcome,
  writeStdout,
} from './command.ts'
import { fileMayExist, findInPath, loadScript, PATH_OPTIONS } from './launchers.ts'
import { getoptsBuiltin, readBuiltin } from './read.ts'
import { defineTool, type Tool, type ToolInvocation, type Tools } from './tool.ts'
import { parseCount, VARIABLE_BUILTINS } from './variable-builtins.ts'

const withoutOptions = (run: Tool['run']): Tool => ({ options: {}, optionPosition: 'nowhere', run })

export const SHELL_BUILTINS: Tools = {
  ...VARIABLE_BUILTINS,
  read: readBuiltin,
  getopts: getoptsBuiltin,
  ':': withoutOptions(() => 0),
  exit: withoutOptions(exit),
  return: withoutOptions(returnFromCall),
  break: withoutOptions(leaveLoop),
  continue: withoutOptions(leaveLoop),
  eval: withoutOptions(({ run, process, operands }) => {
    const words = operands.slice(process.dialect === 'bash' && operands[0] === '--' ? 1 : 0)
    pushShellStackFrames(process, loadScript(run, words.join(' '), process.dialect))
    return undefined
  }),
  '.': { options: {}, optionPosition: 'first', run: source },
  source: { options: {}, optionPosition: 'first', run: source },
  exec: { options: {}, optionPosition: 'first', run: exec },
  trap: { options: {}, optionPosition: 'first', run: trap },
  wait: { options: {}, run: wait },
  cd: { options: PATH_OPTIONS, optionPosition: 'first', run: changeDirectory },
  umask: defineTool({
    options: {},
    run({ run, operands: [mask = ''] }) {
      if (!/^[0-7]{1,4}$/.test(mask)) throw new UnsupportedScriptError('umask without an octal mask')
      if (!/^0*22$/.test(mask))
        recordShellSimulationGap(run, 'process-environment', `umask ${mask} has no effect on file modes here`)
      return 0
    },
  }),
}

function exit({ process, operands: [code] }: ToolInvocation): number {
  const handler = process.frames.findLast((frame) => frame.is === 'trapped')
  // Shells, and versions of one shell, disagree on whether the status from before the trap applies.
  if (code === undefined && handler === undefined && process.isInTrap)
    throw new UnsupportedScriptError("exit without a status in a trap's subshell")
  const status = code === undefined ? (handler ?? process).status : parseCount(process, code) & 255
  pushShellStackFrames(process, { is: 'exiting', status })
  return status
}

function returnFromCall(invocation: ToolInvocation): number {
  const { process, operands } = invocation
  const [code] = operands
  const depth = process.frames.findLastIndex(({ is }) => is === 'call')
  if (depth < 0 && process.dialect === 'bash' && process.functionName === undefined)
    return failShellCommand(invocation, "can only `return' from a function or sourced script", 2)
  if (depth < 0) return exit(invocation)
  const status = code === undefined ? process.status : parseCount(process, code) & 255
  jumpOut(process, depth)
  return status
}

function jumpOut(process: ToolInvocation['process'], depth: number): void {
  // Shells disagree on whether the status is still negated.
  if (process.frames.slice(depth).some(({ is }) => is === 'negation'))
    throw new UnsupportedScriptError('return, break or continue after !')
  unwindStack(process, depth)
}

/** Implements `break` and `continue`. */
function leaveLoop({ process, argv, operands: [levels = '1'] }: ToolInvocation): number {
  const count = parseCount(process, levels)
  if (count < 1) failSpecialBuiltin(process, `Illegal number: ${levels}`)
  const { frames } = process
  const [loop] = frames.filter(({ is }) => is === 'loop' || is === 'for').slice(-count)
  const depth = loop === undefined ? -1 : frames.indexOf(loop)
  // POSIX leaves these cases open, and shells differ.
  if (loop === undefined ? process.pid !== process.shellPid : frames.slice(depth).some(({ is }) => is === 'call'))
    throw new UnsupportedScriptError(`${argv[0]} out of a function or a subshell`)
  if (loop === undefined) return 0
  jumpOut(process, depth)
  if (argv[0] === 'continue') pushShellStackFrames(process, loop.is === 'loop' ? { ...loop, testing: false } : loop)
  return 0
}

function exec({ process, operands }: ToolInvocation): ShellCommandOutcome {
  if (operands.length === 0) return 0
  process.isShell = false
  process.title = operands.join(' ')
  process.traps = keepIgnoredSignals(process)
  process.frames = [{ is: 'exiting', status: undefined }, createLiteralCommandStackFrame(operands)]
  return undefined
}

function source(invocation: ToolInvocation): ShellCommandOutcome {
  const { run, process, argv, operands } = invocation
  const [name, ...args] = operands
  if (name === undefined) return 2
  if (process.dialect === 'dash' && (argv[0] === 'source' || args.length > 0))
    throw new UnsupportedScriptError('source, or . with arguments, in dash')
  if (argv[0] === 'source') assumeDialect(run, process.dialect, 'source')
  const path = findInPath(invocation, name)
  const content = readFileContent(invocation, path ?? name)
  if (content === undefined) {
    if (fileMayExist(invocation, name)) throw new UnsupportedScriptError(name, 'unknown-program')
    if (process.dialect === 'bash') return failShellCommand(invocation, `${name}: No such file or directory`)
    throw new FatalShellError(`${argv[0]}: can't open '${name}': No such file or directory`)
  }
  // Whether ash looks in the working directory depends on its build.
  if (path === undefined && process.dialect !== 'bash') throw new UnsupportedScriptError(`. ${name} without ./`)
  const { parameters } = process
  const caller = args.length > 0 ? { parameters } : {}
  pushShellStackFrames(process, { is: 'call', caller, saved: [] }, loadScript(run, content, process.dialect))
  if (args.length > 0) process.parameters = [...parameters.slice(0, 1), ...args]
  return undefined
}

/** The conditions of `trap`, in the order of Linux's signal numbers. */
const TRAP_NAMES =
  `EXIT HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP
  TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH POLL PWR SYS ERR`.split(/\s+/)

function trap(invocation: ToolInvocation): number {
  const { process, operands } = invocation
  const [first] = operands
  if (first === undefined) throw new UnsupportedScriptError('trap without arguments')
  const hasAction = operands.length > 1 && !/^\d+$/.test(first)
  const action = hasAction && first !== '-' ? first : undefined
  let status = 0
  for (const word of operands.slice(hasAction ? 1 : 0)) {
    const name = /^\d+$/.test(word) ? (TRAP_NAMES[Number(word)] ?? '') : word.toUpperCase().replace(/^SIG/, '')
    if (/^(?:CHLD|CONT|DEBUG|RETURN|RT.*)$/.test(name)) throw new UnsupportedScriptError(`trap on ${name}`)
    if (process.dialect === 'dash' && /^(?:SIG|ERR)/i.test(word))
      return failShellCommand(invocation, `${word}: bad trap`)
    if (/^(?:SIG|ERR)/i.test(word)) assumeDialect(invocation.run, process.dialect, `trap on ${word}`)
    if (process.untrappable.includes(name)) continue
    if (TRAP_NAMES.includes(name)) process.traps = withEntry(process.traps, name, action)
    else status = failShellCommand(invocation, `${word}: invalid signal specification`)
  }
  return status
}

function wait({ process, operands }: ToolInvocation): ShellCommandOutcome {
  if (operands.some((operand) => !/^\d+$/.test(operand))) throw new UnsupportedScriptError('wait without a process ID')
  if (operands.length > 0 && process.jobs.length === 0 && process.pid !== process.shellPid)
    throw new UnsupportedScriptError("wait for another shell's job")
  const isAwaited = (pid: number): boolean => operands.length === 0 || operands.includes(String(pid))
  process.jobs = process.jobs.map((job) => (isAwaited(job.pid) ? { ...job, isKnown: false } : job))
  const pids = process.jobs.filter(({ pid, status }) => isAwaited(pid) && status === undefined).map(({ pid }) => pid)
  const reportedPid = operands.length === 0 ? undefined : Number(operands.at(-1))
  return pids.length > 0 ? { on: 'jobs', pids, reportedPid } : getBackgroundJobStatus(process, reportedPid)
}

function changeDirectory(invocation: ToolInvocation): number {
  const { run, process, operands } = invocation
  const [operand = getVariable(process, 'HOME') ?? ''] = operands
  if (getVariable(process, 'CDPATH')) throw new UnsupportedScriptError('CDPATH')
  const name = operand === '-' ? (getVariable(process, 'OLDPWD') ?? '') : operand
  const to = resolveCommandPath(invocation, name)
  checkShellLimit('characters in a path', to.length)
  const fail = (reason: string): number =>
    failShellCommand(invocation, `can't cd to ${name}: ${reason}`, process.dialect === 'bash' ? 1 : 2)
  const entry = getFileEntry(run.files, to)
  if (entry?.kind === 'file') return fail('Not a directory')
  if (entry === undefined && to !== process.directory && !STANDARD_DIRECTORIES.has(to)) {
    const isInImage = findMountForPath(run.files, to) === undefined && !to.startsWith('/tmp/')
    if (!isInImage && !isUnknownFile(run, to)) return fail('No such file or directory')
    recordShellSimulationGap(run, 'image-directory', `cd ${to}`)
  }
  for (const [variable, value] of Object.entries({ OLDPWD: process.directory, PWD: to })) {
    setVariable(process, variable, value)
    exportVariable(process, variable)
  }
  process.directory = to
  if (operand === '-') writeStdout(invocation, `${to}\n`)
  return 0
}
