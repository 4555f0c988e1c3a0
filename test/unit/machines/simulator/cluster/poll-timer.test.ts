import { expect, test } from 'vitest'
import { PollTimer } from '#cluster/poll-timer'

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
