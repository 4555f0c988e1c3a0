/** The default search aims at the user's code. */
import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { canHit, resolveAim } from '#runtime/faults/aim'
import { FAULT_KINDS, type Fault, parseFault } from '#runtime/faults/kinds'
import { DEFAULT_RANDOM_FAULT_KINDS, generateRandomFaults, listDefaultFaultKinds } from '#runtime/faults/random'
import { listUserCode } from '#runtime/faults/user-code'
import { type CustomObject, createCluster, defineController, runKubectl, scenario } from '#runtime/public-api/index'
import { formatDiagnostics, runModel } from '#runtime/public-api/testing'
import { buildPod } from '#runtime/testing/graph/manifests'
import { runSearch } from '#runtime/testing/search/search'
import { checkScenario, createSeedStrategy } from '#runtime/testing/search/seeds'
import { createScenarioUnderTest } from '#runtime/testing/search/systematic/system-under-test'
import { createScriptedProgram } from '#test/support/scripted-program'

const FAST = { stableFor: '2s', lookAhead: 0 } as const

/** Responds with the number of items, which it keeps only in memory. */
const program = createScriptedProgram('basket.js', () => {
  let items = 0
  return (input) => {
    if (input.type === 'start') return [{ type: 'listen', port: 80, isLoopbackOnly: false }]
    if (input.type !== 'http.request') return []
    if (input.method === 'POST') items++
    return [{ type: 'http.response', socket: input.socket, status: 200, body: String(items) }]
  }
})
const withProgram = (standIn = false) => ({ nodes: 1, images: [{ image: 'basket', program, standIn }] })

function startBasket(cluster: Cluster): string {
  cluster.apply(buildPod('basket', { image: 'basket' }))
  cluster.kubectl('label pod basket role=basket')
  cluster.apply({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'basket' },
    spec: { selector: { role: 'basket' }, ports: [{ port: 80 }] },
  })
  cluster.runUntil((c) => c.pod('basket').ready)
  cluster.run('2s')
  return 'http://basket'
}

const createBasketScenario = (standIn: boolean, idle = 0) =>
  scenario('basket', withProgram(standIn), ({ cluster, request, run, assert, eventually }) => {
    const url = startBasket(cluster)
    const untilMs = cluster.now + idle
    if (idle > 0) eventually('idle', () => cluster.now >= untilMs, { stableFor: 0 })
    const isAdded = request(url, { method: 'POST' }).status === 200
    run('5s')
    assert(!isAdded || request(url).body !== '0', 'the item was lost')
  })

/** With a generated name, the controller creates a second ConfigMap if its cache does not have the first. */
const withController = (naming: 'name' | 'generateName') => ({
  nodes: 0,
  controllers: [
    defineController<CustomObject<object, { seen: boolean }>>({
      for: { group: 'example.com', kind: 'Site' },
      owns: ['configmaps'],
      reconcile(site, { client, setControllerReference }) {
        if (!client.list('configmaps').some(({ metadata }) => metadata.name.startsWith('blog')))
          client.create(setControllerReference({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { [naming]: 'blog' } }))
        if (!site.status?.seen) client.updateStatus({ ...site, status: { seen: true } })
      },
    }),
  ],
})
const createSite = (cluster: Cluster) =>
  cluster.apply({ apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'blog' }, spec: {} })
const countPages = (cluster: Cluster) =>
  cluster.get('configmaps').filter(({ metadata }) => metadata.name.startsWith('blog')).length

describe('a program', () => {
  test.each([0, 60_000])('is crashed just after its response, following an eventually of %i ms', (idle) => {
    const verdict = checkScenario(createBasketScenario(false, idle), FAST)
    expect(verdict.failures).toMatchObject([{ faults: [{ kind: 'crash', pods: 'default/pod/basket' }] }])
    expect(formatDiagnostics(verdict)).toMatch(/Killed: +basket\.js\. .*standIn: true/)
    expect(formatDiagnostics(verdict)).not.toContain('did not recur')
    expect(verdict.coverage).toMatchObject({ runs: 2, hits: 1, points: { tried: 1 } })
  })

  test('fails without the fault that only held up its start', () => {
    const strategy = createSeedStrategy(createBasketScenario(false), FAST)
    const power: Fault = { kind: 'power', host: 'node-1', anchor: { action: 3 }, duration: 20_000 }
    // The request is the fourth action.
    const faults: Fault[] = [power, { kind: 'crash', pods: 'pod/basket', anchor: { action: 4, offset: '100ms' } }]
    const verdict = runSearch({ ...strategy, planJobs: (results) => (results.length > 0 ? [] : [{ seed: 1, faults }]) })
    expect(verdict.failures).toMatchObject([{ faults: [{ kind: 'crash' }], originalFaultCount: 2 }])
  })

  test('is no target as a stand-in', () => {
    const cluster = createCluster(withProgram(true))
    startBasket(cluster)
    const faults: Fault[] = [
      { kind: 'power', host: 'node-1' },
      { kind: 'crash', pods: { random: 1 } },
    ]
    expect(faults.map((fault) => cluster.faults.inject(fault, { owner: 'generated' }).injected)).toEqual([0, 0])
    expect(cluster.faults.inject({ kind: 'power', host: 'node-1' }).injected).toBe(1)
    expect(listUserCode(cluster)).toEqual([])
    expect(createScenarioUnderTest(createBasketScenario(true), 1).ownControllers).toEqual([])
  })

  test.each([
    ['crash', false, 1],
    ['crash', true, 0],
    ['restart', false, 0],
  ] as const)('under %s faults, running: %s, has %i warnings of no hit', (kind, isRunning, count) => {
    const idle = scenario('idle', withProgram(), ({ cluster, run, assert }) => {
      if (isRunning) startBasket(cluster)
      run('46s')
      assert(true)
    })
    const { warnings } = checkScenario(idle, { ...FAST, seeds: 1, faults: [kind] })
    expect(warnings.filter(({ property }) => property === 'hits')).toHaveLength(count)
  })
})

describe('a controller', () => {
  const check = (naming: 'name' | 'generateName') =>
    checkScenario(
      scenario('site', withController(naming), ({ cluster, run, eventually }) => {
        createSite(cluster)
        run('5s')
        eventually('one page', () => countPages(cluster) === 1)
      }),
      { ...FAST, seeds: 1 },
    )

  test('fails by default if it trusts its cache, and passes otherwise', () => {
    expect(check('generateName').failures).toMatchObject([{ faults: [{ kind: 'stale-cache' }] }])
    expect(check('name')).toMatchObject({ status: 'passed', warnings: [], coverage: { points: { unfired: 0 } } })
  })

  test("is hit during a model's step", async () => {
    const booted = createCluster(withController('generateName'))
    const verdict = await runModel({
      ...FAST,
      machine: createMachine({ initial: 'absent', states: { absent: { on: { create: 'present' } }, present: {} } }),
      setup: () => booted.fork(),
      events: { create: createSite },
      states: { absent: (c: Cluster) => countPages(c) === 0, present: (c: Cluster) => countPages(c) === 1 },
      faults: ['stale-cache'],
    })
    expect(verdict.failures).toMatchObject([{ faults: [{ address: expect.stringMatching(/manager\/configmaps$/) }] }])
  })
})

test("an actor that a model's step spawns is paused", async () => {
  const booted = createCluster({ nodes: 0 })
  const { coverage } = await runModel({
    ...FAST,
    machine: createMachine({ initial: 'a', states: { a: { on: { spawn: 'b' } }, b: { on: { wait: 'c' } }, c: {} } }),
    setup: () => booted.fork(),
    events: { spawn: (c: Cluster) => void c.spawn(createMachine({ id: 'idle' })), wait: () => undefined },
    paths: [[{ type: 'spawn' }, { type: 'wait' }]],
    warnings: { 'unseen-step:spawn': 'off', 'unseen-step:wait': 'off' },
    states: { a: () => true, b: () => true, c: () => true },
    faults: ['pause'],
    seeds: 1,
  })
  expect(coverage.hits).toBeGreaterThan(0)
})

test.each([
  ['gaveUp', { status: 'failed', failures: [{ faults: [{ kind: 'fail-request', resource: 'configmaps' }] }] }],
  ['backingOff', { status: 'passed', coverage: { points: { tried: 7, total: 7 } } }],
])('the calls of a spawned actor are sites, after whose failure it is in %s', (onError, expected) => {
  const creator = createMachine({
    id: 'creator',
    initial: 'creating',
    states: {
      creating: { invoke: { src: runKubectl, input: 'create configmap a', onDone: 'done', onError } },
      backingOff: { after: { 10_000: 'creating' } },
      gaveUp: {},
      done: {},
    },
  })
  const creation = scenario('creation', { nodes: 0 }, ({ cluster, eventually }) => {
    cluster.spawn(creator)
    eventually('a exists', (c) => c.exists('configmaps', 'a'), { within: '20s' })
  })
  expect(checkScenario(creation, { ...FAST, seeds: 1 })).toMatchObject(expected)
})

describe('the schedule', () => {
  const profile = { kinds: DEFAULT_RANDOM_FAULT_KINDS, every: '30s', until: 100_000_000 } as const

  test('aims half of each kind', () => {
    const faults = generateRandomFaults(createCluster(withProgram()), profile)
    for (const kind of profile.kinds) {
      const ofKind = faults.filter((fault) => fault.kind === kind)
      expect(Math.abs(ofKind.filter(({ aim }) => aim).length / ofKind.length - 0.5)).toBeLessThan(0.08)
    }
  })

  test("aims at nothing without the user's code", () => {
    const cluster = createCluster({ nodes: 1 })
    expect(listDefaultFaultKinds(cluster)).toEqual(DEFAULT_RANDOM_FAULT_KINDS)
    expect(generateRandomFaults(cluster, profile).filter((fault) => 'aim' in resolveAim(cluster, fault))).toEqual([])
  })

  test('aims at an actor on the workstation, but not at that host or its links', () => {
    const cluster = createCluster({ nodes: 0 })
    cluster.spawn(createMachine({ id: 'idle' }))
    cluster.run('1s')
    const kinds = ['crash', 'power', 'partition', 'delay', 'reset', 'skew']
    expect(kinds.filter((kind) => 'aim' in resolveAim(cluster, { kind, aim: 1 } as Fault))).toEqual(['crash'])
  })

  test.each(['program', 'controller'] as const)('every kind that can hit a %s starts', (type) => {
    const cluster = createCluster({
      ...(type === 'program' ? withProgram() : withController('name')),
      metricsServer: true,
    })
    if (type === 'program') startBasket(cluster)
    cluster.run('20s')
    // The pod has no probe to fail.
    for (const kind of FAULT_KINDS.filter((each) => each !== 'fail-probe' && canHit(each, { type, name: '' }))) {
      const fault = parseFault(resolveAim(cluster, { kind, aim: 1, duration: 0 } as Fault))
      const { problem, startedAtMs } = cluster.fork().faults.inject(fault, { owner: 'generated' })
      expect.soft({ problem, startedAtMs }, kind).toEqual({ startedAtMs: cluster.now })
    }
  })
})
