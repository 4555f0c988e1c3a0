/** The interval in which a model's timer may fire. Each boundary has a row on either side. */
import { expect, test } from 'vitest'
import {
  isAfterUpperBound,
  isBeforeLowerBound,
  limitWindow,
  resolveToleranceMs,
  selectOwnConditions,
  type Timer,
} from '#runtime/testing/model/timers/timer-bounds'

/** The action began at 1 s, and its state was seen at 5 s. The state should end a minute later, give or take 10 s. */
const TIMER: Timer = {
  event: { type: 'xstate.after.60000.job.running' },
  state: 'running',
  delayMs: 60_000,
  toleranceMs: 10_000,
  earliestStartMs: 1_000,
  latestStartMs: 5_000,
}

test.for([
  { name: 'a short delay gets 10 s', delayMs: 1_000, expectedMs: 10_000 },
  { name: 'a delay just below 100 s gets 10 s', delayMs: 99_990, expectedMs: 10_000 },
  { name: 'a delay just above 100 s gets a tenth', delayMs: 100_010, expectedMs: 10_001 },
  { name: 'the option replaces the minimum', delayMs: 1_000, option: 0, expectedMs: 0 },
  { name: 'the option replaces the tenth', delayMs: 3_600_000, option: '2s' as const, expectedMs: 2_000 },
])('tolerance: $name', ({ delayMs, option, expectedMs }) => {
  expect(resolveToleranceMs(delayMs, option)).toBe(expectedMs)
})

test.for([
  { name: 'just before the earliest start plus the delay less the tolerance', atMs: 50_999, isEarly: true },
  { name: 'exactly then', atMs: 51_000, isEarly: false },
  { name: 'just before the delay, without a tolerance', timer: { toleranceMs: 0 }, atMs: 60_999, isEarly: true },
  { name: 'at the delay, without a tolerance', timer: { toleranceMs: 0 }, atMs: 61_000, isEarly: false },
  { name: 'at once, if the tolerance covers the delay', timer: { delayMs: 10_000 }, atMs: 1_000, isEarly: false },
  { name: 'at once, if the tolerance falls short', timer: { delayMs: 10_001 }, atMs: 1_000, isEarly: true },
])('lower bound: a state that ends $name is early: $isEarly', ({ timer, atMs, isEarly }) => {
  expect(isBeforeLowerBound({ ...TIMER, ...timer }, atMs)).toBe(isEarly)
})

test.for([
  { name: 'the tolerance counts from the latest start plus the delay', withinMs: undefined, lastMs: 75_000 },
  { name: 'a within of 0 replaces the tolerance', withinMs: 0, lastMs: 65_000 },
  { name: 'a within just below the delay counts from the end of the delay', withinMs: 59_999, lastMs: 124_999 },
  { name: 'a within that equals the delay counts from the start', withinMs: 60_000, lastMs: 65_000 },
  { name: 'a longer within counts from the start', withinMs: 90_000, lastMs: 95_000 },
])('upper bound: $name', ({ withinMs, lastMs }) => {
  expect(isAfterUpperBound(TIMER, lastMs, withinMs)).toBe(false)
  expect(isAfterUpperBound(TIMER, lastMs + 1, withinMs)).toBe(true)
})

test('upper bound: nothing is late while the state has not been seen', () => {
  expect(isAfterUpperBound({ ...TIMER, latestStartMs: Infinity }, Number.MAX_SAFE_INTEGER)).toBe(false)
})

test.for([
  { name: 'no timer leaves it alone', delaysMs: [], expected: {} },
  { name: 'it ends at the lower bound of a timer', delaysMs: [60_000], expected: { stableUntilMs: 51_000 } },
  { name: 'the earliest of several counts', delaysMs: [60_000, 30_000, 90_000], expected: { stableUntilMs: 21_000 } },
])('stability window: $name', ({ delaysMs, expected }) => {
  expect(limitWindow(delaysMs.map((delayMs) => ({ ...TIMER, delayMs })))).toEqual(expected)
})

test.for([
  { name: 'those of its state and its children', keys: ['*', 'running', 'running.a'], own: ['running', 'running.a'] },
  { name: 'not those of a state with a longer name', keys: ['running', 'runningLate'], own: ['running'] },
  { name: 'all, if its state has none', keys: ['*', 'runningLate'], own: ['*', 'runningLate'] },
])('the conditions that a timer ends are $name', ({ keys, own }) => {
  const conditions = keys.map((name) => ({ name }))
  expect(selectOwnConditions(TIMER, conditions).map(({ name }) => name)).toEqual(own)
})
