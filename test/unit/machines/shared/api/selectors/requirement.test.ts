import { expect, test } from 'vitest'
import { matchesLabelRequirement, matchesLabelRequirements, parseInt64 } from '#api/selectors/requirement'

test('an empty requirement list matches everything', () => {
  expect(matchesLabelRequirements([], undefined)).toBe(true)
})
test('compares integers numerically with 64-bit precision', () => {
  const gt = (label: string, value: string) =>
    matchesLabelRequirement({ key: 'n', operator: 'Gt', values: [value] }, { n: label })
  expect([gt('10', '9'), gt('9', '10'), gt('9007199254740993', '9007199254740992'), gt('-1', '-2')]).toEqual([
    true,
    false,
    true,
    true,
  ])
})
test('Lt with more than one value never matches', () => {
  expect(matchesLabelRequirement({ key: 'n', operator: 'Lt', values: ['1', '2'] }, { n: '0' })).toBe(false)
})
test.each([
  ['+5', 5n],
  ['007', 7n],
  ['-1', -1n],
  ['9223372036854775807', 2n ** 63n - 1n],
  ['9223372036854775808', undefined],
  ['5.0', undefined],
  ['', undefined],
])('parseInt64(%j) is %s', (text, number) => {
  expect(parseInt64(text)).toBe(number)
})
