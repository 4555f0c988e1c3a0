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

const deployApi =
  (settings: Parameters<typeof createApp>[1]): ScenarioBody =>
  (s) =>
    void s.apply(createApp('api', settings))
const awaitApi: ScenarioBody = (s) => s.eventually('api is up', (c) => c.deployment('api').available)
const readSecret = (name: string) => deployApi({ container: `envFrom: [{secretRef: {name: ${name}}}]` })
const runScript = (script: string) =>
  deployApi({ container: `command: [sh, -c, '${script}'], readinessProbe: {tcpSocket: {port: 80}}` })
const breakImage: ScenarioBody = (s) => void s.kubectl.setImage('deployment/api', { main: 'registry.invalid/api' })
const awaitRollout: ScenarioBody = (s) => void s.kubectl('rollout status deployment/api --timeout=15s')
const requestApi: ScenarioBody = (s) => s.assert.equal(s.request('http://api').status, 200)
const dropRequests: ScenarioBody = (s) => {
  const requests = s.traffic('http://api', { perSecond: 20 })
  s.always('no request fails', () => requests.failed === 0)
  s.kubectl('rollout restart deployment/api')
  s.run('10s')
}
const pause: ScenarioBody = (s) => s.run('8s')
const applyService =
  (spec: string): ScenarioBody =>
  (s) =>
    void s.apply(`{apiVersion: v1, kind: Service, metadata: {name: api}, spec: {${spec}}}`)
const selectNoPod = applyService('selector: {app: shop}, ports: [{port: 80}]')

test.each<[Id, string, ...ScenarioBody[]]>([
  [DATABASE, 'a Secret of another name', readSecret('payments'), wait],
  [KEDA, "a Secret with the scaler's name", readSecret('web-keys'), awaitApi],
  [DATABASE, 'a pod that fits on no node', deployApi({ pod: 'nodeSelector: {disk: ssd}' }), awaitApi],
  [KEDA, 'an image that cannot be pulled', deployApi({}), breakImage, awaitRollout],
  [DATABASE, 'a crash', runScript('exit 1'), awaitApi],
  [DATABASE, 'a request to a Service whose pod crashes', runScript('exit 1'), pause, requestApi],
  [KEDA, 'requests that a rollout drops', deployApi({}), pause, dropRequests],
  [KEDA, 'a request to an unknown host', requestApi],
  [KEDA, 'a selector that matches no pod', selectNoPod, pause, requestApi],
  [DATABASE, 'a request to a workload without replicas', deployApi({ replicas: 0 }), pause, requestApi],
  [DATABASE, 'an invalid manifest', applyService('')],
])('%s is not offered as the cause of %s', (id, _, ...steps) => {
  const verdict = play(id, ...steps)
  expect(verdict.status).toBe('failed')
  expect(formatDiagnostics(verdict)).not.toContain('This may be because')
})

test.each<[Id, string, ...ScenarioBody[]]>([
  [DATABASE, 'a crash for lack of its Service', runScript('nc -z db-rw 5432 || exit 1'), awaitApi],
  [KEDA, 'a request to a workload without replicas', deployApi({ replicas: 0 }), pause, requestApi],
  [ROLLOUT, 'a request to a workload without replicas', deployApi({ replicas: 0 }), pause, requestApi],
  [ROLLOUT, 'a selector that matches no pod', selectNoPod, pause, requestApi],
])('%s is offered as the cause of %s', (id, _, ...steps) => {
  expect(formatDiagnostics(play(id, ...steps))).toContain(`This may be because no controller runs ${id}`)
})

test('of two operators, only the one that could explain the failure is offered', () => {
  const verdict = play(KEDA, (s) => void s.apply(MANIFESTS[DATABASE]), readSecret('db-app'), awaitApi)
  expect(formatDiagnostics(verdict)).toContain(`This may be because no controller runs ${DATABASE}.`)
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
