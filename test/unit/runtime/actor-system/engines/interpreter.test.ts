import { describe, expect, test } from 'vitest'
import { type AnyStateMachine, assign, type EventObject, enqueueActions, setup } from 'xstate'
import { cancelTimer, createActionHelpers, currentEventDeliveryMetadata, send } from '#actor-model/contract'
import { startInterpretedMachine, stepInterpretedMachine } from '#runtime/actor-system/engines/interpreter'

interface Count {
  readonly count: number
}
const { update, effect, updateWithEffects, when, delay } = createActionHelpers<Count, EventObject>()
const counter = setup({
  types: { context: {} as Count, events: {} as EventObject, input: {} as number },
  delays: { 'a while': delay(({ count }, _, { at }) => count + at) },
  guards: { 'count reached limit': when(({ count }) => count >= 2) },
  actions: {
    'count up': update(({ count }) => ({ count: count + 1 })),
    'send count': effect(({ count }) => [send('a/b', { type: `count ${count}` }), cancelTimer('x')]),
    'send and increment': updateWithEffects(({ count }, event) => [
      { count: count + 1 },
      send('a/b', { type: event.type }),
    ]),
    fail: update(() => {
      throw new Error('it broke')
    }),
  },
}).createMachine({
  id: 'counter',
  context: ({ input }) => ({ count: input }),
  initial: 'counting',
  states: {
    counting: {
      entry: 'send count',
      after: { 'a while': 'over' },
      always: { guard: 'count reached limit', target: 'over' },
      on: { up: { actions: ['count up', 'send and increment', 'send count'] }, fail: { actions: 'fail' } },
    },
    over: { type: 'final', entry: 'send and increment' },
  },
})

const TIMER = 'xstate.after.a while.counter.counting'

test('returns effects in the order that actions produced them', () => {
  currentEventDeliveryMetadata.at = 100
  const initial = startInterpretedMachine(counter, 0)
  expect(initial.effects).toEqual([
    send('a/b', { type: 'count 0' }),
    cancelTimer('x'),
    { do: 'setTimer', key: 'xstate.after.a while.counter.counting', afterMs: 100, event: { type: TIMER } },
  ])
  const { snapshot, effects } = stepInterpretedMachine(counter, initial.snapshot, { type: 'up' })
  expect(effects.map((effect) => (effect.do === 'send' ? effect.event.type : effect.do))).toEqual([
    ...['up', 'count 2', 'cancel'],
    ...['cancel', 'up'],
  ])
  expect([snapshot.status, snapshot.context]).toEqual(['done', { count: 3 }])
})
test('an unhandled event changes nothing', () => {
  const { snapshot } = startInterpretedMachine(counter, 0)
  expect(stepInterpretedMachine(counter, snapshot, { type: 'unheard' })).toEqual({ snapshot, effects: [] })
})

test('a machine that is done ignores events', () => {
  const { snapshot } = startInterpretedMachine(counter, 2)
  expect(snapshot.status).toBe('done')
  expect(stepInterpretedMachine(counter, snapshot, { type: 'up' })).toEqual({ snapshot, effects: [] })
})

test('propagates exceptions from actions', () => {
  expect(() => stepInterpretedMachine(counter, startInterpretedMachine(counter, 0).snapshot, { type: 'fail' })).toThrow(
    'it broke',
  )
})

test('throws on an infinite loop of always transitions', () => {
  const machine = setup({}).createMachine({
    id: 'round',
    initial: 'a',
    states: { a: { always: 'b' }, b: { always: 'a' } },
  })
  expect(() => startInterpretedMachine(machine, undefined)).toThrow('Infinite loop detected')
})

test('reports every transition taken to the listener of that step only', () => {
  const events: string[] = []
  stepInterpretedMachine(counter, startInterpretedMachine(counter, 0).snapshot, { type: 'up' }, (_, transition) =>
    events.push((transition as { eventType: string }).eventType),
  )
  stepInterpretedMachine(counter, startInterpretedMachine(counter, 0).snapshot, { type: 'up' })
  expect(events).toEqual(['up', ''])
})

describe('a machine may not', () => {
  const child = setup({}).createMachine({ id: 'child' })
  const withEntryAction = (entry: unknown): AnyStateMachine =>
    setup({ actors: { child } }).createMachine({
      id: 'eager',
      entry,
      context: {},
    } as never) as unknown as AnyStateMachine

  test.each([
    [
      'run an arbitrary function as an action',
      withEntryAction(function wave() {}),
      'A machine may not run the action "wave". Use update, effect or updateWithEffects. (machines/actor-model/contract.ts)',
    ],
    ['reference an undeclared action', withEntryAction('report'), 'A machine may not run the action "report".'],
    [
      'spawn',
      withEntryAction(assign({ map: ({ spawn }) => spawn('child' as never) as never })),
      'A machine may not spawn or invoke.',
    ],
    [
      'enqueue a sendTo action',
      withEntryAction(enqueueActions(({ enqueue, self }) => enqueue.sendTo(self, { type: 'x' }))),
      'A machine may not run the action "xstate.sendTo".',
    ],
  ])('%s', (_, machine, message) => {
    expect(() => startInterpretedMachine(machine, {})).toThrow(message)
  })

  test('invoke', () => {
    const machine = setup({ actors: { child } }).createMachine({ id: 'eager', invoke: { src: 'child' } })
    expect(() => startInterpretedMachine(machine, {})).toThrow(
      'A machine may not spawn or invoke. Use effect(() => spawn(',
    )
  })
})
