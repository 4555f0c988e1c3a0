/** Streams a container's log to the logging agent. */

import {
  type CallId,
  type Effect,
  getMonotonicTime,
  type HostClock,
  pushToStream,
  setTimer,
} from '#actor-model/contract'
import type { ImageProfile, LogAppended, LogLine, LogResponse } from '#protocol/workload'

export interface FollowedContainer {
  readonly logStream?: CallId<LogAppended | LogResponse> | undefined
  readonly startedAt: number
  readonly startSkewMs: number
  readonly program: { readonly behaviour: ImageProfile }
}
/** The next line of the image behaviour's log is due. */
export interface LogDue {
  readonly type: 'log.due'
}

export const pushLogLines = ({ logStream }: FollowedContainer, lines: readonly LogLine[]): readonly Effect[] =>
  logStream === undefined || lines.length === 0 ? [] : [pushToStream(logStream, { type: 'log.appended', lines })]

/** Sends the whole log. An image behaviour's lines are computed on demand, so a timer repeats this at the next one. */
export function pushWholeLog(
  { logStream, startedAt, startSkewMs, program }: FollowedContainer,
  lines: readonly LogLine[],
  clock: HostClock,
): readonly Effect[] {
  if (logStream === undefined || startedAt === 0) return []
  const now = getMonotonicTime(clock)
  const delays = (program.behaviour.logs ?? [])
    .map(({ afterMs }) => startedAt - startSkewMs + afterMs - now)
    .filter((ms) => ms > 0)
  const push = pushToStream(logStream, { type: 'log.response', lines })
  return delays.length === 0
    ? [push]
    : [push, setTimer('log', Math.ceil(Math.min(...delays)), { type: 'log.due' } satisfies LogDue)]
}
