/**
 * Marks the time that passes between two rows, and says what the later row has waited for, as in "10s later: the Job's
 * back-off". The words come from the steps on that row's chain of causes. Start with `insertWaits`.
 */
import { sumBy } from '#actor-model/base/collections'
import { formatRoundedDuration, isLongDuration } from '#actor-model/options/duration'
import { isBanner, type SequenceMessage } from '#runtime/diagrams/sequence'
import { listChanges } from '../../changes/changes.ts'
import { formatSkip } from '../../recording/labels.ts'
import { memoizeByTrace } from '../../trace/memoize.ts'
import { type ClusterTrace, findLastAtMost, type TraceStep } from '../../trace/trace.ts'
import { CLIENT_LANE } from './lanes.ts'

export const MIN_WAIT_MS = 3_000
/** A reason that fills less of a wait, or less than `MIN_WAIT_MS`, is not named, unless it is the longest. */
const MIN_SHARE = 0.2
const MAX_REASONS = 3

const listSkips = memoizeByTrace((trace) => trace.listSkips())
const getWritesByStep = memoizeByTrace((trace) =>
  Map.groupBy(
    listChanges(trace).filter(({ kind }) => kind === 'write'),
    ({ step }) => step,
  ),
)

/** For example `4s` or `5m10s`. */
export const formatSpan = (ms: number): string =>
  formatRoundedDuration(ms < 1_000 ? ms : Math.round(ms / 1_000) * 1_000)

/** Returns a row for the idle time that was skipped between two rows, if that is long. */
export function findSkip(
  trace: ClusterTrace,
  previous: SequenceMessage,
  row: SequenceMessage,
): SequenceMessage | undefined {
  const skips = listSkips(trace)
  const countSkipsUntil = ({ step }: SequenceMessage): number => findLastAtMost(skips, step, (skip) => skip.step) + 1
  const between = skips.slice(countSkipsUntil(previous), countSkipsUntil(row))
  const durationMs = sumBy(between, ({ fromMs, toMs }) => toMs - fromMs)
  const [first] = between
  if (first === undefined || !isLongDuration(durationMs)) return undefined
  return { step: first.step, atMs: first.fromMs, from: row.to, to: row.to, kind: 'skip', label: formatSkip(durationMs) }
}

/** A part of a wait. */
interface Delay {
  readonly reason: string
  readonly durationMs: number
}

/** Returns the step at which etcd received the write of a row, or -1. etcd applies writes in batches. */
function findWriteRequest(trace: ClusterTrace, { step, from, onBehalfOf = from }: SequenceMessage): number {
  const writes = getWritesByStep(trace).get(step)
  return writes?.find(({ component }) => component === onBehalfOf.split('/')[0])?.revision?.cause ?? -1
}

/** Lists the delays that have led to a row since a time, oldest first. One that began earlier counts from that time. */
function listDelays(trace: ClusterTrace, row: SequenceMessage, sinceMs: number): Delay[] {
  const request = findWriteRequest(trace, row)
  const delays: Delay[] = []
  let id = row.step
  // The time after this has its reasons already.
  let untilMs = Infinity
  while (id >= 0 && Math.min(untilMs, trace.getTimeMs(id)) > sinceMs) {
    const { atMs, actor, sender, cause, wait } = trace.steps[id] as TraceStep
    const { waitingSince = cause, polledMs } = wait === undefined ? {} : trace.getDetails(id)
    const previous = id > request ? Math.max(waitingSince, request) : waitingSince
    // A banner shows what the test does, and needs no reason. The start of traffic, for example, has no banner.
    const isUndrawnAction = sender < 0 && cause < 0 && !isBanner(row)
    const reason = wait ?? (isUndrawnAction ? "the test's next action" : undefined)
    const previousMs = previous < 0 ? sinceMs : trace.getTimeMs(previous)
    // The ticks of a loop that polls for something are not what it waits for.
    const startMs = Math.max(sinceMs, polledMs === undefined ? previousMs : atMs - polledMs)
    if (reason !== undefined && startMs < untilMs)
      delays.push({ reason, durationMs: Math.min(atMs, untilMs) - startMs })
    untilMs = Math.min(untilMs, startMs)
    // A client only observes the cluster, so its earlier requests do not explain why this one has another result.
    const isRequestInterval = wait !== undefined && trace.actors[actor]?.machine === 'traffic'
    id = isRequestInterval && row.from === CLIENT_LANE ? -1 : previous
  }
  return delays.reverse()
}

/** Returns the reasons that fill most of some delays, in the order in which they first occur. */
function selectReasons(delays: readonly Delay[]): string[] {
  const totals = [...Map.groupBy(delays, ({ reason }) => reason)].map(([reason, parts]) => ({
    reason,
    durationMs: sumBy(parts, ({ durationMs }) => durationMs),
  }))
  const minMs = Math.max(MIN_WAIT_MS, MIN_SHARE * sumBy(totals, ({ durationMs }) => durationMs))
  const longest = totals
    .toSorted((a, b) => b.durationMs - a.durationMs)
    .filter(({ durationMs }, rank) => rank === 0 || durationMs >= minMs)
    .slice(0, MAX_REASONS)
  return totals.filter((total) => longest.includes(total)).map(({ reason }) => reason)
}

/** Lists the delays between two rows. There are none if the causes explain too little, as those of a command do. */
function listDelaysBetween(trace: ClusterTrace, previous: SequenceMessage, row: SequenceMessage): Delay[] {
  const waitMs = row.atMs - previous.atMs
  if (waitMs < MIN_WAIT_MS || row.isLastOfRoutine) return []
  const delays = listDelays(trace, row, previous.atMs)
  return sumBy(delays, ({ durationMs }) => durationMs) >= waitMs / 2 ? delays : []
}

/** Says what the rows of a fold have waited for, or returns an empty string. */
export function describeFoldedWaits(trace: ClusterTrace, rows: readonly SequenceMessage[]): string {
  const reasons = selectReasons(rows.flatMap((row, i) => listDelaysBetween(trace, rows[i - 1] ?? row, row)))
  return reasons.length === 0 ? '' : `waiting for ${reasons.join(' and ')}`
}

/** Puts a row wherever three seconds or more pass. */
export function insertWaits(trace: ClusterTrace, rows: readonly SequenceMessage[]): SequenceMessage[] {
  return rows.flatMap((row, i): SequenceMessage[] => {
    const previous = rows[i - 1]?.folded?.at(-1) ?? rows[i - 1] ?? row
    const { step, atMs, to } = row
    const waitMs = atMs - previous.atMs
    if (waitMs < MIN_WAIT_MS) return [row]
    const reason = selectReasons(listDelaysBetween(trace, previous, row.folded?.[0] ?? row)).join(', then ')
    const label = `${formatSpan(waitMs)} later${reason && `: ${reason}`}`
    const wait = { step, atMs, from: to, to, kind: 'wait', label } as const
    const skip = findSkip(trace, previous, row)
    if (skip === undefined) return [wait, row]
    return [reason === '' ? skip : { ...wait, sublabel: skip.label }, row]
  })
}
