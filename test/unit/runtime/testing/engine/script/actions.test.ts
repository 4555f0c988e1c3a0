import { expect, test } from 'vitest'
import { type CheckCounts, isActionUnchecked } from '#runtime/testing/engine/script/actions'

test.each<[string, CheckCounts, boolean]>([
  ['an action after the last check is unchecked', { beforeAction: 1, afterScript: 1, hasLaterCheck: false }, true],
  ['a check after the action covers it', { beforeAction: 1, afterScript: 2, hasLaterCheck: false }, false],
  ['an active always covers it', { beforeAction: 1, afterScript: 1, hasLaterCheck: true }, false],
  [
    'a script without any check is left to the verdict',
    { beforeAction: 0, afterScript: 0, hasLaterCheck: false },
    false,
  ],
])('%s', (_, counts, expected) => {
  expect(isActionUnchecked(counts)).toBe(expected)
})
