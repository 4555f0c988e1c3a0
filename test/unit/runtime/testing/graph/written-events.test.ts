import * as graph from '@xstate/graph'
import { describe, expect, it } from 'vitest'
import { assign, createMachine } from 'xstate'
import * as bundledGraph from 'xstate/graph'
import { createMachineModel } from '#runtime/testing/graph/machine-model'

const shop = createMachine({
  id: 'shop',
  context: { count: 0 },
  initial: 'open',
  states: {
    open: {
      on: {
        add: {
          guard: ({ event }) => event['item'].count > 0,
          actions: assign(({ context, event }) => ({ count: context.count + event['item'].count })),
        },
        pay: 'paying',
        'note.*': {},
      },
    },
    paying: { after: { 10: 'closed', 20: 'open' } },
    closed: { type: 'final' },
  },
})
const add = (item: unknown) => ({ type: 'add', item })
const pay = { type: 'pay' }
const after = (ms: number) => ({ type: `xstate.after.${ms}.shop.paying` })
const tea = { name: 'tea', count: 1, tags: new Set(['hot']) }
const jam = { name: 'jam', count: 2, tags: new Set(['sweet']) }
const samples = [add(tea), add(jam), add({ name: 'jam', count: 2 }), add({ name: 'tea' })]
const createModel = () => createMachineModel(shop, { events: samples, maxDepth: 1 })

describe('model.getPathsFromEvents', () => {
  it.each([[[]], [[pay, after(10)]]])('returns the same path as @xstate/graph for %j', (events) => {
    const toJson = (paths: unknown) => JSON.parse(JSON.stringify(paths))
    expect(toJson(createModel().getPathsFromEvents(events))).toEqual(toJson(graph.getPathsFromEvents(shop, events)))
  })

  it.each([
    [{ type: 'add' }, add(tea)],
    [add({ name: 'jam' }), add(jam)],
    [add({ tags: new Set(['sweet']) }), add(jam)],
    [add({ name: 'jam', count: 2 }), add({ name: 'jam', count: 2 })],
    [add({ count: 7 }), add({ ...tea, count: 7 })],
    [{ type: 'note.gift' }, { type: 'note.gift' }],
  ])('completes %o', (written, completed) => {
    expect(createModel().getPathsFromEvents([written])[0].steps[1]?.event).toEqual(completed)
  })

  it('keeps the order of parallel timers', () => {
    const region = (ms: number) => ({ initial: 'on', states: { on: { after: { [ms]: 'off' } }, off: {} } })
    const model = createMachineModel(
      createMachine({ id: 'm', type: 'parallel', states: { a: region(1), b: region(2) } }),
    )
    const first = { type: 'xstate.after.1.m.a.on' }
    const second = { type: 'xstate.after.2.m.b.on' }
    expect(model.getPathsFromEvents([first, second])[0].state.value).toEqual({ a: 'off', b: 'off' })
    expect(() => model.getPathsFromEvents([second])).toThrow('another fires first')
  })

  it('goes beyond the limits, on a path that replays', () => {
    const model = createModel()
    const [path] = model.getPathsFromEvents([add({ count: 7 }), add({ name: 'jam' }), pay, after(10)])
    expect(path.steps.map(({ state }) => state.context.count)).toEqual([0, 7, 9, 9, 9])
    expect(model.replay(path)).toMatchObject({ value: 'closed', context: { count: 9 } })
    expect(model.getCoverage([path]).states.unreached).toEqual([])
  })

  it.each([
    [
      [{ type: 'ad' }],
      'shop: getPathsFromEvents cannot follow event 1, ad, in open: the machine ignores it; it handles add, pay',
    ],
    [[add({ count: 0 })], 'no guard accepts it'],
    [[add({ name: 'tea' })], 'no guard accepts it'],
    [[add(null)], 'the machine throws: Unable to evaluate guard'],
    [[pay, after(20)], 'another fires first'],
    [[pay, after(10), pay], 'event 3, pay, in closed: the machine is done'],
    [['pay' as never], 'expected a list of events'],
  ])('refuses %j', (events, message) => {
    expect(() => createModel().getPathsFromEvents(events)).toThrow(message)
  })
})

describe.each([
  ['@xstate/graph', graph],
  ['xstate/graph', bundledGraph as unknown as typeof graph],
])('%s', (_, { createTestModel, getPathsFromEvents }) => {
  it('refuses hand-written events', () => {
    const { logic, options } = createModel()
    const events = [pay, after(10)]
    expect(() => getPathsFromEvents(logic, events, options)).toThrow('model.getPathsFromEvents')
    expect(() => createTestModel(logic, options).getPathsFromEvents(events)).toThrow('model.getPathsFromEvents')
  })

  it('reports the error of a failed test', async () => {
    const { logic, options } = createModel()
    const [path] = createTestModel(logic, options).getShortestPaths()
    await expect(path?.test({ states: { open: () => expect.fail('no stock') } })).rejects.toThrow('no stock')
  })

  it('treats a sample event that the machine ignores as XState does', () => {
    const { logic, options } = createMachineModel(shop, { events: [pay], maxDepth: 1 })
    expect(createTestModel(logic, options).getPathsFromEvents([pay, pay])[0]?.state.value).toBe('paying')
  })

  it('follows sample events, and does not take a step beyond the limits for an ignored one', () => {
    const { logic, options } = createModel()
    const testModel = createTestModel(logic, options)
    expect(testModel.getShortestPaths()).toHaveLength(3)
    expect(getPathsFromEvents(logic, samples.slice(0, 1), options)[0]?.state.context.count).toBe(1)
    expect(() => testModel.getPathsFromEvents(samples.slice(0, 2))).toThrow('Invalid transition')
  })
})
