import { expect, test } from 'vitest'
import { createMachine, setup } from 'xstate'
import { selectSequence } from '#inspection/sequence'
import { recordTrace } from '#machines/diagrams'
import { fingerprintSystem } from '#runtime/explore/system-fingerprint'
import { createActionHelpers, createSimulation, initialContext, syncDisk, writeDisk } from '#runtime/index'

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
  simulation.inject({ op: 'restart', process: actor.id })
  expect(actor.getSnapshot().context.saved).toBe('value')
})

test.for([
  [['write'], undefined],
  [['write', 'sync'], 'value'],
] as const)('after %s and a power loss, the process starts again and reads %s', ([events, saved]) => {
  const { simulation, actor } = startStore(...events)
  simulation.inject({ op: 'powerOff', host: 'a' })
  expect(simulation.actors(store)).toEqual([])
  expect(() => simulation.inject({ op: 'restart', process: actor.id })).toThrow('its host is powered off')
  simulation.inject({ op: 'powerOn', host: 'a' })
  expect(actor.getSnapshot()).toMatchObject({ status: 'active', context: { saved } })
})

test('a disk that lost its only write is the same as one that was never written', () => {
  const [lost, unused] = [startStore('write'), startStore()].map(({ simulation }) => {
    simulation.inject({ op: 'powerOff', host: 'a' })
    simulation.inject({ op: 'powerOn', host: 'a' })
    return fingerprintSystem(simulation.system, 'any')
  })
  expect(lost).toBe(unused)
})

test('options that would have no effect are rejected', () => {
  const { simulation } = startStore()
  const partition = { op: 'partition', from: 'a', to: 'a' } as const
  expect(() => simulation.spawn(store, { hots: 'a' } as never)).toThrow('no option "hots"')
  expect(() => simulation.inject({ ...partition, oneway: true } as never)).toThrow('no option "oneway"')
  expect(() => simulation.inject(partition)).toThrow('must be different hosts')
})

test('a fork is independent, and run takes a duration', () => {
  const { simulation, actor } = startStore()
  const fork = simulation.fork()
  fork.inject({ op: 'crash', process: actor.id })
  fork.run(5)
  expect([simulation.now, fork.now]).toEqual([10, 15])
  expect(simulation.actor(actor.id).getSnapshot().status).toBe('active')
  expect(() => fork.actor(actor.id)).toThrow('no actor is running at "store/a"')
  expect(() => fork.run('1s' as never)).toThrow('run takes a number of milliseconds')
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
    simulation.inject({ op: 'crash', process: actor.id })
  })
  expect(selectSequence(trace).messages.map(({ from, label }) => `${from}: ${label}`)).toEqual([
    'kubectl-get/localhost: started → idle',
    'outside: api.request',
    'outside: MsgVote',
    'outside: crash kubectl-get/localhost',
  ])
})
