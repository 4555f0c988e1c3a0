import { expect, test } from 'vitest'
import { assertEventType, toEffectList } from '#actor-model/action-results'
import { busy, syncDisk } from '#actor-model/contract'

test('wraps a single effect in a list and returns a list unchanged', () => {
  const several = [busy(1), syncDisk()]
  expect(toEffectList(busy(1))).toEqual([busy(1)])
  expect(toEffectList(several)).toBe(several)
})

test('an action accepts only its declared event type, or any event if it declares none', () => {
  expect(() => assertEventType('go', { type: 'go' })).not.toThrow()
  expect(() => assertEventType(undefined, { type: 'stop' })).not.toThrow()
  expect(() => assertEventType('go', { type: 'stop' })).toThrow('Action for event "go" was run on event "stop"')
})
