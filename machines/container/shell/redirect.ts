/** Shell input and output redirection. */

import { isContentKnown } from '../file-content.ts'
import { createTextFile, getFileEntry, resolveAbsolutePath } from '../files.ts'
import type { RequestResult } from '../network/types.ts'
import { toPipeData } from './binary-data.ts'
import { writeShellError } from './dialect.ts'
import { FatalShellError } from './errors.ts'
import type { ShellWordExpander } from './expansion.ts'
import { UnsupportedScriptError } from './limits.ts'
import { NO_INPUT, openPipe } from './pipes.ts'
import {
  type Mutable,
  pushShellStackFrames,
  type ShellProcess,
  type ShellRunContext,
  type ShellStream,
  setContainerFile,
  writeToShellOutputSink,
} from './process.ts'
import { reportStaleRead } from './skipped-writes.ts'
import { connectSocket, SOCKET_PATH, type SocketConnection } from './sockets.ts'
import type { ShellRedirect } from './syntax.ts'
import { rejectUnknownFile } from './unknown-files.ts'
import { withEntry } from './variables.ts'
import { checkFileWrite, findCreationError } from './write-access.ts'

interface ExpandedRedirect extends Omit<ShellRedirect, 'word'> {
  readonly target: string
  readonly error?: string
  readonly socket?: SocketConnection | undefined
}

/** @param connections The results of the connections that these redirections have made so far. */
export function expandRedirections(
  run: ShellRunContext,
  process: ShellProcess,
  redirects: readonly ShellRedirect[],
  expander: ShellWordExpander,
  connections: readonly RequestResult[],
): readonly ExpandedRedirect[] {
  const results = [...connections]
  return redirects.map(({ descriptor, mode, word }) => {
    if (mode !== 'text') {
      const target = expander.expandToFileName(word)
      const socket = mode === 'copy' ? undefined : connectSocket(run, process, target, results)
      return { descriptor, mode, target, socket }
    }
    try {
      return { descriptor, mode, target: expander.expandToString(word) }
    } catch (error) {
      // An error in a here-document fails only its command.
      if (error instanceof FatalShellError) return { descriptor, mode, target: '', error: error.message }
      throw error
    }
  })
}

/** Redirects the process's streams and pushes a frame that restores them. On failure, prints the error and sets `$?`. */
export function applyRedirections(
  run: ShellRunContext,
  process: Mutable<ShellProcess>,
  redirects: readonly ExpandedRedirect[],
): boolean {
  if (redirects.length === 0) return true
  const { out, err, input, descriptors, isStdinOpen } = process
  // Only what is redirected here is restored, because an `exec` inside may redirect the others for good.
  const changed = redirects.map(({ descriptor }) => descriptor)
  const previous = [{ input, isStdinOpen }, { out }, { err }].filter((_, i) => changed.includes(i))
  pushShellStackFrames(process, { is: 'restoring', streams: Object.assign({ descriptors }, ...previous), changed })
  const truncated = redirects.filter(({ mode, target }) => mode === 'write' && !/^\/(?:dev|proc)\//.test(target))
  // Each descriptor would have its own offset, and overwrite the other's text.
  if (new Set(truncated.map(({ target }) => target)).size < truncated.length)
    throw new UnsupportedScriptError('two redirections to the same file')
  for (const redirect of redirects) {
    if (redirect.socket?.failures.length) {
      for (const failure of redirect.socket.failures) writeToShellOutputSink(run, process.err, `bash: ${failure}\n`)
      process.status = 1
      return false
    }
    const opened = redirect.error ?? openStream(run, process, redirect)
    if (typeof opened === 'string') {
      writeShellError(run, process, 'sh', opened)
      process.status = process.dialect === 'dash' ? 2 : 1
      return false
    }
    setStream(process, redirect.descriptor, opened)
  }
  return true
}

export const getStream = (
  { input, out, err, descriptors }: ShellProcess,
  descriptor: number,
): ShellStream | undefined => [input, out, err][descriptor] ?? descriptors[descriptor]

const MAX_DESCRIPTOR = 255

/** An undefined `stream` closes the descriptor. */
function setStream(process: Mutable<ShellProcess>, descriptor: number, stream: ShellStream | undefined): void {
  if (descriptor > 2 && descriptor <= MAX_DESCRIPTOR)
    process.descriptors = withEntry(process.descriptors, descriptor, stream)
  else if (descriptor === 0 && stream?.to === 'socket') setStream(process, 0, { ...NO_INPUT, isSocket: true })
  else if (descriptor === 0 && stream?.to === 'reader') {
    process.isStdinOpen &&= stream === process.input
    process.input = stream
  } else if (descriptor === 1 && stream !== undefined && stream.to !== 'reader') process.out = stream
  else if (descriptor === 2 && stream?.to !== 'reader') process.err = stream ?? { to: 'nothing' }
  else throw new UnsupportedScriptError(`this redirection of descriptor ${descriptor}`)
}

const STANDARD_DEVICES = ['/dev/stdin', '/dev/stdout', '/dev/stderr']

/** Returns the stream, undefined for `>&-`, or ash's error message. */
function openStream(
  run: ShellRunContext,
  process: ShellProcess,
  { mode, target, socket }: ExpandedRedirect,
): ShellStream | string | undefined {
  const duplicate = (descriptor: number) => getStream(process, descriptor) ?? `${descriptor}: Bad file descriptor`
  if (mode === 'text') return openPipe(run, target)
  if (mode === 'copy') {
    if (!/^(?:\d+|-)$/.test(target)) throw new UnsupportedScriptError('>& with a file name')
    return target === '-' ? undefined : duplicate(Number(target))
  }
  if (socket !== undefined) return { to: 'socket' }
  // No image has such a file, whatever else it contains.
  if (SOCKET_PATH.test(target))
    return mode === 'read' ? `can't open ${target}: no such file` : `can't create ${target}: nonexistent directory`
  if (mode === 'read-write') throw new UnsupportedScriptError('<>')
  const path = resolveAbsolutePath(target, process.directory)
  if (path === '/dev/null') return mode === 'read' ? { ...NO_INPUT } : { to: 'nothing' }
  if (STANDARD_DEVICES.includes(path)) return duplicate(STANDARD_DEVICES.indexOf(path))
  const [, ownDescriptor] = /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(path) ?? []
  if (ownDescriptor !== undefined) return duplicate(Number(ownDescriptor))
  if (path === '/proc/1/fd/1') return { to: 'log', stream: 'stdout' }
  if (path === '/proc/1/fd/2') return { to: 'log', stream: 'stderr' }
  const file = target === '' ? undefined : getFileEntry(run.files, path)
  if (mode === 'read') {
    reportStaleRead(run, process, path)
    rejectUnknownFile(run, process, path)
    if (file === undefined) return `can't open ${target}: no such file`
    if (file.kind !== 'file' || !isContentKnown(file)) throw new UnsupportedScriptError(`the content of ${target}`)
    return { ...openPipe(run, toPipeData(run, file)), file: { path, length: file.size } }
  }
  if (target === '') return "can't create : nonexistent directory"
  if (file?.kind === 'directory' || target.endsWith('/')) return `can't create ${target}: Is a directory`
  if (file && mode === 'write' && process.options.includes('noclobber')) return `can't create ${target}: File exists`
  const reason = checkFileWrite(run, path) ?? findCreationError(run, path)
  if (reason !== undefined) return `can't create ${target}: ${reason}`
  if (mode !== 'append' || file === undefined) setContainerFile(run, path, createTextFile(''))
  return { to: 'file', path }
}
