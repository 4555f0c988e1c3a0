/** Runs a simple command: expands its words, applies redirections, then finds and invokes the program. */

import { getOwnProperty } from '#base/collections/own-property'
import { EXTERNAL_HOST_IP } from '#protocol/external-hosts'
import type { RequestResult } from '../network/types.ts'
import { shellBuiltins } from './commands/builtins.ts'
import {
  readFileContent,
  type ShellCommandOutcome,
  type SimulatedProgram,
  type SimulatedPrograms,
} from './commands/command.ts'
import { kubectlCommands } from './commands/kubectl.ts'
import { fileMayExist, programLaunchingShellCommands, runScriptFile } from './commands/launchers.ts'
import { startNodeProgram } from './commands/node.ts'
import { expireDeadline } from './commands/timeout.ts'
import { runTool } from './commands/tool.ts'
import { SHELL_TOOLS } from './commands/tools.ts'
import { ShellWordExpander } from './expansion.ts'
import { checkShellLimit, UnsupportedScriptError } from './limits.ts'
import { isExecutionDenied } from './permissions.ts'
import {
  type Mutable,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
  writeToShellOutputSink,
} from './process.ts'
import { applyRedirections } from './redirect.ts'
import type { ShellSimpleCommand } from './syntax.ts'
import { isBaseImageTool, rejectUnsupportedBuiltin, stripBinDirectory, stubUnsimulatedProgram } from './unknown.ts'

const PROGRAMS: SimulatedPrograms = {
  ...kubectlCommands,
  ...programLaunchingShellCommands,
}

/** In their arguments, `?` and `[` belong to URLs and JSONPath expressions. */
const PROGRAMS_WITHOUT_GLOBS = { curl: true, wget: true, ...kubectlCommands }

/** Looks up a simulated program by name, or by its path in a standard bin directory. */
export function findSimulatedProgram(name: string, hasOtherPrograms = true): SimulatedProgram | undefined {
  const base = stripBinDirectory(name)
  // No base image includes curl or kubectl.
  if (['curl', 'kubectl'].includes(base) && !hasOtherPrograms) return undefined
  const tool = getOwnProperty(SHELL_TOOLS, base)
  if (tool !== undefined) return (invocation) => runTool(tool, invocation)
  return getOwnProperty(PROGRAMS, base)
}

export function runSimpleCommand(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  command: ShellSimpleCommand,
  outputs: readonly string[],
): void {
  rejectUnknownCommandVariable(run, process, command)
  const expansion = new ShellWordExpander(run, process, outputs)
  const assigned = command.assignments.map(({ name, word }) => [name, expansion.expandToString(word)] as const)
  const argv = command.words.flatMap((word) => expansion.expandToFields(word))
  const variables = process.variables
  const [name = ''] = argv
  if (name !== 'echo' && name !== 'printf') {
    checkShellLimit('arguments', argv.length)
    if (!Object.hasOwn(PROGRAMS_WITHOUT_GLOBS, stripBinDirectory(name)) && findSimulatedProgram(name) !== undefined)
      expansion.rejectGlobs(command.words)
  }
  if (process.isShell && process.options.includes('xtrace'))
    writeToShellOutputSink(run, process.err, `+ ${[...assigned.map((pair) => pair.join('=')), ...argv].join(' ')}\n`)
  if (assigned.length > 0) process.variables = { ...variables, ...Object.fromEntries(assigned) }
  const reason = applyRedirections(run, process, command.redirects, expansion)
  if (reason !== undefined) {
    writeToShellOutputSink(run, process.err, `sh: ${reason}\n`)
    process.status = 1
  } else if (argv.length === 0) process.status = outputs.length === 0 ? 0 : process.status
  else {
    applyOutcome(process, invokeCommand(run, process, argv))
    // Assignments before a command apply only to that command.
    if (assigned.length > 0 && name !== 'exec' && process.frames.length > 0) process.variables = variables
  }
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
      !part.fallback &&
      !Object.hasOwn(process.variables, part.name)
    )
      throw new UnsupportedScriptError(`$${part.name}`, 'unknown-program')
}

/** Passes the result of a request to the network client that waits for it. */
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
  if (deadline !== undefined && run.now >= deadline.at) expireDeadline(run, process)
  else
    applyOutcome(process, findSimulatedProgram(argv[0] ?? '')?.({ run, process, argv, results: [...results, result] }))
}

function applyOutcome(process: Mutable<ShellProcess>, outcome: ShellCommandOutcome): void {
  if (typeof outcome === 'number') process.status = outcome
  else if (outcome !== undefined) process.blocked = outcome
}

function invokeCommand(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  argv: readonly string[],
): ShellCommandOutcome {
  const [name = ''] = argv
  const builtin = process.isShell && Object.hasOwn(shellBuiltins, name) ? shellBuiltins[name] : undefined
  const program = builtin ?? findSimulatedProgram(name, run.hasOtherPrograms)
  const invocation = { run, process, argv }
  if (program !== undefined) return program(invocation)
  const nodeProcess = startNodeProgram(invocation)
  if (nodeProcess !== undefined) return nodeProcess
  rejectUnsupportedBuiltin(name)
  if (isExecutionDenied(run, name, process.directory)) {
    writeToShellOutputSink(run, process.err, `sh: ${name}: Permission denied\n`)
    return 126
  }
  const isPath = name.includes('/')
  const content = isPath ? readFileContent(invocation, name) : undefined
  if (content !== undefined) return runScriptFile(invocation, content)
  if (run.hasOtherPrograms || isBaseImageTool(name) || (isPath && fileMayExist(invocation, name)))
    return stubUnsimulatedProgram(invocation, name)
  if (!process.isUserCommand)
    recordShellSimulationGap(run, 'base-image', `${name} is not in ${run.image} or its volumes`)
  writeToShellOutputSink(run, process.err, `sh: ${name}: not found\n`)
  return 127
}
