import { from, type Observable } from 'rxjs'
import { describe, expect, expectTypeOf, test } from 'vitest'
import {
  type ActorRefFrom,
  type AnyActorRef,
  assign,
  createMachine,
  emit,
  type SnapshotFrom,
  setup,
  toPromise,
  waitFor,
} from 'xstate'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import type { kubeletMachine } from '#runtime/public-api/machines'
import { createSimulation } from '#runtime/public-api/runtime'

const failure = new Error('out of paper')
const fail = (): never => {
  throw failure
}
const counter = setup({
  types: {
    context: {} as { count: number },
    events: {} as { type: 'add' | 'finish' | 'fail' | 'ignored' },
    emitted: {} as { type: 'added'; by: number },
    output: {} as number,
  },
}).createMachine({
  id: 'counter',
  context: { count: 0 },
  initial: 'counting',
  states: {
    counting: {
      on: {
        add: { actions: [assign({ count: ({ context }) => context.count + 1 }), emit({ type: 'added', by: 1 })] },
        finish: 'finished',
        fail: { actions: fail },
      },
    },
    finished: { type: 'final' },
  },
  output: ({ context }) => context.count,
})
const parentMachine = createMachine({
  id: 'parent',
  initial: 'idle',
  states: {
    idle: { on: { begin: 'working' } },
    working: {
      invoke: { id: 'child', src: counter, onDone: 'idle', onError: 'idle' },
      on: { cancel: 'idle', quit: 'over' },
    },
    over: { type: 'final' },
  },
})

const base = createCluster({ nodes: 1 })
const KUBELET = 'kubelet/node-1'

function recordNotifications(actor: AnyActorRef): unknown[] {
  const seen: unknown[] = []
  actor.subscribe({
    next: ({ status }) => seen.push(status),
    error: (error) => seen.push(error),
    complete: () => seen.push('complete'),
  })
  return seen
}

function startCounter() {
  const simulation = createSimulation()
  const actor = simulation.spawn(counter)
  const deliver = (...types: ('add' | 'finish' | 'fail' | 'ignored')[]): void => {
    for (const type of types) actor.send({ type })
    simulation.run(10)
  }
  return { actor, deliver }
}

function startChild() {
  const simulation = createSimulation()
  const parent = simulation.spawn(parentMachine)
  let child = undefined as AnyActorRef | undefined
  parent.subscribe(({ children }) => (child ??= children['child']))
  parent.send({ type: 'begin' })
  simulation.run(10)
  return { simulation, parent, child: child as AnyActorRef }
}

test('a handle has the types of an ActorRef', () => {
  const { actor } = startCounter()
  actor satisfies ActorRefFrom<typeof counter>
  expectTypeOf(() => waitFor(actor, () => true)).returns.resolves.toEqualTypeOf<SnapshotFrom<typeof counter>>()
  expectTypeOf(() => toPromise(actor)).returns.resolves.toEqualTypeOf<number>()
  expectTypeOf(from(actor)).toEqualTypeOf<Observable<SnapshotFrom<typeof counter>>>()
  actor.on('added', (event) => expectTypeOf(event.by).toEqualTypeOf<number>())
  // @ts-expect-error The machine has no such state.
  void (() => waitFor(actor, (snapshot) => !snapshot.matches('countin')))
  const kubelet = base.node('node-1').actor
  expectTypeOf<SnapshotFrom<typeof kubelet>>().toEqualTypeOf<SnapshotFrom<typeof kubeletMachine>>()
  expectTypeOf(base.actor(KUBELET)).toExtend<AnyActorRef>()
})

test('waitFor and toPromise settle when the actor finishes, and afterwards', async () => {
  const { actor, deliver } = startCounter()
  const early = [waitFor(actor, ({ context }) => context.count === 1), toPromise(actor)]
  deliver('add', 'add', 'finish')
  expect(await Promise.all(early)).toMatchObject([{ context: { count: 1 } }, 2])
  actor.stop()
  expect(await toPromise(actor)).toBe(2)
  await expect(waitFor(actor, () => false)).rejects.toThrow('Actor terminated without satisfying predicate')
})

describe('subscribers learn of the end', () => {
  test.each<[string, (cluster: Cluster) => unknown]>([
    ['a crash', ({ faults }) => faults.crash(KUBELET)],
    ['a power loss', ({ faults }) => faults.powerOff('node-1')],
    ['a removed host', ({ system }) => system.operate({ op: 'removeHost', host: 'node-1' })],
    ['stop', (cluster) => cluster.actor(KUBELET).stop()],
  ])('by %s', async (_, end) => {
    const cluster = base.fork()
    const kubelet = cluster.actor(KUBELET)
    const seen = recordNotifications(kubelet)
    const waiting = waitFor(kubelet, () => false)
    end(cluster)
    expect([seen, recordNotifications(kubelet)]).toEqual([['stopped', 'complete'], ['complete']])
    await expect(waiting).rejects.toThrow('Actor terminated')
    expect(await toPromise(kubelet)).toBeUndefined()
  })

  test('by an exception, which also fails the run', async () => {
    const { actor, deliver } = startCounter()
    const seen = recordNotifications(actor)
    expect(() => deliver('fail')).toThrow('crashed on the event fail')
    expect([seen, actor.getSnapshot().status]).toEqual([[failure], 'error'])
    await expect(toPromise(actor)).rejects.toBe(failure)
  })

  test('by an exception that only crashes the process, even at its start', async () => {
    const cluster = createCluster({ nodes: 0, ready: false, strict: false })
    const actor = cluster.spawn(counter)
    const seen = recordNotifications(actor)
    actor.send({ type: 'fail' })
    cluster.run(10)
    expect(seen).toEqual([failure])
    await expect(toPromise(cluster.spawn(createMachine({ entry: fail })))).rejects.toBe(failure)
  })

  test.each<[string, (actors: ReturnType<typeof startChild>) => void, unknown[]]>([
    ['finishes', ({ child }) => child.send({ type: 'finish' }), ['done', 'complete']],
    ['throws', ({ child }) => child.send({ type: 'fail' }), [failure]],
    ['is cancelled', ({ parent }) => parent.send({ type: 'cancel' }), ['stopped', 'complete']],
    ['has a parent that finishes', ({ parent }) => parent.send({ type: 'quit' }), ['stopped', 'complete']],
    ['has a parent that is stopped', ({ parent }) => parent.stop(), ['stopped', 'complete']],
  ])('of a child that %s', (_, end, expected) => {
    const actors = startChild()
    const seen = recordNotifications(actors.child)
    end(actors)
    actors.simulation.run(10)
    expect([seen, recordNotifications(actors.child)]).toEqual([expected, expected.slice(-1)])
  })

  test('that another subscriber causes', () => {
    const { actor, deliver } = startCounter()
    const seen = recordNotifications(actor)
    actor.subscribe(() => actor.stop())
    deliver('add')
    expect(seen).toEqual(['active', 'stopped', 'complete'])
  })
})

test('a child that finished without subscribers keeps its output', async () => {
  const { simulation, child } = startChild()
  expect(() => child.stop()).toThrow('is a child')
  for (const type of ['add', 'finish']) child.send({ type })
  simulation.run(10)
  expect(await toPromise(child)).toBe(1)
})

test('after a restart, the handle shows the new actor, but a completed subscription has ended', () => {
  const cluster = base.fork()
  const kubelet = cluster.actor(KUBELET)
  const before = recordNotifications(kubelet)
  cluster.faults.crash(KUBELET)
  cluster.runUntil(() => kubelet.getSnapshot().status === 'active')
  const after = recordNotifications(kubelet)
  cluster.run('5s')
  expect([before, new Set(after)]).toEqual([['stopped', 'complete'], new Set(['active'])])
})

test('a snapshot keeps its identity until the actor changes', () => {
  const { actor, deliver } = startCounter()
  const first = actor.getSnapshot()
  deliver('ignored')
  expect(actor.getSnapshot()).toBe(first)
  const notified: unknown[] = []
  actor.subscribe((snapshot) => notified.push(snapshot))
  deliver('add')
  expect(actor.getSnapshot()).not.toBe(first)
  expect(actor.getSnapshot()).toBe(notified[0])
  const kubelet = base.fork().actor(KUBELET)
  expect(kubelet.getSnapshot()).toBe(kubelet.getSnapshot())
  kubelet.stop()
  expect(kubelet.getSnapshot()).toBe(kubelet.getSnapshot())
})

test('an observer that is unsubscribed during a notification gets nothing more', () => {
  const { actor, deliver } = startCounter()
  const seen: unknown[] = []
  const first = actor.subscribe(
    () => {
      first.unsubscribe()
      second.unsubscribe()
    },
    undefined,
    () => seen.push('complete'),
  )
  const second = actor.subscribe((snapshot) => seen.push(snapshot))
  deliver('finish')
  expect(seen).toEqual([])
})

test('select reports changes of its value, and on reports each emitted event once', () => {
  const { actor, deliver } = startCounter()
  const seen: unknown[] = []
  const count = actor.select(({ context }) => context.count)
  count.subscribe({ next: (value) => seen.push(value), complete: () => seen.push('complete') })
  actor.on('*', ({ type }) => seen.push(type))
  deliver('ignored', 'add')
  actor.stop()
  expect([seen, count.get()]).toEqual([[1, 'added', 'complete'], 1])
})

test('subscribers do not change a run', () => {
  const run = (isObserved: boolean): string[] => {
    const cluster = base.fork()
    const log: string[] = []
    cluster.system.observers.trace.subscribe((record) => log.push(formatTraceRecord(record)))
    if (isObserved) for (const actor of cluster.actors({ host: 'node-1' })) recordNotifications(actor)
    cluster.faults.crash(KUBELET)
    cluster.run('15s')
    return log
  }
  expect(run(true)).toEqual(run(false))
})

test('a handle has neither an XState system nor a persisted snapshot', () => {
  const actor = createSimulation().spawn(counter)
  expect(() => actor.system).toThrow('has no XState system')
  expect(() => actor.getPersistedSnapshot()).toThrow('cannot be persisted by itself')
})
