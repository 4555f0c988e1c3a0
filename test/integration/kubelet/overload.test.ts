import { describe, expect, test } from 'vitest'
import { loadProgram } from '#cli/public-api/node'
import { replayRecording } from '#runtime/actor-system/replay/record'
import { asMeasurement, type Traffic } from '#runtime/cluster/traffic/traffic'
import { checkManifests } from '#runtime/manifest-check/check-manifests'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { executeScenario, scenario } from '#runtime/testing/scenario/scenario'
import { sampleRows } from '#test/support/soak'

const images = [
  { image: 'self-client', program: await loadProgram('test/integration/programs/fixtures/self-client.mjs') },
  { image: 'program', program: await loadProgram('test/integration/programs/fixtures/ok-server.mjs') },
]
const booted = createCluster({ nodes: 1, metricsServer: true, capacity: { cpu: '2' }, images })

/** By default, the pod can serve two requests per second. */
const createManifests = ({
  name = 'api',
  image = 'profile',
  behaviour = 'cpuPerRequest: 50ms',
  resources = 'limits: {cpu: 100m}',
  probe = '',
  spec = '',
}) => `
apiVersion: v1
kind: Pod
metadata: {name: ${name}, labels: {app: ${name}}, annotations: {orrery.dev/behaviour: '${behaviour}'}}
spec: {containers: [{name: app, image: ${image}, resources: {${resources}}, ${probe}}], ${spec}}
---
{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: ${name}}, ports: [{port: 80}]}}`

function deploy(options: Parameters<typeof createManifests>[0], cluster = booted.fork()): Cluster {
  cluster.apply(createManifests(options))
  cluster.waitForReady()
  cluster.run('3s')
  return cluster
}

const liveness = (action = 'httpGet') => `livenessProbe: {${action}: {port: 80}, periodSeconds: 2, failureThreshold: 2}`
const timeRequest = (cluster: Cluster) => cluster.request('http://api', { timeout: '1m' }).durationMs
const countRestarts = (cluster: Cluster) => cluster.pod('api').object?.status?.containerStatuses?.[0]?.restartCount
const explain = (cluster: Cluster, target = 'pod/api') =>
  cluster
    .why(target)
    .lines.map(({ text }) => text)
    .join('\n')
/** Sends ten seconds of work at once. */
const sendBurst = (cluster: Cluster) => cluster.traffic('http://api', { perSecond: 1_000, requests: 20 })

describe.each(sampleRows(['profile', 'nginx', 'program'], 2))('the image %s', (image) => {
  test('serves half of its capacity, and reports the CPU that it used', () => {
    const cluster = deploy({ image, probe: liveness() })
    const requests = cluster.traffic('http://api', { perSecond: 1 })
    cluster.run('35s')
    expect([requests.failed, countRestarts(cluster)]).toEqual([0, 0])
    expect(requests.latencyMs.p50).toBeCloseTo(410, -1)
    expect(cluster.kubectl('top pod api')).toContain(' 51m ')
    expect(explain(cluster)).not.toContain('overloaded')
  })

  test('still works for clients that have given up, and answers TCP probes meanwhile', () => {
    const cluster = deploy({ image, probe: liveness('tcpSocket') })
    const requests = sendBurst(cluster)
    cluster.run('3s')
    expect([requests.succeeded, requests.failed, requests.latencyMs.max]).toEqual([2, 18, 1_000])
    expect(requests.outages[0]?.reason).toMatch(
      /^default\/api \(app\) is overloaded: \d requests need CPU, 50ms each, and is slowed by its CPU limit of 100m$/,
    )
    expect(explain(cluster, 'service/api')).toContain('became overloaded: 19 requests need CPU, and its limit is 100m')
    expect(timeRequest(cluster)).toBeCloseTo(7_410, -1)
    cluster.run('3s')
    expect([countRestarts(cluster), explain(cluster)]).toEqual([0, expect.not.stringContaining('overloaded')])
  })

  test('is restarted by an HTTP probe because of the overload, and then has an empty queue', () => {
    const cluster = deploy({ image, probe: liveness(), spec: 'terminationGracePeriodSeconds: 1' })
    const requests = cluster.traffic('http://api', { perSecond: 1_000, requests: 60, timeout: '1m' })
    cluster.run('15s')
    expect([countRestarts(cluster), requests.succeeded + requests.failed, requests.outages[0]?.error]).toEqual([
      1,
      60,
      'reset',
    ])
    expect(requests.outages[0]?.reason).toMatch(/is overloaded: .*; it exited before it responded/)
    expect(explain(cluster)).toMatch(/became overloaded.*\n.*liveness probe failed/)
    expect(timeRequest(cluster)).toBeCloseTo(410, -1)
  })

  test('does no work for the manifest check', () => {
    expect(deploy({ image }).request('http://api', asMeasurement({})).durationMs).toBeLessThan(10)
  })

  test('does no work while it is paused', () => {
    const cluster = deploy({ image })
    const requests = cluster.traffic('http://api', { requests: 1, timeout: '1m' })
    cluster.run(50)
    cluster.faults.inject({ kind: 'pause', pods: 'pod/api', duration: '2s' })
    cluster.run('5s')
    expect(requests.latencyMs.max).toBeCloseTo(2_360, -1)
  })

  test('has the same results in a fork, after a rewind and in a replay', () => {
    const cluster = deploy({ image, probe: liveness() })
    const requests = cluster.traffic('http://api', { perSecond: 4 })
    cluster.run('3s')
    const fork = cluster.fork()
    cluster.run('9s')
    const rewound = cluster.rewind('-9s')
    for (const each of [fork, rewound]) each.run('9s')
    const replayed = cluster.history.rewindToStart()
    replayRecording(replayed.system, cluster.history.recording)
    const read = (each: Cluster) => [requests.in(each).toJSON(), requests.in(each).latencyMs, each.pod('api').object]
    expect(requests.failed).toBeGreaterThan(0)
    for (const each of [fork, rewound, replayed]) expect(read(each)).toEqual(read(cluster))
  })
})

test.each([
  [{ behaviour: 'cpuPerRequest: 50ms; requestTime: 200ms' }, 410],
  [{ behaviour: 'cpuPerRequest: 50ms; requestTime: 600ms' }, 600],
  [{ resources: 'limits: {cpu: 500m}' }, 50],
  [{ resources: '', spec: 'resources: {limits: {cpu: 250m}}' }, 125],
])('with %j, a request takes %d ms', (options, durationMs) => {
  const cluster = deploy({ image: 'nginx', ...options })
  expect(timeRequest(cluster)).toBeCloseTo(durationMs, -1)
  expect(cluster.assumptions).toEqual([])
})

test.each([
  ['cpuPerRequest: 5ms; cpu: 200m', '', []],
  ['cpu: 100m', 'cpu: 1900m', ['all cores of node-1 are busy']],
  ['cpu: 100m', 'cpu: 1899m', []],
])('the profile "%s" beside the profile "%s" assumes %j', (behaviour, other, details) => {
  const cluster = deploy({ image: 'nginx', behaviour })
  deploy({ name: 'other', image: 'nginx', behaviour: other, resources: '' }, cluster)
  expect(cluster.assumptions.map(({ detail }) => detail)).toEqual(details)
})

test('the requests of the manifest check overload nothing', () => {
  const labels = '{app: api}'
  const container = `{name: app, image: nginx, resources: {limits: {cpu: 100m}}, readinessProbe: {httpGet: {port: 80}}, lifecycle: {preStop: {sleep: {seconds: 5}}}}`
  const manifests = `
{apiVersion: apps/v1, kind: Deployment, metadata: {name: api}, spec: {selector: {matchLabels: ${labels}},
  template: {metadata: {labels: ${labels}, annotations: {orrery.dev/behaviour: 'cpuPerRequest: 1s'}}, spec: {containers: [${container}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: api}, spec: {selector: ${labels}, ports: [{port: 80}]}}`
  expect(checkManifests(manifests, { experiments: ['rollout'], verify: false }).findings).toEqual([])
})

test('a fault that consumes more than the limit is reported, also without a queue', () => {
  const cluster = deploy({ image: 'nginx', behaviour: '' })
  cluster.faults.inject({ kind: 'consume-cpu', pods: 'pod/api', quantity: '2' })
  cluster.run('1s')
  expect(cluster.assumptions.map(({ detail }) => detail)).toEqual(['the container needs 2000m of CPU'])
})

test.each(['Deployment', 'StatefulSet'])('a load on a %s is reported, because it overloads nothing', (kind) => {
  const cluster = booted.fork()
  cluster.apply(`{apiVersion: apps/v1, kind: ${kind}, metadata: {name: web}, spec: {selector: {matchLabels: {a: b}},
    template: {metadata: {labels: {a: b}}, spec: {containers: [{name: app, image: nginx}]}}}}`)
  expect(cluster.assumptions).toEqual([])
  cluster.load(`${kind.toLowerCase()}/web`, { cpu: '20' })
  expect(cluster.assumptions).toMatchObject([{ feature: 'declared-load', object: `${kind}/default/web` }])
})

test.each([
  ['http', true],
  ['https', true],
  ['http2', false],
])('a request of a program in %s costs CPU (%s), or else is reported', (protocol, costsCpu) => {
  const cluster = booted.fork()
  cluster.apply(createManifests({ image: 'self-client', probe: `args: [${protocol}]` }))
  cluster.run('15s')
  expect(Number(cluster.logs('api').match(/took (\d+)/)?.[1])).toBeCloseTo(costsCpu ? 410 : 0, -2)
  expect(cluster.assumptions.some(({ feature }) => feature === 'program-cpu')).toBe(!costsCpu)
})

test('a node with half a core works at half the speed', () => {
  const cluster = deploy({ resources: '' }, createCluster({ nodes: 1, capacity: { cpu: '500m' } }))
  expect(timeRequest(cluster)).toBeCloseTo(100, -1)
})

test.each([
  ['refused', false, 1],
  ['refused', true, 0],
  ['hanging', false, 1],
  ['served', false, 0],
])('a check of the latency of %s requests (failures are read: %s) gets %i warnings', (fate, readsFailures, count) => {
  const { warnings } = executeScenario(
    scenario('latency', { nodes: 1 }, ({ cluster, traffic, assert, run }) => {
      deploy({ image: 'nginx', behaviour: '' }, cluster)
      const requests = traffic('http://api', { perSecond: 1, timeout: '20s' })
      run('2s')
      if (fate === 'refused') cluster.kubectl(`patch service api -p '{"spec":{"ports":[{"port":80,"targetPort":81}]}}'`)
      if (fate === 'hanging') cluster.faults.inject({ kind: 'pause', pods: 'pod/api' })
      run('5s')
      if (readsFailures) assert.ok(requests.failed > 0)
      assert.ok(requests.latencyMs.p99 < 100)
    }),
  )
  expect(warnings.filter(({ message }) => /only for their latency|too early/.test(message))).toHaveLength(count)
})

test('a resize changes the limit', () => {
  const cluster = deploy({})
  cluster.kubectl(
    `patch pod api --subresource=resize -p '{"spec":{"containers":[{"name":"app","resources":{"limits":{"cpu":"1"}}}]}}'`,
  )
  cluster.run('5s')
  expect(timeRequest(cluster)).toBeCloseTo(50, -1)
})

test.each([
  ['profile', '1.5', '0.5'],
  ['program', '1.0', '1.0'],
])('on a busy node, a %s with three times the request of another gets %s cores', (image, ...usage) => {
  const behaviour = 'cpuPerRequest: 2s'
  const cluster = deploy({ image, behaviour, resources: 'requests: {cpu: 750m}' })
  deploy({ name: 'other', behaviour, resources: '', spec: 'resources: {requests: {cpu: 250m}}' }, cluster)
  for (const url of ['http://api', 'http://other']) cluster.traffic(url, { perSecond: 2 })
  cluster.run('35s')
  expect(
    cluster
      .kubectl('top pods')
      .match(/\d+(?=m)/g)
      ?.map((millis) => (Number(millis) / 1_000).toFixed(1)),
  ).toEqual(usage)
})

test('a probe that fails for another reason is not blamed on an overload', () => {
  const cluster = booted.fork()
  cluster.apply(
    createManifests({ image: 'nginx', probe: "livenessProbe: {exec: {command: [sleep, '9']}, periodSeconds: 3}" }),
  )
  cluster.runUntil(() => cluster.pod('api').ready)
  cluster.run('2s')
  sendBurst(cluster)
  cluster.runUntil(() => countRestarts(cluster) === 1)
  expect(explain(cluster)).toContain('liveness probe failed')
  expect(explain(cluster)).not.toContain('overloaded')
})

test('a program that closes its server on SIGTERM first answers its queue', () => {
  const cluster = deploy({ image: 'program' })
  const requests = cluster.traffic('http://api', { perSecond: 1_000, requests: 6, timeout: '1m' })
  const later = cluster.traffic(`http://${cluster.pod('api').object?.status?.podIP}`, {
    perSecond: 2,
    requests: 6,
    timeout: '1m',
  })
  cluster.run(100)
  cluster.kubectl.delete('pod/api')
  cluster.run('10s')
  expect([requests.succeeded, later.succeeded, later.failed, cluster.pod('api').object]).toEqual([6, 1, 5, undefined])
})

test('skipping idle time before and after an overload changes nothing', () => {
  const [plain, skipping] = [false, true].map((skipIdle) => {
    const latency = { base: 0.1, jitter: 0 }
    const cluster = deploy(
      { probe: liveness() },
      createCluster({ nodes: 1, skipIdle, latencies: { lan: latency, loopback: latency } }),
    )
    cluster.run('3m')
    const requests = sendBurst(cluster)
    cluster.run('3m')
    return {
      steps: cluster.system.counts.steps,
      result: [countRestarts(cluster), requests.failed, requests.latencyMs, timeRequest(cluster)],
    }
  })
  expect(skipping?.result).toEqual(plain?.result)
  expect(skipping?.result[0]).toBe(1)
  expect(skipping?.steps).toBeLessThan(0.8 * (plain?.steps ?? 0))
})

test.each(['profile', 'program'])('a failed condition on the latency of a %s names the overload', (image) => {
  const { failures } = executeScenario(
    scenario('latency', { nodes: 1, images }, ({ cluster, traffic, always, run }) => {
      deploy({ image }, cluster)
      const requests = traffic('http://api', { timeout: '1m' })
      always('requests are fast', () => requests.latencyMs.p99 < 1_000)
      run('5s')
    }),
  )
  expect(JSON.stringify(failures)).toContain('the slowest request: default/api (app) is overloaded')
})

describe('starting or stopping traffic', () => {
  test('completes the stability window first, so that the opposite condition may follow', () => {
    const story = scenario('story', {}, ({ cluster, eventually, traffic }) => {
      deploy({ probe: 'readinessProbe: {httpGet: {port: 80}, periodSeconds: 2}' }, cluster)
      const wait = { stableFor: '20s' } as const
      eventually('ready', (c) => c.pod('api').ready, wait)
      const requests = traffic(`http://${cluster.pod('api').object?.status?.podIP}`, { perSecond: 2.5 })
      eventually('overloaded', (c) => requests.failed > 0 && !c.pod('api').ready, wait)
      requests.stop()
      eventually('ready again', (c) => c.pod('api').ready, wait)
    })
    const { result } = executeScenario(story, { cluster: booted.fork() })
    expect(result).toMatchObject({ failures: [], warnings: [], inconclusive: [] })
  })

  test('in an eventually condition does not wait for that condition', () => {
    const story = scenario('story', {}, ({ cluster, eventually, traffic }) => {
      deploy({}, cluster)
      let requests: Traffic | undefined
      const isServed = () => {
        requests ??= traffic('http://api', { requests: 1 })
        return requests.succeeded === 1
      }
      eventually('served', isServed, { stableFor: '5s' })
    })
    const { result } = executeScenario(story, { cluster: booted.fork() })
    expect(result).toMatchObject({ failures: [], inconclusive: [] })
  })

  test('in an observer leaves the window open', () => {
    const story = scenario('story', {}, ({ cluster, eventually, traffic, run }) => {
      deploy({}, cluster)
      const requests = traffic('http://api', { perSecond: 1 })
      eventually('ready', (c) => c.pod('api').ready, { stableFor: '20s' })
      const startMs = cluster.now
      const unsubscribe = cluster.clock.addObserver(() => {
        if (cluster.now < startMs + 2_000) return
        unsubscribe()
        requests.stop()
      })
      run('10s')
      expect(cluster.now - startMs).toBe(10_000)
      expect(requests.sent).toBeLessThan(5)
    })
    expect(executeScenario(story, { cluster: booted.fork() }).result.failures).toEqual([])
  })
})
