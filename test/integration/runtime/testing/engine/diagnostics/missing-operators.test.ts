import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { runModel } from '#runtime/public-api/testing'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import type { ScenarioBody } from '#runtime/testing/scenario/scenario'
import { createApp } from '../dependency-fixtures.ts'
import { deployed, runBody } from '../fixtures.ts'

const MANIFESTS = {
  'ScaledObject/default/web': `{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, metadata: {name: web}, spec: {scaleTargetRef: {name: web}, minReplicaCount: 2}}`,
  'Rollout/default/shop': `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: shop}, spec: {template: {spec: {containers: [{name: main, image: nginx}]}}}}`,
  'Cluster/default/db': `{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: db}, spec: {instances: 3}}`,
}
type Id = keyof typeof MANIFESTS
const IDS = Object.keys(MANIFESTS) as [Id, Id, Id]
const [KEDA, ROLLOUT, DATABASE] = IDS

const play = (id: Id, ...steps: ScenarioBody[]) =>
  runBody(
    (s) => {
      s.apply(MANIFESTS[id])
      for (const step of steps) step(s)
    },
    { within: '20s', stableFor: '2s', lookAhead: 0 },
  )
const wait: ScenarioBody = (s) => s.waitForReady()

test.each<[Id, string, ...ScenarioBody[]]>([
  [KEDA, 'the replicas', wait, (s) => s.eventually('it scales', (c) => c.deployment('web').replicas === 2)],
  [KEDA, 'a list of pods', (s) => s.assert.equal(s.get('pods', { namespace: 'default' }).length, 2)],
  [KEDA, 'its autoscaler', (s) => void s.kubectl('get hpa keda-hpa-web')],
  [ROLLOUT, 'a request', (s) => s.assert.equal(s.request('http://shop').status, 200)],
  [ROLLOUT, 'all workloads', (s) => s.eventually('ready', (c) => c.workloads().ready)],
  [KEDA, 'arithmetic', (s) => s.assert.equal(1, 2)],
  [DATABASE, 'a failover', (s) => void s.kubectl('delete pod db-1')],
  [
    DATABASE,
    'a client',
    (s) => void s.apply(createApp('api', { container: 'envFrom: [{secretRef: {name: db-app}}]' })),
    wait,
  ],
])('with %s, a test of %s fails, and names the resource', (id, _, ...steps) => {
  const verdict = play(id, ...steps)
  expect(verdict.status).toBe('failed')
  expect(formatDiagnostics(verdict)).toContain(`This may be because no controller runs ${id}`)
})

test.each(IDS)('beside %s, a pass has an unmodelled assumption', (object) => {
  const { status, assumptions } = play(object, (s) => s.assert.ok(s.deployment('web').replicas <= 10))
  expect(status).toBe('passed')
  expect(assumptions.filter(({ category }) => category === 'unmodelled')).toMatchObject([
    { feature: 'workload-operator', object },
  ])
})

test.each([ROLLOUT, DATABASE])('beside %s, a wait for readiness is inconclusive', (id) => {
  const verdict = play(id, wait)
  expect(verdict.status).toBe('inconclusive')
  expect(formatDiagnostics(verdict)).toContain(`readiness is unknown: no controller runs ${id}`)
  expect(formatDiagnostics(verdict)).not.toContain('This may be because')
})

test('a scaler does not excuse a deleted Service', () => {
  const verdict = play(KEDA, (s) => {
    s.kubectl('expose deployment web --name=scaled --port=80')
    s.run('5s')
    const requests = s.traffic('http://scaled')
    s.always('no request fails', () => requests.failed === 0)
    s.kubectl('delete service scaled')
    s.run('10s')
  })
  expect(verdict.failures).toMatchObject([{ kind: 'always' }])
})

test('a scaler does not explain an internal error', () => {
  const { failures } = play(KEDA, ({ cluster, run }) => {
    cluster.system.send('etcd/cp-1', { type: 'etcd.Txn' })
    run('1s')
  })
  expect(failures).toMatchObject([{ kind: 'internal' }])
  expect(failures[0]?.details?.join()).not.toContain('no controller runs')
})

test('a scaler with a status has an operator', () => {
  const verdict = play(KEDA, (s) => {
    s.kubectl(`patch scaledobject web --subresource=status --type=merge -p '{"status":{"hpaName":"web"}}'`)
    s.assert.equal(s.deployment('web').replicas, 2)
  })
  expect(verdict.failures).toMatchObject([{ kind: 'assertion' }])
  expect(formatDiagnostics(verdict)).not.toContain('no controller runs')
})

test('a model fails likewise', async () => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'fixed', states: { fixed: { on: { scale: 'scaled' } }, scaled: {} } }),
    setup: () => deployed.fork(),
    events: { scale: (c) => c.apply(MANIFESTS[KEDA]) },
    states: { fixed: (c) => c.deployment('web').replicas === 1, scaled: (c) => c.deployment('web').replicas === 2 },
    within: '10s',
    stableFor: '1s',
  })
  expect(verdict.status).toBe('failed')
  expect(formatDiagnostics(verdict)).toContain(`This may be because no controller runs ${KEDA}`)
})
