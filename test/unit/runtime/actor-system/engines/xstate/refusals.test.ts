import { expect, test } from 'vitest'
import {
  type AnyActorRef,
  type AnyStateMachine,
  assign,
  cancel,
  createActor,
  createMachine,
  fromCallback,
  fromPromise,
  raise,
  sendTo,
  setup,
  stopChild,
} from 'xstate'
import { ActorUsageError } from '#actor-model/options/usage-error'
import { type ActorStub, createSimulation, exploreStateSpace } from '#runtime/public-api/runtime'

const promise = fromPromise(async () => 1)
const go = { type: 'go' }
const ANYTHING = { always: { anything: () => true } }

function run(machine: AnyStateMachine, stubs: Record<string, ActorStub> = {}) {
  const simulation = createSimulation()
  const actor = simulation.spawn(machine, { stubs })
  simulation.run('1s')
  return actor.getSnapshot()
}

function getRefusal(machine: AnyStateMachine, stubs?: Record<string, ActorStub>): string {
  try {
    run(machine, stubs)
  } catch (error) {
    if (error instanceof ActorUsageError) return error.message
    throw error
  }
  return expect.fail('the machine was not refused')
}

/** Evaluates the stubs in a message, as pasting them would. */
const readStubs = (message: string): Record<string, ActorStub> =>
  new Function(`return ${/stubs: (\{[^]*\n {2}\})/.exec(message)?.[1]}`)()

const printer = createMachine({ invoke: { id: 'paper', src: fromCallback(() => undefined) } })
const booking = setup({ actors: { reserve: promise, charge: promise, printer } }).createMachine({
  initial: 'waiting',
  states: {
    waiting: { after: { 1: 'reserving' } },
    reserving: { invoke: { src: 'reserve', onDone: 'charging', onError: 'declined' } },
    charging: { invoke: { id: 'card', src: 'charge', onDone: 'printing' } },
    printing: { invoke: { src: 'printer' } },
    declined: {},
  },
})

test('one refusal lists every missing stub with a delay, and pasting them cures it', () => {
  const stubs = readStubs(getRefusal(booking))
  const answer = { after: '100ms', output: expect.any(Function) }
  expect(stubs).toEqual({ reserve: answer, charge: answer, paper: { after: '100ms', emit: [] } })
  expect(run(booking, stubs).value).toBe('printing')
  expect(Object.keys(readStubs(getRefusal(booking, { card: {}, paper: {} })))).toEqual(['reserve'])
})

test.each<[string, object]>([
  [
    'an actor that a function spawns',
    createMachine({ context: ({ spawn }) => ({ child: spawn(promise, { id: 'inner' }) }) }),
  ],
  ['an actor without a name', createMachine({ context: ({ spawn }) => ({ child: spawn(promise) }) })],
  [
    'namesakes of two kinds',
    setup({
      actors: {
        load: promise,
        child: setup({ actors: { load: fromCallback(() => undefined) } }).createMachine({
          id: 'child',
          invoke: { src: 'load' },
        }),
      },
    }).createMachine({ invoke: [{ src: 'load' }, { src: 'child' }] }),
  ],
  ['a promise at the root', promise],
])('pasting cures the refusal of %s', (_, logic) => {
  const machine = logic as AnyStateMachine
  expect(() => run(machine, readStubs(getRefusal(machine)))).not.toThrow()
})

test('an actor that never starts needs no stub', () => {
  const states = { cached: { invoke: { src: promise }, always: 'ready' }, ready: {} }
  expect(run(createMachine({ initial: 'cached', states })).value).toBe('ready')
})

test('a search throws a refusal, is inconclusive with a manual stub, and is finite with a repeating one', () => {
  const search = (machine: AnyStateMachine, stubs: Record<string, ActorStub>) => {
    const simulation = createSimulation()
    simulation.spawn(machine, { stubs })
    return exploreStateSpace(simulation, { ...ANYTHING, limit: 100 }).report
  }
  expect(() => search(booking, {})).toThrow('has no stub')
  expect(search(booking, { reserve: { manual: true } })).toMatch(/^INCONCLUSIVE.*"reserve" never answers/)
  expect(search(printer, { paper: { after: 1, emit: [go], repeat: true } })).toMatch(/^PASS/)
  const tick = raise(go, { delay: 1 }) as never
  expect(search(createMachine({ entry: tick, on: { go: { actions: tick } } }), {})).toMatch(/^PASS/)
})

const withChild =
  (action: (child: AnyActorRef) => unknown) =>
  ({ context }: { context: { child: AnyActorRef } }) =>
    action(context.child)
const later = raise(go, { delay: 5, id: 'later' })

/** The actions run in a child whose parent handles every error. */
function defineTree(first: unknown, second: unknown = []): AnyStateMachine {
  const src = createMachine({
    context: ({ spawn }) => ({ child: spawn(createMachine({}), { id: 'child' }) }),
    after: { 1: { actions: first as never }, 2: { actions: second as never } },
  })
  return createMachine({
    context: {},
    invoke: { src, onError: { actions: assign(({ event }) => ({ error: String(event.error) })) } },
  })
}

function swallowTimer(): void {
  try {
    setInterval(() => undefined)
  } catch {}
}

test.each<[string, unknown, unknown?]>([
  ['reached the async action', async () => undefined],
  ['called setTimeout', () => setTimeout(() => undefined)],
  ['called setInterval', swallowTimer],
  ['after sending it an event', withChild((child) => [child.send(go), child.getSnapshot()])],
  ['read "context" from the snapshot', stopChild('child'), withChild((child) => child.getSnapshot().context)],
  ["add cancel('later')", later, later],
  ['cannot subscribe', withChild((child) => child.subscribe({}))],
  ['cannot listen', withChild((child) => child.on('*', () => undefined))],
  ['cannot select', withChild((child) => child.select(String))],
  ['cannot persist', withChild((child) => child.getPersistedSnapshot())],
  ['called system.getSnapshot', ({ self }: { self: AnyActorRef }) => self.system.getSnapshot()],
  ['called system.inspect', ({ self }: { self: AnyActorRef }) => self.system.inspect(() => undefined)],
  ['runs outside the simulation', sendTo(createActor(printer), go)],
])('onError does not catch the refusal "%s"', (message, first, second) => {
  expect(getRefusal(defineTree(first, second))).toContain(message)
})

test.each<[string, unknown, unknown?]>([
  ['a read before a send', withChild((child) => [child.getSnapshot(), child.send(go)])],
  ['a read after sendTo, which XState defers', [sendTo('child', go), withChild((child) => child.getSnapshot())]],
  ['a read after a send to itself', ({ self }: { self: AnyActorRef }) => [self.send(go), self.getSnapshot()]],
  ['the status of a stopped child', stopChild('child'), withChild((child) => child.getSnapshot().status)],
  ['an id that was cancelled', later, [cancel('later'), later]],
])('%s is not refused', (_, first, second) => {
  expect(run(defineTree(first, second)).context).toEqual({})
})

const spawnNamed = assign(({ spawn }) => ({ named: spawn(createMachine({}), { id: 'named', systemId: 'one' }) }))

test.each<[string, unknown]>([
  ["Actor with system ID 'one' already exists", [spawnNamed, spawnNamed]],
  ['because it is not a child', stopChild(({ self }) => self)],
  ['cannot be stopped directly', withChild((child) => child.stop())],
  ['TypeError: Cannot read properties', () => JSON.parse('null').field],
])('onError gets "%s", as in XState', (message, actions) => {
  expect(run(defineTree(actions)).context.error).toContain(message)
})

test('a systemId is free again after its actor is stopped', () => {
  expect(run(defineTree(spawnNamed, [stopChild('named'), spawnNamed])).context).toEqual({})
})

test('a context may be mutated until a fork shares it', () => {
  const simulation = createSimulation()
  const machine = createMachine({
    context: () => ({ count: { current: 0 } }),
    on: { go: { actions: ({ context }) => context.count.current++ } },
  })
  const actor = simulation.spawn(machine)
  actor.send(go)
  simulation.run(0)
  expect(actor.getSnapshot().context.count.current).toBe(1)
  simulation.fork()
  actor.send(go)
  expect(() => simulation.run(0)).toThrow('mutates the context')
})

test('a root can stop itself', () => {
  expect(run(createMachine({ after: { 1: { actions: ({ self }) => self.stop() } } })).status).toBe('stopped')
})

test('a fake in the input is not frozen', () => {
  const rows: number[] = []
  const machine = createMachine({ entry: ({ event }) => event.input.db.save(1) })
  createSimulation().spawn(machine, { input: { db: { rows, save: (row: number) => rows.push(row) } } })
  expect(rows).toEqual([1])
})

test('the advice on frozen data covers sorting', () => {
  const items = Object.freeze(['b', 'a']) as string[]
  expect(getRefusal(defineTree(() => items.sort()))).toContain('toSorted')
})

test('an event with a callback is frozen', () => {
  const event = { type: 'ask', reply: () => undefined }
  createSimulation().spawn(createMachine({})).send(event)
  expect(Object.isFrozen(event)).toBe(true)
})

test.each<[string, (frozen: Record<string, number>) => unknown]>([
  ['adding', (frozen) => Object.assign(frozen, { other: 1 })],
  ['deleting', (frozen) => delete frozen.count],
])('%s a field of frozen data is refused as a mutation', (_, mutate) => {
  expect(getRefusal(defineTree(() => mutate(Object.freeze({ count: 1 }))))).toContain('mutates the context')
})

test('a stub is listed if only one of its two invocations has one', () => {
  const invoke = [{ src: 'reserve' }, { id: 'card', src: 'charge' }, { id: 'cash', src: 'charge' }] as const
  const machine = setup({ actors: { reserve: promise, charge: promise } }).createMachine({ invoke })
  expect(Object.keys(readStubs(getRefusal(machine, { card: {} })))).toEqual(['reserve', 'charge'])
})

test('generated ids are counted for each parent', () => {
  const ids: string[] = []
  const createParent = (child: AnyStateMachine) =>
    createMachine({
      context: ({ spawn }) => ({ child: spawn(child) }),
      after: { 1: { actions: ({ context }) => void ids.push(context.child.id) } },
    })
  run(createParent(createParent(createMachine({}))))
  expect(ids).toEqual(['x:1', 'x:1'])
})
