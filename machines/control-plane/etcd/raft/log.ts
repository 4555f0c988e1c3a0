/**
 * The raft log (`raftLog`): consecutive entries since the last compaction. It is a persistent structure, so appends and
 * forks share unchanged segments.
 */

import { SortedMap, toSortableKey } from '#actor-model/base/sorted-map'
import type { RaftEntry } from '#protocol/raft'

/** The number of entries per segment, in memory and on disk. */
const SEGMENT_SIZE = 64

/**
 * A raft log. The segments hold all entries from `compacted.index + 1` to `last.index`, grouped by index divided by 64.
 * The first segment may also hold compacted entries, which are ignored.
 */
export interface RaftLog {
  readonly segments: SortedMap<RaftLogSegment>
  /** The position before the first entry. Entries up to here exist only in the snapshot. */
  readonly compacted: RaftLogPosition
  readonly last: RaftLogPosition
}
export type RaftLogSegment = readonly RaftEntry[]
export interface RaftLogPosition {
  readonly index: number
  readonly term: number
}

export const toRaftLogSegmentNumber = (index: number): number => Math.floor(index / SEGMENT_SIZE)
/** Returns a segment's key in the map and under `log/` on disk, which is the lowest index it can hold. */
export const toRaftLogSegmentKey = (segment: number): string => toSortableKey(segment * SEGMENT_SIZE)

/** Creates an empty log, optionally starting after a snapshot. */
export function createRaftLog(compacted: RaftLogPosition = { index: 0, term: 0 }): RaftLog {
  return { segments: SortedMap.of<RaftLogSegment>(), compacted, last: compacted }
}

/** Returns the term at an index, or undefined if the index is compacted or beyond the end. */
export function getLogTerm(log: RaftLog, index: number): number | undefined {
  if (index === log.last.index) return log.last.term
  return index === log.compacted.index ? log.compacted.term : getLogEntry(log, index)?.term
}
export function getLogEntry(log: RaftLog, index: number): RaftEntry | undefined {
  if (index <= log.compacted.index || index > log.last.index) return undefined
  const segment = log.segments.get(toRaftLogSegmentKey(toRaftLogSegmentNumber(index))) as RaftLogSegment
  return segment[index - (segment[0] as RaftEntry).index]
}

/** Returns up to `limit` entries starting at index `from`. */
export function getLogEntries(log: RaftLog, from: number, limit: number): readonly RaftEntry[] {
  const end = Math.min(log.last.index, from + limit - 1)
  const entries: RaftEntry[] = []
  for (let index = from; index <= end;) {
    const segment = log.segments.get(toRaftLogSegmentKey(toRaftLogSegmentNumber(index))) as RaftLogSegment
    const part = segment.slice(index - (segment[0] as RaftEntry).index, end + 1 - (segment[0] as RaftEntry).index)
    entries.push(...part)
    index += part.length
  }
  return entries
}

export const isIndexCompacted = (log: RaftLog, index: number): boolean => index <= log.compacted.index

/**
 * Appends entries.
 *
 * @throws {Error} If they do not directly follow the last entry.
 */
export function appendLogEntries(log: RaftLog, entries: readonly RaftEntry[]): RaftLog {
  const end = entries.at(-1)
  if (end === undefined) return log
  if (entries[0]?.index !== log.last.index + 1 || end.index !== log.last.index + entries.length)
    throw new Error(
      `Invariant violated: entries ${entries[0]?.index} to ${end.index} do not follow ${log.last.index} in the raft log`,
    )
  let { segments } = log
  for (let i = 0; i < entries.length;) {
    const segment = toRaftLogSegmentNumber((entries[i] as RaftEntry).index)
    const capacity = (segment + 1) * SEGMENT_SIZE - (entries[i] as RaftEntry).index
    const part = entries.slice(i, i + capacity)
    segments = segments.update(toRaftLogSegmentKey(segment), (before) =>
      before === undefined ? part : before.toSpliced(before.length, 0, ...part),
    )
    i += capacity
  }
  return { segments, compacted: log.compacted, last: { index: end.index, term: end.term } }
}

/** Removes the entries after `index`, which conflict with a new leader's log. */
export function truncateLog(log: RaftLog, index: number): RaftLog {
  const last = { index, term: getLogTerm(log, index) as number }
  let { segments } = log
  for (let i = toRaftLogSegmentNumber(log.last.index); i >= toRaftLogSegmentNumber(index); i--)
    segments = segments.update(toRaftLogSegmentKey(i), (segment) => {
      const remaining = segment?.filter((entry) => entry.index <= index) ?? []
      return remaining.length === 0 ? undefined : remaining
    })
  return { segments, compacted: log.compacted, last }
}

/** Removes the entries up to `index`, which a snapshot covers. */
export function compactLog(log: RaftLog, index: number): RaftLog {
  if (index <= log.compacted.index) return log
  const term = getLogTerm(log, index) as number
  let { segments } = log
  for (let i = toRaftLogSegmentNumber(log.compacted.index + 1); i < toRaftLogSegmentNumber(index + 1); i++)
    segments = segments.delete(toRaftLogSegmentKey(i))
  return { segments, compacted: { index, term }, last: log.last }
}

/** Returns the index of the first entry that is missing or has a different term, if any (`findConflict`). */
export function findLogConflict(log: RaftLog, entries: readonly RaftEntry[]): number | undefined {
  return entries.find(({ index, term }) => getLogTerm(log, index) !== term)?.index
}

/** Returns the highest index up to `index` whose term is at most `term`. The logs cannot match beyond it. */
export function findConflictByTerm(log: RaftLog, index: number, term: number): number {
  let candidate = Math.min(index, log.last.index)
  while (candidate > log.compacted.index && (getLogTerm(log, candidate) as number) > term) candidate--
  return candidate
}

/** Whether a candidate's last entry is at least as recent as this log's (`isUpToDate`). */
export const isLogUpToDate = ({ last }: RaftLog, { index, term }: RaftLogPosition): boolean =>
  term > last.term || (term === last.term && index >= last.index)
