/** A fault search reports the transitions of spawned machines that no run has taken, and the state in which a fault struck. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { type AnyStateMachine, createMachine, setup } from 'xstate'
import { testCommand } from '#cli/commands/test'
import { runScenarioTest } from '#cli/public-api/scenario-test'
import { testModelWithReports } from '#cli/public-api/vitest/model-test'
import type { Cluster } from '#runtime/cluster/cluster'
import { runKubectl } from '#runtime/cluster/commands/run-kubectl'
import { fromClient } from '#runtime/cluster/controller-runtime/from-client'
import { fromWatch } from '#runtime/cluster/controller-runtime/from-watch'
import { createCluster } from '#runtime/cluster/create'
import { describeStatechart } from '#runtime/diagrams/statechart/model'
import { describeFacts } from '#runtime/inspection/summaries/facts'
import { formatMachineCoverage } from '#runtime/testing/engine/coverage/machines'
import { formatDiagnostics, type Verdict } from '#runtime/testing/engine/verdict'
import { createCoverageRecorder } from '#runtime/testing/graph/coverage-recorder'
import { runModel } from '#runtime/testing/model/run-model'
import { scenario } from '#runtime/testing/scenario/scenario'
import { checkScenario } from '#runtime/testing/search/seeds'
import { exploreFaults } from '#runtime/testing/search/systematic/explore-faults'
import { createTempDirectory, runCliCommand } from '#test/support/cli'
import { UNTAKEN_LINE, WRITER_TESTS } from '#test/support/spawned-writer'

const directory = createTempDirectory()
const base = createCluster({ nodes: 0 })
const brief = { stableFor: '2s', lookAhead: 0 } as const
const configMap = (name: string) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name, namespace: 'default' } })
const write = fromClient((client) => void client.apply(configMap('a')))

const createWriter = () =>
  setup({ actors: { write } }).createMachine({
    id: 'writer',
    initial: 'starting',
    states: {
      starting: { always: 'writing' },
      writing: { invoke: { src: 'write', onDone: 'idle', onError: 'backingOff' } },
      backingOff: { after: { 1000: 'writing' } },
      idle: { on: { rewrite: 'writing' } },
    },
  })

const createScenario = (spawn: (cluster: Cluster) => unknown) =>
  scenario('writes', { nodes: 0 }, ({ cluster, eventually }) => {
    spawn(cluster)
    eventually('a exists', (c) => c.exists('configmaps', 'a'))
  })

const search = (spawn: (cluster: Cluster) => unknown) =>
  checkScenario(createScenario(spawn), { ...brief, seeds: 1, faults: ['fail-request'] })

const listUntaken = ({ coverage }: Verdict) =>
  coverage.machines?.map(({ name, transitions }) => [name, ...transitions.unreached])

describe('the transitions that no run has taken', () => {
  const writing = createScenario((cluster) => cluster.spawn(createWriter()))

  test('depend on the faults of a systematic search, and are no warning', () => {
    const explore = (kind: 'crash' | 'fail-request') => exploreFaults(writing, { ...brief, depth: 1, faults: [kind] })
    const verdict = explore('crash')
    expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
    expect(formatMachineCoverage(verdict.coverage)).toEqual([
      'Transitions:   writer: 2 of 5 taken; no run took "writing: error: write → backingOff", "backingOff: after 1 s → writing", "idle: rewrite → writing"',
    ])
    expect(listUntaken(explore('fail-request'))).toEqual([['writer', 'idle: rewrite → writing']])
  })

  test('are those that the overlay leaves uncovered', () => {
    const [machine] = search((cluster) => cluster.spawn(createWriter())).coverage.machines ?? []
    const { transitions } = describeStatechart(createWriter())
    const uncovered = transitions.filter(({ id }) => !machine?.overlay.coveredTransitions.includes(id))
    expect(uncovered.map(({ trigger }) => trigger)).toEqual(['rewrite'])
  })

  test('are those that a coverage recorder reports for the same runs', () => {
    const watch = { src: fromWatch('secrets'), onError: {} }
    const machine = createMachine({ ...createWriter().config, invoke: watch } as never, { actors: { write } } as never)
    const recorder = createCoverageRecorder(machine)
    const [measured] = search((cluster) => recorder.observe(cluster).spawn(machine)).coverage.machines ?? []
    expect(measured?.transitions).toEqual({ reached: 4, total: 5, unreached: ['idle: rewrite → writing'] })
    expect(recorder.coverage).toMatchObject({ transitions: measured?.transitions, overlay: measured?.overlay })
  })

  test('are absent without faults, and for a stand-in', () => {
    expect(checkScenario(writing, { ...brief, seeds: 1, faults: 'none' }).coverage.machines).toBeUndefined()
    const helper = createMachine({ id: 'helper', on: { never: {} } })
    const verdict = search((cluster) => [cluster.spawn(createWriter()), cluster.spawn(helper, { standIn: true })])
    expect(verdict.coverage.machines?.map(({ name }) => name)).toEqual(['writer'])
  })

  test('exclude what a copy of the machine has taken in a fork', () => {
    const verdict = search((cluster) => {
      const fork = cluster.fork()
      cluster.spawn(createWriter())
      const copy = fork.spawn(createWriter())
      fork.run('20s')
      copy.send({ type: 'rewrite' })
      fork.run('1s')
    })
    expect(listUntaken(verdict)).toEqual([['writer']])
  })

  test('are listed for child machines, and exclude the end of a watch', () => {
    const handlers = { onSnapshot: {}, onDone: {}, onError: {} }
    const child = createMachine({ on: { a: {}, b: {}, c: {}, d: {}, e: {} } })
    const parent = setup({ actors: { child, watch: fromWatch('secrets'), runKubectl } }).createMachine({
      id: 'parent',
      invoke: [
        { src: 'child' },
        { src: 'watch', ...handlers },
        { src: fromWatch('configmaps'), ...handlers },
        { src: 'runKubectl', input: 'create configmap a', ...handlers },
      ],
    } as never) as unknown as AnyStateMachine
    expect(formatMachineCoverage(search((cluster) => cluster.spawn(parent)).coverage)).toEqual([
      'Transitions:   child: 0 of 5 taken; no run took "(root): a", "(root): b", "(root): c" and 2 more',
      '               parent: 5 of 5 taken',
    ])
  })

  test.each([false, true])("exclude those of a model's setup, with overlap: %s", async (overlap) => {
    const verdict = await runModel({
      ...brief,
      machine: createMachine({ initial: 'on', states: { on: { on: { touch: 'on' } } } }),
      setup() {
        const cluster = base.fork()
        cluster.spawn(createWriter())
        cluster.run('5s')
        return cluster
      },
      events: { touch: (cluster: Cluster) => cluster.apply(configMap('b')) },
      states: { on: (cluster: Cluster) => cluster.exists('configmaps', 'a') },
      faults: ['resync', 'pause'],
      seeds: 1,
      overlap,
    })
    expect(verdict.coverage.machines?.[0]?.transitions).toMatchObject({ reached: 2, total: 5 })
    expect(formatMachineCoverage(verdict.coverage).join().includes('overlap: true')).toBe(!overlap)
  })
})

describe('a pass prints the untaken transitions', () => {
  test.each([[[]], [['--systematic', '--depth=1', '--budget=1']]])('in orrery test %j', async (flags) => {
    const file = join(directory, `writer-${flags.length}.test.js`)
    writeFileSync(file, WRITER_TESTS.both)
    const { code, out } = await runCliCommand(testCommand() as never, file, '--faults=crash', ...flags)
    expect(code, out).toBe(0)
    expect(out.split(UNTAKEN_LINE), out).toHaveLength(3)
    // The model has only one event, so it would refuse the option.
    expect(out).not.toContain('overlap: true')
  })

  // vitest and `node:test` share these two functions.
  test('once for a scenario and once for a model in a test runner', async () => {
    const log = vi.spyOn(console, 'log').mockReturnValue()
    onTestFinished(() => log.mockRestore())
    const options = { ...brief, seeds: 1, faults: ['fail-request'] } as const
    await runScenarioTest({ ...createScenario((cluster) => cluster.spawn(createWriter())), file: '' }, options)
    const cases: (() => Promise<void>)[] = []
    testModelWithReports({
      ...options,
      test: (_, run) => cases.push(run),
      machine: createMachine({ initial: 'a', states: { a: { on: { start: 'b' } }, b: {} } }),
      setup: () => base.fork(),
      events: { start: (cluster: Cluster) => void cluster.spawn(createWriter()) },
      states: { a: () => true, b: (cluster: Cluster) => cluster.exists('configmaps', 'a') },
    })
    for (const run of cases) await run()
    const line = 'Transitions:   writer: 4 of 5 taken; no run took "idle: rewrite → writing"'
    expect(log.mock.calls).toEqual([[line], [line]])
  })
})

describe('a failure names the state in which the fault struck', () => {
  const step = (src: unknown, onDone: unknown) => ({ invoke: { src, onDone, onError: 'sleeping' } }) as never
  const create = (name: string) => fromClient((client) => void client.create(configMap(name)))
  const isReserved = fromClient((client) => client.get('configmaps', 'r', { namespace: 'default' }) !== undefined)
  // A crash between the two creations leaves a reservation that nothing fills.
  const filler = createMachine({
    id: 'filler',
    initial: 'sleeping',
    states: {
      sleeping: { after: { 30000: 'polling' } },
      polling: step(isReserved, [
        { guard: ({ event }: { event: { output: boolean } }) => event.output, target: 'sleeping' },
        'reserving',
      ]),
      reserving: step(create('r'), 'filling'),
      filling: step(create('a'), 'sleeping'),
    },
  })
  const filling = createScenario((cluster) => cluster.spawn(filler))

  test.each([
    ['default', () => checkScenario(filling, { seeds: 1, faults: ['crash'] })],
    ['systematic', () => exploreFaults(filling, { depth: 1, faults: ['crash'], within: '3m' })],
  ])('in a %s search', (_, run) => {
    expect(formatDiagnostics(run())).toMatch(
      /filler was in reserving when the crash fault struck at \S+; then sleeping \(restarted at \S+\) → polling /,
    )
  })

  const listFacts = (cluster: Cluster) => describeFacts(cluster).filter((line) => line.includes('fault struck'))

  test('which for a fault on requests is not the state at its start', () => {
    const cluster = base.fork()
    // The built-in controllers create ConfigMaps too, just after the boot.
    cluster.run('10s')
    cluster.spawn(createMachine({ id: 'owner', invoke: { id: 'worker', src: filler } }))
    cluster.faults.inject({ kind: 'fail-request', verb: 'create', resource: 'configmaps', skip: 1, times: 1 })
    cluster.run('10s')
    expect(listFacts(cluster)).toEqual([])
    cluster.run('5m')
    expect(listFacts(cluster)).toEqual([
      expect.stringMatching(/owner was in filling in its child worker when the fail-request .*; then sleeping in its/),
    ])
  })

  test('only for the replica that the fault has hit', () => {
    const cluster = createCluster({ nodes: 2 })
    for (const host of ['node-1', 'node-2']) cluster.spawn(filler, { host })
    cluster.faults.inject({ kind: 'pause', process: 'filler/node-2' })
    cluster.run('1m')
    expect(listFacts(cluster)).toEqual([
      expect.stringMatching(/filler\/node-2 was in sleeping .* no other state followed/),
    ])
  })
})
