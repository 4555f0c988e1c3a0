import { describe, expect, test } from 'vitest'
import { type Cluster, createCluster } from '#runtime/public-api/index'

const booted = createCluster({ nodes: 1, metricsServer: true })

function deploy(behaviour: string, { scalesOn = '' } = {}): Cluster {
  const cluster = booted.fork()
  const labels = { app: 'web' }
  const container = { name: 'app', image: 'nginx:1.27', resources: { requests: { cpu: '100m', memory: '1Gi' } } }
  const template = {
    metadata: { labels, annotations: { 'orrery.dev/behaviour': behaviour } },
    spec: { containers: [container] },
  }
  const metadata = { name: 'web' }
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' }
  const metrics = [
    { type: 'Resource', resource: { name: scalesOn, target: { type: 'Utilization', averageUtilization: 50 } } },
  ]
  cluster.apply([
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: { matchLabels: labels }, template } },
    { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ port: 80 }] } },
  ])
  if (scalesOn !== '')
    cluster.apply([
      {
        apiVersion: 'autoscaling/v2',
        kind: 'HorizontalPodAutoscaler',
        metadata,
        spec: { maxReplicas: 9, scaleTargetRef, metrics },
      },
    ])
  cluster.waitForReady()
  return cluster
}

describe('the CPU time of requests', () => {
  test('makes an autoscaler add as many pods as the traffic needs', () => {
    const cluster = deploy('cpuPerRequest: 70ms', { scalesOn: 'cpu' })
    cluster.traffic('http://web', { perSecond: 2 })
    cluster.run('50s')
    // 140 millicores need three pods of at most 50 each.
    expect(cluster.get('deployments', 'web')?.spec.replicas).toBe(3)
    expect(cluster.assumptions).toEqual([])
  })

  test.each([
    ['', 'cpu', ['request-cpu']],
    ['', 'memory', []],
    ['', '', []],
    ['cpuPerRequest: 0s', 'cpu', []],
  ])('with the profile "%s" and an autoscaler on "%s" raises %j', (behaviour, scalesOn, features) => {
    const cluster = deploy(behaviour, { scalesOn })
    expect(cluster.assumptions).toEqual([])
    cluster.request('http://web')
    expect(cluster.assumptions.map(({ feature }) => feature)).toEqual(features)
  })
})

test.each([
  ['termAfter: 5s; closesOnTerm: true', 'refused'],
  ['termAfter: 5s; closesOnTerm: false', undefined],
  ['termAfter: 5s', undefined],
  ['ignoresTerm: true; closesOnTerm: true', 'refused'],
])('after SIGTERM, the profile "%s" finishes its requests, and a new one has the error %s', (behaviour, error) => {
  const cluster = deploy(`${behaviour}; requestTime: 2s`)
  const [pod] = cluster.deployment('web').pods
  const url = `http://${pod?.object.status?.podIP}`
  const inProgress = cluster.traffic(url, { requests: 1, timeout: '5s' })
  cluster.run('100ms')
  cluster.kubectl.delete(`pod/${pod?.name}`, { wait: false })
  cluster.run('1s')
  expect(cluster.request(url, { timeout: '5s' }).failure?.error).toBe(error)
  cluster.run('2s')
  expect(inProgress.succeeded).toBe(1)
})
