import { expect, test } from 'vitest'
import {
  getDelayToKubeletTickAtOrAfterMs,
  getDelayToNextKubeletTickMs,
  getDelayToNextTickMs,
  hasKubeletTickBetween,
} from '#machines/node/kubelet/ticks'

test('ticks come at whole seconds from the start', () => {
  expect(getDelayToNextKubeletTickMs(250, 1_000)).toBe(250)
  expect(getDelayToNextKubeletTickMs(250, 1_250)).toBe(1_000)
  expect(hasKubeletTickBetween(250, 1_000, 1_249)).toBe(false)
  expect(hasKubeletTickBetween(250, 1_000, 1_250)).toBe(true)
})
test('rounds a due time up to the next tick', () => {
  expect(getDelayToKubeletTickAtOrAfterMs(250, 5_000, 1_000)).toBe(4_250)
  expect(getDelayToKubeletTickAtOrAfterMs(250, 5_250, 1_000)).toBe(4_250)
})

test.each([
  [0, 10_000],
  [9_999, 1],
  [9_999.75, 10_000.25],
  [23_000, 7_000],
])('a 10 s ticker that is %d ms old ticks in %d ms', (elapsedMs, delayMs) => {
  expect(getDelayToNextTickMs(elapsedMs, 10_000)).toBe(delayMs)
})
