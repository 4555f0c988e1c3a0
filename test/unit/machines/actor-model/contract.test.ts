import { describe, expect, test } from 'vitest'
import { setup } from 'xstate'
import { createActionHelpers, currentEventDeliveryMetadata, initialContext, send } from '#actor-model/contract'
import { startInterpretedMachine, stepInterpretedMachine } from '#runtime/actor-system/engines/interpreter'

interface Count {
  readonly count: number
}
interface Up {
  readonly type: 'up'
  readonly by: number
}
interface Down {
  readonly type: 'down'
}

describe('action helpers', () => {
  const { update, effect, updateWithEffects, when, delay } = createActionHelpers<Count, Up | Down>()
  const machine = setup({
    types: { context: {} as Count, events: {} as Up | Down, input: {} as Count },
    delays: { 'count-based delay': delay(({ count }, _, { at }) => count + at) },
    guards: { 'increment is large': when('up', ({ count }, { by }, { at }) => by > count + at) },
    actions: {
      add: update('up', ({ count }, { by }) => ({ count: count + by })),
      'send count': effect(({ count }, { type }, { self }) => send(self, { type: `${type} ${count}` })),
      'add and send': updateWithEffects('up', ({ count }, { by }) => [
        { count: count + by },
        [send('a/b', { type: 'more' })],
      ]),
    },
  }).createMachine({
    id: 'count',
    context: initialContext((input: Count, { at }) => ({ count: input.count + at })),
    initial: 'low',
    states: {
      low: {
        entry: 'send count',
        on: {
          up: [{ guard: 'increment is large', target: 'high', actions: 'add and send' }, { actions: 'add' }],
          down: { guard: 'increment is large', target: 'high', actions: 'add' },
        },
      },
      high: { on: { down: { actions: 'add' } }, after: { 'count-based delay': 'low' } },
    },
  })
  Object.assign(currentEventDeliveryMetadata, { self: 'count/a', at: 10 })
  const first = startInterpretedMachine(machine, { count: 1 })

  test('receive the context, event and delivery, including at actor start', () => {
    expect(first.snapshot.context).toEqual({ count: 11 })
    expect(first.effects).toEqual([send('count/a', { type: 'xstate.init 11' })])
    expect(stepInterpretedMachine(machine, first.snapshot, { type: 'up', by: 5 } as never).snapshot.context).toEqual({
      count: 16,
    })
  })

  test('updateWithEffects changes context and returns effects, and delay reads the context', () => {
    const { snapshot, effects } = stepInterpretedMachine(machine, first.snapshot, { type: 'up', by: 50 } as never)
    expect([snapshot.value, snapshot.context]).toEqual(['high', { count: 61 }])
    expect(effects).toMatchObject([
      { do: 'send', event: { type: 'more' } },
      { do: 'setTimer', afterMs: 71 },
    ])
  })

  test('on an undeclared event type, a guard is false and an action throws', () => {
    expect(stepInterpretedMachine(machine, first.snapshot, { type: 'down' }).snapshot.value).toBe('low')
    const high = stepInterpretedMachine(machine, first.snapshot, { type: 'up', by: 50 } as never).snapshot
    expect(() => stepInterpretedMachine(machine, high, { type: 'down' })).toThrow(
      'Action for event "up" was run on event "down"',
    )
  })
})
