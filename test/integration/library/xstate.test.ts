/** Ordinary XState machines must behave in a cluster as they do under `createActor`, and survive fork and replay. */
import { from } from 'rxjs'
import { expect, test } from 'vitest'
import {
  type AnyActorRef,
  type AnyStateMachine,
  and,
  assign,
  cancel,
  createActor,
  createMachine,
  emit,
  enqueueActions,
  forwardTo,
  fromTransition,
  raise,
  SimulatedClock,
  sendParent,
  sendTo,
  setup,
  spawnChild,
  stateIn,
  stopChild,
} from 'xstate'
import * as secondCopy from 'xstate-oldest'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { createCluster } from '#runtime/public-api/index'

const base = createCluster({ nodes: 1 })
type Config = Parameters<typeof createMachine>[0]
const increment = assign(({ context }) => ({ n: context.n + 1 }))
/** Creates a machine whose context counts `pong` events. */
const define = (config: Config): AnyStateMachine =>
  createMachine({ context: { n: 0 }, ...config, on: { pong: { actions: increment }, ...config.on } } as Config)
const echo = define({ on: { go: { actions: sendParent({ type: 'pong' }) } } })
const ticker = define({
  initial: 'a',
  states: { a: { after: { 350: { target: 'a', reenter: true, actions: sendParent({ type: 'pong' }) } } } },
})
const slow = define({ initial: 'a', states: { a: { after: { 1500: 'b' } }, b: { type: 'final' } }, output: 7 })
const failing = define({
  entry: () => {
    throw new Error('boom')
  },
})
const go = { type: 'go' }

const MACHINES: Record<string, AnyStateMachine> = {
  'named assign with parameters': setup({
    actions: { add: assign(({ context }, by: number) => ({ n: context.n + by })) },
  }).createMachine({ context: { n: 0 }, on: { go: { actions: { type: 'add', params: 2 } } } }),
  'inline and composed guards': define({
    initial: 'a',
    states: { a: {} },
    on: { go: { guard: and([stateIn('a'), ({ context }) => context.n < 2]), actions: increment } },
  }),
  'numeric after and output': slow,
  wildcard: define({ on: { '*': { actions: increment } } }),
  raise: define({ on: { go: { actions: [raise({ type: 'pong' }), raise({ type: 'pong' }, { delay: 1500 })] } } }),
  cancel: define({
    on: { go: { actions: [increment, cancel('t'), raise({ type: 'pong' }, { delay: 1500, id: 't' })] } },
  }),
  enqueueActions: define({
    on: {
      go: {
        actions: enqueueActions(({ enqueue }) => {
          enqueue.assign({ n: 5 })
          enqueue.raise({ type: 'pong' })
        }),
      },
    },
  }),
  'sendTo on entry, and delayed': define({
    invoke: { id: 'c', src: echo },
    entry: sendTo('c', go),
    on: { go: { actions: sendTo('c', go, { delay: 1500 }) } },
  }),
  forwardTo: define({ invoke: { id: 'c', src: echo }, on: { go: { actions: forwardTo('c') } } }),
  onDone: define({ invoke: { src: slow, onDone: { actions: assign(({ event }) => ({ n: event.output })) } } }),
  onError: define({ invoke: { src: failing, onError: { actions: increment } } }),
  onSnapshot: define({ invoke: { src: ticker, onSnapshot: { actions: increment } } }),
  'restarted child': define({
    initial: 'a',
    states: { a: { invoke: { src: ticker }, on: { go: { target: 'a', reenter: true } } } },
  }),
  'spawnChild and stopChild': define({
    entry: spawnChild(ticker, { id: 'c' }),
    after: { 1200: { actions: stopChild('c') } },
  }),
  'reference in the context': define({
    context: ({ spawn }) => ({ n: 0, child: spawn(echo) }),
    on: { go: { actions: ({ context }) => context.child.send(go) } },
  }),
  "child's snapshot in a guard": define({
    entry: assign(({ spawn }) => ({ child: spawn(slow) })),
    on: { go: { guard: ({ context }) => context.child.getSnapshot().matches('a'), actions: increment } },
  }),
  'fromTransition, with input and onSnapshot': define({
    invoke: {
      id: 'c',
      src: fromTransition(
        (n: number) => n * 2,
        ({ input }) => input as number,
      ),
      input: 3,
      onSnapshot: { actions: assign(({ event }) => ({ n: Reflect.get(event.snapshot, 'context') })) },
    },
    on: { go: { actions: forwardTo('c') } },
  }),
  'done event of a child without an id': define({
    entry: [spawnChild(slow), spawnChild(slow)],
    on: { 'xstate.done.actor.*': { actions: increment } },
  }),
  'own snapshot in an initial action': define({
    entry: ({ self }) => self.send({ type: self.getSnapshot().context.n === 0 ? 'pong' : 'other' }),
  }),
  'systemId of a later sibling': define({
    invoke: [
      { src: define({ entry: ({ system }) => system.getAll().echo.send(go) }) },
      { src: echo, systemId: 'echo' },
    ],
  }),
  'identity of a child': define({
    context: ({ spawn }) => ({
      n: 0,
      child: spawn(define({ on: { go: { actions: sendParent(({ self }) => ({ type: 'hello', self })) } } })),
    }),
    on: {
      go: { actions: sendTo(({ context }) => context.child, go) },
      hello: { guard: ({ context, event }) => context.child === event.self, actions: increment },
    },
  }),
  'deep history': define({
    initial: 'on',
    states: {
      on: {
        initial: 'a',
        states: { a: { after: { 1200: 'b' } }, b: { entry: increment }, last: { type: 'history', history: 'deep' } },
        on: { go: 'off' },
      },
      off: { after: { 100: 'on.b', 50: { guard: ({ context }) => context.n > 0, target: 'on.last' } } },
    },
  }),
  'systemId across generations': define({
    invoke: [
      { src: echo, systemId: 'echo' },
      { src: define({ invoke: { src: define({ entry: sendTo(({ system }) => system.get('echo'), go) }) } }) },
    ],
  }),
}

const summarize = (actor: Pick<AnyActorRef, 'getSnapshot'>) => {
  const { value, context, status, output } = actor.getSnapshot()
  return { value, n: context.n, status, output }
}

test.each(Object.entries(MACHINES))('%s: as in XState, in a fork and in a replay', (_, machine) => {
  const clock = new SimulatedClock()
  const reference = createActor(machine, { clock }).start()
  const cluster = base.fork()
  const actor = cluster.spawn(machine, { host: 'node-1' })
  for (let second = 0; second < 3; second++) {
    if (reference.getSnapshot().status === 'active') reference.send(go)
    for (let tick = 0; tick < 20; tick++) clock.increment(50)
    actor.send(go)
    const fork = cluster.fork()
    for (const each of [fork, cluster]) each.run('1s')
    expect(summarize(actor)).toEqual(summarize(reference))
    expect(summarize(fork.actor(actor.id))).toEqual(summarize(reference))
  }
  expect(summarize(actor).n || summarize(actor).output).toBeGreaterThan(0)
  cluster.run('2s')
  expect(summarize(cluster.rewind('-2s').actor(actor.id))).toEqual(summarize(reference))
})

test('handles are references across hosts, which partitions affect and recordings keep', () => {
  const server = define({ id: 'server' })
  const client = define({
    id: 'sender',
    context: ({ input }) => input as object,
    entry: sendTo(({ context }) => context.target, { type: 'pong' }),
  })
  const options = { nodes: 1, machines: [server, client] }
  const cluster = createCluster(options)
  const target = cluster.spawn(server, { host: 'cp-1' })
  cluster.faults.partition('node-1', 'cp-1')
  const sender = cluster.spawn(client, { host: 'node-1', input: { target } })
  cluster.run('2s')
  expect(summarize(target).n).toBe(0)
  cluster.faults.heal('node-1', 'cp-1')
  cluster.run('5s')
  expect(summarize(sender.getSnapshot().context.target).n).toBe(1)
  const replay = createCluster(options)
  replayRecording(replay.system, JSON.parse(JSON.stringify({ ...cluster.recording, setting: {} })))
  expect(summarize(replay.actor(target.id)).n).toBe(1)
})

test('a handle and the references to its actor are identical, also in a replay', () => {
  const member = define({
    invoke: {
      id: 'child',
      src: define({
        on: {
          greet: {
            actions: sendTo(
              ({ event }) => event.to,
              ({ self }) => ({ type: 'hello', self }),
            ),
          },
        },
      }),
    },
    on: {
      greet: {
        actions: [
          forwardTo('child'),
          sendTo(
            ({ event }) => event.to,
            ({ self }) => ({ type: 'hello', self }),
          ),
        ],
      },
    },
  })
  const registry = define({
    context: ({ input }) => ({ n: 0, known: input }),
    on: { hello: { guard: ({ context, event }) => context.known.includes(event.self), actions: increment } },
  })
  const cluster = base.fork()
  const first = cluster.spawn(member)
  const to = cluster.spawn(registry, { input: [first, first.getSnapshot().children.child] })
  for (const each of [first, cluster.spawn(member)]) each.send({ type: 'greet', to })
  cluster.run('1s')
  const replay = cluster.history.rewindToStart()
  replayRecording(replay.system, JSON.parse(JSON.stringify({ ...cluster.recording, setting: {} })))
  expect([to, replay.actor(to.id)].map((actor) => summarize(actor).n)).toEqual([2, 2])
  expect(to.getSnapshot().context.known[0]).toBe(first)
})

test('a required input cannot be left out', () => {
  const machine = setup({ types: { input: {} as { n: number } } }).createMachine({})
  // @ts-expect-error The input is missing.
  base.fork().spawn(machine, { host: 'node-1' })
  expect(
    base
      .fork()
      .spawn(machine, { input: { n: 1 } })
      .getSnapshot().status,
  ).toBe('active')
})

test('a handle reports emitted events, and matches no state once its host is off', () => {
  const cluster = base.fork()
  const actor = cluster.spawn(
    define({ initial: 'a', states: { a: {} }, on: { go: { actions: emit({ type: 'went' }) } } }),
    { host: 'node-1' },
  )
  const events: string[] = []
  actor.on('went', ({ type }) => events.push(type))
  actor.send(go)
  cluster.run('1s')
  cluster.faults.powerOff('node-1')
  expect([events, actor.getSnapshot().status, actor.getSnapshot().matches('a')]).toEqual([['went'], 'stopped', false])
})

test('an invoked actor must have logic', () => {
  expect(() => base.fork().spawn(define({ invoke: { src: 'missing' } }))).toThrow(
    '"missing" is not an XState 5 machine',
  )
})

test('a machine from a second copy of XState 5 runs with its children', () => {
  const { createMachine: create, sendParent: toParent } = secondCopy
  const child = create({ after: { 500: { actions: toParent({ type: 'pong' }) } } })
  const parent = create({ invoke: { src: child }, initial: 'a', states: { a: { on: { pong: 'b' } }, b: {} } })
  const cluster = base.fork()
  const actor = cluster.spawn(parent as unknown as AnyStateMachine)
  cluster.run('1s')
  expect(actor.getSnapshot().value).toBe('b')
})

test('an endless macrostep is an error, although older versions of XState have no limit', () => {
  const machine = secondCopy.createMachine({ initial: 'a', states: { a: { always: 'b' }, b: { always: 'a' } } })
  expect(() => base.fork().spawn(machine as unknown as AnyStateMachine)).toThrow('more than 1000 microsteps')
})

test('a handle is observable, is current inside its observers, and completes late subscribers', () => {
  const cluster = base.fork()
  const machine = createMachine({
    initial: 'a',
    states: { a: { after: { 100: 'b' } }, b: { type: 'final' } },
    output: 4,
  })
  const actor = cluster.spawn(machine, { host: 'node-1' })
  const seen: unknown[] = []
  const complete = () => seen.push(actor.getSnapshot().output)
  from(actor).subscribe({ next: ({ value }) => seen.push(value), complete })
  cluster.run('1s')
  actor.subscribe({ complete })
  expect(seen).toEqual(['b', 4, 4])
})
