import { expect, test } from 'vitest'
import { adjustElectionTimerForPause } from '#machines/control-plane/etcd/raft/election'
import {
  appendLogEntries,
  compactLog,
  createRaftLog,
  findConflictByTerm,
  getLogEntry,
} from '#machines/control-plane/etcd/raft/log'

const entries = (...indexes: number[]) => indexes.map((index) => ({ index, term: 2, data: undefined }))

test('the log is not read at or searched below the compaction index', () => {
  const log = compactLog(appendLogEntries(createRaftLog(), entries(1, 2, 3)), 2)
  expect([getLogEntry(log, 2), getLogEntry(log, 3)?.index]).toEqual([undefined, 3])
  expect(findConflictByTerm(log, 3, 1)).toBe(2)
})

test.each([
  [1, 3],
  [0, 2],
])('entries %i and %i cannot start a log', (first, second) => {
  expect(() => appendLogEntries(createRaftLog(), entries(first, second))).toThrow('follow 0')
})

test('an append may end exactly at the end of a segment', () => {
  expect(appendLogEntries(createRaftLog({ index: 61, term: 2 }), entries(62, 63)).last.index).toBe(63)
})

test.each([
  [0, 0],
  [99, 0],
  [100, 100],
])('an election timer that is %i ms late shifts the timeout by %i ms', (lateMs, shiftMs) => {
  expect(
    adjustElectionTimerForPause({ resetAt: 0, ticks: 10, tickedAt: 0, checkAt: 1_000 }, 1_000 + lateMs).resetAt,
  ).toBe(shiftMs)
})
