import { describe, expect, test } from 'vitest'
import { assign, createMachine, fromPromise, sendTo } from 'xstate'
import { createRecording, type Recording, replayRecording } from '#runtime/actor-system/replay/record'
import { createSimulation, rewindSimulation, type Simulation } from '#runtime/actor-system/simulation/simulation'

describe('data with the fields id and actorAddress', () => {
  const keeper = createMachine({
    context: ({ input }) => ({ seen: [input] }),
    invoke: {
      id: 'load',
      src: fromPromise(async () => 1),
      onDone: { actions: assign({ seen: ({ context, event }) => [...context.seen, event.output] }) },
    },
    on: { note: { actions: assign({ seen: ({ context, event }) => [...context.seen, event['transfer']] }) } },
  })

  test.for([
    ['is no address', '0x00aa'],
    ['is that of a running actor', 'keeper/a'],
  ])('stays as it is in an input, an event, an output and a context, if the field %s', ([, actorAddress]) => {
    const transfer = { id: 't-1', actorAddress, amount: 5000 }
    const simulation = createSimulation()
    const actor = simulation.spawn(keeper, {
      id: 'keeper',
      host: 'a',
      input: transfer,
      stubs: { load: { manual: true } },
    })
    actor.send({ type: 'note', transfer })
    actor.resolve('load', transfer)
    simulation.run('1s')
    expect(actor.getSnapshot().context.seen).toStrictEqual([transfer, transfer, transfer])
  })
})

test('a handle in a payload is still an actor after its recording was saved as JSON', () => {
  const simulation = createSimulation()
  const bell = simulation.spawn(
    createMachine({ initial: 'still', states: { still: { on: { ring: 'rung' } }, rung: {} } }),
  )
  const ringer = createMachine({
    context: ({ input }) => input,
    entry: sendTo(({ context }) => context['bell'], { type: 'ring' }),
  })
  simulation.spawn(ringer, { input: { bell } })
  simulation.run('1s')
  const saved: Recording = JSON.parse(JSON.stringify(createRecording(simulation.system, {})))
  const copy = rewindSimulation(simulation) as Simulation
  replayRecording(copy.system, saved)
  expect(copy.actor(bell.id).getSnapshot().value).toBe('rung')
})

test('a handle has the systemId of its actor, also after the actor has ended', () => {
  const idle = createMachine({})
  const parent = createMachine({
    invoke: [
      { id: 'named', src: idle, systemId: 'inner' },
      { id: 'plain', src: idle },
    ],
  })
  const actor = createSimulation().spawn(parent, { systemId: 'outer' })
  const { named, plain } = actor.getSnapshot().children
  const listIds = () => [actor, named, plain].map((handle) => Reflect.get(handle as object, 'systemId'))
  expect(listIds()).toEqual(['outer', 'inner', undefined])
  actor.stop()
  expect(listIds()).toEqual(['outer', 'inner', undefined])
})
