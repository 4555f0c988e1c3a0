import { describe, expect, test } from 'vitest'
import { type AnyMachineSnapshot, createMachine } from 'xstate'
import { UsageError } from '#actor-model/options/usage-error'
import type { ActorHandle } from '#runtime/actor-system/handles/actor-handle'
import { formatTraceRecord } from '#runtime/actor-system/inspect/log'
import type { Cluster } from '#runtime/cluster/cluster'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { deployed, runBody } from './fixtures.ts'

const SHORT = { stableFor: 0, lookAhead: 0 } as const
const CREATE_API = 'create deployment api --image=nginx --replicas=3'
const getScheduler = (cluster: Cluster) => cluster.actors({ machine: 'scheduler' })[0] as ActorHandle
const isBackingOff = (cluster: Cluster): boolean => cluster.deployment('api').actor.getSnapshot().matches('backingOff')

describe('a state that lasts only between two writes', () => {
  test.each<[string, (cluster: Cluster) => boolean]>([
    ['the handle of a view', isBackingOff],
    ['a list', (c) => c.actors({ machine: 'deployment' }).some((each) => each.getSnapshot().matches('backingOff'))],
  ])('violates an always that reads %s, although the actor starts later', (_, isInState) => {
    const { failures } = runBody((s) => {
      s.always('never backs off', (c) => !isInState(c))
      s.kubectl(CREATE_API)
      s.run('2s')
    }, SHORT)
    expect(failures).toMatchObject([{ property: 'never backs off' }])
  })

  test.each<[string, ScenarioBody]>([
    ['sometimes', (s) => void [s.sometimes('backs off', isBackingOff), s.run('2s')]],
    ['runUntil', (s) => void [s.runUntil(isBackingOff, { within: '2s' }), s.assert(isBackingOff(s.cluster))]],
    ['eventually', (s) => void [s.eventually('x', isBackingOff, { within: '2s' }), s.assert(isBackingOff(s.cluster))]],
  ])('satisfies %s', (_, wait) => {
    const verdict = runBody((s) => {
      s.kubectl(CREATE_API)
      wait(s)
    }, SHORT)
    expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  })

  test('restarts a stability window', () => {
    const { failures } = runBody((s) => {
      s.kubectl(CREATE_API)
      s.eventually('never backs off', (c) => !isBackingOff(c), { within: 0, stableFor: '2s' })
    }, SHORT)
    expect(failures[0]?.message).toContain('did not stay true')
  })
})

test('a condition sees every state that a subscriber of a built-in actor sees', () => {
  const [bySubscriber, byCondition] = [new Set<string>(), new Set<string>()]
  const describeState = ({ id }: ActorHandle, { value }: AnyMachineSnapshot) => `${id} ${JSON.stringify(value)}`
  runBody((s) => {
    const machines = ['scheduler', 'deployment', 'replicaset', 'kube-proxy', 'pod-worker', 'container', 'etcd']
    for (const actor of machines.flatMap((machine) => s.cluster.actors({ machine }))) {
      actor.subscribe((snapshot) => bySubscriber.add(describeState(actor, snapshot)))
      s.always(actor.id, () => byCondition.add(describeState(actor, actor.getSnapshot())).size > 0)
    }
    s.kubectl('expose deployment web --port=80')
    s.kubectl.setImage('deployment/web', { web: 'nginx:1.27' })
    s.run('5s')
  }, SHORT)
  expect(bySubscriber).toContain('kube-proxy/node-1 "syncing"')
  expect([...bySubscriber].filter((state) => !byCondition.has(state))).toEqual([])
})

test('a condition sees the final state of an actor through a new handle', () => {
  const { failures } = runBody((s) => {
    s.always('is not deleted', (c) => !c.deployment('web').actor.getSnapshot().matches('deleted'))
    s.kubectl('delete deployment web')
    s.run('2s')
  }, SHORT)
  expect(failures).toMatchObject([{ property: 'is not deleted' }])
})

test('a condition sees the initial state of an actor that the script spawns', () => {
  const machine = createMachine({ initial: 'new', states: { new: { after: { 0: 'old' } }, old: {} } })
  const { failures } = runBody((s) => {
    s.always('none is new', (c) => !c.actors({ machine }).some((each) => each.getSnapshot().matches('new')))
    s.cluster.spawn(machine)
    s.run('1s')
  }, SHORT)
  expect(failures).toMatchObject([{ property: 'none is new' }])
})

test('reading an actor changes neither the run nor the evaluations of other conditions', () => {
  const play = (readsActors: boolean) => {
    const log: unknown[] = []
    let evaluations = 0
    let skippedMs = 0
    const read = (c: Cluster): boolean => {
      evaluations++
      return (
        !readsActors || c.actors({ machine: 'network-client' }).every((each) => each.getSnapshot().status === 'active')
      )
    }
    runBody((s) => {
      s.cluster.trace$.subscribe((record) => log.push(formatTraceRecord(record)))
      s.always('reads', (c) => read(c) || true)
      s.always('counts', () => log.push('evaluated') > 0)
      s.kubectl('expose deployment web --port=80')
      const requests = s.traffic('http://web', { perSecond: 70, requests: 30 })
      s.eventually('reads too', (c) => read(c) || true, { stableFor: '2s' })
      s.eventually('some have finished', () => requests.succeeded + requests.failed > 10)
      log.push(s.cluster.now)
      s.runUntil(() => requests.sent > 20)
      log.push(s.cluster.now)
      s.run('3m')
      skippedMs = s.cluster.system.idle.skippedMs
    }, SHORT)
    return { log, evaluations, skippedMs }
  }
  const [watched, unwatched] = [play(true), play(false)]
  expect(watched.log).toEqual(unwatched.log)
  expect(watched.skippedMs).toBeGreaterThan(0)
  expect(watched.evaluations).toBeGreaterThan(unwatched.evaluations)
})

test('an unknown state or tag is a usage error outside conditions too', () => {
  const snapshot = getScheduler(deployed).getSnapshot()
  expect(() => snapshot.matches('lop')).toThrow(UsageError)
  expect(() => snapshot.hasTag('idle')).toThrow('hasTag: the machine "scheduler" has no tag "idle".')
  expect(getScheduler(deployed).getSnapshot()).toBe(snapshot)
})

describe('countEntries', () => {
  test('follows the fork under test, and shows in a failure', () => {
    const base = deployed.fork()
    const filtered = getScheduler(base).countEntries('loop.scheduling.filtering')
    const body: ScenarioBody = (s) => {
      s.always('at most one pod', () => filtered.count < 2)
      s.kubectl(CREATE_API)
      s.run('2s')
    }
    const { failures } = runBody(body, { ...SHORT, cluster: base.fork() })
    expect(failures[0]?.details.join()).toContain('actor scheduler/cp-1: entries of loop.scheduling.filtering = 2')
    expect(filtered.count).toBe(0)
  })

  test('counts the worker of a pod that comes and goes between two reads', () => {
    const cluster = deployed.fork()
    const { actor } = cluster.pod('once')
    const entries = actor.countEntries(actor.machine.config.initial as never)
    cluster.kubectl('run once --image=nginx')
    cluster.run('5s')
    cluster.kubectl('delete pod once')
    expect(entries.count).toBeGreaterThan(0)
  })
})

test("the error for another machine's state names that machine, unless many have it", () => {
  const { actor } = deployed.node('node-1')
  const state = 'known.health.unreachable'
  expect(() => actor.getSnapshot().matches(state as never)).toThrow('an actor of the machine "node-health"')
  expect(() => actor.countEntries(state)).toThrow('an actor of the machine "node-health"')
  for (const other of ['idle', 'typo']) expect(() => actor.countEntries(other)).toThrow(/Its states are: [\w., ]+\.$/)
})

describe('a subscriber', () => {
  test('sees one stop, and then the rollout after a crash', () => {
    const cluster = deployed.fork()
    const seen: AnyMachineSnapshot[] = []
    cluster.deployment('web').actor.subscribe((snapshot) => seen.push(snapshot))
    cluster.faults.crash('kube-controller-manager/cp-1')
    cluster.kubectl('rollout restart deployment/web')
    cluster.run('1m')
    expect(seen.filter(({ status }) => status === 'stopped')).toHaveLength(1)
    expect(seen.some((snapshot) => snapshot.matches('creatingReplicaSet'))).toBe(true)
  })

  test('cannot match a state that is always transient', () => {
    const cluster = deployed.fork()
    getScheduler(cluster).subscribe((snapshot) => snapshot.matches('loop.scheduling.filtering'))
    expect(() => [cluster.kubectl(CREATE_API), cluster.run('2s')]).toThrow('is transient')
  })
})

describe('what an always cannot see', () => {
  const listWarnings = (body: ScenarioBody) =>
    runBody(body, { ...SHORT, warnings: { '*': 'warn' } }).warnings.map(({ id }) => id)

  test.each([
    ['claimingPods', ['unseen-state:x']],
    ['managingPods.creatingPods', []],
    ['deleted', []],
  ])('asking a Job for %s gives the warnings %j', (state, expected) => {
    const warnings = listWarnings((s) => {
      s.always(
        'x',
        (c) =>
          c
            .job('j')
            .actor.getSnapshot()
            .matches(state as never) || true,
      )
      s.kubectl('create job j --image=busybox -- true')
      s.run('10s')
    })
    expect(warnings).toEqual(expected)
  })

  test.each([
    ['has run', {}, false],
    ['was never scheduled', { nodeSelector: { disk: 'none' } }, true],
  ])('the worker of a deleted pod that %s', (_, spec, isWarned) => {
    const warnings = listWarnings((s) => {
      s.always('x', (c) => c.pod('p').actor.getSnapshot().error === undefined)
      s.kubectl(`run p --image=nginx --overrides='${JSON.stringify({ spec })}'`)
      s.run('10s')
      s.kubectl('delete pod p')
      s.run('5s')
    })
    expect(warnings.includes('stopped-actor:x')).toBe(isWarned)
  })

  test.each<['stop' | 'crash', 'value' | 'status', string[]]>([
    ['stop', 'value', ['stopped-actor:x']],
    ['stop', 'status', []],
    ['crash', 'value', []],
  ])('after a %s, reading the %s gives the warnings %j', (verb, field, expected) => {
    const warnings = listWarnings((s) => {
      const actor = s.cluster.actor('kubelet/node-1')
      s.always('x', () => actor.getSnapshot()[field] !== 'error' && actor.getSnapshot().error === undefined)
      s.faults[verb](actor.id)
      s.run('20s')
    })
    expect(warnings).toEqual(expected)
  })
})

describe('an eventually that reads a stopped actor', () => {
  const worker = createMachine({
    id: 'worker',
    context: { jobs: 1 },
    initial: 'busy',
    states: { busy: { tags: 'working' }, failed: {} },
  })
  type Snapshot = Pick<AnyMachineSnapshot, 'status' | 'value' | 'context' | 'matches' | 'hasTag'>

  test.each<[string, (stopped: () => Snapshot, running: () => Snapshot) => boolean, boolean]>([
    ['has left its state', (stopped) => !stopped().matches('busy'), true],
    ['has lost its tag', (stopped) => !stopped().hasTag('working'), true],
    ['has another value', (stopped) => stopped().value !== 'busy', true],
    ['is not in some other state', (stopped) => !stopped().matches('failed'), true],
    [
      'is not in some other state, like a running actor',
      (a, b) => [a, b].every((each) => !each().matches('failed')),
      true,
    ],
    ['is known to have stopped', (stopped) => stopped().status === 'stopped' && !stopped().matches('busy'), false],
    ['has a context', (stopped) => stopped().context.jobs === 1, false],
    [
      'is not counted beside a running actor',
      (a, b) => [a, b].filter((each) => each().hasTag('working')).length === 1,
      false,
    ],
    ['has another value than a running actor', (a, b) => [a, b].some((each) => each().value === 'busy'), false],
    ['is replaced by a running actor', (a, b) => a().matches('busy') || b().matches('busy'), false],
  ])('that %s', (_, condition, isWarned) => {
    const { status, inconclusive } = runBody(
      (s) => {
        const stopped = s.spawn(worker, { host: 'node-1' })
        const running = s.spawn(worker, { host: 'cp-1' })
        s.run('1s')
        s.faults.crash(stopped.id)
        s.eventually('x', () =>
          condition(
            () => stopped.getSnapshot(),
            () => running.getSnapshot(),
          ),
        )
      },
      { stableFor: '1s', lookAhead: 0 },
    )
    expect(status).toBe(isWarned ? 'inconclusive' : 'passed')
    expect(inconclusive.map(({ id }) => id)).toEqual(isWarned ? ['stopped-actor:x'] : [])
  })

  test('gets no warning if the actor restarts within the window, and the condition still holds', () => {
    const verdict = runBody((s) => {
      const kubelet = s.cluster.actor('kubelet/node-1')
      s.faults.crash(kubelet.id)
      s.eventually('x', () => !kubelet.getSnapshot().matches({ node: 'backingOff' }))
    })
    expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
  })
})
