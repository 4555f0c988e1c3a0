import { expect, test } from 'vitest'
import {
  formatElapsedTime,
  formatRoundedDuration,
  formatSeconds,
  formatSimulatedTime,
  toMilliseconds,
} from '#actor-model/options/duration'
import { parseBehaviourAnnotation } from '#api/meta/behaviour-annotation'
import { parseDuration } from '#base/time/duration'
import { resolveWait } from '#runtime/cluster/waits/waiting'

test.each([
  ['90s', 90_000],
  ['2m', 120_000],
  ['1m30s', 90_000],
  ['500ms', 500],
  ['1h', 3_600_000],
  ['1d', 86_400_000],
  ['1d12h', 129_600_000],
  ['0.5s', 500],
  [250, 250],
])('%s is %i ms', (duration, ms) => expect(toMilliseconds(duration)).toBe(ms))

test.each(['', '10', 'ten', '5 m', '3x', 'm'])('rejects "%s" and shows valid examples', (text) => {
  expect(() => toMilliseconds(text)).toThrow(`"${text}" is not a valid duration; use for example 90s`)
})

test('a longer text may be a password, so the error names only its place and type', () => {
  expect(() => toMilliseconds('hunter2', 'run')).toThrow(/^run: this string is not a valid duration; use for example/)
})

test("the simulator's annotation accepts days, and the Go durations of Kubernetes do not", () => {
  expect(parseBehaviourAnnotation('readyAfter: 1d12h; exitAfter: 30d')).toEqual({
    readyAfterMs: 129_600_000,
    exits: { afterMs: 2_592_000_000, code: 0 },
  })
  expect(parseDuration('30d')).toBeUndefined()
})

test.each([
  [0, '0s', '0.0s', '0.000s'],
  [70.5, '70.5ms', '0.1s', '0.071s'],
  [600_000, '10m', '600.0s', '10m00.000s'],
  [2_300, '2.3s', '2.3s', '2.300s'],
  [65_000, '1m5s', '65.0s', '1m05.000s'],
  [119_999.9, '1m59.9999s', '120.0s', '2m00.000s'],
  [3_599_999, '59m59.999s', '3600.0s', '59m59.999s'],
])('the short time %i is formatted as %s, %s and %s', (ms, ...texts) => {
  expect([formatElapsedTime(ms), formatSeconds(ms, 1), formatSimulatedTime(ms)]).toEqual(texts)
})

test.each([
  [3_600_000, '1h'],
  [4_200_000, '1h10m'],
  [7_205_250, '2h0m5.25s'],
  [36_010_000, '10h0m10s'],
  [129_600_000, '1d12h'],
  [259_200_000, '3d'],
  [259_200_001, '3d0h0m0.001s'],
])('the long time %i is formatted as %s, which is a valid duration', (ms, text) => {
  const { within } = resolveWait('', { within: ms })
  expect([formatElapsedTime(ms), formatSeconds(ms, 1), formatSimulatedTime(ms), within]).toEqual(Array(4).fill(text))
  expect(formatElapsedTime(-ms)).toBe(`-${text}`)
  expect(toMilliseconds(text)).toBe(ms)
})

test.each([
  [0, '0s'],
  [3.2, '4ms'],
  [999, '999ms'],
  [1_049, '1s'],
  [9_940, '9.9s'],
  [10_400, '10s'],
  [86_340_000, '23h59m'],
  [86_400_000, '1d'],
  [2_599_500_000, '30d2h5m'],
  [2_599_507_300, '30d2h5m7s'],
])('the span of %d ms is rounded to %s', (ms, text) => expect(formatRoundedDuration(ms)).toBe(text))
