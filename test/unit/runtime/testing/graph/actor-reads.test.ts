import { expect, test } from 'vitest'
import {
  Actor,
  type AnyActorRef,
  assign,
  createActor,
  createMachine,
  enqueueActions,
  log,
  sendTo,
  stopChild,
} from 'xstate'
import { createSimulation } from '#runtime/actor-system/simulation/simulation'
import { drawStatechart } from '#runtime/public-api/diagrams'
import { createMachineModel, runModel } from '#runtime/public-api/testing'

const boiler = createMachine({ initial: 'cold', states: { cold: { on: { heat: 'hot' } }, hot: {} } })
const isHot = (actor: AnyActorRef | undefined): boolean => actor?.getSnapshot().value === 'hot'

interface Args {
  readonly context: { readonly boiler?: AnyActorRef }
  readonly self: AnyActorRef
  readonly system: AnyActorRef['system']
}
const readContext = ({ context }: Args): boolean => isHot(context.boiler)
const guardWith = (guard: (args: Args) => boolean) => ({ on: { brew: { guard, target: 'brewing' } } })
const actWith = (actions: unknown) => ({ on: { brew: { actions, target: 'brewing' } } })
const READY = { type: 'ready', isRaised: true }

/** Goes on only if `check` holds. An action gets `self` and `system`, which a guard does not. */
function checkWith(check: (args: Args) => boolean) {
  const actions = enqueueActions((args) => check(args as never) && args.enqueue.raise(READY))
  return {
    on: {
      brew: { actions },
      ready: { guard: ({ event }: { event: object }) => 'isRaised' in event, target: 'brewing' },
    },
  }
}

const defineBrewer = (idle: object) =>
  createMachine(
    {
      id: 'brewer',
      context: ({ spawn }) => ({ boiler: spawn(boiler, { id: 'boiler', systemId: 'boiler' }) }),
      initial: 'idle',
      states: { idle, brewing: {} },
    },
    { actions: { note: () => undefined }, delays: { warmUp: (args) => (readContext(args) ? 1 : 2) } },
  )

function catchRead(args: Args): boolean {
  try {
    return readContext(args)
  } catch {
    return false
  }
}
const outside = createActor(boiler).start()
const handle = createSimulation().spawn(boiler)

test.for<[string, object]>([
  ['a guard, through the context', guardWith(readContext)],
  ['an action, through system.get', checkWith(({ system }) => isHot(system.get('boiler')))],
  ['an action, through its own snapshot', checkWith(({ self }) => isHot(self.getSnapshot().children.boiler))],
  ['a guard, through a closure', guardWith(() => isHot(outside))],
  ['a guard, through a handle', guardWith(() => isHot(handle))],
  ['a guard that catches the refusal', guardWith(catchRead)],
  ['an eventless guard at the start', { always: { guard: readContext, target: 'brewing' } }],
  ['assign', actWith(assign((args) => ({ wasHot: readContext(args) })))],
  ['params', actWith({ type: 'note', params: readContext })],
  ['a delay', { after: { warmUp: 'brewing' } }],
])('a model is refused if it reads another actor in %s', ([, idle]) => {
  const { getSnapshot } = Actor.prototype
  expect(() => createMachineModel(defineBrewer(idle))).toThrow(
    /^brewer: a guard or action reads the snapshot of .* Keep the fact in the machine's own state or context/,
  )
  expect(Actor.prototype.getSnapshot).toBe(getSnapshot)
})

test.for(['getAll', 'getSnapshot'] as const)('a model is refused if it calls system.%s', (method) => {
  const machine = defineBrewer(checkWith(({ system }) => 'boiler' in system[method]()))
  expect(() => createMachineModel(machine)).toThrow(`brewer: an action calls system.${method}(), but a model runs no`)
})

test.for(['boiler', 'missing'])('a model is refused if it asks whether the actor %s exists', (name) => {
  const machine = defineBrewer(checkWith(({ system }) => system.get(name) !== undefined))
  expect(() => createMachineModel(machine)).toThrow(`brewer: an action calls system.get('${name}') without sending`)
})

test('the refusal names the actor, and the machine still draws', async () => {
  const machine = defineBrewer(guardWith(readContext))
  expect(() => createMachineModel(machine)).toThrow('the snapshot of the actor "boiler"')
  expect(await drawStatechart(machine, { format: 'mermaid' })).toContain('brewing')
})

const nosyChild = createMachine({ context: ({ spawn }) => ({ wasHot: isHot(spawn(boiler)) }) })

test.for<[string, object]>([
  ['sends to a child', actWith([sendTo('boiler', { type: 'heat' }), log('sent')])],
  ['sends to a peer', actWith(sendTo(({ system }) => system.get('peer'), READY))],
  ['sends to a peer at its start', { entry: sendTo(({ system }) => system.get('peer'), READY), ...actWith([]) }],
  ['calls send of a peer', actWith(enqueueActions(({ system }) => system.get('peer').send(READY)))],
  ['stops a child by its systemId', actWith(stopChild(({ system }) => system.get('boiler')))],
  ['reads itself', checkWith(({ self }) => self.getSnapshot().value === 'idle')],
  ['has a child that reads a grandchild', { invoke: { src: nosyChild }, on: { brew: 'brewing' } }],
])('a model is complete if its machine %s', ([, idle]) => {
  expect(createMachineModel(defineBrewer(idle))).toMatchObject({
    complete: true,
    coverage: { states: { unreached: [] } },
  })
})

test('the conditions of a model read the actors of the system', async () => {
  const verdict = await runModel({
    machine: boiler,
    setup: () => createActor(boiler).start(),
    events: { heat: (actor) => actor.send({ type: 'heat' }) },
    states: { '*': (actor, { value }) => actor.getSnapshot().value === value },
  })
  expect(verdict.status).toBe('passed')
})
