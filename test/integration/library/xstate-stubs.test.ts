/** Promise, callback and observable actors follow stubs or the handle, and their functions are never called. */
import { expect, test } from 'vitest'
import {
  type AnyActorLogic,
  type AnyStateMachine,
  assign,
  createMachine,
  forwardTo,
  fromCallback,
  fromEventObservable,
  fromObservable,
  fromPromise,
  fromTransition,
  setup,
  spawnChild,
} from 'xstate'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { createStatechartRunOverlay } from '#runtime/inspection/pictures/draw'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { type ActorStub, createCluster } from '#runtime/public-api/index'
import { runScenario } from '#runtime/public-api/testing'

const base = createCluster({ nodes: 1 })
const never = (): never => expect.fail('the real function was called')
const promise = fromPromise(never)
const callback = fromCallback(never)
const observable = fromObservable(never)
const eventObservable = fromEventObservable(never)

type Config = Parameters<typeof createMachine>[0]
const log = (describe: (event: Record<string, object>) => unknown) => ({
  actions: assign(({ context, event }) => ({ log: [...context.log, describe(event as never)] })),
})
/** Logs what the actor `work` does. */
const watch = (work: AnyActorLogic): AnyStateMachine =>
  setup({ actors: { work } }).createMachine({
    id: 'watcher',
    context: { log: [] },
    initial: 'working',
    states: {
      working: {
        invoke: {
          id: 'job',
          src: 'work',
          input: 2,
          onDone: log(({ output }) => ['done', output]),
          onError: log(({ error }) => ['error', String(error)]),
          onSnapshot: log(({ snapshot }) => Reflect.get(snapshot ?? {}, 'context') ?? 'started'),
        },
        on: { ping: { actions: forwardTo('job') }, cancel: 'cancelled' },
      },
      cancelled: {},
    },
    on: { tick: log(() => 'tick') },
  } as never) as unknown as AnyStateMachine
const tick = { type: 'tick' }
const manual = { manual: true }

test.each<[string, AnyActorLogic, ActorStub, unknown[], unknown[]]>([
  ['output', promise, { after: '2s', output: (input) => input * 3 }, [], [['done', 6]]],
  ['falsy output', promise, { after: 0, output: false, error: () => undefined }, [['done', false]], []],
  ['error', promise, { after: '2s', error: new Error('no') }, [], [['error', 'Error: no']]],
  ['TypeError', promise, { after: '2s', error: new TypeError('no') }, [], [['error', 'TypeError: no']]],
  [
    'exception',
    promise,
    { after: '2s', output: () => JSON.parse('') },
    [],
    [['error', expect.stringMatching(/^Syntax/)]],
  ],
  ['values', observable, { after: '1s', emit: (input) => [input, 5] }, [2], [5, ['done', undefined]]],
  ['events', eventObservable, { after: '1s', emit: [tick, tick], error: 'x' }, ['tick'], ['tick', ['error', 'x']]],
  ['callback', callback, { after: '1s', emit: [tick] }, ['tick'], []],
  ['repeat', callback, { after: '1s', emit: [tick], repeat: true }, ['tick'], ['tick', 'tick']],
  ['reply', callback, { after: '2s', receive: ({ type }) => (type === 'ping' ? tick : undefined) }, [], ['tick']],
])('a stub gives %s in simulated time, in a fork, a rewind and a replay', (_, logic, stub, early, late) => {
  const cluster = base.fork()
  const actor = cluster.spawn(watch(logic), { stubs: { work: stub } })
  if (logic === callback) actor.send({ type: 'ping' })
  const read = (source: typeof cluster) => source.actor(actor.id).getSnapshot().context.log
  cluster.run('1500ms')
  const fork = cluster.fork()
  for (const each of [fork, cluster]) each.run('2s')
  const replay = cluster.history.rewindToStart()
  replayRecording(replay.system, JSON.parse(JSON.stringify({ ...cluster.recording, setting: {} })))
  expect(read(cluster.rewind('-2s'))).toEqual(['started', ...early])
  for (const each of [cluster, fork, replay]) expect(read(each)).toEqual(['started', ...early, ...late])
  expect(cluster.assumptions).toEqual(base.assumptions)
})

test.each([
  [['work', 'global', 'job'], 'job'],
  [['work', 'global'], 'global'],
])('of the stubs %j, an actor takes %s', (keys, expected) => {
  const machine = setup({ actors: { work: promise } }).createMachine({
    context: { log: [] },
    invoke: { id: 'job', systemId: 'global', src: 'work', onDone: log(({ output }) => output) },
  } as never) as unknown as AnyStateMachine
  const cluster = base.fork()
  const actor = cluster.spawn(machine, { stubs: Object.fromEntries(keys.map((key) => [key, { output: key }])) })
  cluster.run('1s')
  expect(actor.getSnapshot().context.log).toEqual([expected])
})

test('a mistake in a stub is not a rejection', () => {
  const cluster = base.fork()
  cluster.spawn(watch(promise), { stubs: { work: { output: (input) => input.missing.field } } })
  expect(() => cluster.run('1s')).toThrow('stubs.work: threw TypeError')
})

test('what a test hands to an actor cannot change afterwards', () => {
  const [input, sent, resolved, output] = [{ n: 1 }, { n: 1 }, { n: 1 }, { n: 1 }]
  const actor = base.fork().spawn(watch(promise), { input, stubs: { work: { output } } })
  actor.send({ type: 'tick', sent })
  actor.resolve('work', resolved)
  for (const payload of [input, sent, resolved, output]) expect(() => payload.n++).toThrow(TypeError)
})

test('with a manual stub an actor stays pending, and each fork settles it differently', () => {
  const cluster = base.fork()
  const actor = cluster.spawn(watch(promise), { stubs: { work: manual } })
  cluster.run('10s')
  expect(actor.pending).toMatchObject([{ names: ['job', 'work'], kind: 'promise', input: 2 }])
  expect(cluster.assumptions).toEqual(base.assumptions)
  expect(() => actor.resolve('wrok')).toThrow('no pending actor "wrok". Choose from work')
  expect(() => actor.emit('work', 1)).toThrow('is a promise')
  const fork = cluster.fork()
  actor.resolve('work', 1)
  fork.actor(actor.id).reject('job', new TypeError('no'))
  for (const each of [fork, cluster]) each.run('1s')
  const replay = fork.history.rewindToStart()
  replayRecording(replay.system, JSON.parse(JSON.stringify({ ...fork.recording, setting: {} })))
  expect([cluster, fork, replay].map((each) => each.actor(actor.id).getSnapshot().context.log[1])).toEqual([
    ['done', 1],
    ['error', 'TypeError: no'],
    ['error', 'TypeError: no'],
  ])
  expect(actor.pending).toEqual([])
})

test('the handle emits values and events, and a stopped stub emits nothing', () => {
  const cluster = base.fork()
  const values = cluster.spawn(watch(observable), { stubs: { work: manual } })
  const events = cluster.spawn(watch(callback), { stubs: { job: { after: '1s', emit: [tick], repeat: true } } })
  values.emit('work', 7)
  events.emit('work', tick)
  cluster.run('100ms')
  events.send({ type: 'cancel' })
  cluster.run('3s')
  expect([values, events].map((actor) => actor.getSnapshot().context.log[1])).toEqual([7, 'tick'])
  expect(events.getSnapshot().context.log).toHaveLength(2)
})

const spawner = createMachine({
  context: ({ spawn }) => ({ child: spawn(promise, { id: 'inner' }) }),
  entry: spawnChild(promise, { id: 'spawned' }),
  invoke: [{ src: watch(promise) }, { src: promise, systemId: 'inline' }, { src: promise }],
} as Config)
const allManual = {
  spawned: manual,
  work: manual,
  inline: manual,
  '2.(machine)': manual,
  inner: { ...manual, dynamic: true },
}

test('stubs reach inline, spawned and nested actors, and each spawn has its own', () => {
  const cluster = base.fork()
  const stubs = { spawned: {}, work: {}, inline: {}, '2.(machine)': {}, inner: { dynamic: true, output: 4 } }
  const [stubbed, plain] = [cluster.spawn(spawner, { stubs }), cluster.spawn(spawner, { stubs: allManual })]
  cluster.run('1s')
  expect([stubbed.pending.length, plain.pending.length]).toEqual([0, 5])
  expect(stubbed.getSnapshot().context.child.getSnapshot()).toEqual({ status: 'done', output: 4 })
})

test.each<[Record<string, unknown>, string]>([
  [{ wrok: {} }, 'stubs.wrok: the machine declares no such actor; did you mean "work"?'],
  [{ '0.(machine)': {} }, 'this actor runs as it is'],
  [{ work: { emit: [] } }, 'stubs.work.emit: does not apply to promise actors'],
  [{ work: { ouput: 1 } }, 'stubs.work.ouput: does not apply to promise actors. Choose from after, output'],
  [{ work: { after: 'soon' } }, 'stubs.work.after: expected a duration'],
  [{ work: { repeat: true, emit: [] } }, '"repeat" needs "emit" and "after"'],
  [{ work: { ...manual, output: 1 } }, '"output" does not apply to a manual stub'],
  [{ work: { ...manual, after: 1 } }, '"after" does not apply to a manual stub'],
  [{ work: { output: async () => 1 } }, 'gave a promise'],
])('rejects the stubs %j', (stubs, message) => {
  const cluster = base.fork()
  expect(() => {
    cluster.spawn(spawner, { stubs: { ...allManual, ...stubs } as never })
    cluster.run('1s')
  }).toThrow(message)
})

test.each([
  ['inner', 'passed'],
  ['iner', 'inconclusive'],
])('a scenario with the dynamic stub %s is %s', (name, status) => {
  const result = runScenario(
    {
      name,
      options: { nodes: 1 },
      body: ({ cluster }) => {
        const actor = cluster.spawn(spawner, { stubs: { ...allManual, [name]: { dynamic: true } } })
        cluster.runUntil(() => actor.pending.length > 0)
      },
    },
    { cluster: base.fork() },
  )
  expect(result.status).toBe(status)
})

test('a rejection that no machine handles crashes the actor', () => {
  const cluster = base.fork()
  cluster.spawn(spawner, { stubs: { ...allManual, inline: { error: new Error('boom') } } })
  expect(() => cluster.run('1s')).toThrow('boom')
})

test('fromTransition can be the root, and the promise of an action is reported', () => {
  const cluster = base.fork()
  const counter = cluster.spawn(fromTransition((count: number) => count + 1, 0))
  cluster.spawn(setup({ actions: { save: () => Promise.resolve() } }).createMachine({ entry: 'save' }))
  counter.send(tick)
  cluster.run('1s')
  expect(counter.getSnapshot()).toEqual({ status: 'active', context: 1 })
  expect(cluster.assumptions).toContainEqual(expect.objectContaining({ feature: 'async-action', field: 'save' }))
})

test('a trace shows a machine with stubs under its own id, and the status of each stub', () => {
  const cluster = base.fork()
  const trace = recordTrace(cluster, () => {
    cluster.spawn(watch(promise), { stubs: { work: { after: 5 } } })
    cluster.run('1s')
  })
  expect(createStatechartRunOverlay(trace, 'watcher').takenTransitions).toHaveLength(2)
  expect(createStatechartRunOverlay(trace, 'promise-actor')).toMatchObject({ takenTransitions: { length: 1 } })
})
