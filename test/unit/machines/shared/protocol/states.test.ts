import { expect, test } from 'vitest'
import type { leaderElectorMachine } from '#client/leader-election/leader-elector'
import { hasEntered, isInState } from '#protocol/states'

type Elector = typeof leaderElectorMachine
const HOLDING = { leading: 'holding' }

test.each([
  [HOLDING, true],
  ['leading.holding', true],
  ['lost', false],
  [undefined, false],
])('whether %j is within a parent state is %s', (value, expected) => {
  expect(isInState<Elector>(value, 'leading')).toBe(expected)
})

test.each([
  [HOLDING, true],
  [{ leading: { holding: 'child' } }, true],
  [{ leading: 'renewing' }, false],
  [{ leading: { renewing: 'holding' } }, false],
  [{ following: 'holding' }, false],
  ['leading', false],
])('whether %j is within a nested state is %s', (value, expected) => {
  expect(isInState<Elector>(value, 'leading.holding')).toBe(expected)
})

test.each([
  [undefined, HOLDING, true],
  ['lost', HOLDING, true],
  [HOLDING, HOLDING, false],
  [HOLDING, 'lost', false],
  ['lost', 'lost', false],
])('whether a step from %j to %j enters the state is %s', (before, after, expected) => {
  expect(hasEntered<Elector>({ before, after }, 'leading.holding')).toBe(expected)
})

test('a misspelled state is a type error', () => {
  // @ts-expect-error The machine has no such state.
  expect(isInState<Elector>(HOLDING, 'leading.holdign')).toBe(false)
})
