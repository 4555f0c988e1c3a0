import { expect, test } from 'vitest'
import { getScaledValueFromIntOrPercent } from '#api/meta/int-or-percent'

test.each([
  ['returns a number unchanged', 3, 10, true, 3],
  ['rounds a percentage up', '25%', 10, true, 3],
  ['rounds a percentage down', '25%', 10, false, 2],
  ['a percentage of zero is zero', '25%', 0, true, 0],
  ['rejects a string that is not a percentage', 'many', 10, true, undefined],
])('%s', (_name, value, total, up, expected) => {
  expect(getScaledValueFromIntOrPercent(value, total, up)).toBe(expected)
})
