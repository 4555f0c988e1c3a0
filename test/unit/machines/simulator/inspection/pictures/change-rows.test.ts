import { expect, test } from 'vitest'
import { formatRowEnd } from '#inspection/pictures/change-rows'

test.each([
  [[1_001], undefined],
  [[1_001, 1_100], undefined],
  [[1_001, 1_050, 1_101], 'last at 1.101s'],
])('a row with changes at %j ms adds %j', (timesMs, text) => {
  expect(formatRowEnd(timesMs.map((atMs) => ({ atMs })))).toBe(text)
})
