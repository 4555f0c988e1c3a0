import * as graph from '@xstate/graph'
import { describe, expect, it } from 'vitest'
import { type AnyMachineSnapshot, type AnyStateMachine, assign, createMachine, type EventObject } from 'xstate'
import * as bundledGraph from 'xstate/graph'
import { createMachineModel, runModel } from '#runtime/public-api/testing'

const order = createMachine({
  id: 'order',
  initial: 'browsing',
  states: {
    browsing: { on: { add: 'cart' } },
    cart: { on: { pay: 'paid', cancel: 'cancelled', edit: 'browsing' } },
    paid: { on: { ship: 'shipped' } },
    cancelled: { type: 'final' },
    shipped: {},
  },
})
const counter = createMachine({
  id: 'counter',
  types: {} as { input: { count: number }; context: { count: number } },
  context: ({ input }) => ({ count: input.count }),
  on: {
    add: { actions: assign({ count: ({ context }) => context.count + 1 }) },
    reset: { guard: ({ context }) => context.count > 0, actions: assign({ count: 0 }) },
  },
})
const cart = order.resolveState({ value: 'cart' })
const paid = order.resolveState({ value: 'paid' })
const isIn = (state: string) => (snapshot: AnyMachineSnapshot) => snapshot.matches(state)
const toEvents = (text: string) => text.split(' ').map((type) => ({ type }))

/** Runs a model on a system that lists its events. `runs` has that list for each path. */
async function run(machine: AnyStateMachine, options: object) {
  const runs: string[] = []
  const record = (log: string[], { type }: EventObject) => log.push(type)
  const verdict = await runModel({
    machine,
    setup: (): string[] => [],
    teardown: (log) => runs.push(log.join(' ')),
    advance: (log, ms) => ms > 1 || log.push('timer'),
    events: Object.fromEntries(
      machine.events.filter((type) => !type.startsWith('xstate.')).map((type) => [type, record]),
    ),
    states: { '*': () => true },
    paths: 'transitions',
    ...options,
  })
  return { ...verdict, runs }
}

describe.each([
  ['@xstate/graph', graph],
  ['xstate/graph', bundledGraph as unknown as typeof graph],
])('paths from %s', (_, { getShortestPaths, getSimplePaths, getPathsFromEvents, createTestModel }) => {
  it.each([
    [getShortestPaths(order), ['', 'add', 'add pay', 'add cancel', 'add pay ship']],
    [getSimplePaths(order, { toState: isIn('paid') }), ['add pay']],
    [getShortestPaths(order, { fromState: paid }), ['', 'ship']],
    [getPathsFromEvents(order, toEvents('add edit add')), ['add edit add']],
    [createTestModel(order).getShortestPaths(), ['add pay ship', 'add cancel', 'add edit']],
  ])('run as they are (%#)', async (paths, runs) => {
    expect(await run(order, { paths })).toMatchObject({ status: 'passed', runs })
  })

  it('send the listed events that a state does not handle, even a final one', async () => {
    const paths = createTestModel(order).getShortestPaths({ events: toEvents('add cancel') })
    const runs = paths.map(({ steps }) =>
      steps
        .slice(1)
        .map(({ event }) => event.type)
        .join(' '),
    )
    expect(runs).toEqual(expect.arrayContaining(['add add', 'add cancel add']))
    expect(await run(order, { paths })).toMatchObject({ status: 'passed', runs })
  })

  it.each(['cart', 'cancelled'])('fail a system that acts on an event that %s ignores', async (state) => {
    const paths = createTestModel(order).getShortestPaths({ events: toEvents('add cancel') })
    const states = { '*': () => true, [state]: (log: string[]) => log.indexOf('add') === log.lastIndexOf('add') }
    expect((await run(order, { paths, states })).status).toBe('failed')
  })

  it('skip a listed timer where it is not running', async () => {
    const lamp = createMachine({
      id: 'lamp',
      initial: 'dark',
      states: { dark: { on: { press: 'lit' } }, lit: { after: { 10: 'dark' } } },
    })
    const timer = 'xstate.after.10.lamp.lit'
    const paths = getPathsFromEvents(lamp, toEvents(`${timer} press ${timer}`))
    expect(await run(lamp, { paths })).toMatchObject({ status: 'passed', runs: ['press timer'] })
  })

  it('bring their input', async () => {
    const paths = getShortestPaths(counter, { input: { count: 1 }, stopWhen: ({ context }) => context.count !== 1 })
    expect(await run(counter, { paths })).toMatchObject({ status: 'passed', runs: ['', 'add', 'reset'] })
  })

  it('may have an event that a guard refuses', async () => {
    const gate = createMachine({
      initial: 'shut',
      states: { shut: { on: { lock: 'locked' } }, locked: { on: { push: { guard: () => false, target: 'shut' } } } },
    })
    const verdict = await run(gate, { paths: createTestModel(gate).getShortestPaths() })
    expect(verdict).toMatchObject({ status: 'passed', runs: ['lock push'], warnings: [] })
  })
})

describe('written paths', () => {
  it('pass without a warning, and their coverage shows what they leave untested', async () => {
    const paths = [toEvents('add pay')]
    expect(await run(order, { paths })).toMatchObject({
      status: 'passed',
      coverage: { paths: 1, states: { unreached: ['cancelled', 'shipped'] } },
      warnings: [],
    })
  })

  it.each([[{ steps: toEvents('add pay').map((event) => ({ event })) }], [toEvents('xstate.init add pay')]])(
    'send every event but xstate.init (%#)',
    async (path) => {
      expect((await run(order, { paths: [path] })).runs).toEqual(['add pay'])
    },
  )

  it('are shrunk', async () => {
    const states = { '*': () => true, paid: () => false }
    const { failures } = await run(order, { paths: [toEvents('add edit add pay ship')], states })
    expect(failures).toMatchObject([{ events: toEvents('add pay') }])
  })

  const elsewhere = [{ steps: [{ event: { type: 'xstate.init' } }, { event: { type: 'add' }, state: paid }] }]
  it.each([
    [{ paths: [] }, 'the list is empty'],
    [{ paths: toEvents('add') }, 'paths[0]: expected a path from @xstate/graph, or a list of event objects'],
    [
      { paths: [[], toEvents('add ship')] },
      'paths[1], event 2 (ship): the model does not accept the event in "cart", which handles pay',
    ],
    [{ paths: graph.getPathsFromEvents(order, toEvents('ad')) }, 'event 1 (ad): the model does not accept the event'],
    [{ paths: [toEvents('add cancel add')] }, 'which is final'],
    [{ machine: counter, traversal: { input: { count: 0 } }, paths: [toEvents('pay')] }, 'in the context {"count":0}'],
    [{ paths: elsewhere }, 'the model goes to "cart", not to "paid"'],
    [{ paths: graph.getShortestPaths(order), fromState: cart }, 'but the test starts in "cart"'],
    [{ paths: [[]], traversal: { maxDepth: 1 } }, 'traversal.maxDepth does not apply to a list of paths'],
  ])('are rejected (%#)', async (options, message) => {
    await expect(run(order, options)).rejects.toThrow(message)
  })
})

describe('fromState', () => {
  it.each([
    ['transitions', ['ship', '']],
    ['shortest', ['ship', '']],
    ['simple', ['ship', '']],
    ['random', ['ship', 'ship']],
    [[toEvents('ship')], ['ship']],
  ])('starts the paths %j, and does not demand the earlier states', async (paths, runs) => {
    expect(await run(order, { paths, fromState: paid, sendIgnoredEvents: false })).toMatchObject({
      status: 'passed',
      runs,
      warnings: [],
    })
  })

  it('may come from a model, or from a variant of the machine', async () => {
    const { logic, options } = createMachineModel(order.provide({}))
    const fromState = graph.getShortestPaths(logic, options).find(({ state }) => state.matches('cart'))?.state
    const { coverage, warnings } = await run(order, { fromState })
    expect([coverage.states.unreached, warnings]).toEqual([[], []])
  })

  it('fails before the first event unless setup has brought the system there', async () => {
    const states = { '*': () => true, paid: () => false }
    const { failures } = await run(order, { fromState: paid, states })
    expect(failures).toMatchObject([{ property: 'paid', events: [] }])
  })

  it('has its timers and history, and leaves a later state that no path reaches inconclusive', async () => {
    const machine = createMachine({
      initial: 'on',
      states: {
        on: {
          initial: 'low',
          on: { pause: 'paused' },
          states: { low: { on: { up: 'high' } }, high: {}, last: { type: 'history' } },
        },
        paused: { after: { 5: 'on.last' }, on: { fail: { guard: () => false, target: 'broken' } } },
        broken: {},
      },
    })
    const fromState = graph.getPathsFromEvents(machine, toEvents('up pause'))[0]?.state
    const { inconclusive, coverage } = await run(machine.provide({}), { fromState })
    expect(coverage.states.unreached).toEqual(['on.low', 'broken'])
    expect(inconclusive).toMatchObject([{ property: 'state broken' }])
  })
})

describe('the other traversal options', () => {
  const filterEvents = (_: unknown, { type }: EventObject) => type === 'add' || type === 'cancel'
  it.each([
    [{ traversal: { toState: isIn('paid') } }, ['add edit add pay']],
    [{ traversal: { toState: isIn('paid') }, paths: 'random', length: 2 }, ['add pay', 'add pay']],
    [{ traversal: { stopWhen: isIn('paid') } }, ['add edit add pay', 'add cancel', '', 'add']],
    [{ traversal: { filterEvents }, allowUnreached: ['paid', 'shipped'] }, ['add cancel', '', 'add']],
  ])('select paths, and leave the rest to the coverage (%#)', async (options, runs) => {
    const verdict = await run(order, options)
    expect(verdict).toMatchObject({ status: 'passed', runs })
    expect(verdict.coverage.states.unreached).toContain('shipped')
  })

  it('serializeState makes a model finite, and its conditions still get the real snapshots', async () => {
    const serializeState = ({ context }: AnyMachineSnapshot) => String(context.count > 0)
    const states = {
      '*': (log: string[], { context }: AnyMachineSnapshot) =>
        context.count === (log.includes('reset') ? 0 : log.length),
    }
    const verdict = await run(counter, { traversal: { input: { count: 0 }, serializeState }, states })
    expect(verdict).toMatchObject({ status: 'passed', runs: ['add add reset'] })
  })

  it('serializeEvent merges samples', async () => {
    const events = [1, 2].map((amount) => ({ type: 'pay', amount }))
    const listAmounts = async (options: object) => {
      const amounts = new Set<number>()
      const pay = (_: unknown, { amount }: { amount: number }) => amounts.add(amount)
      const actions = Object.fromEntries(order.events.map((type) => [type, () => undefined]))
      await run(order, { events: { ...actions, pay }, traversal: { events, ...options } })
      return [...amounts]
    }
    expect(await listAmounts({})).toEqual([1, 2])
    expect(await listAmounts({ serializeEvent: ({ type }: EventObject) => type })).toHaveLength(1)
  })

  it('limit is the most snapshots', async () => {
    expect((await run(order, { traversal: { limit: 5 } })).status).toBe('passed')
    await expect(run(order, { traversal: { limit: 4 } })).rejects.toThrow('too many snapshots')
  })

  it.each([
    [{ traversal: { toState: () => false } }, 'no path ends in traversal.toState'],
    [{ fromState: 'cart' }, 'fromState: expected a snapshot'],
    [
      { fromState: createMachine({ initial: 'a', states: { a: {} } }).resolveState({ value: 'a' }) },
      'a snapshot of this machine',
    ],
    [{ traversal: { stopWhen: 'cart' } }, 'stopWhen: expected a function'],
    [{ traversal: { fromState: cart } }, 'top level, beside setup'],
    [{ toState: isIn('cart') }, 'write traversal: { toState }'],
  ])('are rejected (%#)', async (options, message) => {
    await expect(run(order, options)).rejects.toThrow(message)
  })
})
