import { expect, test } from 'vitest'
import { compileMachine } from '#runtime/actor-system/engines/compile/compile'
import { createTestContext, expectMatchesXState, testMachineSetup } from '#test/support/fixtures/compile'

test('every region takes its own transition on one event, in the order of the regions', () => {
  const machine = testMachineSetup.createMachine({
    id: 'two-regions',
    context: createTestContext,
    type: 'parallel',
    on: { go: { actions: 'send nothing' }, up: { actions: 'send count' } },
    states: {
      left: {
        initial: 'first',
        states: {
          first: { exit: 'report exit', on: { go: { target: 'second', actions: 'send and count' } } },
          second: { entry: 'report entry', on: { back: { target: 'first', actions: 'note' } } },
        },
      },
      right: {
        initial: 'first',
        states: {
          first: { exit: 'report exit', on: { go: { target: 'second', actions: 'send and count' } } },
          second: {
            entry: 'count at entry',
            on: { back: { guard: 'count is even', target: 'first' }, up: { actions: 'count up' } },
          },
        },
      },
    },
  })
  expectMatchesXState(machine, 'go', 'back', 'up')
  const { snapshot } = compileMachine(machine).start({ count: 0 })
  expect(compileMachine(machine).step(snapshot, { type: 'go' }).snapshot.value).toEqual({
    left: 'second',
    right: 'second',
  })
})

test('a transition on an ancestor fires only when no region takes one', () => {
  expectMatchesXState(
    testMachineSetup.createMachine({
      id: 'around',
      context: createTestContext,
      initial: 'both',
      on: {
        go: [
          { guard: 'count is even', actions: ['count up', 'send count'] },
          { target: '.neither', actions: 'note' },
        ],
      },
      states: {
        both: {
          type: 'parallel',
          on: { go: { guard: 'count is small', actions: 'send and count' } },
          states: {
            left: {
              on: { go: { guard: 'count is even', actions: ['note', 'count up'] }, up: { actions: 'reset count' } },
            },
            right: {
              initial: 'only',
              states: { only: { on: { go: { guard: 'count is even', actions: 'reset count' } } } },
            },
          },
        },
        neither: { on: { up: { actions: 'count up' }, back: { target: 'both', actions: 'reset count' } } },
      },
    }),
    'go',
    'back',
    'up',
  )
})

test('always transitions of all regions fire together, and one on a shared ancestor fires once', () => {
  expectMatchesXState(
    testMachineSetup.createMachine({
      id: 'always',
      context: createTestContext,
      type: 'parallel',
      always: { guard: 'count is small', actions: ['count up', 'send count'] },
      states: {
        left: {
          initial: 'first',
          states: {
            first: { always: { guard: 'count is large', target: 'second', actions: 'send and count' } },
            second: { on: { back: { target: 'first', actions: 'reset count' } } },
          },
        },
        right: {
          initial: 'first',
          states: {
            first: { always: [{ guard: 'event is go', target: 'second', actions: 'note' }] },
            second: { entry: 'report entry', on: { back: 'first' } },
          },
        },
        passive: {},
      },
    }),
    'back',
    'go',
  )
})

test('always transitions are evaluated on every event and after every change', () => {
  expectMatchesXState(
    testMachineSetup.createMachine({
      id: 'looking',
      context: createTestContext,
      initial: 'counting',
      always: { guard: 'event is go', actions: 'send count' },
      states: {
        counting: {
          always: [
            { guard: 'count is large', target: 'enough', actions: 'note' },
            { guard: 'event is go', actions: 'count up' },
          ],
          on: { up: { actions: 'count up' } },
        },
        enough: { entry: 'report entry', on: { again: { target: 'counting', actions: ['reset count', 'note'] } } },
      },
    }),
    'go',
    'up',
    'again',
  )
})
