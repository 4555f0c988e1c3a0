import { expect, test, vi } from 'vitest'
import { isChangedByMask, matchesAnswer } from '#cli/helm/answers'

const toOutput = (stdout: string) => ({ exitCode: 0, stdout, stderr: '' })

test.each([
  ['a hash', 'sum: 1f', 'sum: 2e', 'sum: 1f', true],
  ['a random word', 'key: a+b/c=', 'key: xy.z', 'key: a/bc', false],
  ['a hash beside a random word', '1f-abc', '2e-def', '1f-ghi', true],
  ['a further line', 'a: 1', 'a: 1\nb: 2', 'a: 1', true],
  ['only punctuation', 'a: []', 'a: {}', 'a: []', true],
  ['a random number of words', 'a', 'b', 'c d', true],
])('whether a mask has changed an output that differs in %s', (_, output, masked, repeated, expected) => {
  expect(isChangedByMask(toOutput(output), toOutput(masked), () => toOutput(repeated))).toBe(expected)
})

test('an equal output needs no third rendering', () => {
  const repeat = vi.fn()
  expect(isChangedByMask(toOutput('a'), toOutput('a'), repeat)).toBe(false)
  expect(repeat).not.toHaveBeenCalled()
})

test.each([
  [{ digest: 'a' }, true],
  [{ digest: 'b' }, false],
  [{ digest: 'a', incidental: 'x' }, true],
  [{ digest: 'a', incidental: 'y' }, false],
])('the answer %j matches: %s', (answer, expected) => {
  expect(matchesAnswer({ path: '/', accept: '', ...answer }, { digest: 'a', incidental: 'x' })).toBe(expected)
})
