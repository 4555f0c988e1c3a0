import { beforeAll, describe, expect, test } from 'vitest'
import { type Cluster, createCluster, type ScenarioBody, scenario } from '#runtime/public-api/index'
import { runScenario } from '#runtime/testing/scenario/scenario'

const deployment = (name: string, node: string) =>
  `{apiVersion: apps/v1, kind: Deployment, metadata: {name: ${name}}, spec: {selector: {matchLabels: {app: ${name}}}, template: {metadata: {labels: {app: ${name}}}, spec: {${node}containers: [{name: app, image: nginx}]}}}}`
const FROM_CLIENT = { from: 'deployment/client', perSecond: 2 } as const

let base: Cluster
beforeAll(() => {
  base = createCluster({ nodes: 2 })
  base.apply(deployment('web', 'nodeName: node-1, '))
  base.apply(
    '{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web}, ports: [{port: 80}]}}',
  )
  base.kubectl.cordon('node-1')
  base.apply(deployment('client', ''))
  base.waitForReady()
  base.kubectl.uncordon('node-1')
})
const runBody = (body: ScenarioBody) => runScenario(scenario('traffic', {}, body), { cluster: base.fork() })

test.each([false, true])('traffic moves to the next pod of its workload (keepAlive: %s)', (keepAlive) => {
  const cluster = base.fork()
  const traffic = cluster.traffic('http://web', { ...FROM_CLIENT, keepAlive })
  cluster.kubectl.scale('deployment/client', 0)
  cluster.run('20s')
  const { sent } = traffic
  cluster.kubectl.scale('deployment/client', 1)
  cluster.run('20s')
  expect(traffic.sent).toBeGreaterThan(sent + 30)
  expect(traffic.failed).toBe(0)
  const outageMs = cluster.now
  cluster.kubectl.scale('deployment/web', 0)
  cluster.run('5s')
  expect(Math.abs((traffic.outages[0]?.startMs ?? 0) - outageMs)).toBeLessThan(1_500)
})

test.each(['powerOff', 'partition'] as const)('traffic leaves a node after %s', (fault) => {
  const cluster = base.fork()
  const traffic = cluster.traffic('http://web', { ...FROM_CLIENT, perSecond: 0.2 })
  if (fault === 'powerOff') cluster.faults.powerOff('node-2')
  else cluster.faults.partition('node-2', '*')
  cluster.run('7m')
  const { succeeded } = traffic
  cluster.run('20s')
  expect(traffic.succeeded).toBe(succeeded + 4)
})

describe('traffic from a workload with a replica on another node', () => {
  let original: Cluster
  beforeAll(() => {
    original = base.fork()
    original.kubectl.cordon('node-2')
    original.kubectl.scale('deployment/client', 2)
    original.waitForReady({ stableFor: 0 })
    // The traffic starts at the first pod by name. The server must not share its node.
    const [, other] = original.deployment('client').pods
    original.apply(deployment('slow', `nodeName: ${other?.nodeName}, `))
    original.waitForReady({ stableFor: 0 })
  })
  function start(options = {}) {
    const cluster = original.fork()
    const url = `http://${cluster.deployment('slow').pods[0]?.ip}`
    const traffic = cluster.traffic(url, { ...FROM_CLIENT, ...options })
    cluster.run('2200ms')
    return { cluster, traffic, node: cluster.deployment('client').pods[0]?.nodeName ?? '' }
  }

  test.each([false, true])('moves at once when its node loses power (keepAlive: %s)', (keepAlive) => {
    const { cluster, traffic, node } = start({ keepAlive })
    cluster.faults.powerOff(node)
    cluster.run('1m')
    expect(traffic.failed).toBe(0)
    expect(traffic.succeeded).toBeGreaterThanOrEqual(120)
    traffic.stop()
    expect(traffic.sent).toBe(traffic.succeeded)
  })

  test('moves when its isolated pod is reported not ready', () => {
    const { cluster, traffic, node } = start()
    cluster.faults.partition(node)
    cluster.run('30s')
    expect(traffic.last('10s').succeeded).toBe(0)
    cluster.run('45s')
    expect(traffic.last('10s')).toMatchObject({ failed: 0, succeeded: 20 })
  })
})

test('a failure after a rollout of the sender is noticed', () => {
  const { failures } = runBody(({ traffic, always, kubectl }) => {
    const requests = traffic('http://web', FROM_CLIENT)
    always('no request fails', () => requests.failed === 0)
    kubectl.rolloutRestart('deployment/client')
    kubectl.rolloutStatus('deployment/client')
    kubectl.scale('deployment/web', 0)
  })
  expect(failures).toMatchObject([{ property: 'no request fails' }])
})

test.each([
  ['never', ['Deployment/default/client']],
  ['afterwards', ['Deployment/default/client']],
  ['before', []],
])('a test is inconclusive if the sender ends for good, unless the traffic is stopped before: %s', (stop, objects) => {
  const { inconclusive } = runBody(({ traffic, kubectl, run, assert }) => {
    const requests = traffic('http://web', FROM_CLIENT)
    if (stop === 'before') requests.stop()
    kubectl.delete('deployment/client')
    run('20s')
    if (stop === 'afterwards') requests.stop()
    assert.equal(requests.failed, 0)
  })
  expect(inconclusive.map(({ object }) => object)).toEqual(objects)
})

test.each([
  ['20s', []],
  ['2m', [expect.stringMatching(/sent no request for 2m.* because Deployment\/default\/client had no running pod/)]],
] as const)('a sender that is gone for %s gives the warnings %j', (duration, messages) => {
  const { warnings } = runBody(({ traffic, kubectl, run, always }) => {
    const requests = traffic('http://web', FROM_CLIENT)
    always('no request fails', () => requests.failed === 0)
    kubectl.scale('deployment/client', 0)
    run(duration)
    kubectl.scale('deployment/client', 1)
  })
  expect(warnings.map(({ message }) => message)).toEqual(messages)
})

test.each([{}, { from: 'outside' }] as const)('traffic with the options %j outlives the original nodes', (options) => {
  const cluster = base.fork()
  cluster.kubectl('expose deployment client --port=80 --type=NodePort')
  cluster.kubectl.delete('deployment/web')
  const traffic = cluster.traffic('http://client', { ...options, perSecond: 1 })
  const added = cluster.addNode()
  cluster.runUntil((c) => c.node(added).ready)
  cluster.removeNode('node-1')
  cluster.removeNode('node-2')
  cluster.waitForReady()
  const { failed, succeeded } = traffic
  cluster.run('10s')
  expect([traffic.failed, traffic.succeeded]).toEqual([failed, succeeded + 10])
})

test('outside traffic leaves a dead node, unless its URL names that node', () => {
  const cluster = base.fork()
  cluster.kubectl('expose deployment client --port=80 --type=NodePort')
  cluster.run('3s')
  const service = cluster.get('services').find(({ metadata }) => metadata.name === 'client')
  const toService = cluster.traffic('http://client', { from: 'outside' })
  const toNode = cluster.traffic(`http://node-1:${service?.spec.ports?.[0]?.nodePort}`, { from: 'outside' })
  cluster.faults.powerOff('node-1')
  cluster.run('5s')
  expect(toService.succeeded).toBeGreaterThan(40)
  expect([toService.failed, toNode.succeeded]).toEqual([0, 0])
})

test('every rollout without a preStop hook loses requests, as on a real 1.34.3', () => {
  const cluster = base.fork()
  const readinessProbe = { httpGet: { port: 80 }, initialDelaySeconds: 4, periodSeconds: 2 }
  const patch = { spec: { template: { spec: { containers: [{ name: 'app', readinessProbe }] } } } }
  cluster.kubectl(['patch', 'deployment/web', '-p', JSON.stringify(patch)])
  cluster.waitForReady()
  const traffic = cluster.traffic('http://web')
  for (const release of [1, 2, 3, 4, 5, 6]) {
    const { failed } = traffic
    cluster.kubectl(`set env deployment/web RELEASE=${release}`)
    cluster.run('15s')
    expect(traffic.failed).toBeGreaterThan(failed)
  }
  // For a second, each of ten requests goes to the old pod or the new one at random. So six rollouts lose 30 on average,
  // with a standard deviation of 4.
  expect(Math.abs(traffic.failed - 30)).toBeLessThanOrEqual(8)
})

describe('a request leaves from the node of its sender', () => {
  type Cut = (faults: Cluster['faults']) => unknown
  const isolate: Cut = (faults) => faults.partition('node-2')
  const keepOneLink: Cut = (faults) => {
    faults.partition('node-2')
    faults.heal('node-2', 'node-1')
  }
  const cutWayBack: Cut = (faults) => faults.partition('node-1', 'node-2', { oneWay: true })
  const delayRouter: Cut = (faults) => faults.inject({ kind: 'delay', from: 'node-2', to: 'network', latency: '2s' })

  let original: Cluster
  beforeAll(() => {
    original = base.fork()
    original.apply(deployment('cache', 'nodeName: node-2, '))
    original.waitForReady({ stableFor: 0 })
  })
  const getUrl = (name: string) => `http://${original.deployment(name).pods[0]?.ip}`

  describe.each(['deployment/client', 'node-2'])('such as %s', (from) => {
    test.each<[string, Cut, string, string | undefined]>([
      ['an isolated node reaches its own pods', isolate, 'cache', undefined],
      ['an isolated node reaches no other', isolate, 'web', 'route'],
      ['one link is enough', keepOneLink, 'web', undefined],
      ['no other link slows it', delayRouter, 'cache', undefined],
      ['the response must return to that node', cutWayBack, 'web', 'route'],
    ])('%s', (_, cut, server, hop) => {
      const cluster = original.fork()
      cut(cluster.faults)
      expect(cluster.request(getUrl(server), { from }).failure?.hop).toBe(hop)
    })
  })

  test('a node without power sends nothing', () => {
    const cluster = original.fork()
    cluster.faults.powerOff('node-2')
    expect(cluster.request(getUrl('web'), { from: 'node-2' }).failure?.hop).toBe('client')
  })

  test.each([false, true])(
    'traffic within an isolated node outlasts the health checks (keepAlive: %s)',
    (keepAlive) => {
      const cluster = original.fork()
      const traffic = cluster.traffic(getUrl('cache'), { ...FROM_CLIENT, keepAlive })
      isolate(cluster.faults)
      cluster.run('1m')
      expect([traffic.failed, traffic.succeeded]).toEqual([0, 120])
    },
  )
})

describe('a request for a name that the cluster does not know', () => {
  const BACKEND = '{service: {name: web, port: {number: 80}}}'
  const HTTP = `http: {paths: [{path: /, pathType: Prefix, backend: ${BACKEND}}]}`
  const ingress = (spec: string) =>
    `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, spec: {${spec}}}`
  const route = (spec: string) =>
    `{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: a}, spec: {${spec}}}`
  const PARENT = 'parentRefs: [{name: main}]'
  const gateway = (listener: string) =>
    `\n---\n{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: main}, spec: {gatewayClassName: a, listeners: [{name: a, port: 80, protocol: HTTP, ${listener}}]}}`
  const ANY_HOST = ingress(`rules: [{${HTTP}}]`)
  const HINT = "default/a has a rule without a host; to send the request there, pass from: 'outside'"

  test.each([
    ['an Ingress rule without a host', 'http://shop.local', true, ANY_HOST],
    ['a default backend', 'http://shop', true, ingress(`defaultBackend: ${BACKEND}`)],
    ['an HTTPRoute without hostnames', 'http://shop.local', true, route(PARENT)],
    ['a listener without a hostname', 'http://shop.local', true, route(PARENT) + gateway('')],
    ['a listener with a hostname', 'http://shop.local', false, route(PARENT) + gateway('hostname: blog.local')],
    ['an HTTPRoute of a mesh', 'http://shop.local', false, route('parentRefs: [{kind: Service, name: web}]')],
    ['an Ingress rule without a host', 'http://shop.local:8080', false, ANY_HOST],
    ['an Ingress rule with a host', 'http://shop.local', false, ingress(`rules: [{host: blog.local, ${HTTP}}]`)],
    ['an HTTPRoute with a hostname', 'http://shop.local', false, route(`${PARENT}, hostnames: [blog.local]`)],
    ['an Ingress rule without a host', 'http://shop.default.svc', false, ANY_HOST],
    ['an Ingress rule without a host', 'tcp://shop:5432', false, ANY_HOST],
  ])("beside %s, %s gets a hint about from: 'outside': %s", (_, url, hasHint, manifest) => {
    const cluster = base.fork()
    cluster.apply(manifest)
    const { failure } = cluster.request(url)
    expect(failure?.error).toBe('unknown-host')
    expect(failure?.reason.includes(HINT)).toBe(hasHint)
  })

  test('has the hint in its traffic, unless the name was that of a Service, or the test has chosen the sender', () => {
    const cluster = base.fork()
    cluster.apply(ANY_HOST)
    const [unknown, deleted] = [cluster.traffic('http://shop'), cluster.traffic('http://web')]
    expect(cluster.request('http://shop', { from: FROM_CLIENT.from }).failure?.reason).not.toContain(HINT)
    cluster.kubectl('delete service web')
    cluster.run('40s')
    expect(unknown.outages[0]?.reason).toContain(HINT)
    expect(deleted.lastResult?.failure?.reason).toMatch(/^no record for [^ ]+(, [^ ]+)*$/)
  })

  test('reaches the rule if it follows the hint', () => {
    const cluster = createCluster({ nodes: 1, ingress: true })
    cluster.apply(deployment('web', ''))
    cluster.kubectl('expose deployment web --port=80')
    cluster.apply(ANY_HOST)
    cluster.waitForReady()
    for (const url of ['http://shop.local', 'http://localhost']) {
      expect(cluster.request(url).failure?.reason).toContain(HINT)
      expect(cluster.request(url, { from: 'outside' }).status).toBe(200)
    }
    expect(cluster.request('http://localhost', { from: 'node-1' }).failure?.reason).not.toContain(HINT)
  })
})
