/** The interface of simulated programs, and helpers for their arguments and I/O. */

import { type FileEntry, getFileEntry, resolveAbsolutePath } from '../../files.ts'
import type { RequestResult } from '../../network/types.ts'
import { fromPipeData, requireText } from '../binary-data.ts'
import { isBusyBoxImage, writeShellError } from '../dialect.ts'
import { InputPendingError } from '../errors.ts'
import { rejectBinaryFile } from '../limits.ts'
import { hasWriter, peekPipe, takeFromPipe } from '../pipes.ts'
import type { Mutable, ProcessBlockReason, ShellOutputSink, ShellProcess, ShellRunContext } from '../process.ts'
import {
  createLiteralCommandStackFrame,
  forkProcess,
  isShellExitStatusTested,
  isSinkFull,
  pushShellStackFrames,
  recordShellSimulationGap,
  writeToShellOutputSink,
} from '../process.ts'
import type { ShellDialect } from '../syntax.ts'
import { assumeFileExists, rejectUnknownFile } from '../unknown-files.ts'
import { handleFailedWrite } from './write-errors.ts'

export interface ShellCommandInvocation {
  readonly run: ShellRunContext
  readonly process: Mutable<ShellProcess>
  /** The program name followed by its arguments. */
  readonly argv: readonly string[]
  /** The results of the network requests that this command has made. */
  readonly results?: readonly RequestResult[]
  /** The part of stdin on which a filter runs while the pipe has a writer. */
  readonly chunk?: string | undefined
  /** The exit code of a filter for the earlier chunks, if there were any. */
  readonly statusSoFar?: number | undefined
}
/** A command's exit code, the reason why it blocks, or undefined if it pushed frames that determine the result. */
export type ShellCommandOutcome = number | ProcessBlockReason | undefined
export type SimulatedProgram = (invocation: ShellCommandInvocation) => ShellCommandOutcome
export type SimulatedPrograms = Readonly<Record<string, SimulatedProgram>>

/** @throws {WriteFailedError} When the disk is full, and the tool gives up. */
export function writeOutput({ run, process, argv }: ShellCommandInvocation, sink: ShellOutputSink, text: string): void {
  if (text !== '' && isSinkFull(run, sink)) handleFailedWrite(run, process, argv[0] ?? '')
  else writeToShellOutputSink(run, sink, text)
}
export const writeStdout = (invocation: ShellCommandInvocation, text: string): void =>
  writeOutput(invocation, invocation.process.out, text)

/** Writes `<program>: <text>` to stderr, as BusyBox does, and returns the exit code. */
export function failShellCommand({ run, process, argv }: ShellCommandInvocation, text: string, status = 1): number {
  if (run.hasOtherPrograms && process.isUserCommand && text.endsWith('No such file or directory'))
    recordShellSimulationGap(run, 'image-file', `${argv[0] as string}: ${text}`)
  writeShellError(run, process, argv[0] as string, text)
  return status
}

/**
 * Fails a command that reads a missing file, unless the file is assumed to exist. Without a message, it fails silently.
 *
 * @throws {UnsupportedScriptError} When the script does more with an unknown file than to log it.
 */
export function handleMissingFile(
  invocation: ShellCommandInvocation,
  name: string,
  message: string | undefined,
): number {
  const { run, process, argv } = invocation
  const path = resolveCommandPath(invocation, name)
  const isOnlyLogged = process.out.to === 'log' && /\b(?:cat|head|tail|ls|stat)$/.test(argv[0] ?? '')
  if (!isOnlyLogged || isShellExitStatusTested(process)) rejectUnknownFile(run, process, path)
  if (!process.isUserCommand && assumeFileExists(run, path)) return 0
  if (message === undefined) return 1
  return failShellCommand(invocation, `${message}: No such file or directory`)
}

export const resolveCommandPath = ({ process }: ShellCommandInvocation, path: string): string =>
  resolveAbsolutePath(path, process.directory)
export const readFileContent = (invocation: ShellCommandInvocation, path: string): string | undefined => {
  const file = getFileEntry(invocation.run.files, resolveCommandPath(invocation, path))
  rejectBinaryFile(file, path)
  return file?.kind === 'file' ? file.content : undefined
}

/** Tools that are also builtins of every shell. */
export const BUILTIN_TOOLS: ReadonlySet<string> = new Set([
  'echo',
  'printf',
  'test',
  '[',
  'true',
  'false',
  'kill',
  'pwd',
])

/** Returns the shell whose builtin runs, or undefined for a program. */
export function findBuiltinDialect({ process, argv }: ShellCommandInvocation): ShellDialect | undefined {
  return process.isShell && BUILTIN_TOOLS.has(argv[0] ?? '') ? process.dialect : undefined
}

/** Reports a use on which implementations differ, unless the tool is BusyBox's. `usage` follows the tool's name. */
export function assumeBusyBox(invocation: ShellCommandInvocation, usage: string): void {
  const { run, argv } = invocation
  const dialect = findBuiltinDialect(invocation) ?? 'ash'
  if (dialect !== 'ash' || !isBusyBoxImage(run.image))
    recordShellSimulationGap(run, 'tool-variant', `${argv[0]} ${usage}`)
}

/** A command cannot wait for the input of a client that attaches later. */
export function reportOpenStdin({ run, process, argv }: ShellCommandInvocation): void {
  if (process.isStdinOpen && !process.isExec) recordShellSimulationGap(run, 'main-process-stdin', argv[0] ?? '')
}

/**
 * Consumes the whole input. Call it before any output or other effect.
 *
 * @throws {InputPendingError} While a pipe has a writer. The command is invoked again when the input has ended.
 */
export const readStdin = (invocation: ShellCommandInvocation): string => requireText(takeStdin(invocation))

/** Like `readStdin`, but accepts binary data. */
export const readStdinAsFile = (invocation: ShellCommandInvocation): FileEntry => fromPipeData(takeStdin(invocation))

function takeStdin(invocation: ShellCommandInvocation): string {
  const { run, process, chunk } = invocation
  if (chunk !== undefined) return chunk
  if (hasWriter(run, process.input)) throw new InputPendingError()
  reportOpenStdin(invocation)
  return takeFromPipe(run, process.input)
}

/** Blocks until the pipe has more text or no writer, and then invokes the command again. */
export function waitForInput(
  { run, process, argv, statusSoFar }: ShellCommandInvocation,
  source = process.input,
): ProcessBlockReason {
  pushShellStackFrames(process, { is: 'invoking', argv, statusSoFar })
  return { on: 'pipe', source, seenLength: peekPipe(run, source).length }
}

export const splitLines = (text: string): string[] => {
  const lines = text.split('\n')
  if (lines.at(-1) === '') lines.pop()
  return lines
}

/** Runs a program in a child process, and returns the reason for which the parent then waits. */
export function startChildCommand(run: ShellRunContext, parent: Mutable<ShellProcess>, argv: readonly string[]) {
  const child = forkProcess(run, parent, { title: argv.join(' '), isShell: false, options: [] })
  pushShellStackFrames(child, createLiteralCommandStackFrame(argv))
  return { on: 'child', pid: child.pid } as const
}
