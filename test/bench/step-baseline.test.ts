import { expect, test } from 'vitest'
import { updateBaseline } from './step-baseline.ts'

const earlier = { from: 90, to: 100, reason: 'Nodes report their images.' }
const baseline = { count: 100, rises: [earlier] }

test.each([undefined, '', ' '])('a rise is refused with the reason %j', (reason) => {
  expect(() => updateBaseline(baseline, 101, reason)).toThrow('rises from 100 to 101')
})

test('a rise is stored with its reason, after the earlier ones', () => {
  const reason = 'The look-ahead is longer.'
  expect(updateBaseline(baseline, 101, reason)).toEqual({
    count: 101,
    rises: [earlier, { from: 100, to: 101, reason }],
  })
})

test.each([99, 100])('a count of %i needs no reason, and stores none', (count) => {
  for (const reason of [undefined, 'Another row rises.'])
    expect(updateBaseline(baseline, count, reason)).toEqual({ count, rises: [earlier] })
})

test('a new row needs no reason', () => {
  expect(updateBaseline(undefined, 5)).toEqual({ count: 5 })
})
