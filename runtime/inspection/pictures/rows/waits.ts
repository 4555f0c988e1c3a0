/** Marks the time that passes between two rows. */
import { sumBy } from '#actor-model/base/collections'
import { formatRoundedDuration, isLongDuration } from '#actor-model/options/duration'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { formatSkip } from '../../recording/labels.ts'
import { memoizeByTrace } from '../../trace/memoize.ts'
import { type ClusterTrace, findLastAtMost } from '../../trace/trace.ts'

export const MIN_WAIT_MS = 3_000

const listSkips = memoizeByTrace((trace) => trace.listSkips())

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

/** Puts a row wherever three seconds or more pass. */
export function insertWaits(trace: ClusterTrace, rows: readonly SequenceMessage[]): SequenceMessage[] {
  return rows.flatMap((row, i): SequenceMessage[] => {
    const previous = rows[i - 1]?.folded?.at(-1) ?? rows[i - 1] ?? row
    const { step, atMs, to } = row
    const waitMs = atMs - previous.atMs
    if (waitMs < MIN_WAIT_MS) return [row]
    const wait = { step, atMs, from: to, to, kind: 'wait', label: `${formatSpan(waitMs)} later` } as const
    return [findSkip(trace, previous, row) ?? wait, row]
  })
}
