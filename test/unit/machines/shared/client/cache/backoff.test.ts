import { expect, test } from 'vitest'
import { advanceReflectorBackoff, computeJitteredBackoffMs, INITIAL_REFLECTOR_BACKOFF } from '#client/cache/backoff'

test('reflector backoff doubles from 800 ms to 30 s and resets after two idle minutes', () => {
  let backOff = INITIAL_REFLECTOR_BACKOFF
  const waits: number[] = []
  for (let i = 0; i < 8; i++) {
    backOff = advanceReflectorBackoff(backOff, i)
    waits.push(computeJitteredBackoffMs(backOff, 0))
  }
  expect(waits).toEqual([800, 1_600, 3_200, 6_400, 12_800, 25_600, 30_000, 30_000])
  expect(computeJitteredBackoffMs(advanceReflectorBackoff(backOff, 7 + 120_001), 0)).toBe(800)
})

test('jitter at most doubles the delay', () => {
  const backOff = advanceReflectorBackoff(INITIAL_REFLECTOR_BACKOFF, 0)
  expect(computeJitteredBackoffMs(backOff, 2 ** 31)).toBe(1_200)
  expect(computeJitteredBackoffMs(backOff, 2 ** 32 - 1)).toBeLessThan(1_600)
})
