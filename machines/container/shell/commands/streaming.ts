/** Lets a tool that is written for complete input work on a pipe whose writer is still running. */
import { hasWriter, peekPipe, takeFromPipe } from '../pipes.ts'
import { type ShellCommandInvocation, type ShellCommandOutcome, waitForInput } from './command.ts'

/**
 * The parts of the input on which a tool can run separately: any `text`, whole `lines`, whole lines up to the first
 * success, or only the first `lineCount` lines.
 */
export type StreamingMode = 'text' | 'lines' | 'lines until success' | { readonly lineCount: number }

/** Runs `filter` on the input that has arrived, and waits for more. The command succeeds if any run does, as grep does. */
export function streamInput(
  invocation: ShellCommandInvocation,
  mode: StreamingMode,
  failureStatus: number,
  filter: (chunk: string | undefined) => ShellCommandOutcome,
): ShellCommandOutcome {
  const { run, process, statusSoFar } = invocation
  const { input } = process
  if (typeof mode === 'object' && input.file !== undefined) {
    // `head` seeks back in a file, so that the next command gets the other lines.
    const lines = peekPipe(run, input).split('\n', mode.lineCount)
    return filter(takeFromPipe(run, input, lines.join('').length + lines.length))
  }
  if (!hasWriter(run, input)) {
    const outcome = filter(undefined)
    return statusSoFar === 0 ? 0 : outcome
  }
  const text = peekPipe(run, input)
  if (typeof mode === 'object')
    return text.split('\n').length > mode.lineCount ? filter(takeFromPipe(run, input)) : waitForInput(invocation)
  const status = filter(takeFromPipe(run, input, mode === 'text' ? text.length : text.lastIndexOf('\n') + 1))
  if (typeof status !== 'number' || status >= failureStatus) return status
  if (status === 0 && mode === 'lines until success') return 0
  return waitForInput({ ...invocation, statusSoFar: Math.min(status, statusSoFar ?? status) })
}
