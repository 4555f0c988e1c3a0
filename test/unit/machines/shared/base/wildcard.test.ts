import { expect, test } from 'vitest'
import { matchesWildcard } from '#base/wildcard'

test.each([
  ['a*', 'abc', true],
  ['a?c', 'abc', true],
  ['*nginx*', 'docker.io/library/nginx:1', true],
  ['a.c', 'abc', false],
  ['[x]', '[x]', true],
  ['a', 'ab', false],
])('%s matches %s: %s', (pattern, text, expected) => {
  expect(matchesWildcard(pattern, text)).toBe(expected)
})
