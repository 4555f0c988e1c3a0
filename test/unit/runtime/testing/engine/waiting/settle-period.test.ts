import { expect, test } from 'vitest'
import { needsSettling, type SettleFacts } from '#runtime/testing/engine/waiting/settle-period'

const NO_OPEN_CONDITION: SettleFacts = { lastSettled: 'never', hasActiveAlways: false, hasUnmetSometimes: false }

test.each<[string, Partial<SettleFacts>, boolean]>([
  ['a run without an always or an unmet sometimes does not settle', {}, false],
  ['an always gets a window after the script', { hasActiveAlways: true }, true],
  ['an always gets another window once time has passed', { hasActiveAlways: true, lastSettled: 'earlier' }, true],
  ['an always gets no second window at once', { hasActiveAlways: true, lastSettled: 'now' }, false],
  ['an unmet sometimes gets a window after the script', { hasUnmetSometimes: true }, true],
  ['an unmet sometimes gets no second window', { hasUnmetSometimes: true, lastSettled: 'earlier' }, false],
])('%s', (_, facts, expected) => {
  expect(needsSettling({ ...NO_OPEN_CONDITION, ...facts })).toBe(expected)
})
