import { describe, expect, test } from 'vitest'
import {
  adjustElectionTimerForPause,
  advanceElectionTimer,
  canVote,
  computeInitialTickAdvanceMs,
  getElectionDeadline,
  isWithinLeaderLease,
  randomizeElectionTicks,
  resetElectionTimer,
} from '#machines/control-plane/etcd/raft/election'

const clock = { resetAt: 0, ticks: 10, tickedAt: 30, checkAt: 0 }

test('a timeout is from 10 to 19 ticks', () => {
  const timeouts = new Set(Array.from({ length: 100 }, (_, i) => randomizeElectionTicks(i)))
  expect([...timeouts].toSorted((a, b) => a - b)).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19])
})

test('a starting member skips most of its first election timeout', () => {
  expect([1, 3, 5].map(computeInitialTickAdvanceMs)).toEqual([900, 800, 800])
})

describe('election timer', () => {
  test('expires on the last tick of its timeout', () => {
    expect(getElectionDeadline(resetElectionTimer(clock, 1_000, 10))).toBe(1_930)
    expect(getElectionDeadline(resetElectionTimer(clock, 1_030, 10))).toBe(2_030)
    expect(getElectionDeadline(resetElectionTimer(clock, 1_129, 12))).toBe(2_230)
  })
  test('keeps the leader lease for ten ticks', () => {
    const timer = resetElectionTimer(clock, 1_000, 15)
    expect(isWithinLeaderLease(timer, 1_929)).toBe(true)
    expect(isWithinLeaderLease(timer, 1_930)).toBe(false)
  })
  test('can be advanced, but never fires in the past', () => {
    const timer = resetElectionTimer(clock, 1_000, 12)
    expect(advanceElectionTimer(timer, 800, 1_050)).toEqual({ ...timer, resetAt: 200, checkAt: 1_330 })
    expect(advanceElectionTimer(timer, 800, 1_500).checkAt).toBe(1_500)
  })
  test('does not count time in which the process did not run', () => {
    const timer = { ...resetElectionTimer(clock, 1_000, 10), resetAt: 1_600 }
    expect(adjustElectionTimerForPause(timer, 1_935)).toBe(timer)
    expect(adjustElectionTimerForPause(timer, 6_930).resetAt).toBe(6_600)
  })
})

test('a member votes for only one candidate per term', () => {
  expect(canVote('', '', 'a')).toBe(true)
  expect(canVote('a', '', 'a')).toBe(true)
  expect(canVote('b', '', 'a')).toBe(false)
  expect(canVote('', 'b', 'a')).toBe(false)
})
