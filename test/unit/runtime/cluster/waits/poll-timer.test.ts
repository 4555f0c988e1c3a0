import { expect, test } from 'vitest'
import { PollTimer } from '#runtime/cluster/waits/poll-timer'

test.each([
  [{ now: 6_000 }, false],
  [{ now: 6_001 }, true],
  [{ lagMs: 1_000 }, false],
  [{ lagMs: 1_001 }, true],
])('a call that starts at the limit of 5s and returns at %j is late: %s', (end, isLate) => {
  const clock = { now: 5_000, lagMs: 0 }
  const timer = new PollTimer(clock)
  timer.start()
  Object.assign(clock, end)
  timer.stop()
  expect(timer.isLate(5_000)).toBe(isLate)
})

test.each([
  [1_000, 5_000],
  [1_001, 9_001],
])('behind a real cluster, a call that computes for %i ms counts from %i ms', (durationMs, endMs) => {
  const clock = { now: 5_000, lagMs: 3_000 }
  const timer = new PollTimer(clock)
  timer.start()
  clock.lagMs += durationMs
  timer.stop()
  expect(timer).toMatchObject({ durationMs, endMs })
  timer.start()
  timer.stop()
  expect(timer).toMatchObject({ durationMs: 0, endMs })
})

test('a late result is described by the time of the wait and of the call', () => {
  const clock = { now: 5_000, lagMs: 0 }
  const timer = new PollTimer(clock)
  timer.start()
  clock.now += 30_000
  timer.stop()
  expect(timer.describeLateResult(2_000)).toContain('only after 33s, from a call that took 30s')
})
