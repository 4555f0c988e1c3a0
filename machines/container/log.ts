/** The content of a container's log. */

import { getMonotonicTime, type HostClock } from '#actor-model/contract'
import type { LogLine } from '#protocol/workload'
import { type FollowedContainer, pushLogLines } from './log-follow.ts'
import type { ContainerProgram } from './program.ts'
import type { ShellState } from './shell/shell.ts'
import { isRunningUnsimulatedProgram } from './shell/unknown.ts'
import { formatAccessLine, type LoggedRequest } from './web/access-log.ts'
import type { FileServer, WebResponse } from './web/static-files.ts'

interface ServedRequest {
  readonly at: number
  readonly server: FileServer
  readonly request: LoggedRequest
  readonly response: WebResponse
}
/** To keep traffic fast, a request copies only the current page, and is formatted only when the log is read. */
export interface AccessLog {
  readonly fullPages: readonly (readonly ServedRequest[])[]
  readonly page: readonly ServedRequest[]
}

interface LoggingContainer extends FollowedContainer {
  readonly program: ContainerProgram
  readonly shell: ShellState
  readonly log: readonly LogLine[]
  readonly accessLog?: AccessLog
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

const REQUESTS_PER_PAGE = 25

const toLogLine = ({ at, server, request, response }: ServedRequest): LogLine => ({
  at,
  stream: 'stdout',
  text: formatAccessLine(server, request, response, at),
})

export function appendToAccessLog(container: LoggingContainer, served: ServedRequest) {
  const { fullPages = [], page = [] } = container.accessLog ?? {}
  const effects = container.logStream === undefined ? [] : pushLogLines(container, [toLogLine(served)])
  if (page.length < REQUESTS_PER_PAGE) return [{ accessLog: { fullPages, page: [...page, served] } }, effects] as const
  const keptPages = [...fullPages, page].slice(-MAX_LOG_LINES / REQUESTS_PER_PAGE)
  return [{ accessLog: { fullPages: keptPages, page: [served] } }, effects] as const
}

/** Unlike sorting, merging keeps the order within each list when the node's clock has been set back. */
function mergeByTime(first: readonly LogLine[], second: readonly LogLine[]): LogLine[] {
  const merged: LogLine[] = []
  let next = 0
  for (const line of second) {
    while (next < first.length && (first[next] as LogLine).at <= line.at) merged.push(first[next++] as LogLine)
    merged.push(line)
  }
  return [...merged, ...first.slice(next)]
}

/** Returns the container's log so far. Log lines of an image behaviour are computed on demand. */
export function getContainerLog(
  { log, accessLog, program, startedAt, startSkewMs }: LoggingContainer,
  clock: HostClock,
): readonly LogLine[] {
  if (accessLog !== undefined) {
    const requests = [...accessLog.fullPages.flat(), ...accessLog.page].map(toLogLine)
    return rotateLog(mergeByTime(log, requests))
  }
  const { logs } = program.behaviour
  if (program.runs !== 'behaviour' || logs === undefined || startedAt === 0) return log
  return logs
    .filter(({ afterMs }) => startedAt - startSkewMs + afterMs <= getMonotonicTime(clock))
    .map(({ afterMs, text, stream = 'stdout' }) => ({ at: startedAt + afterMs, stream, text }))
}

/** Marks the log of a program that is not run, unless a profile says what it prints. */
export function markIncompleteLog({ program, shell }: LoggingContainer): { readonly isLogIncomplete?: true } {
  const runsUnknownProgram = program.runs === 'behaviour' || shell.processes.some(isRunningUnsimulatedProgram)
  return runsUnknownProgram && program.profile.logs === undefined ? { isLogIncomplete: true } : {}
}
