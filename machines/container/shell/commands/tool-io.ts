/** How tools read and write files and streams. */

import { decodeUtf8, encodeUtf8 } from '#base/encoding/base64'
import { createFileFromBytes, isContentKnown } from '../../file-content.ts'
import { createTextFile, DIRECTORY_ENTRY, type FileEntry, getFileEntry, STANDARD_DIRECTORIES } from '../../files.ts'
import { readBytes, toPipeData } from '../binary-data.ts'
import { consumeShellStepBudgetForText } from '../limits.ts'
import {
  appendToFile,
  isSinkFull,
  recordShellSimulationGap,
  type ShellOutputSink,
  setContainerFile,
  writeToShellOutputSink,
} from '../process.ts'
import { reportStaleRead } from '../skipped-writes.ts'
import { isShellOutputCaptured } from '../unknown.ts'
import { checkFileWrite, findCreationError, findWriteDenial } from '../write-access.ts'
import {
  assumeBusyBox,
  failShellCommand,
  handleMissingFile,
  readStdinAsFile,
  resolveCommandPath,
  type ShellCommandInvocation,
  splitLines,
  writeStdout,
} from './command.ts'
import { failArgument, failInBusyBox, refuse } from './tool.ts'
import { handleFailedWrite } from './write-errors.ts'

/** Writes to stdout, and returns the exit code for success. */
export function printText(invocation: ShellCommandInvocation, text: string): 0 {
  if (text !== '') writeStdout(invocation, text)
  return 0
}
export const printLines = (invocation: ShellCommandInvocation, lines: readonly string[]): 0 =>
  printText(invocation, lines.map((line) => `${line}\n`).join(''))
export const writeStderr = ({ run, process }: ShellCommandInvocation, text: string): void =>
  writeToShellOutputSink(run, process.err, text)

/** Nothing reads the output of a probe, or that which goes to `/dev/null`. */
export function isOutputRead(process: ShellCommandInvocation['process']): boolean {
  const isProbe = process.isExec && !process.isUserCommand
  const goesToKubelet = isProbe && process.out.to === 'collector' && !isShellOutputCaptured(process)
  return process.out.to !== 'nothing' && !goesToKubelet
}

/** Reports that a part of the output is assumed, unless nothing reads it. */
export function recordAssumedOutput({ run, process }: ShellCommandInvocation, detail: string): void {
  if (isOutputRead(process)) recordShellSimulationGap(run, 'process-environment', detail)
}

/** Looks up an operand, as stat(2) does. */
export function findFile(invocation: ShellCommandInvocation, name: string): FileEntry | undefined {
  if (name === '') return undefined
  const path = resolveCommandPath(invocation, name)
  const file = getFileEntry(invocation.run.files, path)
  if (file?.kind === 'file' && /\/\.?$/.test(name)) return undefined
  // Linux walks through `a` in `a/../b`.
  const passed = name.slice(0, Math.max(0, `${name}/`.indexOf('/../')))
  if (passed !== '' && findFile(invocation, passed)?.kind !== 'directory') refuse(invocation, `with the path ${name}`)
  const isImplied = STANDARD_DIRECTORIES.has(path) || path === invocation.process.directory
  return file ?? (isImplied ? DIRECTORY_ENTRY : undefined)
}

/** Looks up an operand on which the tool's result depends. */
export function findFileToRead(invocation: ShellCommandInvocation, name: string): FileEntry | undefined {
  reportStaleRead(invocation.run, invocation.process, resolveCommandPath(invocation, name))
  return findFile(invocation, name)
}

export const joinPath = (directory: string, name: string): string => `${directory.replace(/\/$/, '')}/${name}`
export const getByteSize = ({ content, size }: FileEntry): number => Math.max(size, encodeUtf8(content).length)
export const isEndlessDevice = (name: string): boolean => /^\/dev\/(?:zero|u?random)$/.test(name)

/** Refuses bytes that are not UTF-8. */
export const decodeBytes = (invocation: ShellCommandInvocation, bytes: Uint8Array): string =>
  decodeUtf8(bytes) ?? refuse(invocation, 'with binary output')
export const sliceBytes = (invocation: ShellCommandInvocation, text: string, start: number, end?: number): string =>
  decodeBytes(invocation, encodeUtf8(text).subarray(start, end))

export function getText(invocation: ShellCommandInvocation, file: FileEntry): string {
  if (file.blocks !== undefined || !isContentKnown(file)) refuse(invocation, 'with binary data')
  return file.content
}

/** Only the size is kept of bytes that came from a device, so they are refused. */
export function getBytes(invocation: ShellCommandInvocation, file: FileEntry): Uint8Array {
  if (!isContentKnown(file)) refuse(invocation, 'with binary data')
  return readBytes(invocation.run, file)
}

/** Selects bytes as `Array.slice` does. */
export const sliceFile = (
  invocation: ShellCommandInvocation,
  file: FileEntry,
  start: number,
  end?: number,
): FileEntry => createFileFromBytes(getBytes(invocation, file).subarray(start, end))

/** BusyBox also ends a line at a NUL byte. */
export function getLines(invocation: ShellCommandInvocation, file: FileEntry): string[] {
  const text = getText(invocation, file)
  if (text.includes('\0')) assumeBusyBox(invocation, 'ends a line at a NUL byte')
  return splitLines(text.replaceAll('\0', '\n'))
}

/** Copies a file to a stream. Binary data can go to a file or a pipe, and unknown bytes only to a file. */
export function writeFileToSink(
  invocation: ShellCommandInvocation,
  file: FileEntry,
  sink = invocation.process.out,
): void {
  if (sink.to === 'nothing' || file.size === 0) return
  if (isSinkFull(invocation.run, sink)) handleFailedWrite(invocation.run, invocation.process, invocation.argv[0] ?? '')
  else if (sink.to === 'file') appendToFile(invocation.run, sink.path, file)
  else if (sink.to === 'pipe' && file.blocks !== undefined)
    writeToShellOutputSink(invocation.run, sink, toPipeData(invocation.run, file))
  else writeToShellOutputSink(invocation.run, sink, getText(invocation, file))
}

/**
 * Visits each named file, or stdin if there is none. Returns 1 if a file cannot be read.
 *
 * @param describe The start of the message for a missing file, which differs between tools.
 */
export function forEachInput(
  invocation: ShellCommandInvocation,
  operands: readonly string[],
  visit: (file: FileEntry, name: string) => void,
  describe = (name: string): string | undefined => name,
): number {
  const names = operands.length === 0 ? ['-'] : operands
  const isStdin = (name: string) => name === '-' || name === '/dev/stdin'
  // A tool that has to wait for its input starts again, so it reads stdin before it writes anything.
  let stdin = names.some(isStdin) ? readStdinAsFile(invocation) : undefined
  let status = 0
  for (const name of names) {
    if (isEndlessDevice(name)) refuse(invocation, name)
    let file = stdin
    if (isStdin(name)) stdin = createTextFile('')
    else file = name === '/dev/null' ? createTextFile('') : findFileToRead(invocation, name)
    consumeShellStepBudgetForText(invocation.run, file?.content.length ?? 0)
    if (file === undefined) status = handleMissingFile(invocation, name, describe(name)) || status
    else if (file.kind === 'file') visit(file, name)
    // The other tools each treat the failed read in a way of their own.
    else if (invocation.argv[0] !== 'cat') refuse(invocation, 'of a directory')
    else status = failShellCommand(invocation, 'read error: Is a directory')
  }
  return status
}
export const describeOpenFailure = (name: string): string => `can't open '${name}'`

/** Returns strerror(3) for creating or replacing a file, or undefined if that is possible. */
export function findWriteError(invocation: ShellCommandInvocation, name: string): string | undefined {
  const path = resolveCommandPath(invocation, name)
  const parent = findFile(invocation, resolveCommandPath(invocation, `${path}/..`))
  if (name === '') return 'No such file or directory'
  if (parent?.kind === 'file') return 'Not a directory'
  const error = checkFileWrite(invocation.run, path)
  if (error !== 'nonexistent directory') return error
  return parent === undefined ? 'No such file or directory' : findWriteDenial(invocation.run, path)
}

/** Opens a file or a device for writing. Returns strerror(3) if that fails. */
export function openOutput(
  invocation: ShellCommandInvocation,
  name: string,
  appends = false,
): ShellOutputSink | string {
  const { run, process } = invocation
  const path = resolveCommandPath(invocation, name)
  if (path === '/dev/null') return { to: 'nothing' }
  if (path === '/dev/stdout') return process.out
  if (path === '/dev/stderr') return process.err
  if (path === '/proc/1/fd/1') return { to: 'log', stream: 'stdout' }
  if (path === '/proc/1/fd/2') return { to: 'log', stream: 'stderr' }
  const file = findFile(invocation, name)
  if (file?.kind === 'directory' || name.endsWith('/')) return 'Is a directory'
  const error = findWriteError(invocation, name) ?? findCreationError(run, path)
  if (error !== undefined) return error
  if (!appends || file === undefined) setContainerFile(run, path, createTextFile(''))
  return { to: 'file', path }
}

const SIZE_UNITS: Readonly<Record<string, number>> = {
  '': 1,
  b: 512,
  k: 1_024,
  K: 1_024,
  m: 1_048_576,
  M: 1_048_576,
  G: 1_073_741_824,
  kB: 1e3,
  KB: 1e3,
  MB: 1e6,
  GB: 1e9,
}

/** Parses a count such as `3` or `10M`. */
export function parseCount(invocation: ShellCommandInvocation, text: string): number {
  const [, digits, unit = ''] = /^(\d+)(\D{0,2})$/.exec(text) ?? []
  const factor = SIZE_UNITS[unit]
  if (digits !== undefined && factor !== undefined) return Number(digits) * factor
  if (/^\d+(?:[cw]|[kKMG](?:D|iB))$/.test(text)) refuse(invocation, `with the number '${text}'`)
  // GNU's tools also take signs, products and more units.
  if (/^\s*[-+]?\d+(?:x\d\w*|[bBkKmMGTPE](?:i?B)?)?$/.test(text)) failInBusyBox(invocation, `invalid number '${text}'`)
  failArgument(invocation, `invalid number '${text}'`)
}

/** Parses a count that takes no unit. */
export function parsePlainCount(invocation: ShellCommandInvocation, text: string): number {
  if (/\D$/.test(text)) failArgument(invocation, `invalid number '${text}'`)
  return parseCount(invocation, text)
}
