import { expect, test } from 'vitest'
import { areTheSame, Lately } from '../../../../machines/lib/lately.ts'

test('the last few are found, and no earlier ones', () => {
  const lately = new Lately<number>(2)
  const kept = [1, 2, 3].map((item) => lately.keep(item))
  expect(kept.map((item) => lately.find((each) => each === item))).toEqual([undefined, 2, 3])
})

test('lists are the same when they hold the very same items', () => {
  const one = {}
  expect([[one], [{}], [one, one]].map((other) => areTheSame([one], other))).toEqual([true, false, false])
})
