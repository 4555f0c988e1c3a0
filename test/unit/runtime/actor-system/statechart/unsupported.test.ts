import { expect, test } from 'vitest'
import type { AnyStateNode } from 'xstate'
import { formatStateLocation, throwUnsupportedXStateFeature } from '#runtime/actor-system/statechart/unsupported'
import { createTestContext, testMachineSetup } from '#test/support/fixtures/compile'

const machine = testMachineSetup.createMachine({
  id: 'house',
  context: createTestContext,
  initial: 'room',
  states: { room: {} },
})
const root = machine.root as unknown as AnyStateNode

test('formats a location as the machine ID and state path', () => {
  expect(formatStateLocation(root)).toBe('house')
  expect(formatStateLocation(root.states.room as AnyStateNode)).toBe('house, state room')
})

test('the error names the location, the feature and an alternative', () => {
  expect(() => throwUnsupportedXStateFeature(root, 'a ghost', 'Write a guest.')).toThrow(
    'house: a ghost is not supported by the compiler. Write a guest.',
  )
})
