/** Which failed request a report explains, and how far it follows dependencies. */

import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { explainStep } from '#runtime/inspection/summaries/summary'
import { ClusterTrace } from '#runtime/inspection/trace/trace'
import { recordTrace } from '#runtime/public-api/diagrams'
import { formatDiagnostics, type Verdict } from '#runtime/testing/engine/verdict'
import { runModel } from '#runtime/testing/model/run-model'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { soakRows } from '#test/support/soak'
import { web } from './questions.ts'

const base = createCluster({ nodes: 2, cni: 'calico', ingress: true })
// The faults of node-2 must hit only the database, and not the ingress controller.
base.kubectl('drain node-2')
base.kubectl('uncordon node-2')

function deploy(cluster: Cluster, name: string, dependsOn: string, container = ''): void {
  const pod = `nodeSelector: { kubernetes.io/hostname: ${name === 'db' ? 'node-2' : 'node-1'} },`
  const manifest = web({ name, pod, container, behaviour: `readyAfter: 2s${dependsOn && `; dependsOn: ${dependsOn}`}` })
  cluster.apply(manifest.replace('nginx:1', 'shop:1'))
  cluster.kubectl(`expose deployment ${name} --port=80`)
}
const toProbe = (kind: string): string => `${kind}Probe: { httpGet: { port: 80, path: /health }, periodSeconds: 2 },`

deploy(base, 'db', '', toProbe('readiness'))
deploy(base, 'api', '$(DB):80', `env: [{ name: DB, value: db }], ${toProbe('readiness')}`)
deploy(base, 'web', 'http://api')
base.kubectl('expose deployment db --port=80 --name=headless --cluster-ip=None')
base.apply(`
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: web }
spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }`)
// Each explanation replays the setup, so that is kept short.
base.waitForReady({ stableFor: '2s' })

function formatCause(verdict: Verdict): string {
  expect(verdict.status, formatDiagnostics(verdict)).toBe('failed')
  const explanation = verdict.failures[0]?.explanation
  return explanation === undefined ? '' : formatCauses(explanation)
}
const explain = (body: ScenarioBody): string =>
  formatCause(runScenario(scenario('test', {}, body), { cluster: base.fork() }))

const drain = (c: Cluster) => c.kubectl('drain node-2 --ignore-daemonsets')
const deny = (c: Cluster) =>
  c.apply(
    '{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: deny }, spec: { podSelector: { matchLabels: { app: db } } } }',
  )
const crash = (c: Cluster) => c.faults.inject({ kind: 'crash', pods: 'deployment/db', oom: true })
const EVICTION = /kubectl drain node-2.*evicted Pod default\/db-/s

test('a healthy pod that is ready before it listens is explained by its start', () => {
  const text = explain(({ kubectl, traffic, run, always }) => {
    const requests = traffic('http://web')
    always('no request fails', () => requests.failed === 0)
    kubectl('scale deployment web --replicas=3')
    run('10s')
  })
  expect(text.replace(/\s+/g, ' ')).toMatch(/kubectl scale deployment web.*has no readiness probe/)
})

test('a rollout without preStop leads back to its command', () => {
  const text = explain(({ kubectl, traffic, run, always }) => {
    const requests = traffic('http://db')
    always('no request fails', () => requests.failed === 0)
    kubectl('set image deployment/db web=shop:2')
    run('30s')
  })
  expect(text).toMatch(/kubectl set image.*deleted Pod default\/db-.*no preStop hook/s)
})

test.each([
  ['http://web', '1s'],
  ['http://web', '10s'],
  ['http://shop.example.com', '500ms'],
  ['http://shop.example.com', '10s'],
] as const)('a request to %s with a timeout of %s carries its dependency', (url, timeout) => {
  const cluster = base.fork()
  cluster.kubectl('scale deployment db --replicas=0')
  cluster.run('3s')
  expect(cluster.request(url, { timeout }).failure).toMatchObject({
    object: 'Service/default/db',
    dependency: { hop: 'service', calls: [{ destination: 'api:80' }, { destination: 'db:80' }] },
  })
})

test('a headless Service names its dead pod, and then itself', () => {
  const cluster = base.fork()
  crash(cluster)
  expect(cluster.request('http://headless').failure?.object).toMatch(/^Pod\/default\/db-/)
  cluster.kubectl('scale deployment db --replicas=0')
  cluster.run('3s')
  expect(cluster.request('http://db-0.headless').failure?.object).toBe('Service/default/headless')
  expect(cluster.request('http://absent').failure).not.toHaveProperty('object')
})

test.each<[string, (cluster: Cluster) => unknown, RegExp]>([
  ['a drain', drain, EVICTION],
  ['a policy', deny, /created NetworkPolicy default\/deny/],
  ['a wrong host', (c) => c.kubectl('set env deployment/api DB=bd'), /kubectl set env/],
  ...soakRows<[string, (cluster: Cluster) => unknown, RegExp]>([
    'a lost node',
    (c) => c.faults.powerOff('node-2'),
    /node-2 lost power/,
  ]),
])('an eventually on recent traffic follows dependencies to %s', (_, cause, expected) => {
  const text = explain(({ cluster, traffic, run, eventually }) => {
    cause(cluster)
    run('10s')
    const requests = traffic('http://web', { perSecond: 1 })
    eventually('web answers', () => requests.last('5s').failed === 0, { within: '5s' })
  })
  expect(text).toMatch(expected)
  expect(text).toContain('web → api → ')
})

test.each([
  ['a liveness probe', 'db:80', toProbe('liveness')],
  ['a readiness probe with two calls', 'http://api', toProbe('readiness')],
  ...soakRows<[string, string, string]>(['a readiness probe', 'db:80', toProbe('readiness')]),
])('%s leads to what has happened to its dependency, also after the recovery', (_, url, probe) => {
  const text = explain(({ cluster, traffic, run, assert }) => {
    deploy(cluster, 'probed', `${url} paths=/health`, probe)
    run('10s')
    const requests = traffic('http://probed', { perSecond: 1 })
    drain(cluster)
    run('10s')
    cluster.kubectl('uncordon node-2')
    run('20s')
    assert.equal(requests.failed, 0)
  })
  expect(text).toMatch(EVICTION)
  expect(text).toMatch(/probe failed .*: its call to .*Service default\/db has no ready endpoints/)
})

test.each<[string, string, (cluster: Cluster) => unknown, RegExp]>([
  [
    'a start without a Service',
    'db:80 atStart=true',
    (c) => c.kubectl('delete service db'),
    /kubectl delete service db/,
  ],
  ['a probe behind a policy', 'db:80 paths=/health', deny, /created NetworkPolicy default\/deny/],
  ...soakRows<[string, string, (cluster: Cluster) => unknown, RegExp]>([
    'a probe with two calls',
    'http://api paths=/health',
    (c) => c.kubectl('scale deployment db --replicas=0'),
    /kubectl scale/,
  ]),
])('waitForReady explains %s', (_, dependency, cause, expected) => {
  const text = explain(({ cluster }) => {
    cause(cluster)
    deploy(cluster, 'added', dependency, toProbe('readiness'))
    cluster.waitForReady({ within: '30s' })
  })
  expect(text).toMatch(expected)
})

test.each([true, false])('a longer, earlier outage is left out if the test has read it (%s)', (isRead) => {
  const text = explain(({ cluster, traffic, run, assert }) => {
    const requests = traffic('http://db', { perSecond: 2 })
    deny(cluster)
    run('15s')
    cluster.kubectl('delete networkpolicy deny')
    run('5s')
    const tolerated = isRead ? requests.failed : 0
    crash(cluster)
    run('10s')
    assert.equal(requests.failed, tolerated)
  })
  expect(text).toContain('OOMKilled')
  expect(text.includes('NetworkPolicy')).toBe(!isRead)
})

test.each(['assertion', 'condition', 'request'])('accepted failures do not explain another %s', (kind) => {
  const text = explain(({ cluster, traffic, run, assert, always, request }) => {
    const requests = traffic('http://db', { perSecond: 2 })
    crash(cluster)
    run('10s')
    assert(requests.failed > 0)
    if (kind === 'assertion') assert.equal(cluster.deployment('web').replicas, 2)
    if (kind === 'request') assert.equal(request('http://db').status, 201)
    always('two replicas', (c) => requests.failed < 100 && c.deployment('web').replicas === 2)
  })
  expect(text).not.toContain('OOMKilled')
})

test('a wait that sends requests explains the last one', () => {
  const text = explain(({ cluster, run, eventually }) => {
    drain(cluster)
    run('3s')
    eventually('web answers', (c) => c.request('http://web').status === 200, { within: '3s' })
  })
  expect(text).toMatch(EVICTION)
})

test('a model explains its failed traffic', async () => {
  const verdict = await runModel({
    machine: createMachine({ initial: 'up', states: { up: { on: { drain: 'drained' } }, drained: {} } }),
    setup() {
      const cluster = base.fork()
      return { cluster, requests: cluster.traffic('http://web', { perSecond: 1 }) }
    },
    events: { drain: ({ cluster }) => drain(cluster) },
    states: {
      up: ({ cluster }) => cluster.deployment('db').available,
      drained: ({ requests }) => requests.last('2s').failed === 0,
    },
    within: '10s',
    stableFor: '5s',
    lookAhead: 0,
  })
  expect(formatCause(verdict)).toMatch(EVICTION)
})

test("the inspector's explanation of a request starts with its causes", () => {
  const cluster = base.fork()
  const trace = new ClusterTrace()
  const { chunk } = recordTrace(cluster, () => {
    deny(cluster)
    cluster.traffic('http://web', { perSecond: 1 })
    cluster.run('3s')
  })
  trace.append(chunk)
  const { step = -1 } = trace.trafficResults.findLast(({ counter }) => counter === 'failed') ?? {}
  const lines = explainStep(trace, step)?.lines.map(({ text }) => text)
  expect(lines?.join('\n')).toMatch(
    /^kubectl apply NetworkPolicy.*Hop service.*Failed at container: web → api → db:80/s,
  )
})
