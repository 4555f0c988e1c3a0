import { expect, test } from 'vitest'
import { assign, createMachine, fromPromise, sendTo, setup } from 'xstate'
import { parseFault } from '#runtime/faults/kinds'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/public-api/diagrams'
import { createActionHelpers, createSimulation, initialContext, syncDisk, writeDisk } from '#runtime/public-api/runtime'
import { fingerprintSystem } from '#test/support/state-fingerprint'

const { effect } = createActionHelpers<{ saved: unknown }, { type: 'write' | 'sync' }>()
const store = setup({
  types: {} as { context: { saved: unknown }; events: { type: 'write' | 'sync' } },
  actions: { write: effect(() => writeDisk('key', 'value')), sync: effect(() => syncDisk()) },
}).createMachine({
  id: 'store',
  context: initialContext((_, { disk }) => ({ saved: disk?.get('key') })),
  on: { write: { actions: 'write' }, sync: { actions: 'sync' } },
})

function startStore(...events: ('write' | 'sync')[]) {
  const simulation = createSimulation()
  const actor = simulation.spawn(store, { host: 'a' })
  for (const type of events) actor.send({ type })
  simulation.run(10)
  return { simulation, actor }
}

test('a restarted process finds what it wrote', () => {
  const { simulation, actor } = startStore('write')
  simulation.inject({ kind: 'restart', process: actor.id })
  expect(actor.getSnapshot().context.saved).toBe('value')
})

test.for([
  [['write'], undefined],
  [['write', 'sync'], 'value'],
] as const)('after %s and a power loss, the process starts again and reads %s', ([events, saved]) => {
  const { simulation, actor } = startStore(...events)
  simulation.inject({ kind: 'power', host: 'a' })
  expect(simulation.actors(store)).toEqual([])
  expect(() => simulation.inject({ kind: 'restart', process: actor.id })).toThrow('its host is powered off')
  simulation.inject({ kind: 'power-on', host: 'a' })
  expect(actor.getSnapshot()).toMatchObject({ status: 'active', context: { saved } })
})

test('a disk that lost its only write is the same as one that was never written', () => {
  const [lost, unused] = [startStore('write'), startStore()].map(({ simulation }) => {
    simulation.inject({ kind: 'power', host: 'a' })
    simulation.inject({ kind: 'power-on', host: 'a' })
    return fingerprintSystem(simulation.system)
  })
  expect(lost).toBe(unused)
})

test('options that would have no effect are rejected', () => {
  const { simulation } = startStore()
  const partition = { kind: 'partition', from: 'a', to: 'a' } as const
  expect(() => simulation.spawn(store, { hots: 'a' } as never)).toThrow('hots: unknown field')
  expect(() => simulation.inject({ ...partition, oneway: true } as never)).toThrow('oneway: unknown field')
  expect(() => simulation.inject(partition)).toThrow('needs two different hosts')
  expect(() => createSimulation({ sead: 1 } as never)).toThrow('did you mean "seed"?')
})

test.for([
  [{ kind: 'delay', from: 'b', to: 'a', latency: '2s' }, ['idle', 'done']],
  [{ kind: 'delay', from: 'b', latency: 2000 }, ['idle', 'done']],
  [{ kind: 'partition', from: 'a' }, ['idle', 'idle']],
  [{ kind: 'partition', from: 'a', to: 'b', oneWay: true }, ['done', 'done']],
  [{ kind: 'pause', process: 'server/a' }, ['idle', 'idle']],
] as const)('%j is a fault of a cluster and of a simulation', ([fault, states]) => {
  const simulation = createSimulation()
  const machine = createMachine({ id: 'server', initial: 'idle', states: { idle: { on: { ping: 'done' } }, done: {} } })
  const server = simulation.spawn(machine, { host: 'a' })
  const actions = sendTo(({ system }) => system.get(server.id), { type: 'ping' })
  simulation.spawn(createMachine({ after: { 1: { actions } } } as never), { host: 'b' })
  expect(parseFault(fault)).toEqual(fault)
  simulation.inject(fault)
  for (const state of states) {
    simulation.run('1500ms')
    expect(server.getSnapshot().value).toBe(state)
  }
})

test('a stub takes a duration, and has the types of its actor', () => {
  const load = fromPromise<{ name: string }, { id: number }>(async () => ({ name: '' }))
  const machine = setup({ actors: { load } }).createMachine({
    context: { name: '' },
    invoke: { src: 'load', input: { id: 7 }, onDone: { actions: assign(({ event }) => event.output) } },
  })
  const simulation = createSimulation()
  const actor = simulation.spawn(machine, {
    stubs: { load: { after: '200ms', output: ({ id }) => ({ name: id.toFixed() }) } },
  })
  simulation.run(199)
  expect(actor.getSnapshot().context.name).toBe('')
  simulation.run(1)
  expect(actor.getSnapshot().context.name).toBe('7')

  // @ts-expect-error Another output.
  simulation.spawn(machine, { stubs: { load: { output: { name: 1 } } } })
  // @ts-expect-error Another input.
  simulation.spawn(machine, { stubs: { load: { output: (input) => ({ name: input.name }) } } })
  const manual = simulation.spawn(machine, { stubs: { load: { manual: true } } })
  manual.resolve('load', { name: 'a' })
  // @ts-expect-error Another output.
  manual.resolve('load', { name: 1 })
  // @ts-expect-error No output.
  manual.resolve('load')
})

test('a date or binary data cannot change after it was sent', () => {
  const simulation = createSimulation()
  const actor = simulation.spawn(
    createMachine({ context: {}, on: { keep: { actions: assign(({ event }) => event.data) } } }),
  )
  const data = { date: new Date(1), buffer: Buffer.from([1]), floats: new Float64Array([1.5]) }
  actor.send({ type: 'keep', data })
  expect(() => data.date.setTime(2)).toThrow('read-only')
  data.buffer.fill(2)
  data.floats.fill(2)
  simulation.run(10)
  expect(actor.getSnapshot().context).toEqual({
    date: new Date(1),
    buffer: Buffer.from([1]),
    floats: new Float64Array([1.5]),
  })
})

test('a fork is independent, and run takes a duration', () => {
  const { simulation, actor } = startStore()
  const fork = simulation.fork()
  fork.inject({ kind: 'crash', process: actor.id })
  fork.run('5ms')
  expect([simulation.now, fork.now]).toEqual([10, 15])
  expect(simulation.actor(actor.id).getSnapshot().status).toBe('active')
  expect(fork.actor(actor.id).getSnapshot().status).toBe('stopped')
  expect(() => fork.actor('stor/a')).toThrow('no actor is running at "stor/a"')
  expect(() => fork.run('soon' as never)).toThrow('run: expected a duration')
})

test('actors finds the variants of a machine, and rejects a machine that never ran', () => {
  const { simulation } = startStore()
  simulation.spawn(store.provide({}), { id: 'variant' })
  expect(simulation.actors(store).map(({ id }) => id)).toEqual(['store/a', 'variant/localhost'])
  expect(() => simulation.actors(createMachine({ id: 'other' }))).toThrow('"other" was never started')
})

test('a trace gives no meaning to names that Kubernetes uses', () => {
  const simulation = createSimulation()
  const trace = recordTrace(simulation, () => {
    const actor = simulation.spawn(createMachine({ id: 'kubectl-get', initial: 'idle', states: { idle: {} } }))
    for (const type of ['api.request', 'MsgVote']) actor.send({ type })
    simulation.run(10)
    simulation.inject({ kind: 'crash', process: actor.id })
  })
  expect(selectSequence(trace).messages.map(({ from, label }) => `${from}: ${label}`)).toEqual([
    'kubectl-get/localhost: started → idle',
    'outside: api.request',
    'outside: MsgVote',
    'outside: crash kubectl-get/localhost',
  ])
})
