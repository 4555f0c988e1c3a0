import { expect, test } from 'vitest'
import { formatStateValue, pickChangedStateRegions } from '#runtime/actor-system/statechart/state-value'

test.each([
  ['idle', 'idle'],
  [{ leading: 'idle' }, 'leading.idle'],
  [{ rolling: { scaling: 'up' } }, 'rolling.scaling.up'],
  [{ lamps: 'on', bell: { loud: 'very' } }, 'lamps.on, bell.loud.very'],
  [{ done: {} }, 'done'],
  [{}, ''],
] as const)('formats %j as "%s"', (value, expected) => {
  expect(formatStateValue(value)).toBe(expected)
})

test.each([
  ['idle', 'busy', 'busy'],
  [{ lamps: 'on', bell: { loud: 'very' } }, { lamps: 'off', bell: { loud: 'very' } }, 'lamps.off'],
  [{ house: { lamps: 'on', bell: 'on' } }, { house: { lamps: 'on', bell: 'off' } }, 'house.bell.off'],
  [{ lamps: 'on' }, { bell: 'on' }, 'bell.on'],
  [{ lamps: 'on' }, 'dark', 'dark'],
] as const)('from %j to %j, the changed regions are "%s"', (before, after, expected) => {
  expect(formatStateValue(pickChangedStateRegions(before, after))).toBe(expected)
})
