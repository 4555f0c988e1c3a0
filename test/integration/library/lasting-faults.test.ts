/** A call fails until its statechart gives up, and a model's next event arrives while the controller is still at work. */

import { describe, expect, test } from 'vitest'
import { type AnyStateMachine, assign, createMachine, raise, setup } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { fromWatch } from '#runtime/cluster/controller-runtime/from-watch'
import { createCluster } from '#runtime/cluster/create'
import { formatDiagnostics, hasPassed } from '#runtime/testing/engine/verdict'
import { type ModelPlan, planModelTest } from '#runtime/testing/model/planning/test-plan'
import { ModelRunner, runModel } from '#runtime/testing/model/run-model'
import { planModelPoints } from '#runtime/testing/model/running/path-faults'
import { scenario } from '#runtime/testing/scenario/scenario'
import { observeSites, orderPoints } from '#runtime/testing/search/point-plan'
import { checkScenario } from '#runtime/testing/search/seeds'
import { isFailureUntilTimeout } from '#runtime/testing/search/systematic/actor-faults'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'
import { IS_SOAK } from '#test/support/soak'

const base = createCluster({ nodes: 0 })
const inDefault = { namespace: 'default' }
const configMap = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, ...inDefault } })
const write = (name: string) => fromClient((client) => void client.apply(configMap(name)))
const remove = (name: string) => fromClient((client) => void client.delete(configMap(name)))
const has = (cluster: Cluster, name: string) => cluster.exists('configmaps', name)
const brief = { stableFor: '5s', lookAhead: 0 } as const

describe('a call fails until the longest pending timer has fired', () => {
  const invoke = { src: write('a') }
  const computed = setup({
    actors: { write: invoke.src },
    delays: { limit: ({ context }) => context['limitMs'] },
  }).createMachine({
    context: { limitMs: 200_000 },
    invoke: { src: 'write' },
    after: { limit: {} },
  })
  const sleeper = createMachine({ after: { 300000: {} } })
  const late = createMachine({
    initial: 'waiting',
    after: { 100000: {} },
    states: { waiting: { after: { 3000: 'writing' } }, writing: { invoke } },
  })

  test.each<[string, AnyStateMachine, number[]]>([
    ['no timer', createMachine({ invoke }), []],
    ['two timers', createMachine({ invoke, after: { 20000: {}, 120000: {} } }), [121]],
    ['a timer that began earlier', late, [98]],
    ['a computed delay', computed, [201]],
    ['a delayed event', createMachine({ invoke, entry: raise({ type: 'expire' }, { delay: 90_000 }) }), [91]],
    ['a timer of a child machine', createMachine({ invoke: [invoke, { src: sleeper }] }), [301]],
    [
      'a call of a child machine',
      createMachine({ invoke: { src: createMachine({ invoke }) }, after: { 9000: {} } }),
      [10],
    ],
    ['a timer of an hour', createMachine({ invoke, after: { 3600000: {} } }), [3_601]],
    ['a timer beyond an hour', createMachine({ invoke, after: { 3601000: {}, 60000: {} } }), [61]],
  ])('%s', (_, machine, seconds) => {
    const cluster = base.fork()
    const observation = observeSites(cluster, 0)
    cluster.spawn(machine)
    cluster.run('5s')
    const failures = orderPoints(observation.finish()).filter(isFailureUntilTimeout)
    expect(failures.map(({ duration }) => Number(duration) / 1_000)).toEqual(seconds)
  })

  /** The timeout is longer than the default limit of `runUntil`. */
  const createTest = (afterTimeout: string) =>
    scenario('archives', { nodes: 0 }, ({ cluster, always, runUntil }) => {
      const copying = { invoke: { src: write('copy'), onDone: '#archiver.confirming', onError: 'waiting' } }
      const states = {
        archiving: {
          initial: 'copying',
          after: { 400000: afterTimeout },
          states: { copying, waiting: { after: { 30000: 'copying' } } },
        },
        confirming: { invoke: { src: write('confirmation'), onError: 'archiving' } },
        reporting: { invoke: { src: write('error') } },
      }
      always('only a copy is confirmed', (c) => has(c, 'copy') || !has(c, 'confirmation'))
      cluster.spawn(createMachine({ id: 'archiver', initial: 'archiving', states }))
      runUntil((c) => has(c, 'confirmation') || has(c, 'error'))
    })
  const options = { ...brief, faults: ['fail-request'] } as const

  describe.each([
    ['default', (afterTimeout: string) => checkScenario(createTest(afterTimeout), { ...options, seeds: 1 })],
    ['systematic', (afterTimeout: string) => exploreFaults(createTest(afterTimeout), { ...options, depth: 1 })],
  ])('the %s search', (_, search) => {
    test('finds a timeout that is taken for a success', () => {
      expect(search('confirming').failures).toMatchObject([
        { property: 'only a copy is confirmed', faults: [{ kind: 'fail-request', name: 'copy' }] },
      ])
    })

    test('passes a machine that reports the timeout', () => {
      const verdict = search('reporting')
      expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
    })
  })
})

describe('overlapping events under faults', () => {
  const lists = (name: string) => (args: { context: { names: string[] } }) => args.context.names.includes(name)
  const [isRequested, isServed] = [lists('request'), lists('result')]
  /** The careless worker misses a cancellation while it waits to retry, and then never cleans up. */
  const createWorker = (isCareless: boolean) =>
    createMachine({
      id: 'worker',
      context: { names: [] as string[] },
      invoke: {
        src: fromWatch('configmaps'),
        input: inDefault,
        onSnapshot: {
          actions: assign({
            names: ({ event }) =>
              event.snapshot.objects.map((each: ReturnType<typeof configMap>) => each.metadata.name),
          }),
        },
      },
      initial: 'idle',
      states: {
        idle: {
          always: [
            { guard: (args) => isRequested(args) && !isServed(args), target: 'working' },
            { guard: (args) => !isRequested(args) && isServed(args), target: 'cleaning' },
          ],
        },
        working: { after: { 20000: 'delivering' }, always: { guard: (args) => !isRequested(args), target: 'idle' } },
        delivering: { invoke: { src: write('result'), onDone: 'resting', onError: 'retrying' } },
        retrying: {
          after: { 5000: 'delivering' },
          always: { guard: (args) => !isRequested(args), target: isCareless ? 'abandoning' : 'idle' },
        },
        abandoning: { invoke: { src: write('result'), onError: 'waiting' } },
        waiting: { after: { 5000: 'abandoning' } },
        cleaning: { invoke: { src: remove('result'), onDone: 'resting', onError: 'resting' } },
        resting: { after: { 2000: 'idle' } },
      },
    })
  const createModel = (isCareless: boolean, served: object = {}) =>
    ({
      machine: createMachine({
        initial: 'empty',
        states: { empty: { on: { request: 'served' } }, served: { on: { cancel: 'empty' }, ...served } },
      }),
      setup() {
        const cluster = base.fork()
        cluster.spawn(createWorker(isCareless))
        cluster.run('1s')
        return cluster
      },
      events: {
        request: (c: Cluster) => c.apply(configMap('request')),
        cancel: (c: Cluster) => c.kubectl('delete configmap request'),
      },
      states: { empty: (c: Cluster) => !has(c, 'result'), served: (c: Cluster) => has(c, 'result') },
      paths: [[{ type: 'request' }, { type: 'cancel' }]],
      ...brief,
      stableFor: '10s',
      overlap: true,
    }) as const
  const search = { faults: ['fail-request'], seeds: 1 } as const
  const getHalfwayPath = ({ paths }: ModelPlan) => paths.at(-1) ?? []

  /** Runs the path `request → cancel (halfway)` with each of its points, and lists the runs that do not pass. */
  async function searchHalfway(isCareless: boolean) {
    const { plan, runs, searches } = new ModelRunner(planModelTest({ ...createModel(isCareless), ...search }))
    const outcomes = await runs.runAll()
    expect(outcomes.flatMap(({ result }) => result.failures)).toEqual([])
    const results = []
    for (const point of planModelPoints(outcomes, plan.test).byPath.at(-1) ?? [])
      results.push((await searches.runWithFaults(getHalfwayPath(plan), [point])).result)
    expect(results.flatMap(({ faults }) => faults)).not.toEqual([])
    return results.filter((result) => !hasPassed({ result }))
  }

  test('find a bug that needs an event during a fault', async () => {
    expect(await searchHalfway(true)).toMatchObject([
      { failures: [{ property: 'empty' }], faults: [{ kind: 'fail-request', anchor: { action: 1 } }] },
    ])
  })

  test('pass a correct controller', async () => {
    expect(await searchHalfway(false)).toEqual([])
  })

  test('may end in another state than without faults', async () => {
    // Without faults, the actor sees the request before it is cancelled. After a failed call, it does not.
    const note = fromClient((client) => {
      if (client.get('configmaps', 'request', inDefault)) client.apply(configMap('seen'))
    })
    const states = {
      waiting: {},
      looking: { invoke: { src: note, onDone: 'waiting', onError: 'resting' } },
      resting: { after: { 3000: 'looking' } },
    }
    const { plan, searches } = new ModelRunner(
      planModelTest({
        ...createModel(false),
        setup: () => base.fork(),
        events: {
          request(c: Cluster) {
            c.apply(configMap('request'))
            c.spawn(createMachine({ initial: 'looking', states }))
            c.run('500ms')
          },
          cancel: (c: Cluster) => c.kubectl('delete configmap request'),
        },
        states: { empty: (c: Cluster) => !has(c, 'request'), served: (c: Cluster) => has(c, 'seen') },
        systematic: true,
        faults: ['fail-request'],
        depth: 1,
      }),
    )
    const { failed, coverage } = await searches.search(getHalfwayPath(plan), [])
    expect([failed, coverage.singles]).toEqual([[], { run: 2, total: 2 }])
  })

  test.runIf(IS_SOAK)('report a bug that faults alone do not find', async () => {
    const model = { ...createModel(true), ...search }
    expect((await runModel({ ...model, overlap: false })).status).toBe('passed')
    const report = formatDiagnostics(await runModel(model))
    expect(report).toContain('2. cancel (halfway): empty')
    expect(report).toMatch(/Fault: fail .* in step 1/)
  })

  test.runIf(IS_SOAK).each([
    ['default', { faults: 'default', seeds: 1 }],
    ['systematic', { systematic: true, depth: 1 }],
  ] as const)('pass a correct controller in the whole %s search', async (_, options) => {
    const verdict = await runModel({ ...createModel(false), ...options })
    expect(verdict.status, formatDiagnostics(verdict)).toBe('passed')
  })

  test('skip an event that a fault has delayed beyond a timer of the model', async () => {
    const model = createModel(true, { after: { 40000: 'empty' } })
    const verdict = await runModel({ ...model, ...search, states: { ...model.states, empty: () => true } })
    expect(verdict.warnings).toContainEqual(expect.objectContaining({ property: 'state empty under faults' }))
  })

  // `cancel` is refused while the write fails. Only a random fault can miss the write.
  test.each([
    ['default', search, 0],
    ['systematic', { systematic: true, faults: ['fail-request'], depth: 1 }, 2],
  ] as const)(
    'do not count a run whose second command is refused, in the %s search',
    async (_, options, uncheckedPaths) => {
      const writer = createMachine({
        initial: 'writing',
        states: {
          writing: { invoke: { src: write('result'), onError: 'waiting' } },
          waiting: { after: { 3000: 'writing' } },
        },
      })
      const verdict = await runModel({
        ...createModel(false),
        ...options,
        setup: () => base.fork(),
        events: {
          request(c: Cluster) {
            c.spawn(writer)
            c.run('500ms')
          },
          cancel: (c: Cluster) => c.kubectl('delete configmap result'),
        },
        stableFor: '1s',
      })
      const { points, singles, skippedPaths, skippedRuns } = verdict.coverage
      expect([verdict.status, skippedPaths], formatDiagnostics(verdict)).toEqual(['passed', 0])
      expect(skippedRuns).toBeGreaterThan(0)
      expect(points?.tried ?? singles?.run).toBeLessThan(points?.total ?? singles?.total ?? 0)
      const warnings = verdict.warnings.map(({ id }) => id)
      expect(warnings, formatDiagnostics(verdict)).toEqual(Array(uncheckedPaths).fill('missed-state'))
    },
  )

  test('get only the part of the budget that the other paths leave', async () => {
    const listPoints = async (overlap: boolean, budget: number) => {
      const { plan, runs } = new ModelRunner(planModelTest({ ...createModel(false), faults: 'default', overlap }))
      return planModelPoints(await runs.runAll(), { ...plan.test, budget }).byPath
    }
    const [ordinary = []] = await listPoints(false, 60)
    const [first, ...overlapping] = await listPoints(true, ordinary.length + 1)
    expect(first).toEqual(ordinary)
    expect(overlapping.flat()).toHaveLength(1)
  })
})

test('a concurrent write that answers a question before it is asked is skipped', () => {
  const hold = fromClient((client) => {
    const order = client.get('configmaps', 'order', inDefault)
    if (order === undefined || order.data?.['asked']) return
    client.apply(configMap('preview'))
    client.update({ ...order, data: { asked: 'yes', held: 'yes' } })
  })
  const states = {
    waiting: { after: { 20000: 'holding' } },
    holding: { invoke: { src: hold, onDone: 'waiting', onError: 'waiting' } },
  }
  const approval = scenario('approves', { nodes: 0 }, ({ cluster, apply, kubectl, runUntil }) => {
    cluster.spawn(createMachine({ initial: 'waiting', states }))
    apply(configMap('order'))
    runUntil((c) => c.get('configmaps', 'order')?.data?.['held'] === 'yes')
    kubectl(['patch', 'configmap', 'order', '--type=merge', '-p', '{"data":{"held":null}}'])
  })
  const verdict = exploreFaults(approval, { faults: ['conflict', 'concurrent-write'], depth: 1 })
  expect(verdict, formatDiagnostics(verdict)).toMatchObject({ status: 'passed', warnings: [] })
  expect(verdict.coverage.singlesByKind['concurrent-write']).toEqual({ run: 0, total: 2 })
  expect(verdict.coverage.skipped).toContain('2 runs in which the concurrent write changed nothing')
})
