/** Programs that run other programs: shells, script files, `env`, `nohup` and `busybox`; also `printenv` and `pwd`. */

import { getOwnProperty } from '#base/collections/own-property'
import { findMountForPath, getFileEntry } from '../../files.ts'
import { assumeDialect, assumeExports, isUnknownShell, selectDialect } from '../dialect.ts'
import { checkShellLimit, consumeShellStepBudgetForText, UnsupportedScriptError } from '../limits.ts'
import { parseShellArguments } from '../options.ts'
import { parseShellScript } from '../parser.ts'
import {
  createLiteralCommandStackFrame,
  createShellScriptStackFrame,
  forkProcess,
  INITIAL_SHELL_STATE,
  keepIgnoredSignals,
  type Mutable,
  needsChild,
  pushShellStackFrames,
  recordShellSimulationGap,
  type ShellProcess,
  type ShellRunContext,
  type ShellStackFrame,
} from '../process.ts'
import type { ShellDialect } from '../syntax.ts'
import { stubUnsimulatedProgram } from '../unknown.ts'
import { isUnknownProgramFile } from '../unknown-files.ts'
import {
  DEFAULT_IFS,
  DEFAULT_PATH,
  getVariable,
  isVariableName,
  rejectImageVariable,
  setVariable,
} from '../variables.ts'
import {
  failShellCommand,
  readFileContent,
  readStdin,
  resolveCommandPath,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  writeStdout,
} from './command.ts'
import { booleanOption, defineTool, listOption, type Tools } from './tool.ts'
import { recordAssumedOutput } from './tool-io.ts'

const shell = defineTool({ options: {}, optionPosition: 'nowhere', run: runShell })
const commandRunner = defineTool({
  options: {},
  optionPosition: 'first',
  run(invocation) {
    const { argv, operands } = invocation
    if (operands.length === 0) throw new UnsupportedScriptError(`${argv[0]} without a command`)
    const traps = { ...keepIgnoredSignals(invocation.process), ...(argv[0]?.endsWith('nohup') && { HUP: '' }) }
    return launch(invocation, createLiteralCommandStackFrame(operands), { traps })
  },
})

/** There are no symbolic links, so the logical and the physical path are the same. */
export const PATH_OPTIONS = { logical: booleanOption('-L'), physical: booleanOption('-P') }

export const LAUNCHER_TOOLS: Tools = {
  sh: shell,
  ash: shell,
  bash: shell,
  dash: shell,
  busybox: commandRunner,
  nohup: commandRunner,
  env: defineTool({
    options: { empty: booleanOption('-i'), unset: listOption('-u') },
    optionPosition: 'first',
    run(invocation) {
      const { process, options, operands } = invocation
      const hasDash = operands[0] === '-'
      const args = operands.slice(hasDash ? 1 : 0)
      const startsEmpty = options.empty || hasDash
      const variables = new Map(startsEmpty ? [] : Object.entries(process.variables))
      for (const name of options.unset ?? []) variables.delete(name)
      while (args[0]?.includes('=')) {
        const word = args.shift() as string
        variables.set(word.slice(0, word.indexOf('=')), word.slice(word.indexOf('=') + 1))
      }
      if (args.length > 0)
        return launch(invocation, createLiteralCommandStackFrame(args), { variables: Object.fromEntries(variables) })
      if (invocation.run.hasOtherPrograms && !startsEmpty)
        recordAssumedOutput(invocation, 'env omits the variables that the image sets')
      assumeExports(invocation.run, process, [...variables.keys()])
      writeStdout(invocation, [...variables].map(([name, value]) => `${name}=${value}\n`).join(''))
      return 0
    },
  }),
  printenv: defineTool({
    options: {},
    run(invocation) {
      const { run, process, operands: names } = invocation
      if (names.length === 0) return launch(invocation, createLiteralCommandStackFrame(['env']))
      assumeExports(run, process, names)
      let status = 0
      for (const name of names) {
        const value = getOwnProperty(process.variables, name)
        if (value === undefined) {
          rejectImageVariable(run, name)
          status = 1
        } else writeStdout(invocation, `${value}\n`)
      }
      return status
    },
  }),
  pwd: defineTool({
    options: PATH_OPTIONS,
    run(invocation) {
      writeStdout(invocation, `${invocation.process.directory}\n`)
      return 0
    },
  }),
}

/** A shell with more to do starts a child and waits for it. Any other process is replaced, as by execve(2). */
function launch(
  { run, process, argv }: ShellCommandInvocation,
  frame: ShellStackFrame,
  state: Partial<ShellProcess> = {},
): ShellCommandOutcome {
  const target = needsChild(process) ? forkProcess(run, process, {}) : process
  if (target.isShell) Object.assign(target, { title: argv.join(' '), frames: [] })
  Object.assign(target, INITIAL_SHELL_STATE, { traps: keepIgnoredSignals(target) }, state)
  if (target.isShell) initializeShell(run, target)
  pushShellStackFrames(target, frame)
  return target === process ? undefined : { on: 'child', pid: target.pid }
}

function initializeShell(run: ShellRunContext, process: Mutable<ShellProcess>): void {
  // Only dash drops names such as `discovery.type`. So does Debian's build of BusyBox, which no known image has.
  const isInherited = (name: string): boolean => name !== 'IFS' && (isVariableName(name) || process.dialect !== 'dash')
  const variables = Object.fromEntries(Object.entries(process.variables).filter(([name]) => isInherited(name)))
  const level = process.dialect === 'dash' ? {} : { SHLVL: String((Number(variables['SHLVL']) || 0) + 1) }
  process.shellPid = process.pid
  if (isUnknownShell(run, process.dialect))
    process.assumedExports = Object.keys(variables).filter((name) => !isVariableName(name))
  process.variables = { ...variables, ...level, PWD: process.directory }
  process.unexported = { IFS: DEFAULT_IFS, OPTIND: '1', PPID: String(process.parent) }
  process.untrappable = Object.keys(process.traps).filter((name) => name !== 'EXIT')
  const defaults = { PATH: DEFAULT_PATH, PS4: '+ ', ...(process.dialect !== 'dash' && { HOSTNAME: run.hostname }) }
  for (const [name, value] of Object.entries(defaults)) if (!(name in variables)) setVariable(process, name, value)
}

/** Parsing a character takes about as long as copying this many. */
const PARSE_COST = 8

export function loadScript(run: ShellRunContext, text: string, dialect: ShellDialect): ShellStackFrame {
  consumeShellStepBudgetForText(run, text.length * PARSE_COST)
  return createShellScriptStackFrame(parseShellScript(text, dialect, (syntax) => assumeDialect(run, dialect, syntax)))
}

/** The image's own profiles are unknown, like its environment. Those that the pod supplies must not be skipped silently. */
function rejectStartupFiles(
  { run, process }: ShellCommandInvocation,
  dialect: ShellDialect,
  options: readonly string[],
): void {
  const { HOME, BASH_ENV } = process.variables
  if (dialect === 'bash' && BASH_ENV) throw new UnsupportedScriptError('BASH_ENV')
  const profiles = ['/etc/profile', '/etc/profile.d', `${HOME}/.profile`, `${HOME}/.bash_profile`]
  if (options.includes('login') && profiles.some((path) => getFileEntry(run.files, path) !== undefined))
    throw new UnsupportedScriptError('the startup files of a login shell')
}

function runShell(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { argv, run, process } = invocation
  const [name = 'sh', ...args] = argv
  const dialect = selectDialect(name, run.image)
  const { options, operands } = parseShellArguments(args, dialect)
  rejectStartupFiles(invocation, dialect, options)
  const [first, ...rest] = operands
  const start = (text: string, parameters: readonly string[]): ShellCommandOutcome => {
    const frame = loadScript(run, text, dialect)
    if (options.includes('noexec')) return 0
    // Debian's dash is not replaced by the last command of `-c`, which keeps signals from the user's program.
    const staysParent = dialect === 'dash' && run.nodeProgram !== undefined && !process.isUserCommand
    const shellOptions = staysParent ? options.filter((option) => option !== 'command') : options
    return launch(invocation, frame, { isShell: true, dialect, options: shellOptions, parameters })
  }
  if (options.includes('command')) {
    if (first === undefined) return failShellCommand(invocation, '-c requires an argument', 2)
    return start(first, rest.length > 0 ? rest : [name])
  }
  if (first === undefined || options.includes('stdin')) {
    if (process.isStdinOpen && !needsChild(process))
      return launch(invocation, { is: 'prompting' }, { isShell: true, dialect, options })
    return start(readStdin(invocation), [name, ...operands])
  }
  const content = readFileContent(invocation, first)
  if (content !== undefined) return start(content, operands)
  if (fileMayExist(invocation, first)) return stubUnsimulatedProgram(invocation, first)
  if (!run.hasOtherPrograms && !process.isUserCommand)
    recordShellSimulationGap(run, 'base-image', `${first} is not in ${run.image} or its volumes`)
  return failShellCommand(invocation, `can't open '${first}': No such file or directory`, dialect === 'bash' ? 127 : 2)
}

/** Returns the path of a known file in a directory of `$PATH`. A name with a slash is its own path. */
export function findInPath(invocation: ShellCommandInvocation, name: string): string | undefined {
  if (name.includes('/')) return name
  const directories = getVariable(invocation.process, 'PATH') ?? ''
  checkShellLimit('characters in a path', directories.length)
  consumeShellStepBudgetForText(invocation.run, directories.length)
  return directories
    .split(':')
    .map((directory) => `${directory || '.'}/${name}`)
    .find((path) => readFileContent(invocation, path) !== undefined)
}

/** Whether a file that the simulator lacks could be part of the real image, or of a volume with unknown content. */
export function fileMayExist(invocation: ShellCommandInvocation, path: string): boolean {
  if (isUnknownProgramFile(invocation.run, resolveCommandPath(invocation, path))) return true
  const mount = findMountForPath(invocation.run.files, resolveCommandPath(invocation, path))
  if (mount === undefined) return invocation.run.hasOtherPrograms
  // The kubelet creates the directories of subPaths, so they do not show that the content is known.
  return mount.files.values().every(({ kind }) => kind === 'directory')
}

/** Linux reads at most this much of a `#!` line. */
const SHEBANG_LENGTH = 256

/** Runs a file with the interpreter that its `#!` line names, or with `sh`. */
export function runScriptFile(invocation: ShellCommandInvocation, content: string): ShellCommandOutcome {
  // With Windows line endings, the carriage return is part of the interpreter's name.
  if (/^#! ?\S+\r\n/.test(content)) return failShellCommand(invocation, 'not found', 127)
  const interpreter = /^#!(.*)/.exec(content.slice(0, SHEBANG_LENGTH))?.[1]?.trim().split(/\s+/) ?? ['sh']
  return launch(invocation, createLiteralCommandStackFrame([...interpreter, ...invocation.argv]))
}
