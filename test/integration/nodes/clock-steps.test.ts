/**
 * Go subtracts two readings of a process's own clock monotonically, so a step of the wall clock moves no such deadline.
 * A time that has passed through the API has lost that reading.
 */
import { beforeAll, describe, expect, test } from 'vitest'
import { type Cluster, createCluster } from '#runtime/public-api/index'

const HOUR_MS = 3_600_000
/** No period of a ticker divides these, so a step would also change its phase. */
const STEPS_MS = [2 * HOUR_MS + 377, -2 * HOUR_MS - 377]

let base: Cluster
beforeAll(() => {
  base = createCluster({
    nodes: 2,
    metricsServer: true,
    images: [{ image: 'stubborn', ignoresTerm: true }],
  })
})

const pod = (name: string, spec: object = {}, container: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, labels: { app: name } },
  spec: { nodeName: 'node-1', containers: [{ name, image: 'nginx', ...container }], ...spec },
})

interface Deadline {
  readonly name: string
  readonly host: string
  /** Starts something that takes time. The clock steps when it returns. */
  readonly start: (cluster: Cluster) => void
  readonly isReached: (cluster: Cluster) => boolean
}

const DEADLINES: Deadline[] = [
  {
    name: 'the grace period of a node without heartbeats',
    host: 'cp-1',
    start(cluster) {
      cluster.faults.powerOff('node-2')
      cluster.run('15s')
    },
    isReached: (cluster) => !cluster.node('node-2').ready,
  },
  {
    name: "the rate limit of a controller's client",
    host: 'cp-1',
    start(cluster) {
      cluster.kubectl('cordon node-1 node-2')
      cluster.kubectl('create deployment web --image=nginx --replicas=60')
      cluster.run(300)
    },
    isReached: (cluster) => cluster.get('pods').length === 60,
  },
  {
    name: "the scheduler's backoff",
    host: 'cp-1',
    start(cluster) {
      cluster.faults.inject({
        kind: 'fail-request',
        verb: 'create',
        resource: 'pods',
        subresource: 'binding',
        times: 3,
      })
      cluster.kubectl('run web --image=nginx')
      cluster.run('5s')
    },
    isReached: (cluster) => Boolean(cluster.pod('web').nodeName),
  },
  {
    name: 'the quarantine of the pods of a missing node',
    host: 'cp-1',
    start(cluster) {
      cluster.apply(pod('lost', { nodeName: 'gone' }))
      cluster.run('25s')
    },
    isReached: (cluster) => !cluster.exists('pod', 'lost'),
  },
  {
    name: "an autoscaler's stabilization window",
    host: 'cp-1',
    start(cluster) {
      cluster.kubectl('create deployment web --image=nginx --replicas=2')
      cluster.kubectl('set resources deployment/web --requests=cpu=1')
      cluster.kubectl('autoscale deployment web --min=1 --max=2')
      cluster.run('4m')
    },
    isReached: (cluster) => cluster.deployment('web').desiredReplicas === 1,
  },
  {
    name: 'the backoff of an image pull',
    host: 'node-1',
    start(cluster) {
      cluster.faults.inject({ kind: 'fail-image-pull', duration: '20s' })
      cluster.apply(pod('web', {}, { image: 'shop/web' }))
      cluster.run('21s')
    },
    isReached: (cluster) => cluster.pod('web').ready,
  },
  {
    name: 'the grace period that a preStop hook has left',
    host: 'node-1',
    start(cluster) {
      cluster.apply(pod('web', {}, { image: 'stubborn', lifecycle: { preStop: { sleep: { seconds: 10 } } } }))
      cluster.waitForReady({ stableFor: '2s' })
      cluster.kubectl('delete pod web --wait=false')
      cluster.run('5s')
    },
    isReached: (cluster) => !cluster.exists('pod', 'web'),
  },
  {
    name: "the transition period of a node's pressure",
    host: 'node-1',
    start(cluster) {
      cluster.faults.inject({ kind: 'consume-disk', host: 'node-1', quantity: '95Gi', duration: '20s' })
      cluster.run('1m')
    },
    isReached: (cluster) => cluster.node('node-1').taints.length === 0,
  },
]

describe.each(DEADLINES)('$name', ({ host, start, isReached }) => {
  let started: Cluster
  let expectedMs: number
  const measureMs = (offset: number): number => {
    const cluster = started.fork()
    cluster.faults.inject({ kind: 'skew', host, offset })
    cluster.runUntil(isReached)
    return cluster.now - started.now
  }
  beforeAll(() => {
    started = base.fork()
    start(started)
    expectedMs = measureMs(0)
    expect(expectedMs).toBeGreaterThan(500)
  })

  test.each(STEPS_MS)('ends on time after a step of %i ms', (offset) => {
    expect(Math.abs(measureMs(offset) - expectedMs)).toBeLessThan(100)
  })
})

test.each(STEPS_MS)("a step of %i ms on the control plane expires no heartbeat and none of etcd's leases", (offset) => {
  const cluster = base.fork()
  const listEventNames = () => cluster.get('events').map(({ metadata }) => metadata.name)
  cluster.run('10s')
  const events = listEventNames()
  cluster.faults.inject({ kind: 'skew', host: 'cp-1', offset })
  cluster.run('1m')
  expect(listEventNames()).toEqual(events)
  cluster.run('1h')
  expect(listEventNames()).toEqual([])
})

test('a deadline that counts from a time in the API follows the wall clock', () => {
  const cluster = base.fork()
  cluster.kubectl('create deployment web --image=nginx')
  cluster.kubectl(['patch', 'deployment/web', '-p', '{"spec":{"minReadySeconds":300}}'])
  cluster.runUntil((c) => c.deployment('web').readyReplicas === 1)
  cluster.faults.inject({ kind: 'skew', host: 'cp-1', offset: '6m' })
  cluster.kubectl('label replicasets --all synced=again')
  cluster.runUntil((c) => c.deployment('web').availableReplicas === 1, { within: '1s' })
})

describe('after a step back', () => {
  const ofJob = (script: string) =>
    pod('job', { restartPolicy: 'Never' }, { image: 'busybox', command: ['sh', '-c', script] })

  test('kubectl logs -f prints every line', () => {
    const cluster = base.fork()
    cluster.apply(ofJob('echo a; sleep 10; echo b; sleep 2; echo c'))
    cluster.runUntil((c) => c.pod('job').ready)
    cluster.faults.inject({ kind: 'skew', host: 'node-1', offset: '-1m', start: { after: '3s' } })
    expect(cluster.kubectl('logs -f job')).toBe('a\nb\nc\n')
  })

  test('an access log keeps the order of its requests', () => {
    const cluster = base.fork()
    cluster.apply(pod('web'))
    cluster.waitForReady({ stableFor: 0 })
    const request = (path: string) => cluster.request(`http://${cluster.pod('web').ip}/${path}`)
    request('first')
    cluster.faults.inject({ kind: 'skew', host: 'node-1', offset: '-1m' })
    request('second')
    expect(cluster.kubectl('logs web')).toMatch(/GET \/first.*GET \/second/s)
  })
})
