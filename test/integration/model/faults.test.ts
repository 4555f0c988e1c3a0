/** The paths of a model under faults. */
import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { type CustomObject, createCluster, defineController, scenario } from '#runtime/public-api/index'
import { exploreFaults, formatDiagnostics, runModel } from '#runtime/public-api/testing'

/** The controller forgets the previous ConfigMap before it deletes it. */
const controller = defineController<CustomObject<{ version: string }, { published: string }>>({
  for: { group: 'example.com', kind: 'Site' },
  reconcile(site, { client }) {
    const name = `site-${site.spec.version}`
    const previous = site.status?.published
    if (previous === name) return
    client.apply({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })
    client.updateStatus({ ...site, status: { published: name } })
    if (previous !== undefined) client.delete({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: previous } })
  },
})
const options = { nodes: 0, controllers: [controller] }
const booted = createCluster(options)
const publish = (version: string) => (cluster: Cluster) =>
  cluster.apply({ apiVersion: 'example.com/v1', kind: 'Site', metadata: { name: 'blog' }, spec: { version } })
const hasOnly =
  (...versions: string[]) =>
  (cluster: Cluster) =>
    ['v1', 'v2'].every((version) => cluster.exists('configmaps', `site-${version}`) === versions.includes(version))

const model = {
  machine: createMachine({
    initial: 'absent',
    states: { absent: { on: { create: 'v1', wait: 'idle' } }, v1: { on: { upgrade: 'v2' } }, v2: {}, idle: {} },
  }),
  setup: () => booted.fork(),
  events: { create: publish('v1'), upgrade: publish('v2'), wait: () => undefined },
  states: { absent: hasOnly(), idle: hasOnly(), v1: hasOnly('v1'), v2: hasOnly('v2') },
  paths: [[{ type: 'wait' }], [{ type: 'create' }, { type: 'upgrade' }]],
  warnings: { 'unseen-step:wait': 'off' },
  within: '2m',
  stableFor: '2s',
} as const
const search = { faults: ['crash'], depth: 1 } as const
const creationSearch = {
  ...model,
  ...search,
  systematic: true,
  paths: [[{ type: 'create' }], [{ type: 'wait' }]],
  allowUnreached: ['v2'],
}

test('finds a bug that neither the model nor the faults find alone', async () => {
  const creation = scenario('create', options, ({ cluster, eventually }) => {
    publish('v1')(cluster)
    eventually('published', hasOnly('v1'))
  })
  expect((await runModel(model)).status).toBe('passed')
  expect(exploreFaults(creation, search).status).toBe('passed')
  expect((await runModel({ ...model, ...search, systematic: true })).failures).toMatchObject([
    { property: 'v2', events: [{ type: 'create' }, { type: 'upgrade' }], faults: [{ kind: 'crash' }] },
  ])
})

test('needs a fault on some path, not on each', async () => {
  expect(await runModel(creationSearch)).toMatchObject({
    status: 'passed',
    warnings: [],
    coverage: { faults: 2, singles: { run: 2, total: 2 }, exhausted: true },
  })
  expect(await runModel({ ...creationSearch, controllers: ['stie'] })).toMatchObject({
    status: 'inconclusive',
    inconclusive: [{ message: expect.stringContaining('Did you mean site?') }],
  })
  const idle = { ...model, paths: [[{ type: 'wait' }]] }
  expect((await runModel({ ...idle, faults: ['downtime'], seeds: 1 })).status).toBe('inconclusive')
})

test('warns if an explicit budget leaves faults untried', async () => {
  expect(await runModel({ ...creationSearch, budget: 1 })).toMatchObject({
    status: 'passed',
    warnings: [{ property: 'untried faults', message: expect.stringContaining('1 of 2 single faults') }],
    coverage: { singles: { run: 1, total: 2 }, pairs: undefined, exhausted: false },
  })
})

test('random faults do not fail the actions, even if they stop the API', async () => {
  const verdict = await runModel({ ...model, faults: ['crash', 'power', 'pause'], seeds: 2, budget: 0 })
  expect(verdict.ok, formatDiagnostics(verdict)).toBe(true)
  expect(verdict.coverage.faults).toBeGreaterThanOrEqual(4)
})

test('random faults overlap the actions of late steps, and are shrunk', async () => {
  const upgrade = (cluster: Cluster): void => {
    if (!cluster.faults.list().some(({ status }) => status === 'active')) publish('v2')(cluster)
  }
  const { failures } = await runModel({
    ...model,
    events: { ...model.events, upgrade },
    faults: ['delay'],
  })
  expect(failures).toMatchObject([{ property: 'v2', faults: [{ kind: 'delay' }] }])
})

test('awaits an async action', async () => {
  const create = async (cluster: Cluster) => publish(await Promise.resolve('v1'))(cluster)
  const verdict = await runModel({ ...creationSearch, events: { ...model.events, create } })
  expect(verdict).toMatchObject({ status: 'passed', coverage: { faults: 2 } })
})

test('a call is a site for each type of event, and its fault follows that event into the shrunk path', async () => {
  const machine = createMachine({
    initial: 'absent',
    states: { absent: { on: { create: 'v1', wait: {} } }, v1: { on: { upgrade: 'v2', wait: {} } }, v2: {} },
  })
  const isPublished = (c: Cluster) => JSON.stringify(c.get('sites', 'blog') ?? {}).includes('site-v1')
  const states = { absent: hasOnly(), v1: isPublished, v2: hasOnly('v2') }
  const paths = [['wait', 'create', 'wait', 'upgrade'].map((type) => ({ type }))]
  const { failures } = await runModel({ ...model, machine, states, paths, faults: ['crash'] })
  const crash = { kind: 'crash', anchor: { action: 2 }, start: { request: { subresource: 'status' }, nth: 1 } }
  expect(failures).toMatchObject([{ events: [{ type: 'create' }, { type: 'upgrade' }], faults: [crash] }])
})

test('the paths share their sites and one budget', async () => {
  const paths = [[{ type: 'create' }], [{ type: 'create' }, { type: 'upgrade' }]]
  const verdict = await runModel({ ...model, paths, faults: ['pause'], seeds: 1, budget: 3 })
  expect(verdict).toMatchObject({ status: 'passed', coverage: { runs: 2 + 3 + 2, points: { tried: 3, total: 5 } } })
  expect(formatDiagnostics(verdict)).toMatch(/Only 3 of 5 possible faults.*--budget 5/s)
})
