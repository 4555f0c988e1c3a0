import { expect, test } from 'vitest'
import {
  type BackoffEntry,
  increaseBackoff,
  isInBackoffSince,
  isInBackoffSinceUpdate,
} from '#machines/node/kubelet/pod/backoff'

test('backoff starts at 10 s and doubles up to 5 min', () => {
  let backOff: BackoffEntry | undefined
  const waits: number[] = []
  for (let at = 0; waits.length < 7; at += 1_000) {
    backOff = increaseBackoff(backOff, at, at)
    waits.push(backOff.ms / 1_000)
  }
  expect(waits).toEqual([10, 20, 40, 80, 160, 300, 300])
})
test('backoff is measured from the container exit or from the last failure', () => {
  const backOff: BackoffEntry = { ms: 10_000, at: 5_000 }
  expect(isInBackoffSince(backOff, 6_000, 15_999)).toBe(true)
  expect(isInBackoffSince(backOff, 6_000, 16_000)).toBe(false)
  expect(isInBackoffSince(undefined, 0, 0)).toBe(false)
  expect(isInBackoffSinceUpdate(backOff, 14_999)).toBe(true)
  expect(isInBackoffSinceUpdate(backOff, 15_000)).toBe(false)
})
test('backoff resets after ten minutes without a failure', () => {
  expect(increaseBackoff({ ms: 160_000, at: 0 }, 600_001, 600_001).ms).toBe(10_000)
  expect(isInBackoffSince({ ms: 300_000, at: 0 }, 600_001, 600_001)).toBe(false)
})
test('the backoff is kept for exactly ten minutes, measured to the exit of the container', () => {
  const backOff: BackoffEntry = { ms: 40_000, at: 5_000 }
  expect(increaseBackoff(backOff, 605_000, 606_000)).toEqual({ ms: 80_000, at: 606_000 })
  expect(increaseBackoff(backOff, 605_001, 606_000)).toEqual({ ms: 10_000, at: 606_000 })
  expect(isInBackoffSince(backOff, 605_000, 606_000)).toBe(true)
  expect(isInBackoffSince(backOff, 605_001, 606_000)).toBe(false)
})
