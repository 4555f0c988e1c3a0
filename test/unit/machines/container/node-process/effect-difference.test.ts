import { expect, test } from 'vitest'
import { describeFirstDifference } from '#machines/container/node-process/effect-difference'

test('an added or missing effect is a difference', () => {
  expect(describeFirstDifference([{}], [{}])).toBeUndefined()
  expect(describeFirstDifference([], [{}])).toBe('first nothing, and then {}')
  expect(describeFirstDifference([{}], [])).toBe('first {}, and then nothing')
})

test('a long effect is shown at its start and where it differs', () => {
  const output = (middle: string) => [{ text: 'x'.repeat(500) + middle + 'x'.repeat(500) }]
  expect(describeFirstDifference(output('A'), output('B'))).toMatch(/^first \{"text":"x+…x{60}Ax{59}…, .*Bx{59}…$/)
})
