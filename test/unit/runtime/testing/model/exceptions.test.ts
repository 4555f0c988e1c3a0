import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createMachineModel } from '#runtime/testing/graph/machine-model'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'

function jam(): never {
  throw new Error('jammed')
}

/** Only the second `eject` evaluates the guard. */
const createDeck = (guard: () => boolean = jam) =>
  createMachine({
    id: 'deck',
    initial: 'empty',
    states: {
      empty: { on: { insert: 'loaded' } },
      loaded: { on: { eject: 'unwinding' } },
      unwinding: { on: { eject: { guard, target: 'empty' } } },
    },
  })
const plan = (machine: ReturnType<typeof createDeck>, options: object = {}) =>
  planModelTest({
    machine,
    setup: () => ({}),
    events: { insert() {}, eject() {} },
    assertions: { '*'() {} },
    ...options,
  })

test.each(['transitions', 'random'])('with %s paths, an exception comes with the events that lead to it', (paths) => {
  expect(() => plan(createDeck(), { paths, traversal: { events: [{ type: 'insert', tape: 7 }] } })).toThrow(
    /the machine threw on "eject" in the state "unwinding", after insert {"tape":7} → eject: .*jammed\./s,
  )
})

test('an exception at the first event says so', () => {
  const machine = createDeck()
  expect(() => plan(machine, { fromState: machine.resolveState({ value: 'unwinding' }) })).toThrow(
    'in the state "unwinding", as the first event: ',
  )
})

test('a refusal comes with the events too', () => {
  expect(() => plan(createDeck(() => setTimeout(jam) !== undefined))).toThrow(
    /called setTimeout.*The events that lead there: insert → eject → eject/s,
  )
})

test('the errors of a model have the state and a path that can be replayed', () => {
  const model = createMachineModel(createDeck())
  expect(model.errors).toMatchObject([{ event: 'eject', state: 'unwinding' }])
  expect(model.errors.map(({ path }) => model.replay(path).value)).toEqual(['unwinding'])
})
