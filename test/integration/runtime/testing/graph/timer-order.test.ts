import { getShortestPaths } from '@xstate/graph'
import { expect, test } from 'vitest'
import { type AnyStateMachine, assign, createMachine } from 'xstate'
import { createMachineModel, type MachineModelOptions } from '#runtime/testing/graph/machine-model'
import { planModelTest } from '#runtime/testing/model/planning/test-plan'

const expiring = (delay: number, transition: object = {}, on: object = {}) => ({
  initial: 'on',
  states: { on: { after: { [delay]: { target: 'off', ...transition } }, on }, off: {} },
})
const polling = (delay: number) => ({
  initial: 'on',
  states: { on: { after: { [delay]: 'off' } }, off: { after: { [delay]: 'on' } } },
})
const parallel = (a: object, b: object, others: object = {}): AnyStateMachine =>
  createMachine({ type: 'parallel', context: { count: 0 }, states: { a, b, ...others } })
const login = parallel(expiring(30_000), expiring(120_000))
const heartbeat = parallel(polling(1000), expiring(3_600_000))
const count = assign(({ context }) => ({ count: context.count + 1 }))

function describeModel(machine: AnyStateMachine, modelOptions?: MachineModelOptions<AnyStateMachine>) {
  const { logic, options, complete, assumptions } = createMachineModel(machine, modelOptions)
  const states = getShortestPaths(logic, options).map(({ state: { value } }) => `${value.a} ${value.b}`)
  return { states: [...new Set(states)].sort(), complete, assumptions }
}
const IN_ORDER = ['off off', 'off on', 'on on']
const ANY_ORDER = ['off off', 'off on', 'on off', 'on on']

test.each<[string, AnyStateMachine, string[]]>([
  ['the shorter timer fires first', login, IN_ORDER],
  ['of equal timers, the first fires first', parallel(expiring(5), expiring(5)), IN_ORDER],
  [
    'an event can restart the shorter timer',
    parallel(expiring(5, {}, { renew: { target: 'on', reenter: true } }), expiring(9)),
    ANY_ORDER,
  ],
  [
    'an event can precede a delay of 0',
    parallel(expiring(0), expiring(9, {}, { end: 'off' }), { c: expiring(20) }),
    ANY_ORDER,
  ],
  ['three pollers stay complete', parallel(polling(1000), polling(1700), { c: polling(2300) }), ANY_ORDER],
])('%s', (_, machine, states) => {
  expect(describeModel(machine)).toEqual({ states, complete: true, assumptions: [] })
})

test.each<[string, AnyStateMachine, MachineModelOptions<AnyStateMachine>?]>([
  ['gave up', heartbeat],
  ['have a guard', parallel(expiring(5, { guard: () => true }), expiring(9))],
  ['With serializeState', login, { serializeState: ({ value }) => JSON.stringify(value) }],
  ['pending in fromState', login, { fromState: login.resolveState({ value: {}, context: {} }) }],
])('a complete model says why timers may be out of order: %s', (reason, machine, options) => {
  expect(describeModel(machine, options)).toEqual({
    states: ANY_ORDER,
    complete: true,
    assumptions: [expect.stringContaining(reason)],
  })
})

test('a timeout makes a count of ticks finite', () => {
  const ticking = { after: { 35: 'over' }, ...expiring(10, { target: 'on', reenter: true, actions: count }) }
  const machine = createMachine({ context: { count: 0 }, initial: 'ticking', states: { ticking, over: {} } })
  const model = createMachineModel(machine, { maxStates: 50 })
  expect(model.complete).toBe(true)
  expect(model.replay(model.getPathTo('over') as never).context.count).toBe(3)
})

test.each(['transitions', 'random'] as const)('a test with %s paths keeps the order, or warns', (paths) => {
  const plan = (machine: AnyStateMachine) => {
    const events = Object.fromEntries(machine.events.map((type) => [type, () => undefined]))
    return planModelTest({ machine, paths, setup: () => ({}), events, states: { '*': () => true } })
  }
  const ordered = plan(login)
  expect(ordered.paths.flat().filter(({ state }) => state.matches({ a: 'on', b: 'off' }))).toEqual([])
  expect(ordered.warnings).toEqual([])
  expect(plan(heartbeat)).toMatchObject({ gaps: [], warnings: [{ id: 'timer-order' }] })
})

test('the longer timer does not fire first, even if an event leads to the same snapshot', () => {
  const model = createMachineModel(parallel(expiring(5), expiring(9, {}, { end: 'off' })))
  expect(() => model.getPathsFromEvents([{ type: 'xstate.after.9.(machine).b.on' }])).toThrow('another fires first')
})
