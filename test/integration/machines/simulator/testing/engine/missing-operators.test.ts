import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createCluster } from '#machines/index'
import { runModel } from '#machines/testing'
import { useHelm } from '#test/support/helm'
import { createService } from '#test/support/services'
import { formatDiagnostics } from '#testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#testing/scenario/scenario'
import { createApp } from './dependency-fixtures.ts'
import { deployed, runBody } from './fixtures.ts'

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
  [KEDA, 'a list of pods', (s) => s.assert.equal(s.get('pods', 'default').length, 2)],
  [KEDA, 'its autoscaler', (s) => void s.kubectl('get hpa keda-hpa-web')],
  [ROLLOUT, 'a request', (s) => s.assert.equal(s.request('http://shop').status, 200)],
  [ROLLOUT, 'all workloads', (s) => s.eventually('ready', (c) => c.workloads().ready)],
  [DATABASE, 'readiness', wait],
  [DATABASE, 'a failover', (s) => void s.kubectl('delete pod db-1')],
  [
    DATABASE,
    'a client',
    (s) => void s.apply(createApp('api', { container: 'envFrom: [{secretRef: {name: db-app}}]' })),
    wait,
  ],
])('with %s, a test of %s cannot be decided', (id, _, ...steps) => {
  const verdict = play(id, ...steps)
  expect(verdict.status).toBe('inconclusive')
  expect(formatDiagnostics(verdict)).toContain(`no controller runs ${id}`)
})

test.each(IDS)('beside %s, a pass has an unmodelled assumption', (object) => {
  const { status, assumptions } = play(object, (s) => s.assert.ok(s.deployment('web').replicas <= 10))
  expect(status).toBe('passed')
  expect(assumptions.filter(({ category }) => category === 'unmodelled')).toMatchObject([
    { feature: 'workload-operator', object },
  ])
})

test.each(IDS)('beside %s, another workload still fails', (id) => {
  const verdict = play(id, (s) => {
    s.kubectl('create deployment api --image=registry.invalid/api')
    s.eventually('it runs', (c) => c.deployment('api').available)
  })
  expect(verdict.status).toBe('failed')
})

test.each<ScenarioBody>([
  wait,
  (s) => s.eventually('rolled out', (c) => c.deployment('web').rolledOut),
  (s) => s.eventually('ready', (c) => c.workloads().ready),
])('a scaler does not excuse a bad image (%#)', (check) => {
  expect(play(KEDA, (s) => void s.kubectl('set image deployment/web web=registry.invalid/web'), check).status).toBe(
    'failed',
  )
})

test.each<[Id, string]>([
  [KEDA, 'delete service mongodb'],
  [DATABASE, 'scale deployment mongodb --replicas=0'],
  [ROLLOUT, `patch service mongodb -p '{"spec":{"ports":[{"port":80,"targetPort":81}]}}'`],
])('beside %s, a request to another workload still fails after kubectl %s', (id, command) => {
  const verdict = play(id, (s) => {
    s.apply(createApp('mongodb', { behaviour: 'serves: 80' }))
    s.run('15s')
    s.kubectl(command)
    s.run('5s')
    s.assert.equal(s.request('http://mongodb').status, 200)
  })
  expect(verdict.failures).toMatchObject([{ kind: 'assertion' }])
})

test.each([
  ['http://api', 'inconclusive'],
  ['http://absent', 'failed'],
])('a caller of %s is %s if only api needs the operator', (url, status) => {
  const cluster = createCluster({
    nodes: 1,
    images: [{ image: 'shop/api', dependsOn: [{ url: 'db-rw:5432', atStart: true }] }],
  })
  const request = scenario('request', {}, (s) => {
    s.apply(MANIFESTS[DATABASE])
    s.apply([...createService('api'), ...createService('web', { behaviour: `dependsOn: ${url} atStart=true` })])
    s.run('30s')
    s.assert.equal(s.request('http://web').status, 200)
  })
  expect(runScenario(request, { cluster, within: '20s', lookAhead: 0 }).status).toBe(status)
})

test('a request to the target of a scaler cannot be decided', () => {
  const verdict = play(KEDA, (s) => {
    s.kubectl('expose deployment web --name=scaled --port=80')
    s.kubectl('scale deployment web --replicas=0')
    s.run('5s')
    s.assert.equal(s.request('http://scaled').status, 200)
  })
  expect(formatDiagnostics(verdict)).toContain('Service default/scaled has no ready endpoints')
  expect(verdict.status).toBe('inconclusive')
})

test('no operator excuses an invalid write', () => {
  const verdict = play(ROLLOUT, (s) => void s.kubectl(`patch deployment web -p '{"spec":{"replicas":-1}}'`))
  expect(verdict.failures).toMatchObject([{ kind: 'command' }])
})

test('no operator excuses a Helm command that has not waited', (context) => {
  useHelm(context, 4)
  expect(play(ROLLOUT, (s) => void s.helm('rollback shop')).failures).toMatchObject([{ kind: 'command' }])
})

test('a scaler with a status has an operator', () => {
  const verdict = play(KEDA, (s) => {
    s.kubectl(`patch scaledobject web --subresource=status --type=merge -p '{"status":{"hpaName":"web"}}'`)
    s.assert.equal(s.deployment('web').replicas, 2)
  })
  expect(verdict.failures).toMatchObject([{ kind: 'assertion' }])
})

test('a model cannot be decided either', async () => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'fixed', states: { fixed: { on: { scale: 'scaled' } }, scaled: {} } }),
    setup: () => deployed.fork(),
    events: { scale: (c) => c.apply(MANIFESTS[KEDA]) },
    states: { fixed: (c) => c.deployment('web').replicas === 1, scaled: (c) => c.deployment('web').replicas === 2 },
    within: '10s',
    stableFor: '1s',
  })
  expect(verdict.status).toBe('inconclusive')
  expect(formatDiagnostics(verdict)).toContain(`no controller runs ${KEDA}`)
})
