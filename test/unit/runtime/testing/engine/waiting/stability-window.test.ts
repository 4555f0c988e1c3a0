import { expect, test } from 'vitest'
import { computeNextCheckMs, type WindowFacts } from '#runtime/testing/engine/waiting/stability-window'

const SLOW_POD: WindowFacts = { sinceMs: 1_000, stableForMs: undefined, defaultMs: 300_000, nodeLossPendingUntilMs: 0 }

test.each<[string, number, Partial<WindowFacts>, number]>([
  ['stableFor overrides the other rules', 55_000, { stableForMs: 90_000, nodeLossPendingUntilMs: 400_000 }, 91_000],
  ['the clock may skip across the first minute at first', 50_999, {}, 301_000],
  ['the clock stops after the first minute once that is near', 51_000, {}, 61_000],
  ['the pods decide after the first minute', 61_000, {}, 301_000],
  ['a lost node extends the window', 61_000, { nodeLossPendingUntilMs: 400_000 }, 400_000],
  ['no default window exceeds ten minutes', 61_000, { nodeLossPendingUntilMs: 700_000 }, 601_000],
])('%s', (_, nowMs, facts, expectedMs) => {
  expect(computeNextCheckMs(nowMs, { ...SLOW_POD, ...facts })).toBe(expectedMs)
})
