import { expect, test } from 'vitest'
import { type AnyActorRef, assign, createActor, createMachine, sendParent, sendTo, stopChild } from 'xstate'
import { createSimulation } from '#runtime/public-api/runtime'

const go = { type: 'go' }
const idle = createMachine({})
const finished = createMachine({ initial: 'end', states: { end: { type: 'final' } } })

/** Returns the context of a machine after the event `go`. */
function run(config: object, simulation = createSimulation()) {
  const actor = simulation.spawn(createMachine(config), { systemId: 'root' })
  actor.send(go)
  simulation.run('1s')
  return actor.getSnapshot().context
}

const sendAndRead = (name: string) =>
  assign(({ system }) => {
    const receiver: AnyActorRef = system.get(name)
    receiver.send({ type: 'ping' })
    return { status: receiver.getSnapshot().status }
  })

test('a child may send to its parent and then read it only while the parent is busy', () => {
  const actions = sendAndRead('root')
  const asked = { id: 'child', src: createMachine({ on: { go: { actions } } }) }
  expect(() => run({ invoke: asked, on: { go: { actions: sendTo('child', go) } } })).not.toThrow()
  expect(() => run({ invoke: { src: createMachine({ after: { 1: { actions } } }) } })).toThrow('after sending')
})

test('a child that this step has started may not be read after a send, unless it has finished', () => {
  const entry = ({ context }: { context: { child: AnyActorRef } }) => {
    context.child.send(go)
    context.child.getSnapshot()
  }
  const start = (src: object) => run({ entry: [assign(({ spawn }) => ({ child: spawn(src as never) })), entry] })
  expect(() => start(idle)).toThrow('after sending')
  expect(() => start(finished)).not.toThrow()
})

test('another process may be read after a send, and has an empty snapshot while it is down', () => {
  const simulation = createSimulation()
  const { id } = simulation.spawn(createMachine({ id: 'peer' }))
  expect(run({ on: { go: { actions: sendAndRead(id) } } }, simulation)).toEqual({ status: 'active' })
  const actions = assign(({ system }) => ({ value: system.get(id).getSnapshot().value ?? 'none' }))
  expect(run({ on: { go: { actions: [sendAndRead(id), actions] } } })).toEqual({ status: 'stopped', value: 'none' })
})

test.each(['value', 'context', 'output', 'error', 'children', 'tags', 'matches', 'hasTag', 'can'])(
  'the field %s of a stopped child is refused',
  (field) => {
    const config = {
      entry: assign(({ spawn }) => ({ child: spawn(idle, { id: 'child' }) })),
      on: { go: { actions: stopChild('child') } },
      after: { 1: { actions: assign(({ context }) => ({ read: context.child.getSnapshot()[field] })) } },
    }
    expect(() => run(config)).toThrow(`read "${field}"`)
  },
)

test('a finished actor stays registered while it sends its last events, as in XState', () => {
  const report = sendParent(({ system }) => ({ type: 'report', names: Object.keys(system.getAll()).sort() }))
  const askWitness = sendTo(({ system }) => system.get('witness'), go)
  const states = { working: { on: { go: 'end' } }, end: { type: 'final', entry: askWitness } }
  const config: object = {
    context: { reports: [] },
    invoke: [
      { src: idle },
      { systemId: 'witness', src: createMachine({ on: { go: { actions: report } } } as never) },
      { id: 'worker', systemId: 'worker', src: createMachine({ initial: 'working', states } as never) },
    ],
    on: {
      go: { actions: [sendTo('worker', go), askWitness] },
      report: { actions: assign(({ context, event }) => ({ reports: [...context.reports, event.names.join()] })) },
    },
  }
  const real = createActor(createMachine(config), { systemId: 'root' }).start()
  real.send(go)
  const expected = { reports: ['root,witness,worker', 'root,witness'] }
  expect([real.getSnapshot().context, run(config)]).toEqual([expected, expected])
})
