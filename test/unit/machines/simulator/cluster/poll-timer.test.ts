import { expect, test } from 'vitest'
import { PollTimer } from '#cluster/poll-timer'

type Call = readonly [blockedMs: number, ...latenciesMs: number[]]

function hasLastCallWaited(calls: readonly Call[]): boolean {
  const clock = { now: 0, lagMs: 0, requestLatenciesMs: [] as number[] }
  const timer = new PollTimer(clock)
  for (const [blockedMs, ...latenciesMs] of calls) {
    timer.start()
    clock.requestLatenciesMs.push(...latenciesMs)
    clock.now += latenciesMs.reduce((sum, each) => sum + each, blockedMs)
    timer.stop(true)
  }
  return timer.hasWaited
}

test.each<[string, boolean, ...Call[]]>([
  ['is the first', false, [9_000, 9_000]],
  ['blocks for a second more', false, [500, 10], [1_500, 10]],
  ['blocks for over a second more', true, [500, 10], [1_501, 10]],
  ['blocks for as long as a request took before', true, [0, 5_000], [3_000, 10], [3_000, 10]],
  ['has slower responses', false, [0, 10, 10], [0, 5_000, 5_000]],
  ['retries for a second', false, [0, 10], [0, 1_000, 10]],
  ['retries for over a second', true, [0, 10], [0, 1_001, 10]],
  ['retries again, for a shorter time', true, [0, 10], [0, 2_000, 2_000, 10], [0, 2_000, 10]],
  ['keeps a larger number of requests', false, [0, 900], [0, 900, 900, 900], [0, 900, 900, 900]],
  ['keeps sending a request that the first did not send', false, [0], [0, 2_000], [0, 2_000]],
  ['retries less often, but for longer', true, [0, 10, 10, 10], [0, 5_000, 10]],
  ['has a slow response after the retries have ended', false, [0, 10, 10], [0, 10], [0, 5_000]],
])('a call that %s has waited: %s', (_, hasWaited, ...calls) => {
  expect(hasLastCallWaited(calls)).toBe(hasWaited)
})
