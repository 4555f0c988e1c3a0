import { expect, test } from 'vitest'
import { listGrowingParts } from './state-size.ts'

test.each([
  [[1, 2, 3, 4, 5, 6], true],
  [[2, 1, 4, 3, 6, 5], true],
  [[1, 2, 3, 4, 4, 4], false],
  [[1, 1, 1, 1, 2, 2], false],
  [[1, 5, 2, 6, 3, 7], false],
])('a part with the counts %j keeps growing: %s', (counts, isGrowing) => {
  expect(listGrowingParts(counts.map((count) => new Map([['part', count]])))).toEqual(isGrowing ? ['part'] : [])
})
