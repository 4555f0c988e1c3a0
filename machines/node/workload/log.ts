/** The content of a container's log. */
import type { LogLine } from '#protocol/workload'
import { getMonotonicTime, type HostClock } from '#runtime/contract'
import { type FollowedContainer, pushLogLines } from './log-follow.ts'
import type { ContainerProgram } from './program.ts'

interface LoggingContainer extends FollowedContainer {
  readonly program: ContainerProgram
  readonly log: readonly LogLine[]
}

/** Log rotation keeps at most this many lines. */
const MAX_LOG_LINES = 1_000
const MAX_LOG_CHARACTERS = 1_048_576

/** Keeps the newest entries within both limits, and always the last one. */
export function rotateLog(log: readonly LogLine[]): readonly LogLine[] {
  let [lineCount, characters] = [0, 0]
  while (lineCount < Math.min(log.length, MAX_LOG_LINES) && characters < MAX_LOG_CHARACTERS)
    characters += (log[log.length - ++lineCount] as LogLine).text.length
  return log.slice(-lineCount)
}

export const appendToLog = (container: LoggingContainer, line: LogLine) =>
  [{ log: rotateLog([...container.log, line]) }, pushLogLines(container, [line])] as const

/** Returns the container's log so far. Log lines of an image behaviour are computed on demand. */
export function getContainerLog(
  { log, program, startedAt, startSkewMs }: LoggingContainer,
  clock: HostClock,
): readonly LogLine[] {
  const { logs } = program.behaviour
  if (program.runs !== 'behaviour' || logs === undefined || startedAt === 0) return log
  return logs
    .filter(({ afterMs }) => startedAt - startSkewMs + afterMs <= getMonotonicTime(clock))
    .map(({ afterMs, text, stream = 'stdout' }) => ({ at: startedAt + afterMs, stream, text }))
}
