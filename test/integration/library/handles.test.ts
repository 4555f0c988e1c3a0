import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { createActor, createMachine, type InspectionEvent } from 'xstate'
import { ActorSystem } from '#runtime/actor-system/actor-system'
import { createCompiledLogic, createInterpretedLogic } from '#runtime/actor-system/engines/logic'
import { createMachineLogic } from '#runtime/actor-system/engines/xstate/logic'
import { findActorHandle } from '#runtime/actor-system/handles/actor-handle'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import type { Fault } from '#runtime/faults/kinds'
import { emitInspectionEvents } from '#runtime/inspection/recording/xstate-events'
import { type ActorHandle, type Cluster, createCluster, type ScenarioBody, scenario } from '#runtime/public-api/index'
import { createSimulation, exploreStateSpace } from '#runtime/public-api/runtime'
import { runScenario } from '#runtime/public-api/testing'

const FAILED = 'loop.scheduling.failed'
const getScheduler = (cluster: Cluster) => cluster.actors({ machine: 'scheduler' })[0] as ActorHandle
const check = (body: ScenarioBody) => runScenario(scenario('test', { nodes: 1 }, body))

/** @param onEntry Returns the entry actions of the state at a path. */
const createSample = (onEntry: (path: string) => (() => void)[] = () => []) =>
  createMachine({
    id: 'sample',
    initial: 'deciding',
    states: {
      deciding: { entry: onEntry('deciding'), tags: ['brief', 'busy'], always: 'working.last' },
      working: {
        entry: onEntry('working'),
        initial: 'first',
        on: { again: { target: 'working', reenter: true }, decide: 'deciding' },
        onDone: 'ending',
        states: {
          last: { type: 'history' },
          first: { entry: onEntry('working.first'), on: { next: 'second', stay: 'first' } },
          second: { entry: onEntry('working.second'), tags: 'busy', on: { next: 'done' } },
          done: { entry: onEntry('working.done'), type: 'final' },
        },
      },
      ending: { initial: 'only', states: { only: { always: '#sample.ended' } } },
      ended: { type: 'final' },
    },
  })

test.each([
  ['compiled', createCompiledLogic(createSample())],
  ['interpreted', createInterpretedLogic(createSample())],
  ['spawned', createMachineLogic(createSample(), createCompiledLogic)],
])('the microsteps and entries of a %s machine are those of XState', (_, logic) => {
  const collectInto = (list: unknown[]) => (each: InspectionEvent) => {
    if (each.type !== '@xstate.microstep') return
    const sources = each._transitions.map(({ source }) => source.id)
    list.push([each.event.type, Reflect.get(each.snapshot, 'value'), each.snapshot.status, sources])
  }
  const expected: unknown[] = []
  const entries = new Map<string, number>()
  const counting = createSample((path) => [() => entries.set(path, (entries.get(path) ?? 0) + 1)])
  const real = createActor(counting, { inspect: collectInto(expected) }).start()

  const system = new ActorSystem(new Map([['sample', logic]]))
  system.spawn('sample/a', 'sample', undefined)
  const handle = findActorHandle(system, 'sample/a') as ActorHandle
  const counters = new Map(
    ['deciding', 'working', 'working.first', 'working.second', 'working.done'].map((path) => [
      path,
      handle.countEntries(path),
    ]),
  )
  handle.stop()
  const actual: unknown[] = []
  emitInspectionEvents(system, collectInto(actual))
  system.spawn('sample/a', 'sample', undefined)
  for (const type of ['unknown', 'stay', 'again', 'next', 'decide', 'next']) {
    real.send({ type })
    handle.send({ type })
  }
  system.run(100)
  expect(actual).toEqual(expected)
  expect(entries.size).toBe(5)
  for (const [path, count] of entries) expect(counters.get(path)?.count, path).toBe(count)
})

test('a condition cannot match a state that no snapshot shows', () => {
  const cluster = createCluster({ nodes: 1 })
  const actor = cluster.actor(cluster.spawn(createSample()).id)
  for (const state of ['deciding', 'ending', 'working.done', { working: 'done' }])
    expect(() => cluster.runUntil(() => !actor.getSnapshot().matches(state))).toThrow("handle.countEntries('")
  expect(() => cluster.runUntil(() => !actor.getSnapshot().hasTag('brief'))).toThrow("countEntries('deciding')")
  for (const step of ['failed', 'filtering', 'scoring', 'permitting', 'startingBindingCycle']) {
    const state = `loop.scheduling.${step}`
    expect(() => cluster.runUntil((c) => !getScheduler(c).getSnapshot().matches(state))).toThrow(
      `countEntries('${state}')`,
    )
  }
  cluster.runUntil((c) => !getScheduler(c).getSnapshot().matches('loop.scheduling.scoring.callingExtenders'))
  cluster.runUntil(() => !actor.getSnapshot().hasTag('busy') && !actor.getSnapshot().matches('ended'))
  expect(actor.getSnapshot().matches('deciding')).toBe(false)
  expect(() => actor.countEntries('secnd')).toThrow('has no state "secnd"')
  expect(() => actor.countEntries({})).toThrow('takes one state')
  expect(() => cluster.runUntil(() => actor.countEntries('deciding').count === 0)).toThrow('would always be 0')
})

test('each counter starts at 0, and a fork counts separately', () => {
  const simulation = createSimulation()
  const actor = simulation.spawn(createSample())
  const decide = (each: typeof simulation): void => {
    each.actor(actor.id).send({ type: 'decide' })
    each.run(10)
  }
  const first = actor.countEntries('deciding')
  decide(simulation)
  const second = actor.countEntries('deciding')
  decide(simulation)
  const fork = simulation.fork()
  const third = fork.actor(actor.id).countEntries('deciding')
  decide(fork)
  expect([first.count, second.count, third.count]).toEqual([2, 1, 1])
  const always = { counted: () => first.count === 2 }
  expect(() => exploreStateSpace(simulation, { always })).toThrow('Record the entry in the context')
})

test.each([
  ['uncordon', 'passed'],
  ['cordon', 'failed'],
])('always sees the entries during the look-ahead: after %s, it has %s', (verb, status) => {
  const result = check(({ cluster, kubectl, always }) => {
    const failures = getScheduler(cluster).countEntries(FAILED)
    always('never failed', () => failures.count === 0)
    kubectl(`${verb} node-1`)
    kubectl('create cronjob late --image=busybox --schedule="0 3 1 1 *" -- true')
  })
  expect(result.status).toBe(status)
})

test('no heartbeat that a condition counts is skipped', () => {
  const cluster = createCluster({ nodes: 1 })
  const lease = cluster.actor('node-lease/node-1')
  cluster.run('3s')
  const { value } = lease.getSnapshot()
  const entries = lease.countEntries(value)
  cluster.runUntil(() => entries.count === 25, { within: '5m' })
  expect(cluster.system.idle.skippedMs).toBe(0)
})

test('children are the live ones, and a stopped process has a handle', () => {
  const cluster = createCluster({ nodes: 1 })
  const address = 'kubelet/node-1'
  const listChildren = () => Object.values(cluster.actor(address).getSnapshot().children) as ActorHandle[]
  const listWorkers = () => listChildren().filter(({ machine }) => machine.id === 'pod-worker')
  cluster.kubectl('run web --image=nginx')
  cluster.run('10s')
  expect(listWorkers()).toHaveLength(1)
  for (const child of listChildren()) expect(child).toBe(cluster.actor(child.id))
  cluster.kubectl('delete pod web')
  cluster.run('1m')
  expect(listWorkers()).toEqual([])

  cluster.faults.stop(address)
  cluster.run('5s')
  const stopped = cluster.actor(address)
  expect([stopped.getSnapshot().status, listChildren()]).toEqual(['stopped', []])
  expect(() => cluster.actor('kublet/node-1')).toThrow('no actor is running')
  cluster.faults.start(address)
  cluster.run('15s')
  expect(stopped.getSnapshot().status).toBe('active')
})

test('microsteps, counts and children do not change a run', () => {
  const hashRun = (isObserved: boolean): string => {
    const cluster = createCluster({ nodes: 1, ...(isObserved && { inspect: () => undefined }) })
    const hash = createHash('sha256')
    cluster.trace$.subscribe((record) => hash.update(formatTraceRecord(record)))
    for (const actor of isObserved ? cluster.actors() : []) {
      for (const state of Object.keys(actor.machine.states).slice(0, 1)) actor.countEntries(state)
      actor.subscribe(({ children }) => children)
    }
    const failures = isObserved ? getScheduler(cluster).countEntries(FAILED) : { count: 0 }
    cluster.kubectl('create job once --image=busybox -- sleep 600')
    cluster.runUntil((c) => failures.count === 0 && c.job('once').succeeded === 1, {
      within: '1h',
    })
    expect(cluster.system.idle.skippedMs).toBeGreaterThan(0)
    return hash.digest('hex')
  }
  expect(hashRun(true)).toBe(hashRun(false))
})

test.each(['crash', 'pause'] as const)('a %s of an actor inside a process names that process', (verb) => {
  const cluster = createCluster({ nodes: 1 })
  const fault = { kind: verb, process: 'leader-elector/cp-1/kube-scheduler' } as Fault
  expect(() => cluster.faults.inject(fault)).toThrow(`${verb} its process, kube-scheduler/cp-1`)
})

test("the scheduler's count goes on under a new leader, but each etcd member has its own", () => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
  const scheduler = getScheduler(cluster)
  const starts = ['cp-1', 'cp-2'].map((host) => cluster.actor(`etcd/${host}`).countEntries('starting'))
  const failures = scheduler.countEntries(FAILED)
  cluster.faults.stop(`kube-${scheduler.id}`)
  cluster.faults.crash('etcd/cp-1')
  cluster.run('1m')
  cluster.kubectl('cordon node-1')
  cluster.kubectl('run web --image=nginx')
  cluster.run('5s')
  expect(failures.count).toBe(1)
  expect(starts.map(({ count }) => count)).toEqual([1, 0])
})

test.each(['stop', 'pause'] as const)('handles and subscribers follow the leader after a %s', (verb) => {
  const cluster = createCluster({ nodes: 1, controlPlanes: 3 })
  cluster.run('20s')
  const health = cluster.actors({ machine: 'node-health' })[0] as ActorHandle
  const { host, id } = health
  const states: boolean[] = []
  health.subscribe((snapshot) => states.push(snapshot.matches('known.health.unreachable')))
  cluster.faults[verb](`kube-controller-manager/${host}`)
  cluster.faults.powerOff('node-1')
  cluster.runUntil(() => health.getSnapshot().matches('known.health.unreachable'))
  expect(health.host).not.toBe(host)
  expect(states.at(-1)).toBe(true)
  const listed = cluster.actors({ machine: 'node-health' }).map((each) => each.id)
  expect(listed).toEqual(verb === 'pause' ? [id, health.id] : [health.id])
})

test('a handle for an address or a host does not answer for the next leader', () => {
  const cluster = createCluster({ nodes: 0, controlPlanes: 3 })
  cluster.run('20s')
  const following = getScheduler(cluster)
  const { id, host } = following
  expect(getScheduler(cluster)).toBe(following)
  const handles = [following, cluster.actor(id), ...cluster.actors({ machine: 'scheduler', host })]
  const failures = handles.map((handle) => handle.countEntries(FAILED))
  const electors = cluster.actors({ machine: 'leader-elector' })
  const electorIds = electors.map((each) => each.id)
  cluster.kubectl('run web --image=nginx')
  cluster.run('5s')
  const countBefore = failures[0]?.count ?? 0
  expect(countBefore).toBeGreaterThan(0)
  cluster.faults.stop(`kube-${id}`)
  cluster.run('30s')
  expect(handles.map((handle) => handle.getSnapshot().status)).toEqual(['active', 'stopped', 'stopped'])
  expect(failures.map(({ count }) => Math.sign(count - countBefore))).toEqual([1, 0, 0])
  expect(electors.map((each) => each.id)).toEqual(electorIds)
})
