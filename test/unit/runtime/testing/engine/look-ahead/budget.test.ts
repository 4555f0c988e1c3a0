import { expect, test } from 'vitest'
import { type BudgetOptions, getMaxSteps, isCutShort } from '#runtime/testing/engine/look-ahead/budget'

const TEN_MINUTES_MS = 600_000

test.each<[string, number, BudgetOptions, number]>([
  ['the first ten minutes have the largest budget', TEN_MINUTES_MS - 1, {}, 100_000],
  ['generated faults do not reduce the first budget', TEN_MINUTES_MS - 1, { hasGeneratedFaults: true }, 100_000],
  ['the budget drops after ten minutes', TEN_MINUTES_MS, {}, 30_000],
  ['the budget drops further with generated faults', TEN_MINUTES_MS, { hasGeneratedFaults: true }, 3_000],
  ['a limit is followed without a budget', 0, { limit: '24h', hasGeneratedFaults: true }, Infinity],
  ["the caller's budget applies even with a limit", 0, { limit: '24h', maxSteps: 5 }, 5],
])('%s', (_, elapsedMs, options, maxSteps) => {
  expect(getMaxSteps(elapsedMs, options)).toBe(maxSteps)
})

test.each<[string, Parameters<typeof isCutShort>[0], boolean]>([
  ['a look-ahead with steps left is not cut short', { isOutOfSteps: false, elapsedMs: 0, hasMissedTimer: true }, false],
  [
    'running out within ten minutes cuts it short',
    { isOutOfSteps: true, elapsedMs: TEN_MINUTES_MS - 1, hasMissedTimer: false },
    true,
  ],
  [
    'running out later, with only new timers left, does not',
    { isOutOfSteps: true, elapsedMs: TEN_MINUTES_MS, hasMissedTimer: false },
    false,
  ],
  [
    'running out before a timer that was pending from the start cuts it short',
    { isOutOfSteps: true, elapsedMs: TEN_MINUTES_MS, hasMissedTimer: true },
    true,
  ],
])('%s', (_, end, expected) => {
  expect(isCutShort(end)).toBe(expected)
})
