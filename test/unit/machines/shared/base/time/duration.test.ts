import { describe, expect, test } from 'vitest'
import { formatDuration, formatHumanDuration, parseDuration } from '#base/time/duration'

const [S, M, H, D] = [1_000, 60_000, 3_600_000, 86_400_000]

test.each([
  ['2m30s', 150_000],
  ['1.5h', 5_400_000],
  ['-10ms', -10],
  ['0', 0],
  ['1h1m1s', 3_661_000],
  ['+5s', 5_000],
  ['100us', 0.1],
])('parses %s', (text, ms) => {
  expect(parseDuration(text)).toBeCloseTo(ms, 9)
})
test.each(['', '5', 's', '1d', '1 s', 'm5'])('rejects the invalid duration "%s"', (text) => {
  expect(parseDuration(text)).toBeUndefined()
})
test.each([
  [0, '0s'],
  [500, '500ms'],
  [1_500, '1.5s'],
  [150_000, '2m30s'],
  [3_600_000, '1h0m0s'],
  [-1_000, '-1s'],
  [0.0005, '500ns'],
  [0.25, '250µs'],
])('formats %d ms as Go does', (ms, text) => {
  expect(formatDuration(ms)).toBe(text)
})
describe('formatHumanDuration', () => {
  test.each([
    [-3 * S, '<invalid>'],
    [-S, '0s'],
    [119 * S, '119s'],
    [2 * M, '2m'],
    [2 * M + 5 * S, '2m5s'],
    [10 * M + 5 * S, '10m'],
    [179 * M, '179m'],
    [3 * H + 5 * M, '3h5m'],
    [8 * H + 5 * M, '8h'],
    [47 * H, '47h'],
    [2 * D + 5 * H, '2d5h'],
    [8 * D + 5 * H, '8d'],
    [400 * D, '400d'],
    [800 * D, '2y70d'],
    [4000 * D, '10y'],
    [730 * D, '2y'],
  ])('formats %d ms as %s', (ms, text) => {
    expect(formatHumanDuration(ms)).toBe(text)
  })
})
