/** Simulated file utilities, such as `ls`, `cp`, `rm` and `test`. */

import {
  createTextFile,
  DIRECTORY_ENTRY,
  findFileWriteError,
  getFileEntry,
  getFileMode,
  listDirectory,
} from '../../files.ts'
import {
  CHARACTERS_PER_SHELL_INTERPRETER_STEP,
  consumeShellStepBudgetForText,
  UnsupportedScriptError,
} from '../limits.ts'
import { mayExecute } from '../permissions.ts'
import { appendToFile, setContainerFile } from '../process.ts'
import { isShellOutputCaptured } from '../unknown.ts'
import {
  assumeFileExists,
  assumeWritePermission,
  checkFileWrite,
  recordUnknownWrites,
  rejectUnknownFile,
} from '../unknown-files.ts'
import { chmodTool } from './chmod.ts'
import {
  failShellCommand,
  getCommandFlags,
  getCommandOperands,
  handleMissingFile,
  readCommandInput,
  resolveCommandPath,
  type ShellCommandInvocation,
  type ShellCommandOutcome,
  type SimulatedPrograms,
  writeStdout,
} from './command.ts'
import { runTool } from './tool.ts'

export const shellFileCommands: SimulatedPrograms = {
  touch: (invocation) =>
    forEachOperand(invocation, (path, name) => {
      if (getFileEntry(invocation.run.files, path) === undefined)
        return createFile(invocation, path, name, () => createTextFile(''))
      return isReadOnly(invocation, path) ? failWrite(invocation, name, 'Read-only file system') : 0
    }),
  rm: (invocation) =>
    forEachOperand(invocation, (path, name) => {
      const { run } = invocation
      const options = getCommandFlags(invocation)
      if (getFileEntry(run.files, path) === undefined && !assumeFileExists(run, path)) {
        return options.includes('f')
          ? 0
          : failShellCommand(invocation, `can't remove '${name}': No such file or directory`)
      }
      if (isReadOnly(invocation, path)) {
        return failShellCommand(invocation, `can't remove '${name}': Read-only file system`)
      }
      if (options.includes('r'))
        for (const inner of listDirectory(run.files, path)) setContainerFile(run, `${path}/${inner}`, undefined)
      setContainerFile(run, path, undefined)
      return 0
    }),
  mkdir: (invocation) =>
    forEachOperand(invocation, (path, name) => {
      const { run } = invocation
      if (getFileEntry(run.files, path) !== undefined) {
        return getCommandFlags(invocation).includes('p')
          ? 0
          : failShellCommand(invocation, `can't create directory '${name}': File exists`)
      }
      if (isReadOnly(invocation, path)) {
        if (getCommandFlags(invocation).includes('p') && assumeFileExists(run, path)) return 0
        return failShellCommand(invocation, `can't create directory '${name}': Read-only file system`)
      }
      assumeWritePermission(run, path)
      setContainerFile(run, path, DIRECTORY_ENTRY)
      return 0
    }),
  cp: (invocation) => copyOperands(invocation, false),
  mv: (invocation) => copyOperands(invocation, true),
  ls(invocation) {
    const { run } = invocation
    const paths = getCommandOperands(invocation)
    return forEachOperand(
      { ...invocation, argv: [invocation.argv[0] as string, ...(paths.length === 0 ? ['.'] : paths)] },
      (path, name) => {
        const file = getFileEntry(run.files, path)
        if (file === undefined) return handleMissingFile(invocation, name, name)
        const names =
          file.kind === 'directory' && !getCommandFlags(invocation).includes('d')
            ? listDirectory(run.files, path)
            : [name]
        consumeShellStepBudgetForText(run, names.length * CHARACTERS_PER_SHELL_INTERPRETER_STEP)
        const shown = getCommandFlags(invocation).includes('a')
          ? names
          : names.filter((entry) => !entry.startsWith('.'))
        writeStdout(invocation, shown.map((entry) => `${entry}\n`).join(''))
        return 0
      },
    )
  },
  stat: (invocation) =>
    forEachOperand(invocation, (path, name) => {
      if (getCommandFlags(invocation).includes('c')) throw new UnsupportedScriptError('stat -c')
      const file = getFileEntry(invocation.run.files, path)
      if (file === undefined) return handleMissingFile(invocation, name, `can't stat '${name}'`)
      writeStdout(invocation, `  File: ${name}\n  Size: ${file.size}\n`)
      return 0
    }),
  dd: runDd,
  chmod: (invocation) => runTool(chmodTool, invocation),
  test: (invocation) => runTest(invocation, invocation.argv.slice(1)),
  '['(invocation) {
    if (invocation.argv.at(-1) !== ']') return failShellCommand(invocation, 'missing ]', 2)
    return runTest(invocation, invocation.argv.slice(1, -1))
  },
}

const isReadOnly = ({ run }: ShellCommandInvocation, path: string): boolean =>
  findFileWriteError(run.files, path) === 'Read-only file system'

function forEachOperand(invocation: ShellCommandInvocation, work: (path: string, name: string) => number): number {
  let status = 0
  // The work for each operand reads the options again.
  consumeShellStepBudgetForText(invocation.run, invocation.argv.length ** 2)
  for (const name of getCommandOperands(invocation))
    status = Math.max(status, work(resolveCommandPath(invocation, name), name))
  return status
}

function copyOperands(invocation: ShellCommandInvocation, removesSource: boolean): number {
  const operands = getCommandOperands(invocation)
  if (operands.length < 2) return failShellCommand(invocation, 'missing file operand')
  if (/t/i.test(getCommandFlags(invocation))) throw new UnsupportedScriptError(`${invocation.argv[0]} -t or -T`)
  const to = operands.at(-1) as string
  // `cp -R directory new/` creates `new` as the copy.
  const mayCreateTarget =
    operands.length === 2 &&
    /[rRa]/.test(getCommandFlags(invocation)) &&
    getFileEntry(invocation.run.files, resolveCommandPath(invocation, operands[0] as string))?.kind !== 'file'
  const isDirectory =
    (to.endsWith('/') && !mayCreateTarget) ||
    getFileEntry(invocation.run.files, resolveCommandPath(invocation, to))?.kind === 'directory'
  const getTarget = (from: string) => (isDirectory ? `${to}/${from.split('/').findLast(Boolean) ?? ''}` : to)
  return Math.max(...operands.slice(0, -1).map((from) => copyTree(invocation, from, getTarget(from), removesSource)))
}

function copyTree(invocation: ShellCommandInvocation, from: string, to: string, removesSource: boolean): number {
  const { run } = invocation
  const [source, target] = [resolveCommandPath(invocation, from), resolveCommandPath(invocation, to)]
  const file = getFileEntry(run.files, source)
  if (file === undefined && !assumeFileExists(run, source))
    return failShellCommand(invocation, `can't stat '${from}': No such file or directory`)
  if (`${target}/`.startsWith(source.replace(/\/?$/, '/')))
    return failShellCommand(invocation, `can't copy '${from}' into itself`)
  const error = checkFileWrite(run, target)
  if (error !== undefined) return failWrite(invocation, to, error)
  if (file !== undefined) setContainerFile(run, target, { ...file, mode: getFileMode(file) })
  if (file === undefined || (file.kind === 'directory' && assumeFileExists(run, `${source}/*`)))
    recordUnknownWrites(run, target)
  const statuses = listDirectory(run.files, source).map((name) =>
    copyTree(invocation, `${from}/${name}`, `${to}/${name}`, removesSource),
  )
  if (removesSource && isReadOnly(invocation, source)) return failWrite(invocation, from, 'Read-only file system')
  if (removesSource) setContainerFile(run, source, undefined)
  return statuses.find((status) => status !== 0) ?? 0
}

const failWrite = (invocation: ShellCommandInvocation, name: string, reason: string): number =>
  failShellCommand(invocation, `${name}: ${reason === 'nonexistent directory' ? 'No such file or directory' : reason}`)

function createFile(
  invocation: ShellCommandInvocation,
  path: string,
  name: string,
  file: () => Parameters<typeof setContainerFile>[2],
): number {
  const reason = checkFileWrite(invocation.run, path)
  if (reason !== undefined) return failWrite(invocation, name, reason)
  setContainerFile(invocation.run, path, file())
  return 0
}

/** Implements `dd`. Only the size is kept of the bytes that come from a device. */
function runDd(invocation: ShellCommandInvocation): ShellCommandOutcome {
  const { run, process, argv } = invocation
  const options = Object.fromEntries(argv.slice(1).map((arg) => arg.split('=', 2) as [string, string]))
  const unsupported = ['skip', 'seek', 'ibs'].find((name) => name in options)
  if (unsupported !== undefined) throw new UnsupportedScriptError(`dd ${unsupported}`)
  const input = readDdInput(invocation, options.if)
  if (input === undefined) return 1
  const blocks = options.count === undefined ? Infinity : parseByteSize(options.count)
  const size = Math.min(input.size, blocks * parseByteSize(options.bs ?? '512'))
  if (Number.isNaN(size)) return failShellCommand(invocation, 'invalid number')
  if (options.of === '/dev/null') return size === Infinity ? { on: 'forever' } : 0
  if (size === Infinity) throw new UnsupportedScriptError('dd without an end')
  const content = input.content.slice(0, size)
  if (options.of !== undefined) {
    const path = resolveCommandPath(invocation, options.of)
    return createFile(invocation, path, options.of, () => ({ kind: 'file', content, size }))
  }
  if (content.length < size && isShellOutputCaptured(run, process)) throw new UnsupportedScriptError('output of dd')
  if (process.out.to === 'file') appendToFile(run, process.out.path, content, size)
  else writeStdout(invocation, content)
  return 0
}

/** Returns undefined if the file is missing. */
function readDdInput(invocation: ShellCommandInvocation, name = '-') {
  if (/^\/dev\/(?:zero|u?random)$/.test(name)) return { content: '', size: Infinity }
  if (name.startsWith('/dev/') && name !== '/dev/null') throw new UnsupportedScriptError(`dd from ${name}`)
  const file = getFileEntry(invocation.run.files, resolveCommandPath(invocation, name))
  const [content, status] = readCommandInput(invocation, [name])
  return status === 0 ? { content, size: file?.size ?? content.length } : undefined
}

function parseByteSize(text: string): number {
  const units: Readonly<Record<string, number>> = { k: 1_024, K: 1_024, M: 1_048_576, G: 1_073_741_824 }
  return Number.parseInt(text, 10) * (units[text.at(-1) as string] ?? 1)
}

/** Implements `test`. Returns 0 for true, 1 for false and 2 for an invalid expression. */
function runTest(invocation: ShellCommandInvocation, args: readonly string[]): number {
  const or = args.indexOf('-o')
  if (or > 0) return Math.min(runTest(invocation, args.slice(0, or)), runTest(invocation, args.slice(or + 1)))
  const and = args.indexOf('-a')
  if (and > 0) return Math.max(runTest(invocation, args.slice(0, and)), runTest(invocation, args.slice(and + 1)))
  if (args[0] === '!') return runTest(invocation, args.slice(1)) === 0 ? 1 : 0
  const result = evaluateTest(invocation, args)
  return result === undefined ? failShellCommand(invocation, `${args[1] ?? ''}: unknown operand`, 2) : result ? 0 : 1
}

function evaluateTest(invocation: ShellCommandInvocation, args: readonly string[]): boolean | undefined {
  const [a = '', operator = '', b = ''] = args
  if (args.length <= 1) return a !== ''
  if (args.length === 2) return evaluateUnaryTest(invocation, a, operator)
  return Object.hasOwn(BINARY_TESTS, operator) ? BINARY_TESTS[operator]?.(a, b) : undefined
}

function evaluateUnaryTest(invocation: ShellCommandInvocation, operator: string, word: string): boolean | undefined {
  const path = resolveCommandPath(invocation, word)
  if (operator !== '-n' && operator !== '-z') rejectUnknownFile(invocation.run, invocation.process, path)
  const file = getFileEntry(invocation.run.files, path)
  switch (operator) {
    case '-n':
      return word !== ''
    case '-z':
      return word === ''
    case '-e':
    case '-r':
      return file !== undefined
    case '-x':
      return mayExecute(invocation.run, path)
    case '-w':
      return file !== undefined && !isReadOnly(invocation, path)
    case '-f':
      return file?.kind === 'file'
    case '-d':
      return file?.kind === 'directory'
    case '-s':
      return (file?.size ?? 0) > 0
    default:
      if (/^-[a-zA-Z]$/.test(operator)) throw new UnsupportedScriptError(`test ${operator}`)
      return undefined
  }
}

const BINARY_TESTS: Readonly<Record<string, (a: string, b: string) => boolean>> = {
  '=': (a, b) => a === b,
  '==': (a, b) => a === b,
  '!=': (a, b) => a !== b,
  '-eq': (a, b) => Number(a) === Number(b),
  '-ne': (a, b) => Number(a) !== Number(b),
  '-lt': (a, b) => Number(a) < Number(b),
  '-le': (a, b) => Number(a) <= Number(b),
  '-gt': (a, b) => Number(a) > Number(b),
  '-ge': (a, b) => Number(a) >= Number(b),
}
