import { expect, test } from 'vitest'
import { toMilliseconds } from '#runtime/options/duration'

test.each([
  ['90s', 90_000],
  ['2m', 120_000],
  ['1m30s', 90_000],
  ['500ms', 500],
  ['1h', 3_600_000],
  ['1d', 86_400_000],
  ['0.5s', 500],
  [250, 250],
])('%s is %i ms', (duration, ms) => expect(toMilliseconds(duration)).toBe(ms))

test.each(['', '10', 'ten', '5 m', '3x', 'm'])('rejects "%s" and shows valid examples', (text) => {
  expect(() => toMilliseconds(text)).toThrow(`"${text}" is not a valid duration; use for example 90s`)
})
