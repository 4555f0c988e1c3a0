import { expect, test } from 'vitest'
import { matchesCalicoSelector } from '#api/selectors/calico-selector'

const LABELS = { app: 'web-api', 'example.com/tier': 'front' }

test.each([
  ['', true],
  ['all()', true],
  ['global()', false],
  ["app == 'web-api'", true],
  ['app=="db"', false],
  ["missing != 'db'", true],
  ["app != 'web-api'", false],
  ['has(example.com/tier) && !has(constructor)', true],
  ["app in {'db', 'web-api'}", true],
  ["app not in {'db', 'web-api'}", false],
  ["missing not in {'db'}", true],
  ["app starts with 'web' && app ends with 'api' && app contains 'b-a'", true],
  ["missing contains ''", false],
  ['all() || all() && global()', true],
  ['(all() || all()) && global()', false],
  ["app = 'web-api'", false],
  ['!(all()', false],
  ['all() all()', false],
  ["app notin{'db',} && app startswith'web' && ! !has( app )", true],
  ['app not in {}', true],
  ["app in {'db' 'web-api'}", false],
  ["app in {,'web-api'}", false],
  ["!app-contains 'x'", false],
])('the selector %j gives %s', (selector, expected) => {
  expect(matchesCalicoSelector(selector, LABELS)).toBe(expected)
})

test('a selector that is nested without end matches nothing', () => {
  expect(matchesCalicoSelector('('.repeat(100_000), LABELS)).toBe(false)
})
