/** The rules of a verdict, for models on a simulated cluster. */

import { describe, expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { type ModelTest, runModel } from '#runtime/public-api/testing'
import { passes } from '#runtime/testing/engine/evaluation/passes'
import { buildObject, buildPod } from '#runtime/testing/graph/manifests'

const booted = createCluster({ nodes: 1, seed: 7 })
const machine = createMachine({ initial: 'absent', states: { absent: { on: { create: 'ready' } }, ready: {} } })
const podModel: ModelTest<typeof machine, Cluster> = {
  machine,
  setup: () => booted.fork(),
  events: { create: (cluster) => cluster.apply(buildPod('web')) },
  states: { absent: (c) => c.get('pods', 'web') === undefined, ready: (c) => c.pod('web').ready },
  paths: [[{ type: 'create' }]],
  lookAhead: 0,
  within: '10s',
  stableFor: '8s',
}
const runWithReady = (ready: unknown, changes = {}) =>
  runModel({ ...podModel, ...changes, states: { ...podModel.states, ready: ready as never } })

describe('conditions', () => {
  test('pass when they become true and stay true', async () => {
    expect(await runModel(podModel)).toMatchObject({
      status: 'passed',
      coverage: { runs: 1, paths: 1, conditions: 2, states: { reached: 2 }, transitions: { reached: 1 } },
    })
  })

  test('are not true when they are undefined', async () => {
    const ready = (c: Cluster) => c.get('pods', 'web')?.status?.containerStatuses?.every((each) => each.ready)
    const { status, failures } = await runWithReady(ready, { events: { create: () => undefined } })
    expect(status).toBe('failed')
    expect(failures).toMatchObject([
      { property: 'ready', object: 'Pod/default/web', seed: 7, events: [{ type: 'create' }], recording: { seed: 7 } },
    ])
    expect(failures[0]?.details.join('\n')).toMatch(/1\. create: ready\n.*returned undefined/)
  })

  test('fail when they are true only before the action takes effect, unless the state has no window', async () => {
    const condition = (c: Cluster) => !c.pod('web').ready
    expect((await runWithReady(condition)).failures[0]?.message).toContain('did not stay true')
    expect((await runWithReady({ condition, stableFor: 0 })).status).toBe('passed')
  })

  test('are retried when they throw, and show the last exception', async () => {
    const condition = passes((c) => expect(c.pod('web').ready).toBe(true))
    expect((await runWithReady(condition)).status).toBe('passed')
    const { failures } = await runWithReady({ condition, within: '1ms' })
    expect(failures[0]?.details).toContainEqual(expect.stringContaining('threw: expected false to be true'))
  })

  test('have the limit of their state', async () => {
    const { failures } = await runWithReady({ condition: (c: Cluster) => c.pod('web').ready, within: '1ms' })
    expect(failures[0]?.message).toContain('not within 1ms')
  })

  test('are awaited through a cluster field', async () => {
    const verdict = await runModel({
      machine,
      setup: () => ({ cluster: booted.fork() }),
      events: { create: ({ cluster }) => cluster.apply(buildPod('web')) },
      states: { '*': ({ cluster }, { value }) => cluster.pod('web').ready === (value === 'ready') },
      stableFor: '1s',
      lookAhead: 0,
    })
    expect(verdict.status).toBe('passed')
  })

  test('are inconclusive while the control plane cannot write', async () => {
    const create = (cluster: Cluster) => cluster.faults.powerOff('cp-1')
    const verdict = await runWithReady((c: Cluster) => c.node('node-1').ready, { events: { create } })
    expect(verdict).toMatchObject({ status: 'inconclusive', coverage: { states: { unreached: ['ready'] } } })
  })

  test.each([
    [(c: Cluster) => c.get('pods').length, /must return a boolean, got number/],
    [async () => true, 'cannot be async'],
  ])('reject misuse %#', async (ready, message) => {
    await expect(runWithReady(ready)).rejects.toThrow(message)
  })
})

test('assertions run after the conditions, and fail by throwing', async () => {
  const expectReady = (ready: boolean) => ({ ready: (c: Cluster) => expect(c.pod('web').ready).toBe(ready) })
  expect((await runModel({ ...podModel, assertions: expectReady(true) })).coverage.checks).toEqual(['assertions'])
  expect((await runModel({ ...podModel, assertions: expectReady(false) })).failures).toMatchObject([
    { kind: 'assertion' },
  ])
})

describe('paths that branch', () => {
  const branches = createMachine({
    initial: 'start',
    states: { start: { on: { prepare: 'fork' } }, fork: { on: { left: 'left', right: 'right' } }, left: {}, right: {} },
  })
  const note = buildObject('v1', 'ConfigMap', 'note')
  const isAbsent = (name: string) => (c: Cluster) => c.get('configmaps', name) === undefined
  const createModel = (events: object, right: (c: Cluster) => boolean): ModelTest<typeof branches, Cluster> => ({
    machine: branches,
    setup: () => booted.fork(),
    events: { prepare: () => undefined, left: () => undefined, right: () => undefined, ...events },
    states: { '*': () => true, right },
    paths: ['left', 'right'].map((type) => [{ type: 'prepare' }, { type }]),
    warnings: { 'unseen-step:prepare': 'off', 'unseen-step:left': 'off', 'unseen-step:right': 'off' },
    lookAhead: 0,
    within: '3s',
    stableFor: '1s',
  })

  test('match a name that exists only on another path, and no other', async () => {
    const events = { left: (c: Cluster) => c.apply(note) }
    expect((await runModel(createModel(events, isAbsent('note')))).status).toBe('passed')
    const mirrored = createModel({ right: events.left }, () => true)
    expect((await runModel({ ...mirrored, states: { '*': () => true, left: isAbsent('note') } })).status).toBe('passed')
    expect(await runModel(createModel(events, isAbsent('noet')))).toMatchObject({
      status: 'inconclusive',
      inconclusive: [{ kind: 'name', message: expect.stringContaining('ConfigMap/default/note') }],
    })
  })

  test.each([
    ['passed', { labelSelector: 'topic=news' }, undefined],
    ['inconclusive', { labelSelector: 'topic=nesw' }, 'Did you mean "topic=news"?'],
    ['inconclusive', { labelSelector: 'topic=news', namespace: 'kube-system' }, 'matched in the namespace default'],
  ])('are %s with the selector %j, if only another path has the label topic=news', async (status, options, advice) => {
    const left = (c: Cluster) => c.apply(buildObject('v1', 'ConfigMap', 'note', {}, { labels: { topic: 'news' } }))
    const verdict = await runModel(createModel({ left }, (c) => c.get('configmaps', options).length === 0))
    const inconclusive = advice === undefined ? [] : [{ message: expect.stringContaining(advice) }]
    expect(verdict).toMatchObject({ status, inconclusive })
  })

  test('match a name from an earlier step after etcd has compacted it', async () => {
    const prepare = (cluster: Cluster): void => {
      cluster.apply(note)
      cluster.kubectl.delete('configmap/note')
      const { revision } = cluster
      // A wait that skips idle time compacts once, up to the revision of the compaction before.
      for (let i = 0; i < 3; i++) cluster.run('6m')
      expect(cluster.reader.store?.compactRevision).toBeGreaterThan(revision)
    }
    expect((await runModel(createModel({ prepare }, isAbsent('note')))).status).toBe('passed')
  })
})

test('a fork is observed at the same moments as its original', () => {
  const original = booted.fork()
  original.clock.scheduleObservation(original.now + 333)
  const [expected, actual] = [original, original.fork()].map((cluster) => {
    const times: number[] = []
    cluster.clock.addObserver(() => times.push(cluster.now))
    cluster.run('1s')
    return times
  })
  expect(actual).toEqual(expected)
})

test('a setup that returns the same cluster twice is rejected', async () => {
  const cluster = booted.fork()
  await expect(runModel({ ...podModel, setup: () => cluster, paths: 'transitions' })).rejects.toThrow('base.fork()')
})
