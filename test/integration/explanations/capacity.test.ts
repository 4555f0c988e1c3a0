import { describe, expect, test } from 'vitest'
import { loadProgram } from '#cli/public-api/node'
import { formatCauses } from '#runtime/inspection/explanations/format'
import { type Cluster, createCluster } from '#runtime/public-api/index'
import { formatDiagnostics } from '#runtime/testing/engine/verdict'
import { runScenario, type ScenarioBody, scenario } from '#runtime/testing/scenario/scenario'
import { takeTurns } from '#test/support/soak'

const images = [
  { image: 'profile', cpuPerRequest: '60ms' },
  {
    image: 'program',
    cpuPerRequest: '60ms',
    program: await loadProgram('test/integration/programs/fixtures/ok-server.mjs'),
  },
  { image: 'hog', cpu: '2000m' },
  { image: 'front', cpuPerRequest: '1ms', dependsOn: ['http://web'] },
]
const booted = createCluster({ nodes: 1, metricsServer: true, capacity: { cpu: '2' }, images })

function deploy({ image = 'profile', resources = '', spec = '', other = '' }): Cluster {
  const cluster = booted.fork()
  if (other !== '') cluster.apply(other)
  cluster.apply(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: app, image: ${image}, ports: [{containerPort: 80}], resources: {${resources}}}], ${spec}}`)
  cluster.kubectl('expose deployment web --port=80')
  cluster.run('20s')
  return cluster
}

const why = (cluster: Cluster, target: string): string => formatCauses(cluster.why(target))
function report(cluster: Cluster, body: ScenarioBody): string {
  const result = runScenario(scenario('test', {}, body), { cluster: cluster.fork() })
  expect(result.failures).not.toEqual([])
  return formatDiagnostics(result)
}

const LIMIT_RANGE =
  '{apiVersion: v1, kind: LimitRange, metadata: {name: a}, spec: {limits: [{type: Container, default: {cpu: 150m}}]}}'
const HOG =
  '{apiVersion: v1, kind: Pod, metadata: {name: hog}, spec: {containers: [{name: hog, image: hog, resources: {requests: {cpu: 1}}}]}}'

describe.each(['profile', 'program'])('a slow request to a %s', (image) => {
  test.each(
    takeTurns(
      [
        [{ resources: 'limits: {cpu: 150m}' }, 'by its CPU limit of 150m'],
        [{ other: LIMIT_RANGE }, 'by its CPU limit of 150m'],
        [{ spec: 'resources: {limits: {cpu: 150m}}' }, "by its pod's CPU limit of 150m"],
        [
          { resources: 'requests: {cpu: 100m}, limits: {cpu: 500m}', other: HOG },
          'by its busy node, where container hog of',
        ],
      ],
      Number(image === 'program'),
      2,
    ),
  )('with %j is slowed %s', (options, cause) => {
    const cluster = deploy({ image, ...options })
    expect(cluster.fork().request('http://web', { timeout: 200 }).failure?.reason).toContain(cause)
    expect(cluster.request('http://web').delayReason).toContain(cause)
    expect(why(cluster, 'service/web')).toContain(cause)
  })

  test('is no longer blamed on a limit once the queue is empty', () => {
    const cluster = deploy({ image, resources: 'limits: {cpu: 700m}' })
    const requests = cluster.traffic('http://web', { perSecond: 100, requests: 4 })
    cluster.run('2s')
    expect(requests.lastResult?.delayReason).toContain('700m')
    expect(cluster.request('http://web').delayReason).toMatch(/needs 60ms of CPU time for a request$/)
    expect(why(cluster, 'deployment/web')).not.toContain('slowed')
  })
})

const TRAFFIC_CHECKS = Object.entries<ScenarioBody>({
  'an assertion on latency': ({ traffic, run, assert }) => {
    const requests = traffic('http://web', { perSecond: 50 })
    run('1s')
    assert(requests.latencyMs.p99 < 200)
  },
  'an always on failures': ({ traffic, run, always }) => {
    const requests = traffic('http://web', { perSecond: 50 })
    always('no request fails', () => requests.failed === 0)
    run('10s')
  },
  'an eventually on recent latency': ({ traffic, eventually }) => {
    const requests = traffic('http://web', { perSecond: 50 })
    eventually('it is fast', () => requests.last('1s').latencyMs.p99 < 50, { within: '2s' })
  },
})
const checkOneRequest: ScenarioBody = ({ cluster, assert }) => assert(cluster.request('http://web').durationMs < 50)

test.each([...TRAFFIC_CHECKS, ['one request', checkOneRequest] as const])('%s names the limit', (_, body) => {
  expect(report(deploy({ resources: 'limits: {cpu: 150m}' }), body)).toContain('slowed by its CPU limit of 150m')
})

describe('an autoscaler', () => {
  function autoscale(spec: string): Cluster {
    const cluster = deploy({ resources: 'requests: {cpu: 100m}', spec })
    cluster.kubectl('autoscale deployment web --max=3')
    cluster.run('1m')
    return cluster
  }
  const blocked = autoscale('initContainers: [{name: proxy, image: proxy, restartPolicy: Always}]')
  const cause = /HorizontalPodAutoscaler.* cannot scale .* by cpu: missing request for cpu in container proxy/
  const within = '2s'
  const awaitReplicas: ScenarioBody = ({ eventually }) =>
    eventually('it grows', (c) => c.deployment('web').replicas > 1, { within })

  test.each<[string, ScenarioBody]>([
    ...TRAFFIC_CHECKS,
    ['an eventually on replicas', awaitReplicas],
    ['an assertion on replicas', ({ cluster, assert }) => assert(cluster.deployment('web').replicas > 1)],
    [
      'a wait for its status',
      ({ cluster }) => cluster.runUntil((c) => c.get('hpa', 'web')?.status?.desiredReplicas === 2, { within }),
    ],
  ])('that lacks a request is named by %s', (_, body) => {
    expect(report(blocked, body)).toMatch(cause)
  })

  test.each(['hpa/web', 'deployment/web', 'service/web'])('that lacks a request is named by why %s', (target) => {
    expect(why(blocked, target)).toMatch(cause)
  })

  test('is not named if more replicas would not help, or if only an init container lacks the request', () => {
    expect(report(blocked, checkOneRequest)).not.toContain('cannot scale')
    expect(report(blocked, ({ cluster, assert }) => assert(!cluster.deployment('web').available))).not.toContain(
      'cannot scale',
    )
    expect(report(autoscale('initContainers: [{name: init, image: init}]'), awaitReplicas)).not.toContain(
      'cannot scale',
    )
  })
})

test('the limit of a dependency is named to the clients of its dependent', () => {
  const cluster = deploy({ resources: 'limits: {cpu: 150m}' })
  cluster.kubectl('create deployment front --image=front --port=80')
  cluster.kubectl('expose deployment front --port=80')
  cluster.run('20s')
  expect(cluster.request('http://front').delayReason).toMatch(/default\/web-.* slowed by its CPU limit of 150m/)
})
