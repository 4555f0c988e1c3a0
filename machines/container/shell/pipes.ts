/**
 * Every input of a process is a pipe, which it shares with its children. A redirected file or a here-document is a pipe
 * that has all of its text and no writer.
 */
import { getFileEntry } from '../files.ts'
import { UnsupportedScriptError } from './limits.ts'
import {
  isPipeUsed,
  listOpenStreams,
  type Mutable,
  recordShellSimulationGap,
  type ShellInputSource,
  type ShellProcess,
  type ShellRunContext,
} from './process.ts'

export const NO_INPUT: ShellInputSource = { to: 'reader', pipe: 0 }

/** Returns the read end. IDs are reused so that a loop returns to an identical state, which idle loop detection needs. */
export function openPipe(run: ShellRunContext, text = ''): ShellInputSource {
  let pipe = 1
  while (run.pipes[pipe] !== undefined) pipe++
  run.pipes = { ...run.pipes, [pipe]: text }
  if (run.partlyReadPipes?.includes(pipe)) run.partlyReadPipes = run.partlyReadPipes.filter((other) => other !== pipe)
  return { to: 'reader', pipe }
}

export const peekPipe = (run: ShellRunContext, { pipe }: ShellInputSource): string => run.pipes[pipe] ?? ''

/** Removes text from the start of a pipe: by default, all that it has. */
export function takeFromPipe(
  run: ShellRunContext,
  source: ShellInputSource,
  length = Number.POSITIVE_INFINITY,
): string {
  if (source.isSocket) throw new UnsupportedScriptError('the data that is read from /dev/tcp', 'network-client')
  const text = peekPipe(run, source)
  if (run.partlyReadPipes?.includes(source.pipe))
    throw new UnsupportedScriptError('the rest of an input of which a tool has read a part')
  if (length > text.length) rejectChangedFile(run, source)
  if (text !== '') run.pipes = { ...run.pipes, [source.pipe]: text.slice(length) }
  return text.slice(0, length)
}

/** The pipe has a copy of the file, whereas a real descriptor would see what was written since. */
function rejectChangedFile(run: ShellRunContext, { file }: ShellInputSource): void {
  const current = file && getFileEntry(run.files, file.path)
  if (file !== undefined && current !== undefined && current.size !== file.length)
    throw new UnsupportedScriptError(`${file.path} changed while it was open for reading`)
}

/** Whether more text can arrive. */
export const hasWriter = (run: ShellRunContext, { pipe }: ShellInputSource): boolean => isPipeUsed(run, pipe, 'pipe')

/** Discards the pipes that nobody reads, and wakes the processes whose input has arrived or ended. */
export function updatePipes(run: ShellRunContext): void {
  const entries = Object.entries(run.pipes)
  if (entries.length === 0) return
  const streams = run.processes.flatMap(listOpenStreams)
  const open = new Set(streams.flatMap((stream) => ('pipe' in stream ? [stream.pipe] : [])))
  const written = new Set(streams.flatMap((stream) => (stream.to === 'pipe' ? [stream.pipe] : [])))
  run.pipes = Object.fromEntries(entries.filter(([pipe]) => open.has(Number(pipe))))
  for (const process of run.processes) {
    if (process.blocked?.on !== 'pipe') continue
    const { source, seenLength } = process.blocked
    const hasChanged = seenLength !== undefined && peekPipe(run, source).length !== seenLength
    if (hasChanged || !written.has(source.pipe)) process.blocked = undefined
  }
}

/** Programs that print nothing before the end of their input. */
const NEEDS_ALL_INPUT = /(?:^|\/)(?:sort|wc|tail|tac|\w+sum|kubectl|curl|wget)$/

/** Reports a command that waits for the end of its input, whereas the real one would act on what has arrived. */
export function reportDelayedInput(run: ShellRunContext, { blocked, frames }: Mutable<ShellProcess>): void {
  const frame = frames.at(-1)
  if (blocked?.on !== 'pipe' || blocked.seenLength !== undefined || frame?.is !== 'invoking') return
  const [name = ''] = frame.argv
  // A listener would open its port without any input.
  const hasWork = peekPipe(run, blocked.source) !== '' || /(?:^|\/)(?:nc|node|npm)$/.test(name)
  if (hasWork && !NEEDS_ALL_INPUT.test(name))
    recordShellSimulationGap(run, 'shell-limit', `${name} reads a pipe only after its writer has exited`)
}
