import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { runModel } from '#runtime/public-api/testing'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { configMap, runBody } from '../fixtures.ts'

const createLabelled = (name: string, labels: Record<string, string>) => ({
  ...configMap(name),
  metadata: { name, labels },
})
const base = createCluster({ nodes: 0 })
base.apply([createLabelled('migrate', { app: 'billing', version: 'v1' }), configMap('web-1')])
base.kubectl('create namespace shop')

type Predicate = (cluster: Cluster) => boolean
const run = (body: ScenarioBody) => runBody(body, { cluster: base.fork(), stableFor: 0, lookAhead: 0 })
const lacksName =
  (name: string): Predicate =>
  (c) =>
    !c.exists('configmap', name)
const lacksLabel =
  (labelSelector: string): Predicate =>
  (c) =>
    !c.exists('configmaps', { labelSelector })

test.each<[string, Predicate]>([
  ['ConfigMap/default/migrate', lacksName('migration')],
  ['ConfigMap/default/web-1', (c) => !c.exists('configmap/wbe-1')],
  ['"app=billing"', lacksLabel('app=biling')],
  ['"app=billing,version=v1"', lacksLabel('apps=billings,version=v1')],
  ['"app in (billing,web)"', lacksLabel('app in (biling,web)')],
  ['"version"', lacksLabel('verison')],
])('a wait for the absence of a misspelling of %s is inconclusive, but another check passes', (meant, isAbsent) => {
  const inconclusive = [{ kind: 'name', message: expect.stringContaining(`Did you mean ${meant}?`) }]
  expect(run((s) => s.eventually('x', isAbsent))).toMatchObject({ status: 'inconclusive', inconclusive })
  expect(run((s) => s.runUntil(isAbsent))).toMatchObject({ status: 'inconclusive', inconclusive })
  expect(run((s) => void s.always('x', isAbsent)).status).toBe('passed')
  expect(run((s) => s.assert(isAbsent(s.cluster))).status).toBe('passed')
})

test.each<[string, Predicate]>([
  ['an unrelated name', lacksName('cache')],
  ['another ordinal', lacksName('web-2')],
  ['a name with another word', lacksName('migrate-again')],
  ['a lookalike of another kind', (c) => !c.exists('secret', 'migration')],
  ['an object in another namespace', (c) => !c.exists('configmap', 'migrate', { namespace: 'shop' })],
  ['another version', lacksLabel('app=billing,version=v2')],
  ['another value', lacksLabel('app=web')],
  ['a selector that would not match if it were respelled', lacksLabel('app=biling,version=v2')],
  ['a label in another namespace', (c) => !c.exists('configmaps', { namespace: 'shop', labelSelector: 'app=biling' })],
  ['a field', (c) => !c.exists('configmaps', { labelSelector: 'app=billing', fieldSelector: 'metadata.name=x' })],
])('a wait for the absence of %s passes', (_, isAbsent) => {
  expect(run((s) => s.eventually('x', isAbsent)).status).toBe('passed')
})

test('a name or a label counts if it was deleted, or appears later', () => {
  const isAbsent: Predicate = (c) => lacksName('migration')(c) && lacksLabel('app=billings')(c)
  const lookalike = createLabelled('migration', { app: 'billings' })
  const createdLater = run((s) => {
    s.eventually('x', isAbsent)
    s.apply(lookalike)
  })
  const deleted = run((s) => {
    s.apply(lookalike)
    s.kubectl('delete configmap migration')
    s.eventually('x', isAbsent)
  })
  expect([createdLater.status, deleted.status]).toEqual(['passed', 'passed'])
})

test('a wait that fails for lack of a misspelled object names the lookalike, and is not also inconclusive', () => {
  const verdict = run((s) => s.eventually('x', (c) => c.exists('configmap', 'migration'), { within: '1s' }))
  expect(verdict).toMatchObject({ status: 'failed', inconclusive: [] })
  expect(verdict.failures[0]?.details).toContainEqual(
    expect.stringContaining('Did you mean ConfigMap/default/migrate?'),
  )
})

test.each<[string, string, Predicate]>([
  ['an object of one path, whose lookalike is on both', 'passed', lacksName('migration')],
  ['a label of one path, whose lookalike is on both', 'passed', lacksLabel('app=billings')],
  ['a misspelling of an object of one path', 'inconclusive', lacksName('reprot')],
  ['a misspelling of a label of one path', 'inconclusive', lacksLabel('tier=bacth')],
])('a model whose first state is the absence of %s is %s', async (_, status, absent) => {
  const verdict = await runModel({
    machine: createMachine({
      initial: 'absent',
      states: { absent: { on: { migrate: 'migrated', report: 'reported' } }, migrated: {}, reported: {} },
    }),
    setup: () => base.fork(),
    events: {
      migrate: (c: Cluster) => c.apply(createLabelled('migration', { app: 'billings' })),
      report: (c: Cluster) => c.apply(createLabelled('report', { tier: 'batch' })),
    },
    states: { absent, migrated: (c) => c.exists('cm', 'migration'), reported: (c) => c.exists('cm', 'report') },
    stableFor: 0,
    lookAhead: 0,
  })
  expect(verdict.status).toBe(status)
})
