import { describe, expect, expectTypeOf, test } from 'vitest'
import { type AnyActorLogic, assign, createMachine, setup } from 'xstate'
import { tryCall } from '#actor-model/base/try-call'
import { traceCluster } from '#cli/inspector/report'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ApiObject } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { runKubectl } from '#runtime/cluster/commands/run-kubectl'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { fromWatch, type WatchSnapshot } from '#runtime/cluster/controller-runtime/from-watch'
import type { ControllerClient, CustomObject } from '#runtime/cluster/controller-runtime/types'
import { createCluster } from '#runtime/cluster/create'
import { canHit, resolveAim } from '#runtime/faults/aim'
import { FAULT_KINDS, type Fault, parseFault } from '#runtime/faults/kinds'
import { listChanges } from '#runtime/inspection/changes/changes'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import { findDecidingActor } from '#runtime/inspection/trace/deciding-actor'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'

const base = createCluster({
  nodes: 1,
  resources: [
    { group: 'example.com', version: 'v1', kind: 'Mouse', plural: 'mice', namespaced: true },
    { group: 'example.com', version: 'v1', kind: 'Zoo', plural: 'zoos', namespaced: false },
  ],
})
const mouse = { apiVersion: 'example.com/v1', kind: 'Mouse', metadata: { name: 'a' } }
const host = 'node-1'
const brief = { stableFor: 0, lookAhead: 0 }
const judge = (body: ScenarioBody) => runScenario(scenario('test', {}, body), { cluster: base.fork(), ...brief })
const judgeActor = (logic: AnyActorLogic, isPassing = true) =>
  judge(({ cluster, run, assert }) => {
    cluster.spawn(logic, { host })
    run('10s')
    assert(isPassing)
  })
const configMap = (name: string, value: unknown = '') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, namespace: 'default', labels: { listed: 'yes' } },
  data: { value: String(value) },
})
const LISTED = { namespace: 'default', labelSelector: 'listed' }

const createWatcher = (resource = 'configmaps', input: object = LISTED) =>
  setup({
    types: { context: {} as { seen: WatchSnapshot<ApiObject>[] } },
    actors: { objects: fromWatch<ApiObject>(resource) },
  }).createMachine({
    id: 'watcher',
    context: { seen: [] },
    initial: 'watching',
    states: {
      watching: {
        invoke: {
          src: 'objects',
          input,
          onSnapshot: { actions: assign({ seen: ({ context, event }) => [...context.seen, event.snapshot] }) },
        },
        on: { leave: 'idle' },
      },
      idle: {},
    },
  })
const listSeen = (cluster: Cluster) =>
  cluster
    .actor<ReturnType<typeof createWatcher>>('watcher/node-1')
    .getSnapshot()
    .context.seen.map(({ changes }) => changes.map(({ type, object }) => `${type} ${object.metadata.name}`).join())

const createCaller = (call: (client: ControllerClient) => unknown) =>
  setup({ types: { context: {} as { result?: unknown } }, actors: { call: fromClient(call) } }).createMachine({
    id: 'caller',
    context: {},
    initial: 'calling',
    states: {
      calling: {
        invoke: {
          src: 'call',
          onDone: { target: 'idle', actions: assign({ result: ({ event }) => event.output }) },
          onError: { target: 'failed', actions: assign({ result: ({ event }) => event.error }) },
        },
        on: { leave: 'idle' },
      },
      idle: {},
      failed: { on: { retry: 'calling' } },
    },
  })
const applyBoth = (client: ControllerClient) => ['a', 'b'].map((name) => client.apply(configMap(name)))

function start(logic: AnyActorLogic, cluster = base.fork()) {
  const actor = cluster.spawn(logic, { host })
  cluster.run('1s')
  return { cluster, actor }
}

describe('fromWatch', () => {
  test('reports a resync as MODIFIED', () => {
    const { cluster, actor } = start(createWatcher())
    cluster.apply(configMap('a'))
    cluster.run('1s')
    cluster.faults.inject({ kind: 'resync', address: `${actor.id}/objects-1` })
    cluster.run('1s')
    expect(listSeen(cluster)).toEqual(['', 'ADDED a', 'MODIFIED a'])
  })

  test('reports an empty list once, then each change, until its state is left', () => {
    const { cluster, actor } = start(createWatcher())
    for (const value of [1, 2]) cluster.apply(configMap('a', value))
    cluster.kubectl('label configmap a listed-')
    cluster.run('1s')
    actor.send({ type: 'leave' })
    cluster.apply(configMap('b'))
    cluster.run('1s')
    expect(listSeen(cluster)).toEqual(['', 'ADDED a', 'MODIFIED a', 'DELETED a'])
    expect(Object.isFrozen(actor.getSnapshot().context.seen[1].objects[0].data)).toBe(true)
    expect(cluster.system.addresses.filter((address) => address.startsWith(actor.id))).toEqual([actor.id])
  })

  test.each([
    [{ kind: 'missed-event', address: 'watcher/node-1/objects-1/reflector' }, ['ADDED a', 'DELETED a,ADDED a']],
    [{ kind: 'duplicate-events', process: 'watcher/node-1' }, ['ADDED a', 'DELETED a', 'ADDED a', 'MODIFIED a']],
    [{ kind: 'stop', process: 'watcher/node-1' }, ['ADDED a']],
  ] as const)('an object is replaced in a fork during %o', (fault, expected) => {
    const cluster = base.fork()
    cluster.apply(configMap('a'))
    cluster.run('1s')
    const fork = start(createWatcher(), cluster).cluster.fork()
    fork.faults.inject({ ...fault, duration: '5s' })
    fork.kubectl('delete configmap a')
    fork.apply(configMap('a'))
    fork.run('10s')
    expect([cluster, fork, fork.rewind('-1s')].map(listSeen)).toEqual([['ADDED a'], expected, expected])
  })

  test('has its objects in the order of their names', () => {
    const { cluster, actor } = start(createWatcher())
    for (const name of ['b', 'c', 'a']) cluster.apply(configMap(name))
    cluster.run('1s')
    expect(actor.getSnapshot().context.seen.at(-1).objects).toMatchObject(
      ['a', 'b', 'c'].map((name) => ({ metadata: { name } })),
    )
  })

  test('a namespaced custom resource may be watched in an empty namespace', () => {
    expect(listSeen(start(createWatcher('mice.example.com')).cluster)).toEqual([''])
  })

  test('a quiet watch lets idle time be skipped', () => {
    const [plain = 0, watched] = [base.fork(), start(createWatcher()).cluster].map((cluster) => {
      const { delivered } = cluster.system.internals
      cluster.run('24h')
      return cluster.system.internals.delivered - delivered
    })
    expect(watched).toBeLessThan(plain * 1.2)
  })

  test.each([
    ['podz', {}, 'unknown resource "podz"'],
    ['pods', { labels: 'a' }, 'labels: unknown field'],
    ['nodes', { namespace: 'default' }, 'nodes are not namespaced'],
    ['zoos.example.com', { namespace: 'default' }, 'zoos.example.com are not namespaced'],
    ['pods', { labelSelector: 'a in b' }, 'rejects the selector for pods'],
    ['pods', { fieldSelector: 'spec.node=a' }, 'field label not supported: spec.node'],
  ])('refuses %s with %o', (resource, input, message) => {
    expect(() => judgeActor(createWatcher(resource, input))).toThrow(message)
  })

  test.each([
    [true, 'INCONCLUSIVE'],
    [false, 'Actors:'],
  ])('a misspelt custom resource is reported if passing is %s', (isPassing, label) => {
    const text = formatDiagnostics(judgeActor(createWatcher('databsaes.example.com'), isPassing))
    expect(text).toMatch(
      new RegExp(`${label} +[aA] watch of watcher/node-1 has never listed databsaes.example.com: the server could not`),
    )
  })

  test('a list that succeeds later is not reported', () => {
    const verdict = judge(({ cluster, eventually }) => {
      cluster.faults.inject({ kind: 'fail-request', user: 'orrery:actor', status: 404, times: 1 })
      start(createWatcher(), cluster)
      eventually('listed', () => listSeen(cluster).length > 0)
    })
    expect(formatDiagnostics(verdict)).toBe('')
  })
})

describe('fromClient', () => {
  test('each execution has a fresh input, and the same time and random numbers', () => {
    const src = fromClient((client, input: { count: number }) => {
      client.create(configMap('a', [++input.count, performance.now(), Date.now(), Math.random()]))
      client.apply(configMap('b'))
    })
    const { cluster } = start(createMachine({ id: 'writer', invoke: { src, input: { count: 0 } } }))
    expect(cluster.get('configmaps', 'a')?.data?.value).toContain(`1,${base.now},`)
    expect(cluster.get('configmaps', 'b')?.metadata.managedFields).toMatchObject([{ manager: 'writer' }])
  })

  test.each([
    ['a result', (client: ControllerClient) => applyBoth(client).length, 'idle', 2],
    ['a result without a request', () => 7, 'idle', 7],
    ['an ApiError', (client: ControllerClient) => client.update(configMap('a')), 'failed', { code: 404 }],
  ])('the parent gets %s', (_, call, value, result) => {
    expect(start(createCaller(call)).actor.getSnapshot()).toMatchObject({ value, context: { result } })
  })

  test('a custom resource has the plural that the API server serves', () => {
    const metadata = { name: 'a', namespace: 'default' }
    const { cluster } = start(createCaller((client) => client.create({ ...mouse, metadata })))
    expect(cluster.exists('mice', 'a')).toBe(true)
  })

  test('a failed discovery is the error of the request that needed it', () => {
    const cluster = base.fork()
    cluster.faults.crash('kube-apiserver/cp-1')
    const { actor } = start(
      createCaller((client) => client.list('mice.example.com')),
      cluster,
    )
    expect(actor.getSnapshot()).toMatchObject({ value: 'failed', context: { result: { code: 0 } } })
  })

  test.each([
    ['apply', ['idle', 'idle']],
    ['create', ['failed', 'idle']],
  ] as const)('two actors %s one new object at once', (verb, states) => {
    const cluster = base.fork()
    const actors = [1, 2].map((value) => cluster.spawn(createCaller((client) => client[verb](configMap('a', value)))))
    cluster.run('1s')
    expect(actors.map((actor) => actor.getSnapshot().value).sort()).toEqual(states)
  })

  test('a function that polls is refused', () => {
    const poller = createCaller((client) => {
      while (client.get('nodes', 'missing') === undefined);
    })
    expect(() => judgeActor(poller)).toThrow('more than 1000 requests, the last being "get nodes"')
  })

  test('a request times out, and a report keeps the error after a success', () => {
    const cluster = base.fork()
    const fault = cluster.faults.inject({ kind: 'hold-request', user: 'orrery:actor', duration: '5m' })
    const { actor } = start(createCaller(applyBoth), cluster)
    cluster.run(REQUEST_TIMEOUT_MS - 1_100)
    expect(actor.getSnapshot().value).toBe('calling')
    cluster.run(200)
    expect(actor.getSnapshot().context.result).toMatchObject({ code: 0, reason: 'RequestTimeout' })
    fault.stop()
    cluster.run('1s')
    actor.send({ type: 'retry' })
    expect(() => cluster.runUntil(() => false, { within: '1s' })).toThrow('from call, which has succeeded since')
  })

  test('leaving the state abandons the function, but not its request', () => {
    const cluster = base.fork()
    cluster.spawn(createCaller(applyBoth)).send({ type: 'leave' })
    cluster.run('1s')
    expect(['a', 'b'].map((name) => cluster.exists('configmaps', name))).toEqual([true, false])
  })

  test.each([0, 1])('a TypeError after %i requests bypasses onError, and fails the test', (requests) => {
    const verdict = judgeActor(
      createCaller((client) => {
        if (requests > 0) client.list('nodes')
        throw new TypeError('no spec')
      }),
    )
    expect(verdict.status).toBe('failed')
    expect(formatDiagnostics(verdict)).toMatch(/caller\/node-1.* crashed .*no spec.*thrown at components.test.ts/s)
  })

  let counter = 0
  test.each<[string, (client: ControllerClient) => unknown]>([
    ['synchronous function', async () => 1],
    ['synchronous', () => Promise.resolve()],
    ['needs a namespace', (client) => client.get('pods', 'web')],
    ['mice.example.com "b" needs a namespace', (client) => client.get('mice.example.com', 'b')],
    ['mice.example.com "a" needs a namespace', (client) => [client.list('nodes'), client.delete(mouse)]],
    ['did not repeat "create configmaps"', (client) => client.create(configMap('a', counter++))],
  ])('refuses a misuse: %s', (message, call) => {
    expect(() => judgeActor(createCaller(call))).toThrow(message)
  })

  test('the inspector opens the machine that has made a call', () => {
    const { cluster, actor } = start(createCaller(applyBoth))
    const trace = new ClusterTrace().append(traceCluster(cluster))
    const change = listChanges(trace).find(({ key }) => key === 'configmaps/default/b')
    expect(change && findDecidingActor(trace, change.decisionStep)).toBe(actor.id)
    expect(trace.actors.find(({ machine }) => machine === 'client-actor')?.address).toBe('caller/node-1/call-1')
  })
})

test('snapshots, inputs and outputs have their types', () => {
  const count = fromClient((client, namespace: string) => client.list('pods', { namespace }).length)
  const sites = fromWatch<CustomObject<{ size: number }>>('sites.example.com')
  setup({ actors: { pods: fromWatch('pods'), sites, count } }).createMachine({
    invoke: [
      {
        src: 'pods',
        onSnapshot: {
          actions: ({ event }) =>
            expectTypeOf(event.snapshot.objects[0]?.spec.nodeName).toEqualTypeOf<string | undefined>(),
        },
      },
      {
        src: 'sites',
        onSnapshot: {
          actions: ({ event }) =>
            expectTypeOf(event.snapshot.changes[0]?.object.spec.size).toEqualTypeOf<number | undefined>(),
        },
      },
      { src: 'count', input: 'shop', onDone: { actions: ({ event }) => expectTypeOf(event.output).toBeNumber() } },
      // @ts-expect-error The input is a string.
      { src: 'count', input: 1 },
    ],
  })
})

test.each([
  ['fromClient', createCaller((client) => client.update(configMap('wbe')))],
  ['runKubectl', createMachine({ invoke: { src: runKubectl, input: 'scale deploy/wbe --replicas=2', onError: {} } })],
])('a failure gives the last error of %s', (_, machine) => {
  expect(formatDiagnostics(judgeActor(machine, false))).toMatch(/Actors: .*got its last error at .*wbe/)
})

const createNodeWriter = (verb: 'update' | 'updateStatus', status: object) =>
  createCaller((client) =>
    client.list('nodes').map((node) => client[verb]({ ...node, status: { ...node.status, ...status } })),
  )

const createApplier = (values: readonly number[]) =>
  createCaller((client) => values.map((value) => client.apply(configMap('a', value))))

test.each([
  ['writes that change nothing', createApplier([1, 1, 1, 1]), /"apply configmaps default\/a" 3 times .* at [\d.]+s$/],
  ['one needless write', createApplier([1, 1]), /^$/],
  ['a change after needless writes', createApplier([1, 1, 1, 1, 2]), /^$/],
  ['an empty watch', createWatcher('nodes', { labelSelector: 'a=b' }), /seen no nodes with labelSelector "a=b"/],
  ['a watch with objects', createWatcher('nodes', {}), /^$/],
  ['an ignored status', createNodeWriter('update', { phase: 'Pending' }), /nodes with a new status, which the API/],
  ['an unchanged status', createNodeWriter('update', {}), /^$/],
  ['a stored status', createNodeWriter('updateStatus', { phase: 'Pending' }), /^$/],
])('the facts about an actor with %s', (_, machine, expected) => {
  const cluster = base.fork()
  // The controllers are still updating the new node, which would cause a conflict.
  cluster.run('1s')
  const facts = describeFacts(start(machine, cluster).cluster).filter((line) => !line.includes('the last states'))
  expect(facts.join()).toMatch(expected)
})

test.each(['stored', 'deleted', 'rejected'])('a Secret that is %s shows in no trace or report', (fate) => {
  const password = `hunter2-${fate}`
  const caller = createCaller((client) => {
    const metadata = { name: fate === 'rejected' ? '!' : 'db', namespace: 'default' }
    tryCall(() => {
      const secret = client.create({ apiVersion: 'v1', kind: 'Secret', metadata, stringData: { password } })
      if (fate === 'deleted') client.delete(secret)
    })
    throw `cannot log in with ${password}`
  })
  const cluster = base.fork()
  const body: ScenarioBody = ({ assert, run }) => {
    start(createWatcher('secrets', {}), cluster)
    start(caller, cluster)
    run('1s')
    assert.equal(1, 2)
  }
  const report = formatDiagnostics(runScenario(scenario('test', {}, body), { cluster, ...brief }))
  for (const text of [report, JSON.stringify(traceCluster(cluster))]) {
    expect(text.match(/cannot log in with [^"\\\s]+/)?.[0]).toBe('cannot log in with <redacted>')
    expect([password, btoa(password)].filter((form) => text.includes(form))).toEqual([])
  }
})

describe('generated faults', () => {
  const aim = (cluster: Cluster, kind: string) => resolveAim(cluster, { kind, aim: 1, duration: 0 } as Fault)

  test('every kind that can hit an actor starts', () => {
    const { cluster } = start(createWatcher(), createCluster({ nodes: 1, controlPlanes: 3 }))
    const kinds = FAULT_KINDS.filter((kind) => canHit(kind, { type: 'actor', name: '' }))
    expect(kinds).toEqual(expect.arrayContaining(['stale-restart', 'resync']))
    for (const kind of kinds) {
      const { problem, startedAtMs } = cluster
        .fork()
        .faults.inject(parseFault(aim(cluster, kind)), { owner: 'generated' })
      expect.soft({ problem, startedAtMs }, kind).toEqual({ startedAtMs: cluster.now })
    }
  })

  test.each(['power', 'partition', 'stale-cache', 'resync'])(
    '%s spares an actor on the workstation without a watch',
    (kind) => {
      const cluster = base.fork()
      cluster.spawn(createMachine({}))
      expect(aim(cluster, kind)).not.toHaveProperty('aim')
    },
  )

  test('a request fault that aims at one actor spares another', () => {
    const cluster = base.fork()
    const actors = [false, true].map((standIn) => cluster.spawn(createCaller(applyBoth), { standIn }))
    const { user } = aim(cluster, 'fail-request') as Fault<'fail-request'>
    cluster.faults.inject({ kind: 'fail-request', user })
    cluster.run('1s')
    expect(actors.map((actor) => actor.getSnapshot().value)).toEqual(['failed', 'idle'])
  })

  const createInstallation = (isHasty: boolean) =>
    scenario('installs', { nodes: 1 }, ({ cluster, eventually }) => {
      cluster.apply(configMap('earlier'))
      cluster.spawn(
        createCaller(
          (client) => (isHasty && client.get('configmaps', 'a', { namespace: 'default' })) || applyBoth(client),
        ),
        { host },
      )
      eventually('installed', (c) => c.exists('configmaps', 'b'), { within: '10s' })
      cluster.apply(configMap('later'))
    })

  test('both searches find a crash between two writes', () => {
    const options = { ...brief, faults: ['crash'] } as const
    for (const { failures } of [
      checkScenario(createInstallation(true), options),
      exploreFaults(createInstallation(true), options),
    ])
      expect(failures[0]?.faults).toMatchObject([{ kind: 'crash', process: 'caller/node-1' }])
  })

  test('a watch that starts after a write gets no fault at that write', () => {
    const states = {
      writing: { invoke: { src: fromClient(applyBoth), onDone: 'watching' } },
      watching: { invoke: { src: fromWatch('configmaps') } },
    }
    const lateWatch = scenario('late watch', { nodes: 1 }, ({ cluster, eventually }) => {
      start(createMachine({ initial: 'writing', states }), cluster)
      cluster.apply(configMap('later'))
      eventually('installed', (c) => c.exists('configmaps', 'b'))
    })
    const { coverage } = exploreFaults(lateWatch, { ...brief, faults: ['stale-cache'], compareFinalState: false })
    expect(coverage).toMatchObject({ writes: { 'machine/node-1': 2 }, singles: { total: 0 } })
  })

  test('a careful actor passes, and gets no downtime before it exists', () => {
    const { ok, coverage } = exploreFaults(createInstallation(false), {
      ...brief,
      faults: ['crash', 'downtime'],
      depth: 1,
    })
    expect({ ok, ...coverage.singlesByKind }).toEqual({
      ok: true,
      crash: { run: 2, total: 2 },
      downtime: { run: 1, total: 1 },
    })
  })
})
