/** Runs a simple command: expands its words, applies redirections, then finds and invokes the program. */

import { getOwnProperty } from '#base/collections/own-property'
import { EXTERNAL_HOST_IP } from '#protocol/external-hosts'
import { getFileEntry } from '../files.ts'
import type { RequestResult } from '../network/types.ts'
import { SHELL_BUILTINS } from './commands/builtins.ts'
import {
  BUILTIN_TOOLS,
  failShellCommand,
  readFileContent,
  resolveCommandPath,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  type SimulatedProgram,
  writeStdout,
} from './commands/command.ts'
import { findDatabasePing } from './commands/database-pings.ts'
import { kubectlCommands } from './commands/kubectl.ts'
import { fileMayExist, findInPath, LAUNCHER_TOOLS, runScriptFile } from './commands/launchers.ts'
import { startNodeProgram } from './commands/node.ts'
import { expireDeadline } from './commands/timeout.ts'
import { booleanOption, defineTool, runTool } from './commands/tool.ts'
import { SHELL_TOOLS } from './commands/tools.ts'
import { assumeToolExists, lacksTool, writeShellError } from './dialect.ts'
import { BrokenPipeError, FatalShellError, InputPendingError, SIGPIPE_EXIT_CODE } from './errors.ts'
import type { ShellWordExpander } from './expansion.ts'
import { checkShellLimit, UnsupportedScriptError } from './limits.ts'
import { isExecutionDenied } from './permissions.ts'
import {
  createLiteralCommandStackFrame,
  createShellScriptStackFrame,
  type Mutable,
  pushShellStackFrames,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
  writeToShellOutputSink,
} from './process.ts'
import { applyRedirections, expandRedirections } from './redirect.ts'
import type { ShellScript, ShellSimpleCommand } from './syntax.ts'
import { isBaseImageTool, rejectUnsupportedBuiltin, stripBinDirectory, stubUnsimulatedProgram } from './unknown.ts'
import { assumeFileExists, recordUnknownWrites } from './unknown-files.ts'
import { leaveFrame } from './unwind.ts'
import { exportVariable, getVariable, SPECIAL_BUILTINS, saveVariable, setVariable } from './variables.ts'

/** Looks up a simulated program by name, or by its path in a standard bin directory. */
export function findSimulatedProgram(name: string, hasOtherPrograms = true): SimulatedProgram | undefined {
  const base = stripBinDirectory(name)
  // No base image includes curl or kubectl.
  if (['curl', 'kubectl'].includes(base) && !hasOtherPrograms) return undefined
  const tool = getOwnProperty(SHELL_TOOLS, base) ?? getOwnProperty(LAUNCHER_TOOLS, base)
  if (tool !== undefined) return (invocation) => runTool(tool, invocation)
  return getOwnProperty(kubectlCommands, base)
}

export function runSimpleCommand(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  command: ShellSimpleCommand,
  expander: ShellWordExpander,
  connections: readonly RequestResult[],
): void {
  rejectUnknownCommandVariable(run, process, command)
  const argv = command.words.flatMap((word) => expander.expandToFields(word))
  const redirects = expandRedirections(run, process, command.redirects, expander, connections)
  const saved = command.assignments.map(({ name }) => saveVariable(process, name))
  for (const { name, word } of command.assignments) setVariable(process, name, expander.expandToString(word))
  // All words are expanded. From here on, no substitution can make the command start again.
  const invocation = { run, process, argv }
  const [name = ''] = argv
  checkArguments(invocation, expander)
  if (process.options.includes('xtrace')) traceCommand(invocation, command)
  const body = getOwnProperty(process.functions, name)
  // The function may itself turn `set -e` on.
  if (body !== undefined && process.frames.at(-1)?.is !== 'errexit') pushShellStackFrames(process, { is: 'errexit' })
  const isSpecial = SPECIAL_BUILTINS.has(name) && process.dialect !== 'bash'
  if (saved.length > 0 && argv.length > 0 && (!isSpecial || (name === 'exec' && argv.length > 1))) {
    const temporary = saved.filter((variable) => name !== 'export' || !argv.includes(variable.name))
    pushShellStackFrames(process, { is: 'assigned', saved: temporary })
    for (const variable of saved) exportVariable(process, variable.name)
  }
  const { frames } = process
  if (!applyRedirections(run, process, redirects)) {
    if (process.dialect !== 'bash') leaveFrame(process, { is: 'assigned', saved })
    if (isSpecial && frames[0]?.is !== 'prompting') pushShellStackFrames(process, { is: 'exiting', status: undefined })
    return
  }
  // The redirections of `exec` without a command are never undone.
  if (name === 'exec' && argv.length === 1) process.frames = frames
  if (argv.length === 0) process.status = expander.substitutionStatus
  else if (body !== undefined) callFunction(invocation, body)
  else invokeCommand(invocation)
}

function checkArguments(invocation: ShellCommandInvocation, expander: ShellWordExpander): void {
  const { run, process, argv } = invocation
  const name = argv[argv[0] === 'exec' ? 1 : 0] ?? ''
  const isPrinting = name === 'echo' || name === 'printf'
  if (!isPrinting) checkShellLimit('arguments', argv.length)
  if (expander.incompleteGlob === undefined) return
  // `cp /app/static/* /shared` copies unknown files, as `cp -r /app/static/. /shared` does.
  const mayCopyFromImage = stripBinDirectory(name) === 'cp' && run.hasOtherPrograms
  if (mayCopyFromImage && assumeFileExists(run, resolveCommandPath(invocation, expander.incompleteGlob))) {
    recordUnknownWrites(run, resolveCommandPath(invocation, argv.at(-1) ?? ''))
    return
  }
  // The arguments of an unknown program make no difference.
  const isSimulated = isDefinedByShell(process, name) || findSimulatedProgram(name) !== undefined
  if (isPrinting && process.out.to === 'log') recordShellSimulationGap(run, 'image-file', expander.incompleteGlob)
  else if (isSimulated) expander.rejectIncompleteGlob()
}

/** Prints a command for `set -x`. */
function traceCommand({ run, process, argv }: ShellCommandInvocation, { assignments }: ShellSimpleCommand): void {
  const plain = { ash: /^[\w%+,./:@\]^-]*$/, bash: /^[\w%+,./:=@-]+$/, dash: /^/ }[process.dialect]
  const quote = (word: string): string => (plain.test(word) ? word : `'${word.replaceAll("'", `'"'"'`)}'`)
  const assigned = assignments.map(({ name }) => {
    const value = getVariable(process, name) ?? ''
    return `${name}=${value && quote(value)}`
  })
  const prefix = getVariable(process, 'PS4') ?? '+ '
  if (/[$`\\]/.test(prefix)) throw new UnsupportedScriptError('expansions in PS4')
  const parts = argv.length === 0 ? assigned : [...assigned, argv.map(quote).join(' ')]
  const separator = process.dialect === 'bash' ? `\n${prefix}` : ' '
  writeToShellOutputSink(run, process.err, `${prefix}${parts.join(separator)}\n`)
}

function callFunction({ process, argv: [name, ...args] }: ShellCommandInvocation, body: ShellScript): void {
  const { parameters, functionName } = process
  const caller = { parameters, functionName }
  pushShellStackFrames(process, { is: 'call', caller, saved: [] }, createShellScriptStackFrame(body))
  process.parameters = [...parameters.slice(0, 1), ...args]
  process.functionName = name
}

/** In `exec $APP`, the variable may come from the image's own environment. */
function rejectUnknownCommandVariable(
  run: ShellRunContext,
  process: ShellProcess,
  { words }: ShellSimpleCommand,
): void {
  if (!run.hasOtherPrograms) return
  const isExec = words[0]?.some((part) => part.is === 'text' && part.text === 'exec')
  for (const part of words[isExec ? 1 : 0] ?? [])
    if (
      part.is === 'variable' &&
      /^[A-Z]/.test(part.name) &&
      part.operation === undefined &&
      getVariable(process, part.name) === undefined
    )
      throw new UnsupportedScriptError(`$${part.name}`, 'unknown-program')
}

/** Passes the result of a request to the network client or the redirection that waits for it. */
export function resumeNetworkCommand(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  result: RequestResult,
): void {
  const { blocked, deadline } = process
  if (blocked?.on !== 'network') return
  const { argv, request, results } = blocked
  process.blocked = undefined
  const isExternal =
    result.ip === EXTERNAL_HOST_IP || (result.failure === undefined && result.hops.at(-1)?.hop === 'external')
  if (isExternal && request.kubectl === undefined) recordShellSimulationGap(run, 'external-host', request.host)
  const frame = process.frames.at(-1)
  if (deadline !== undefined && run.now >= deadline.at) expireDeadline(run, process)
  else if (frame?.is === 'expanding' && frame.connections !== undefined)
    process.frames = [...process.frames.slice(0, -1), { ...frame, connections: [...frame.connections, result] }]
  else invokeCommand({ run, process, argv, results: [...results, result] })
}

const isDefinedByShell = ({ functions }: ShellProcess, name: string): boolean =>
  Object.hasOwn(functions, name) || Object.hasOwn(BUILTINS, name) || BUILTIN_TOOLS.has(name)

const commandBuiltin = defineTool({
  options: { describe: booleanOption('-v') },
  optionPosition: 'first',
  run(invocation) {
    const { run, process, options, operands } = invocation
    const [name] = operands
    if (name === undefined) return 0
    if (!options.describe) {
      if (SPECIAL_BUILTINS.has(name)) throw new UnsupportedScriptError(`command ${name}`)
      pushShellStackFrames(process, createLiteralCommandStackFrame(operands))
      return undefined
    }
    const path = findInPath(invocation, name)
    const isKnownFile = path !== undefined && readFileContent(invocation, path) !== undefined
    if (isDefinedByShell(process, name)) writeStdout(invocation, `${name}\n`)
    else if (isKnownFile) writeStdout(invocation, `${path}\n`)
    else {
      // Only the image knows the directory of a tool, and which other programs it has.
      const isInEveryImage = findSimulatedProgram(name, false) !== undefined && !/(?:ash|wget|nc)$/.test(name)
      if (!isInEveryImage || process.out.to !== 'nothing' || run.hasOtherPrograms)
        throw new UnsupportedScriptError(`command -v ${name}`, 'unknown-program')
    }
    return 0
  },
})
const BUILTINS = { ...SHELL_BUILTINS, command: commandBuiltin }

/** Runs a builtin or a program, and sets `$?` or blocks the process. */
export function invokeCommand(invocation: ShellCommandInvocation): void {
  const outcome = tryCommand(invocation)
  if (typeof outcome === 'number') invocation.process.status = outcome
  else if (outcome !== undefined) invocation.process.blocked = outcome
}

function tryCommand(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { run, process, argv } = invocation
  const [name = ''] = argv
  const { pipe } = process.input
  const input = run.pipes[pipe]
  try {
    const outcome = startProgram(invocation)
    // A network client is invoked again after each request, and must then find the same input.
    if (typeof outcome === 'object' && outcome.on === 'network' && input) run.pipes = { ...run.pipes, [pipe]: input }
    return outcome
  } catch (error) {
    if (error instanceof InputPendingError) {
      pushShellStackFrames(process, createLiteralCommandStackFrame(argv))
      return { on: 'pipe', source: process.input }
    }
    if (error instanceof FatalShellError && !SPECIAL_BUILTINS.has(name))
      return failShellCommand(invocation, error.message, 2)
    if (!(error instanceof BrokenPipeError)) throw error
    if ('PIPE' in process.traps) throw new UnsupportedScriptError('trap on PIPE')
    if (isDefinedByShell(process, name)) throw error
    return SIGPIPE_EXIT_CODE
  }
}

/** The directory of a tool is unknown, so `$PATH` must leave no doubt that the image's own tool runs. */
function rejectShadowedTool(invocation: ShellCommandInvocation, name: string): void {
  const directories = getVariable(invocation.process, 'PATH') ?? '/bin'
  // Kubernetes does not expand `$PATH:/opt/bin` in a container's `env`.
  const expected = directories.includes('$') ? /(?:^|:)(?:\/usr)?\/bin(?::|$)/ : /\/bin\/?(?::|$)/
  if (!expected.test(directories) || findInPath(invocation, name) !== undefined)
    throw new UnsupportedScriptError(`which ${name} is in $PATH`, 'unknown-program')
}

function startProgram(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { run, process, argv } = invocation
  const [name = '', ...args] = argv
  const builtin = process.isShell ? getOwnProperty(BUILTINS, name) : undefined
  if (builtin !== undefined) return runTool(builtin, invocation)
  const program = findSimulatedProgram(name, run.hasOtherPrograms)
  const tool = stripBinDirectory(name)
  if (program !== undefined && !lacksTool(run, tool)) {
    assumeToolExists(run, tool)
    if (!name.includes('/') && !BUILTIN_TOOLS.has(name)) rejectShadowedTool(invocation, name)
    return program(invocation)
  }
  rejectUnsupportedBuiltin(name)
  const path = findInPath(invocation, name)
  if (path !== undefined) {
    const isDirectory = getFileEntry(run.files, resolveCommandPath(invocation, path))?.kind === 'directory'
    if (isDirectory || isExecutionDenied(run, path, process.directory)) {
      writeShellError(run, process, 'sh', `${name}: Permission denied`)
      return 126
    }
    const content = readFileContent(invocation, path)
    if (content !== undefined) return runScriptFile({ ...invocation, argv: [path, ...args] }, content)
  }
  const ping = run.hasOtherPrograms ? findDatabasePing(argv, process.variables, run.files) : undefined
  if (ping !== undefined) return ping(invocation)
  const nodeProcess = startNodeProgram(invocation)
  if (nodeProcess !== undefined) return nodeProcess
  if (run.hasOtherPrograms || isBaseImageTool(name) || (path !== undefined && fileMayExist(invocation, path)))
    return stubUnsimulatedProgram(invocation, name)
  if (!process.isUserCommand)
    recordShellSimulationGap(run, 'base-image', `${name} is not in ${run.image} or its volumes`)
  writeShellError(run, process, 'sh', `${name}: not found`)
  return 127
}
