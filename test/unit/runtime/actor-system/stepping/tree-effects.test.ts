/** The oracle in test/integration compares the order with XState. These tests interrupt a tree that has not settled. */
import { expect, test } from 'vitest'
import { assign, createMachine, emit, sendParent, sendTo } from 'xstate'
import { choose, createSimulation, type Simulation } from '#runtime/public-api/runtime'

const clerk = (type: string) => createMachine({ on: { ask: { actions: sendParent({ type }) } } })
const order = createMachine({
  id: 'order',
  context: { log: [] as string[] },
  invoke: [
    { id: 'stock', src: clerk('reserved') },
    { id: 'bank', src: clerk('paid') },
  ],
  on: {
    buy: { actions: [sendTo('stock', { type: 'ask' }), sendTo('bank', { type: 'ask' })] },
    '*': { actions: assign(({ context, event }) => ({ log: [...context.log, event.type] })) },
  },
})
const process = 'order/localhost'
const SETTLED = ['reserved', 'paid', 'cancel']

function startAndStep(steps: number): Simulation {
  const simulation = createSimulation()
  const actor = simulation.spawn(order)
  for (const type of ['buy', 'cancel']) actor.send({ type })
  for (let i = 0; i < steps; i++) simulation.system.step()
  return simulation
}

function settle(simulation: Simulation): string[] {
  simulation.run(1)
  expect(simulation.system.internals.callStacks.size).toBe(0)
  return simulation.actor(process).getSnapshot().context.log
}

test.each([0, 1, 2, 3, 4])('after %i steps, a fork and a paused process settle before the next event', (steps) => {
  const simulation = startAndStep(steps)
  expect(settle(simulation.fork())).toEqual(SETTLED)
  simulation.inject({ kind: 'pause', process })
  simulation.run(5)
  simulation.inject({ kind: 'resume', process })
  expect(settle(simulation)).toEqual(SETTLED)
})

test.each([1, 2, 3])('a restart after %i steps loses the unfinished work', (steps) => {
  const simulation = startAndStep(steps)
  simulation.inject({ kind: 'restart', process })
  expect(settle(simulation)).toEqual([])
})

test('a branch that is stopped by an event from its own leaf leaves no actor behind', () => {
  const leaf = createMachine({
    after: { 1: { actions: sendTo(({ system }) => system.get('root'), { type: 'quit' }) } },
  })
  const states = { on: { invoke: { src: createMachine({ invoke: { src: leaf } }) }, on: { quit: 'off' } }, off: {} }
  const simulation = createSimulation()
  const { id } = simulation.spawn(createMachine({ initial: 'on', states }), { systemId: 'root' })
  expect(simulation.system.addresses).toHaveLength(3)
  simulation.run(1)
  expect(simulation.system.addresses).toEqual([id])
})

test("a subscriber's event follows the tree's own, and precedes the test's next", () => {
  const simulation = startAndStep(0)
  const actor = simulation.actor(process)
  const subscription = actor.subscribe(() => {
    subscription.unsubscribe()
    actor.send({ type: 'seen' })
  })
  expect(settle(simulation)).toEqual(['reserved', 'paid', 'seen', 'cancel'])
})

test('an actor that chooses finishes its sends, and then gets the options before its other events', () => {
  const toss = emit({ type: 'effects', effects: [choose('coin', ['heads']), choose('die', ['six'])] })
  const buy = { actions: [toss, sendTo('stock', { type: 'ask' }), sendTo('bank', { type: 'ask' })] }
  const simulation = createSimulation()
  const actor = simulation.spawn(createMachine({ ...order.config, on: { ...order.config.on, buy } } as never))
  for (const type of ['buy', 'cancel']) actor.send({ type })
  simulation.system.step()
  for (const each of [simulation.fork(), simulation]) expect(settle(each)).toEqual(['chosen', 'chosen', ...SETTLED])
})
