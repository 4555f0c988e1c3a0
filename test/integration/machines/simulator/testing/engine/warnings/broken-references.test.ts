import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createCluster } from '#cluster/create'
import { runModel } from '#machines/testing'
import { runTest } from '#testing/engine/run'
import type { RunOptions } from '#testing/engine/run-options'
import { judge, type Verdict } from '#testing/engine/verdict'
import type { RunScenarioOptions } from '#testing/scenario/scenario'
import { deployed, runBody } from '../fixtures.ts'

const ROUTE = 'create ingress shop --class traefik --rule=shop.example.com/=web:80'
const EXPOSE = 'expose deployment web --port 80'
const WARNING = 'broken-reference:Ingress/default/shop'

const listIds = ({ warnings }: Verdict) => warnings.map(({ id }) => id)
const play = (commands: readonly string[], options?: RunScenarioOptions) =>
  runBody(
    (s) => {
      for (const command of commands) s.kubectl(command)
      s.assert.ok(true)
    },
    { lookAhead: 0, ...options },
  )

test('the warning names the object, and does not fail the test', () => {
  const verdict = play([ROUTE, `${EXPOSE} --name shop-web`])
  expect(verdict).toMatchObject({ status: 'passed', warnings: [{ id: WARNING, object: 'Ingress/default/shop' }] })
})

test.each([
  ['a target that comes later', [ROUTE, EXPOSE], []],
  ['a target that is deleted', [EXPOSE, ROUTE, 'delete service/web deployment/web'], []],
  ['a broken object that is deleted', [ROUTE, 'delete ingress shop'], [WARNING]],
  [
    'a change that breaks a reference',
    [EXPOSE, 'set env deployment/web DB_HOST=web', 'set env deployment/web DB_HOST=wbe'],
    ['broken-reference:Deployment/default/web'],
  ],
  [
    'a reference that is corrected',
    [EXPOSE, 'set env deployment/web DB_HOST=wbe', 'set env deployment/web DB_HOST=web'],
    [],
  ],
])('the warnings for %s', (_, commands, expected) => {
  const verdict = play(commands)
  expect(verdict.status).toBe('passed')
  expect(listIds(verdict)).toEqual(expected)
})

test('a deleted target counts after etcd has compacted it away', () => {
  const verdict = runBody((s) => {
    for (const command of [EXPOSE, ROUTE, 'delete service web']) s.kubectl(command)
    const { revision, reader } = s.cluster
    s.cluster.etcd.compact()
    s.assert.ok(Number(reader.store?.compactRevision) >= revision)
  })
  expect(verdict).toMatchObject({ status: 'passed', warnings: [] })
})

test('a failed test has the warning too', () => {
  expect(play([ROUTE, 'get service web'])).toMatchObject({ status: 'failed', warnings: [{ id: WARNING }] })
})

test('the option warnings selects it by its object', () => {
  expect(play([ROUTE], { warnings: { '*': 'off', [WARNING]: 'fail' } }).failures).toMatchObject([{ id: WARNING }])
  expect(play([ROUTE], { warnings: { [WARNING]: 'off' } }).warnings).toEqual([])
})

test.each<[RunOptions, string[]]>([
  [{ isBuiltIn: true }, [WARNING]],
  [{ names: false }, []],
  [{ scope: 'matcher' }, []],
])('a run with %j has the warnings %j', (options, expected) => {
  const { result } = runTest(deployed.fork(), ({ cluster }) => void cluster.kubectl(ROUTE), options)
  expect(listIds(judge([result]))).toEqual(expected)
})

test('the add-ons have no broken reference, and leave the class of an Ingress to the platform', () => {
  const cluster = createCluster({ nodes: 1, ingress: true, metricsServer: true, cni: 'calico' })
  expect(play(['create deployment web --image nginx', EXPOSE, ROUTE], { cluster })).toMatchObject({
    status: 'passed',
    warnings: [],
  })
})

test.each([
  ['one path creates the target', EXPOSE, []],
  ['no path does', `${EXPOSE} --name other`, [WARNING]],
])('the warnings of a model in which %s', async (_, command, expected) => {
  const routed = deployed.fork()
  routed.kubectl(ROUTE)
  const verdict = await runModel({
    machine: createMachine({
      initial: 'routed',
      states: { routed: { on: { remove: 'removed', expose: 'exposed' } }, removed: {}, exposed: {} },
    }),
    setup: () => routed.fork(),
    events: { remove: (c) => c.kubectl('delete ingress shop'), expose: (c) => c.kubectl(command) },
    states: {
      routed: (c) => c.exists('ingress', 'shop'),
      removed: (c) => !c.exists('ingress', 'shop'),
      exposed: (c) => c.get('services', 'default').length === 2,
    },
    stableFor: '1s',
    lookAhead: 0,
  })
  expect(listIds(verdict)).toEqual(expected)
})
