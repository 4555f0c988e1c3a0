import { expect, test } from 'vitest'
import { compileMachine } from '#runtime/actor-system/engines/compile/compile'
import { assertCompiledMatchesXState } from '#test/support/equivalence'
import {
  createTestContext,
  expectMatchesXState,
  TEST_INPUTS,
  testMachineSetup,
  toEvents,
} from '#test/support/fixtures/compile'
import { IS_SOAK } from '#test/support/soak'
import { generateRandomMachine } from './random-machine.ts'

test('matches XState on a flat machine with guarded, forbidden and targetless transitions', () => {
  const machine = testMachineSetup.createMachine({
    id: 'flat',
    context: createTestContext,
    initial: 'first',
    entry: ['report entry', 'count at entry'],
    exit: ['count at exit', 'report exit'],
    on: {
      go: { target: '.second', actions: 'send count' },
      up: { actions: ['count up', 'send and count', 'note'] },
    },
    states: {
      first: {
        entry: 'report entry',
        exit: ['report exit', 'count at exit'],
        on: {
          go: [
            {
              guard: 'count is even',
              target: 'second',
              actions: ['send count', 'send and count', 'send count'],
            },
            { guard: 'count is large', actions: 'reset count' },
          ],
          up: {},
          again: { target: 'first', reenter: true, actions: 'note' },
          stay: { target: 'first', actions: 'send nothing' },
        },
      },
      second: {
        entry: ['count at entry', 'report entry'],
        exit: 'report exit',
        on: {
          back: 'first',
          end: { target: 'third', actions: 'send count' },
          break: { guard: 'guard fails', target: 'first' },
          bad: { actions: 'break' },
        },
      },
      third: { type: 'final', entry: 'report entry', exit: 'count at exit' },
    },
  })
  const { covered } = assertCompiledMatchesXState(machine, {
    inputs: TEST_INPUTS,
    events: toEvents('go', 'up', 'again', 'stay', 'back', 'end', 'break', 'bad'),
  })
  expect(covered.missing).toEqual(['second: on break [guard fails] #2 → first', 'second: on bad #3'])
})

test('caches the compiled machine', () => {
  const machine = testMachineSetup.createMachine({ id: 'once', context: createTestContext })
  expect(compileMachine(machine)).toBe(compileMachine(machine))
})

test('propagates exceptions from actions and the context factory', () => {
  const machine = testMachineSetup.createMachine({
    id: 'failing',
    context: createTestContext,
    entry: 'break',
    on: { break: { guard: 'guard fails' }, up: { actions: ['count up', 'break'] } },
  })
  expect(() => compileMachine(machine).start({ count: 0 })).toThrow(
    'Action for event "never" was run on event "xstate.init"',
  )
  const broken = testMachineSetup.createMachine({ id: 'broken', context: () => JSON.parse('{') })
  expect(() => compileMachine(broken).start({})).toThrow(SyntaxError)
})

test('a machine that is done ignores events', () => {
  const machine = testMachineSetup.createMachine({
    id: 'short-lived',
    context: createTestContext,
    initial: 'over',
    states: { over: { type: 'final' } },
  })
  const { snapshot } = compileMachine(machine).start({ count: 0 })
  expect(snapshot.status).toBe('done')
  expect(compileMachine(machine).step(snapshot, { type: 'go' })).toEqual({ snapshot, effects: [] })
})

test('an unhandled event returns the same snapshot', () => {
  const machine = testMachineSetup.createMachine({
    id: 'ignores-events',
    context: createTestContext,
    on: { go: { actions: 'count up' } },
  })
  const { snapshot } = compileMachine(machine).start({ count: 0 })
  expect(compileMachine(machine).step(snapshot, { type: 'unheard' }).snapshot).toBe(snapshot)
})

test('throws on an infinite loop of always transitions', () => {
  const machine = testMachineSetup.createMachine({
    id: 'restless',
    context: createTestContext,
    initial: 'here',
    states: {
      here: { on: { go: 'there' } },
      there: { always: { target: 'beyond' } },
      beyond: { always: 'there' },
    },
  })
  const { snapshot } = compileMachine(machine).start({ count: 0 })
  expect(() => compileMachine(machine).step(snapshot, { type: 'go' })).toThrow(
    'restless, state there: infinite loop of always transitions (more than 1000 microsteps). ' +
      'Add a guard that ends the loop, or wait for an event.',
  )
})

test('matches XState on machines without states or with a static context', () => {
  expectMatchesXState(
    testMachineSetup.createMachine({
      id: 'bare',
      context: createTestContext,
      on: { go: { actions: 'send and count' } },
    }),
    'go',
  )
  expectMatchesXState(
    testMachineSetup.createMachine({ id: 'given', context: { log: [], count: 7 }, on: { go: { actions: 'note' } } }),
    'go',
  )
})

test('matches XState on randomly generated machines', () => {
  const MACHINE_COUNT = IS_SOAK ? 40 : 15
  for (let seed = 0; seed < MACHINE_COUNT; seed++) {
    assertCompiledMatchesXState(
      generateRandomMachine(seed),
      { inputs: TEST_INPUTS, events: toEvents('a', 'b', 'c', 'go') },
      { walks: 8, steps: 25 },
    )
  }
}, 60_000)
