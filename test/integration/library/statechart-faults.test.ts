/** The searches read a spawned actor's statechart: its invoked actors and its timers are fault sites. */

import { describe, expect, test } from 'vitest'
import { type AnyStateMachine, assign, createMachine, fromPromise, raise, setup, spawnChild } from 'xstate'
import { formatFailure } from '#cli/testing/runs/verdict'
import type { Cluster } from '#runtime/cluster/cluster'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { fromWatch } from '#runtime/cluster/controller-runtime/from-watch'
import { createCluster } from '#runtime/cluster/create'
import { describeFault, type Fault, getTimerTrigger } from '#runtime/faults/kinds'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import { createRunResult, createWarning, formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { combineSearches } from '#runtime/testing/model/running/path-faults'
import { runScenario, scenario } from '#runtime/testing/scenario/scenario'
import { observeSites, orderPoints } from '#runtime/testing/search/point-plan'
import { checkScenario } from '#runtime/testing/search/seeds'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'
import { listFaults } from '#runtime/testing/search/systematic/fault-points'
import { WriteObserver } from '#runtime/testing/search/systematic/writes'
import { ADVICE } from '#test/support/warning-text'

const base = createCluster({ nodes: 0 })
const inDefault = { namespace: 'default' }
const configMap = (name: string, data: Record<string, string> = {}) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, ...inDefault },
  data,
})
const write = fromClient((client) => void client.apply(configMap('a')))
const brief = { stableFor: 0, lookAhead: 0 }
const systematic = { depth: 1, compareFinalState: false }

function listPoints(spawn: (cluster: Cluster) => unknown, kinds?: string[]): Fault[] {
  const cluster = base.fork()
  const observation = observeSites(cluster, 0)
  spawn(cluster)
  cluster.run('5s')
  return orderPoints(observation.finish(), kinds)
}

/** Observes an actor for 4.5 s. After 2.5 s, the script writes. */
function observeActor(machine: AnyStateMachine): WriteObserver {
  const cluster = base.fork()
  const observer = new WriteObserver(cluster, 'user code')
  cluster.spawn(machine)
  cluster.run(2_500)
  cluster.apply(configMap('b'))
  cluster.run('2s')
  observer.stop()
  observer.unsubscribe()
  return observer
}

const createPoller = (waking: object) =>
  createMachine({ initial: 'waiting', states: { waiting: { after: { 1000: 'waking' } }, waking } })

test.each([
  ['the script', { always: 'waiting' }, [1, 3]],
  ['the actor', { invoke: { src: write, onDone: 'waiting' } }, [1, 2, 3, 4]],
])('the systematic search tries a later firing of a timer only after a write by %s', (_, waking, firings) => {
  const faults = listFaults(observeActor(createPoller(waking)), { kinds: ['crash'], durationMs: 1_000 })
  expect(faults.flatMap((fault) => getTimerTrigger(fault)?.nth ?? [])).toEqual(firings)
})

describe('the second fault of a pair', () => {
  const writer = createPoller({ invoke: [{ src: write, onDone: 'waiting' }] })
  const watcher = createMachine({ invoke: [{ src: writer }, { src: fromWatch('configmaps') }] })

  test('does not freeze another API server', () => {
    const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
    const observer = new WriteObserver(cluster, ['deployment'])
    cluster.kubectl('create deployment web --image=nginx')
    cluster.run('1s')
    observer.stop()
    const list = (fault: Fault) =>
      listFaults(observer, { kinds: ['stale-restart'], durationMs: 1_000, first: { fault, atMs: 0 } })
    const process = 'kube-scheduler/cp-1'
    expect(list({ kind: 'crash', process })).not.toEqual([])
    expect(list({ kind: 'stale-restart', process, apiserver: 'kube-apiserver/cp-2', duration: 1 })).toEqual([])
  })

  test('does not hold an informer that is still held', () => {
    const observer = observeActor(watcher)
    const options = { kinds: ['stale-cache'], durationMs: 1_000 } as const
    const [fault] = listFaults(observer, options)
    if (fault === undefined) throw new Error('no informer can be held')
    const list = (duration: number) =>
      listFaults(observer, { ...options, first: { fault: { ...fault, duration }, atMs: 0 } })
    expect(list(1)).not.toEqual([])
    expect(list(3_600_000)).toEqual([])
  })
})

describe('each invoked actor is a site', () => {
  const twoStates = setup({ actors: { write } }).createMachine({
    id: 'writer',
    initial: 'first',
    states: {
      first: { invoke: { id: 'call', src: 'write', onDone: 'second' } },
      second: { invoke: { id: 'call', src: 'write' } },
    },
  })
  const child = createMachine({ invoke: { src: write } })
  const perObject = setup({ actors: { child } }).createMachine({
    entry: ['a', 'b'].map((id) => spawnChild('child', { id })),
  })
  const twoRegions = createMachine({
    type: 'parallel',
    states: { left: { invoke: { src: child } }, right: { invoke: { src: child } } },
  })

  test.each<[string, AnyStateMachine[], number]>([
    ['two states with the same logic and ID', [twoStates], 2],
    ['replicas', [twoStates, twoStates.provide({})], 2],
    ['a child machine for each object', [perObject], 1],
    ['one child machine in two regions', [twoRegions], 2],
    ['two machines without an id', [child, createMachine({ invoke: { src: write } })], 2],
  ])('%s', (_, machines, count) => {
    const points = listPoints((cluster) => machines.map((machine) => cluster.spawn(machine)), ['lose-response'])
    expect(points).toHaveLength(count)
  })

  test('a stand-in has no sites', () => {
    const sleeper = createMachine({ invoke: { src: write }, after: { 1000: {} } })
    expect(listPoints((cluster) => cluster.spawn(sleeper, { standIn: true }))).toEqual([])
  })

  test('with many sites, each kind of fault comes first, and then a crash at each site', () => {
    const states = Object.fromEntries(
      Array.from({ length: 20 }, (_, i) => [i, { invoke: { src: write, onDone: `${i + 1}` } }]),
    )
    const long = createMachine({ initial: '0', states: { ...states, 20: { after: { 3000: '0' } } } })
    const kinds = listPoints((cluster) => cluster.spawn(long)).map((fault) =>
      getTimerTrigger(fault) ? 'timer' : fault.kind,
    )
    const all = ['crash', 'timer', 'fail-request', 'disconnect', 'lose-response', 'pause', 'delay-request']
    expect(kinds.slice(0, 26)).toEqual([...all, ...Array(19).fill('crash')])
  })

  test.each([
    [1, ['lose-response', 'delay-request', 'lose-response', 'delay-request']],
    [2, ['delay-request', 'lose-response', 'delay-request', 'lose-response']],
  ])('a delayed write comes early only if it has a rival: %i replicas', (replicas, kinds) => {
    const spawn = (cluster: Cluster) => Array.from({ length: replicas }, () => cluster.spawn(twoStates))
    expect(listPoints(spawn, ['lose-response', 'delay-request']).map(({ kind }) => kind)).toEqual(kinds)
  })

  test.each(['default', 'kube-system'])('its Lease in %s is code under test', (namespace) => {
    const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'lock', namespace } }
    const locker = createMachine({ invoke: { src: fromClient((client) => client.create(lease)), onError: {} } })
    const locks = scenario('locks', { nodes: 0 }, ({ cluster, eventually }) => {
      cluster.spawn(locker)
      eventually('locked', (c) => c.exists('leases', 'lock', { namespace }), { within: '5s' })
    })
    const options = { ...brief, faults: ['fail-request'] } as const
    for (const { failures } of [checkScenario(locks, { ...options, seeds: 1 }), exploreFaults(locks, options)])
      expect(failures[0]?.faults).toMatchObject([{ kind: 'fail-request', namespace }])
  })
})

describe('a crash just before a timer fires', () => {
  const readExpiry = (cluster: Cluster) => Number(cluster.get('configmaps', 'token')?.data?.['expires'] ?? Infinity)

  /** The careless machine counts from its own start, and not from the token's age. */
  const createRenewer = (isCareless: boolean, lifeMs: number) =>
    setup({
      actors: {
        read: fromClient((client) => Number(client.get('configmaps', 'token', inDefault)?.data?.['expires'])),
        renew: fromClient((client) => client.apply(configMap('token', { expires: String(Date.now() + 1e9) }))),
      },
      delays: {
        renewal: ({ event }) => (isCareless ? lifeMs : event['output'] - Date.now()) - lifeMs / 3,
      },
    }).createMachine({
      id: 'renewer',
      initial: 'reading',
      states: {
        reading: { invoke: { src: 'read', onDone: 'valid' } },
        valid: { after: { renewal: 'renewing' } },
        renewing: { invoke: { src: 'renew', onDone: 'renewed' } },
        renewed: {},
      },
    })
  function install(cluster: Cluster, isCareless: boolean, lifeMs = 30_000): void {
    cluster.apply(configMap('token', { expires: String(Date.now() + lifeMs) }))
    cluster.spawn(createRenewer(isCareless, lifeMs))
  }
  const isValid = (cluster: Cluster) => readExpiry(cluster) > Date.now()
  /** The body ends at once, so the timer fires only in the look-ahead. */
  const createTest = (isCareless: boolean, lifeMs?: number) =>
    scenario('renews', { nodes: 0 }, ({ cluster, always }) => {
      install(cluster, isCareless, lifeMs)
      always('the token is valid', isValid)
    })
  const options = { faults: ['crash'], stableFor: 0 } as const
  const CRASH = { kind: 'crash', start: { actor: 'renewer/workstation', timer: 'after renewal in renewer.valid' } }

  test('the default search finds it in the look-ahead, and the fault repeats the failure', () => {
    const verdict = checkScenario(createTest(true), { ...options, seeds: 1, every: '1h' })
    const { faults = [], atMs } = verdict.failures[0] ?? {}
    expect(faults).toMatchObject([CRASH])
    expect(faults.map(describeFault)).toEqual([
      'crash renewer/workstation just before its timer "after renewal in renewer.valid" fires',
    ])
    const repeated = runScenario(createTest(true), {
      seed: 1,
      stableFor: 0,
      faults: JSON.parse(JSON.stringify(faults)),
    })
    expect(repeated.failures).toMatchObject([{ atMs }])
    expect(describeFacts(repeated.cluster.rewind('-1ms')).join()).toContain('has restarted once')
  })

  test('the systematic search finds it, although the actor writes only in the look-ahead', () => {
    // The search itself waits for 90 s before the look-ahead.
    expect(exploreFaults(createTest(true, 150_000), { ...options, ...systematic }).failures[0]?.faults).toMatchObject([
      CRASH,
    ])
  })

  test('a machine that computes its deadline passes, and its call in the look-ahead is a site', () => {
    const verdict = checkScenario(createTest(false), { ...options, lookAhead: '40s', seeds: 1, every: '1h' })
    expect(verdict).toMatchObject({ status: 'passed', coverage: { points: { tried: 3, total: 3 } } })
  })

  test('a model finds it in the step that has started the wait', async () => {
    const verdict = await runModel({
      machine: createMachine({ initial: 'none', states: { none: { on: { install: 'installed' } }, installed: {} } }),
      setup: () => base.fork(),
      events: { install: (cluster) => install(cluster, true) },
      states: { none: (c) => !c.exists('configmaps', 'token'), installed: (c) => c.exists('configmaps', 'token') },
      always: { 'the token is valid': isValid },
      ...options,
      seeds: 1,
    })
    expect(formatDiagnostics(verdict)).toContain('"after renewal in renewer.valid" fires in step 1')
    const lines = verdict.failures.flatMap((failure) => formatFailure('renews', failure))
    expect(lines).toContainEqual(expect.stringMatching(/^ {2}Fault: crash renewer/))
  })

  const sleeper = createMachine({ id: 'sleeper', initial: 'asleep', states: { asleep: { after: { 1500: {} } } } })
  const poller = createMachine({
    id: 'poller',
    initial: 'a',
    states: { a: { after: { 100: { target: 'a', reenter: true } } } },
  })
  test.each<[string, AnyStateMachine, object?]>([
    ['after 1.5s in sleeper.asleep', createMachine({ invoke: { src: sleeper } })],
    ['after 100ms in poller.a', poller],
    ['delayed tick', createMachine({ entry: raise({ type: 'tick' }, { delay: 1000 }) })],
    [
      'stub backup',
      setup({ actors: { backup: fromPromise(async () => 1) } }).createMachine({ invoke: { src: 'backup' } }),
      { stubs: { backup: { after: '1s' } } },
    ],
  ])('the timer "%s" is one point, which fires', (timer, machine, spawnOptions = {}) => {
    const points = listPoints((cluster) => cluster.spawn(machine, spawnOptions))
    expect(points).toMatchObject([{ kind: 'crash', start: { timer } }])
    const cluster = base.fork()
    cluster.spawn(machine, spawnOptions)
    const fault = cluster.faults.inject(points[0] as Fault)
    cluster.run('2s')
    expect(fault.injected).toBe(1)
  })

  test('a delay that varies is tried at its first long wait', () => {
    const machine = setup({
      types: { context: {} as { waitMs: number } },
      delays: { due: ({ context }) => context.waitMs },
    }).createMachine({
      context: { waitMs: 0 },
      initial: 'waiting',
      states: { waiting: { after: { due: { target: 'waiting', reenter: true, actions: assign({ waitMs: 2000 }) } } } },
    })
    expect(listPoints((cluster) => cluster.spawn(machine))).toMatchObject([{ start: { nth: 2 } }])
  })

  test('a trigger with only an actor is told to name the timer', () => {
    const fault = { kind: 'crash', process: 'm', start: { actor: 'm' } }
    expect(() => base.fork().faults.inject(fault as never)).toThrow('start.timer: is required')
  })

  test('the timer does not fire, and a cancelled one does not count', () => {
    const cluster = base.fork()
    const states = { a: { after: { 2000: 'b' }, on: { reset: { target: 'a', reenter: true } } }, b: {} }
    const actor = cluster.spawn(createMachine({ id: 'm', initial: 'a', states }))
    const fault = cluster.faults.inject({
      kind: 'crash',
      process: 'm',
      start: { actor: 'm', timer: 'after 2s in m.a' },
    })
    cluster.run('1s')
    actor.send({ type: 'reset' })
    cluster.run('1.5s')
    expect(fault.status).toBe('pending')
    cluster.run('2s')
    expect(describeFacts(cluster).at(-1)).toMatch(/last states of m: a \(\S+\) → a \(restarted at \S+\)$/)
  })
})

describe('a call that is made only in the look-ahead', () => {
  // The systematic search itself waits for 90 s before the look-ahead.
  const createTest = (onError: string) =>
    scenario('writes late', { nodes: 0 }, ({ cluster, always }) => {
      const states = {
        waiting: { after: { 100_000: 'writing' } },
        writing: { invoke: { src: write, onDone: 'idle', onError } },
        retrying: { after: { 2000: 'writing' } },
        idle: {},
      }
      const actor = cluster.spawn(createMachine({ initial: 'waiting', states }))
      always('an idle actor has written', (c) => !actor.getSnapshot().matches('idle') || c.exists('configmaps', 'a'))
    })

  test.each([
    ['idle', 'failed'],
    ['retrying', 'passed'],
  ])('gets the faults of the systematic search, after which the actor is %s', (onError, status) => {
    const options = { ...systematic, faults: ['fail-request', 'disconnect'], stableFor: 0, lookAhead: '3m' } as const
    expect(exploreFaults(createTest(onError), options)).toMatchObject({
      status,
      coverage: { singles: { run: 2, total: 2 } },
    })
  })
})

describe('a disconnection', () => {
  test.each([1, 3])('holds only the requests and watches of its actor, with %i control planes', (controlPlanes) => {
    const cluster = createCluster({ nodes: 1, controlPlanes })
    const agent = createMachine({
      id: 'agent',
      invoke: { src: fromWatch('configmaps'), id: 'maps', input: { ...inDefault, fieldSelector: 'metadata.name=b' } },
      initial: 'idle',
      states: {
        idle: { on: { write: 'writing' } },
        writing: { invoke: { src: write, onDone: 'written', onError: 'failed' } },
        written: {},
        failed: {},
      },
    })
    const [cut, other] = [cluster.spawn(agent, { host: 'node-1' }), cluster.spawn(agent, { host: 'node-1' })]
    const countSeen = () =>
      [cut, other].map((each) => each.getSnapshot().children['maps']?.getSnapshot().objects.length)
    cluster.run('1s')
    cluster.faults.inject({ kind: 'disconnect', process: cut.id, duration: '5s' })
    cut.send({ type: 'write' })
    cluster.apply(configMap('b'))
    cluster.run('4s')
    expect([cut.getSnapshot().value, countSeen()]).toEqual(['writing', [0, 1]])
    cluster.run('2s')
    expect([cut.getSnapshot().value, countSeen()]).toEqual(['failed', [1, 1]])
    expect(cluster.exists('configmaps', 'a')).toBe(false)
  })

  test('is refused for a component', () => {
    expect(() => base.fork().faults.inject({ kind: 'disconnect', process: 'scheduler' })).toThrow('partition its host')
  })

  test('both searches find a timeout that is taken for a success', () => {
    const hasty = createMachine({
      initial: 'writing',
      states: { writing: { invoke: { src: write, onDone: 'idle' }, after: { 5000: 'idle' } }, idle: {} },
    })
    const writes = scenario('writes', { nodes: 0 }, ({ cluster, eventually }) => {
      cluster.spawn(hasty)
      eventually('written', (c) => c.exists('configmaps', 'a'), { within: '5s' })
    })
    const options = { ...brief, faults: ['disconnect'] } as const
    for (const { failures } of [checkScenario(writes, { ...options, seeds: 1 }), exploreFaults(writes, options)])
      expect(failures[0]?.faults).toMatchObject([{ kind: 'disconnect', process: 'machine/workstation' }])
  })
})

describe('a delayed write', () => {
  const createRace = (verb: 'apply' | 'create') =>
    scenario('one replica wins', { nodes: 0 }, ({ cluster, run, assert }) => {
      const acquire = fromClient((client) => {
        if (client.get('configmaps', 'lock', inDefault) !== undefined) throw new Error('taken')
        client[verb](configMap('lock'))
      })
      const states = { trying: { invoke: { src: acquire, onDone: 'won', onError: 'lost' } }, won: {}, lost: {} }
      const locker = createMachine({ id: 'locker', initial: 'trying', states })
      const first = cluster.spawn(locker)
      run('500ms')
      const second = cluster.spawn(locker)
      run('2s')
      assert.deepEqual([first, second].map((each) => each.getSnapshot().value).sort(), ['lost', 'won'])
    })

  test.each([
    ['apply', 'failed'],
    ['create', 'passed'],
  ] as const)('lets replicas race for a lock that they %s', (verb, status) => {
    const options = { ...brief, faults: ['delay-request'] } as const
    expect(checkScenario(createRace(verb), { ...options, seeds: 1, every: '1h' }).status).toBe(status)
    expect(exploreFaults(createRace(verb), { ...options, ...systematic }).status).toBe(status)
  })
})

describe('a search in which only fault points fire', () => {
  const createTest = (waitMs: number) =>
    scenario('writes', { nodes: 0 }, ({ cluster, run, eventually }) => {
      cluster.spawn(createMachine({ invoke: { src: write, onError: {} } }))
      run(waitMs)
      eventually('written', (c) => c.exists('configmaps', 'a'))
    })

  test.each([
    ['warns if it has asked for random faults', 0, { faults: ['crash', 'power'] }, ['no-random-fault']],
    ['does not warn once one has fired', 5_000, { faults: ['crash'], every: '1s' }, []],
    ['warns if it has asked for the default faults', 0, { faults: 'default' }, ['untried-faults', 'no-random-fault']],
    ['does not warn if it has only set a budget', 0, {}, ['untried-faults']],
  ] as const)('%s', (_, waitMs, options, ids) => {
    const { status, warnings } = checkScenario(createTest(waitMs), { ...brief, ...options, seeds: 1, budget: 1 })
    expect([status, warnings.map(({ id }) => id)]).toEqual(['passed', ids])
  })

  test("warns if the scenario's profile has asked for random faults", () => {
    const withProfile = { ...createTest(0), faultProfile: { every: '5s' } } as const
    const { warnings } = checkScenario(withProfile, { ...brief, seeds: 1, budget: 1 })
    expect(warnings.map(({ id }) => id)).toContain('no-random-fault')
  })

  test('a model warns only if no path has met a random fault', () => {
    const results = [createRunResult({ faults: [{ kind: 'crash', process: 'a' }] })]
    const warnings = [createWarning({ ...ADVICE, id: 'no-random-fault', property: 'random faults', message: '' })]
    const onlyPoints = { coverage: {}, failed: [], results, warnings }
    const randomFault = { ...onlyPoints, warnings: [] }
    const noFault = { ...randomFault, results: [] }
    expect(combineSearches([onlyPoints, noFault]).warnings).toEqual(warnings)
    expect(combineSearches([onlyPoints, randomFault]).warnings).toEqual([])
  })
})

test('a report lists the last states of an actor and of its child machines', () => {
  const cluster = base.fork()
  const states = { on: { after: { 1000: 'off' } }, off: { after: { 1000: 'on' } } }
  const src = createMachine({ initial: 'on', states })
  cluster.spawn(createMachine({ id: 'lamp', initial: 'lit', states: { lit: { invoke: { id: 'bulb', src } } } }))
  const listStates = () =>
    describeFacts(cluster)
      .join()
      .replaceAll(/ \(\S+\)/g, '')
  cluster.run('1.5s')
  expect(listStates()).toMatch(/the last states of lamp: lit → off in its child bulb$/)
  cluster.run('1m')
  expect(listStates().split('→')).toHaveLength(6)
})
