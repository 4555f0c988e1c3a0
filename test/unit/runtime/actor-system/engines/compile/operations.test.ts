import { describe, expect, test } from 'vitest'
import { type AnyStateMachine, assign, type EventObject, enqueueActions, raise, setup } from 'xstate'
import { createActionHelpers, currentEventDeliveryMetadata } from '#actor-model/contract'
import { compileMachine } from '#runtime/actor-system/engines/compile/compile'
import {
  createTestContext,
  expectMatchesXState,
  type LoggingContext,
  testMachineSetup,
} from '#test/support/fixtures/compile'

test('effects follow exit, transition and entry order, and each action sees earlier context changes', () => {
  const machine = testMachineSetup.createMachine({
    id: 'orders',
    context: createTestContext,
    initial: 'here',
    states: {
      here: {
        exit: ['report exit', 'count at exit', 'report exit'],
        on: { go: { target: 'there', actions: ['send count', 'count up', 'send and count', 'send count'] } },
      },
      there: { entry: ['report entry', 'count up', 'count at entry', 'report entry'], on: { back: 'here' } },
    },
  })
  expectMatchesXState(machine, 'go', 'back')
  const { snapshot } = compileMachine(machine).start({ count: 0 })
  const { effects } = compileMachine(machine).step(snapshot, { type: 'go' })
  expect(effects.map((effect) => (effect.do === 'send' ? effect.event.type : effect.do))).toEqual([
    ...['exit 0 go', 'exit counted 0', 'exit 1 go'],
    ...['count 1', 'go', '2 on go', 'count 3', 'go'],
    ...['entry 3 go', 'entry counted 4', 'entry 5 go'],
  ])
})

describe('a state timer', () => {
  const machine = testMachineSetup.createMachine({
    id: 'timers',
    context: createTestContext,
    initial: 'waiting',
    after: { short: { actions: 'send count' } },
    states: {
      waiting: {
        entry: ['report entry', 'count up'],
        exit: 'report exit',
        after: {
          short: [{ guard: 'count is even', target: 'over', actions: 'note' }, { actions: 'send and count' }],
          'as long as counted': { target: 'waiting', reenter: true },
        },
        on: { go: 'over', again: { target: 'waiting', reenter: true }, up: { actions: 'count up' } },
      },
      over: { entry: 'report entry', on: { back: 'waiting' } },
    },
  })

  test('runs as in XState', () => expectMatchesXState(machine, 'go', 'again', 'back', 'up'))

  test('is set after the entry actions using the updated context, and cancelled after the exit actions', () => {
    currentEventDeliveryMetadata.at = 1
    const initial = compileMachine(machine).start({ count: 2 })
    expect(initial.effects.filter(({ do: kind }) => kind === 'setTimer')).toMatchObject([
      { key: 'xstate.after.short.timers', afterMs: 10 },
      { key: 'xstate.after.short.timers.waiting', afterMs: 10, event: { type: 'xstate.after.short.timers.waiting' } },
      { key: 'xstate.after.as long as counted.timers.waiting', afterMs: 3_012 },
    ])
    const exited = compileMachine(machine).step(initial.snapshot, { type: 'go' })
    expect(exited.effects.map(({ do: kind }) => kind)).toEqual(['send', 'cancel', 'cancel', 'send'])
  })
})

test('does not mutate an effect list returned by an action', () => {
  const requests = [{ do: 'sync', key: 'first' }] as const
  const { effect } = createActionHelpers<LoggingContext, EventObject>()
  const actions = { first: effect(() => requests), second: effect(() => ({ do: 'sync', key: 'second' })) }
  const machineSetup = setup({ types: { context: {} as LoggingContext, events: {} as EventObject }, actions })
  const listMachine = machineSetup.createMachine({
    id: 'listed',
    context: { log: [], count: 0 },
    on: { go: { actions: ['first', 'second'] } },
  })
  const { effects } = compileMachine(listMachine).step(compileMachine(listMachine).start({}).snapshot, { type: 'go' })
  expect(effects).toEqual([requests[0], { do: 'sync', key: 'second' }])
  expect(requests).toHaveLength(1)
})

/** Builds a deliberately invalid machine, bypassing type checks. */
const buildMachine = (config: object, implementations: object = {}): AnyStateMachine => {
  const machine = setup(implementations as never).createMachine({ id: 'strange', initial: 'here', ...config } as never)
  return machine as unknown as AnyStateMachine
}
const withState = (state: object, implementations: object = {}) =>
  buildMachine({ states: { here: state } }, implementations)
const regions = { type: 'parallel', states: { left: {}, right: {}, where: { type: 'history' } } }

describe('rejects an unsupported feature with its location and an alternative:', () => {
  test.each([
    ['invoke', withState({ invoke: { src: 'x' } }), 'invoke is not supported by the compiler. Use effect('],
    ['output', withState({ type: 'final', output: 1 }), 'output is not supported by the compiler. Send the result'],
    [
      'a wildcard',
      withState({ on: { '*': {} } }),
      'the wildcard event "*" is not supported by the compiler. Name every',
    ],
    ['a partial wildcard', withState({ on: { 'a.*': {} } }), 'the wildcard event "a.*" is not supported'],
    ['an inline action', withState({ entry: assign({}) }), 'an inline action (xstate.assign) is not supported'],
    ['an inline function', withState({ exit: () => undefined }), 'an inline action (a function) is not supported'],
    ['a raised event', withState({ entry: raise({ type: 'x' }) }), 'an inline action (xstate.raise) is not supported'],
    [
      'a delayed event',
      withState({ entry: raise({ type: 'x' }, { id: 'x', delay: 1 }) }),
      'an inline action (xstate.raise)',
    ],
    ['an inline guard', withState({ on: { go: { guard: () => true } } }), 'an inline guard is not supported'],
    [
      'a missing action',
      withState({ entry: 'report' }),
      'the action "report" is not supported by the compiler. Declare it',
    ],
    ['a missing guard', withState({ always: { guard: 'ready' } }), 'the guard "ready" is not supported'],
    ['a missing delay', withState({ after: { 'grace perod': {} } }), 'the delay "grace perod" is not supported'],
    ['parameters', withState({ entry: { type: 'x', params: {} } }), 'passing parameters to "x" is not supported'],
    [
      'a plain XState action',
      withState({ entry: 'x' }, { actions: { x: enqueueActions(() => undefined) } }),
      'the implementation of action "x" is not supported by the compiler. Use update, effect or updateWithEffects.',
    ],
    [
      'a plain guard',
      withState({ always: { guard: 'x' } }, { guards: { x: () => false } }),
      'the implementation of guard "x"',
    ],
    ['a plain delay', withState({ after: { x: {} } }, { delays: { x: () => 1 } }), 'the implementation of delay "x"'],
    [
      'targets inside each other',
      withState({ on: { go: { target: ['#strange', '#strange.here'] } } }),
      'a transition to several states',
    ],
    [
      'a region beside the history of all regions',
      buildMachine({ states: { here: { on: { go: { target: ['both.left', 'both.where'] } } }, both: regions } }),
      'a transition to several states that cannot be active together is not supported by the compiler. Name one',
    ],
  ])('%s', (_, machine, message) => {
    expect(() => compileMachine(machine)).toThrow(`strange, state here: ${message}`)
  })

  test('a transition to the history of an ancestor', () => {
    const states = { a: { on: { go: 'where' } }, b: {}, where: { type: 'history' } }
    const message = 'strange, state here.a: a transition to the history of an ancestor is not supported'
    expect(() => compileMachine(withState({ initial: 'a', states }))).toThrow(message)
  })

  test('a history state whose default target is outside its parent', () => {
    const states = { a: {}, where: { type: 'history', target: '#strange.there' } }
    const machine = buildMachine({ states: { here: { initial: 'a', states }, there: {} } })
    const message =
      'strange, state here.where: this default history target is not supported by the compiler. Name a target'
    expect(() => compileMachine(machine)).toThrow(message)
  })

  test('an action used as a guard, or a guard used as an action', () => {
    const { effect, when } = createActionHelpers<Record<string, never>, EventObject>()
    const [action, guard] = [effect(() => []), when(() => true)]
    expect(() => compileMachine(withState({ always: { guard: 'x' } }, { guards: { x: action } }))).toThrow(
      'the implementation of guard "x"',
    )
    expect(() => compileMachine(withState({ entry: 'x' }, { actions: { x: guard } }))).toThrow(
      'the implementation of action "x"',
    )
  })
})
