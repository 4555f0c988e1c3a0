/** `requestTime` and `cpuPerRequest` outside HTTP: either they apply to a call, or the test is inconclusive. */
import { describe, expect, test } from 'vitest'
import { loadProgram } from '#cli/public-api/node'
import { asMeasurement } from '#runtime/cluster/traffic/traffic'
import { type Cluster, type ClusterOptions, createCluster, type ImageBehaviour } from '#runtime/public-api/index'
import { executeScenario, scenario } from '#runtime/testing/scenario/scenario'
import { countRestarts, createService } from '#test/support/services'

const FIXTURES = 'test/integration/programs/fixtures'
const images = [
  { image: 'program', program: await loadProgram(`${FIXTURES}/ok-server.mjs`), standIn: true },
  { image: 'self-client', program: await loadProgram(`${FIXTURES}/self-client.mjs`) },
]
const booted = createCluster({ nodes: 1, metricsServer: true, images })

interface Shop {
  readonly image?: string
  readonly port?: number
  /** The annotation of the server `db`. */
  readonly costs: string
  /** What `api` depends on. */
  readonly call?: string
  readonly container?: object
}

function deploy({ image = 'shop/db', port = 80, costs, call = `db:${port}`, container }: Shop): Cluster {
  const cluster = booted.fork()
  const env = ['POSTGRES_PASSWORD', 'MYSQL_ROOT_PASSWORD'].map((name) => ({ name, value: 'example' }))
  cluster.apply(createService('db', { port, behaviour: costs, container: { image, env, ...container } }))
  cluster.run('30s')
  cluster.apply(createService('api', { behaviour: `dependsOn: ${call}` }))
  cluster.run('10s')
  return cluster
}
const request = (cluster: Cluster, url = 'http://api') => cluster.request(url, { timeout: '20s' })

test.each([
  ['postgres:17', 5432, 'postgres://db/shop'],
  ['mysql:8', 3306, 'mysql://db/shop'],
  ['redis:8', 6379, 'redis://db'],
  ['shop/db', 50_051, 'grpc://db:50051'],
  ['shop/db', 443, 'https://db'],
])('a call to %s on port %i takes its requestTime, and a bare connection does not', (image, port, call) => {
  const cluster = deploy({ image, port, call, costs: 'requestTime: 2s' })
  expect(request(cluster)).toMatchObject({ status: 200, durationMs: expect.closeTo(2_000, -2) })
  expect(request(cluster, `tcp://db:${port}`).durationMs).toBeLessThan(10)
})

describe.each(['shop/db', 'program'])('a TCP call to the image %s', (image) => {
  test('fails if the requestTime exceeds its timeout', () => {
    expect(request(deploy({ image, costs: 'requestTime: 10s' }))).toMatchObject({
      status: 503,
      durationMs: expect.closeTo(5_000, -2),
      failure: { reason: expect.stringMatching(/^api → db:80: .* takes 10s to respond$/) },
    })
  })

  test('queues for CPU, unlike a TCP probe and a call of the manifest check', () => {
    const livenessProbe = { tcpSocket: { port: 80 }, periodSeconds: 1, failureThreshold: 1 }
    const container = { resources: { limits: { cpu: '100m' } }, livenessProbe }
    const cluster = deploy({ image, costs: 'cpuPerRequest: 50ms', container })
    expect(cluster.request('http://api', asMeasurement({})).durationMs).toBeLessThan(10)
    expect(request(cluster).durationMs).toBeCloseTo(410, -2)
    const requests = cluster.traffic('http://api', { perSecond: 100, requests: 20, timeout: '20s' })
    cluster.run('8s')
    expect([requests.succeeded, requests.failed, countRestarts(cluster, 'db')]).toEqual([10, 10, 0])
    expect(requests.outages[0]?.reason).toMatch(/^api → db:80: .* is overloaded/)
  })

  test('waits for the end of a pause', () => {
    const cluster = deploy({ image, costs: 'requestTime: 1s' })
    cluster.faults.inject({ kind: 'pause', pods: 'deployment/db', duration: '2s' })
    expect(request(cluster)).toMatchObject({ status: 200, durationMs: expect.closeTo(3_000, -2) })
  })

  test('fails if the server exits before it has answered', () => {
    const cluster = deploy({ image, costs: 'requestTime: 2s' })
    const requests = cluster.traffic('http://api', { requests: 1, timeout: '20s' })
    cluster.run('1s')
    cluster.faults.inject({ kind: 'crash', pods: 'deployment/db' })
    cluster.run('2s')
    expect(requests.outages[0]?.reason).toContain('exited before it responded')
  })
})

test.each([
  ['4s', false],
  ['6s', true],
])('with a requestTime of %s, a call at the start makes its container exit: %s', (time, exits) => {
  const cluster = deploy({ costs: `requestTime: ${time}`, call: 'db:80 atStart=true' })
  expect(countRestarts(cluster, 'api') > 0).toBe(exits)
})

test('the fault slow-http adds nothing to the requestTime of a TCP call, which the run reports', () => {
  const cluster = deploy({ costs: 'requestTime: 1s' })
  cluster.faults.inject({ kind: 'slow-http', pods: 'deployment/db', latency: '2s' })
  expect(request(cluster).durationMs).toBeCloseTo(1_000, -2)
  expect(cluster.assumptions.map(({ feature }) => feature)).toContain('unhealthy-dependency')
})

test.each([
  ['cpuPerRequest: 70ms', 3, false],
  ['', 1, true],
])('with "%s", TCP calls make an autoscaler run %i pods', (costs, replicas, isAssumed) => {
  const cluster = deploy({ costs, container: { resources: { requests: { cpu: '100m' } } } })
  cluster.kubectl('autoscale deployment db --max=9 --cpu-percent=50')
  cluster.traffic('http://api', { perSecond: 2 })
  cluster.run('50s')
  expect(cluster.deployment('db').desiredReplicas).toBe(replicas)
  expect(cluster.assumptions.some(({ feature }) => feature === 'request-cpu')).toBe(isAssumed)
})

/** Returns the keys that make a test inconclusive, whose only action is `act`. */
function listIgnoredKeys(options: ClusterOptions, act: (cluster: Cluster) => unknown): readonly string[] {
  const { status, inconclusive } = executeScenario(
    scenario('costs', { nodes: 1, ...options }, ({ cluster, assert }) => {
      act(cluster)
      assert.ok(cluster.nodes().length > 0)
    }),
    { lookAhead: 0 },
  )
  expect(status).toBe(inconclusive.length > 0 ? 'inconclusive' : 'passed')
  return inconclusive.map(({ id, message }) => `${id?.split(':')[0]} ${/^`(\w+)` had no effect/.exec(message)?.[1]}`)
}
const TIME = 'unused-profile requestTime'
const CPU = 'unused-profile cpuPerRequest'
const COSTS = { requestTime: '100ms', cpuPerRequest: '5ms' }

test.each([
  ['an HTTP request', 'program', [], 'http://db', [TIME]],
  ['a call in HTTP/1 from a program', 'self-client', ['http'], undefined, [TIME]],
  ['a call in HTTP/2 from a program', 'self-client', ['http2'], undefined, [CPU, TIME]],
  ['a declared TCP call', 'program', [], 'http://api', []],
  ['only probes and a bare connection', 'program', [], 'tcp://db:80', []],
])('a program that gets %s', (_, image, args, url, expected) => {
  const described = images.filter((each) => each.image === image).map((each) => ({ ...each, ...COSTS }))
  const keys = listIgnoredKeys({ images: described }, (cluster) => {
    cluster.apply(createService('db', { container: { image, args, readinessProbe: { httpGet: { port: 80 } } } }))
    cluster.apply(createService('api', { behaviour: 'dependsOn: db:80' }))
    cluster.run('20s')
    if (url !== undefined) expect(request(cluster, url).failure).toBeUndefined()
  })
  expect(keys).toEqual(expected)
})

test.each<[string, ImageBehaviour, readonly string[]]>([
  ['CoreDNS', { image: '*coredns*', ...COSTS }, [CPU, TIME]],
  ['the ingress controller', { image: '*ingress-controller*', cpuPerRequest: '5ms' }, [CPU]],
  ['every image', { image: '*', ...COSTS }, []],
])('a lookup and a request through an Ingress, with costs for %s', (_, entry, expected) => {
  const keys = listIgnoredKeys({ systemPods: true, ingress: true, images: [entry] }, (cluster) => {
    cluster.apply(createService('api'))
    cluster.kubectl('create ingress api --rule=shop.example.com/*=api:80')
    cluster.run('20s')
    expect(request(cluster).status).toBe(200)
    expect(cluster.request('http://shop.example.com', { from: 'outside' }).status).toBe(200)
  })
  expect(keys).toEqual(expected)
})
