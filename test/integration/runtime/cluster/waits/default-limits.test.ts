import { describe, expect, test } from 'vitest'
import type { Fault } from '#runtime/faults/kinds'
import { type Cluster, createCluster, defineController, scenario } from '#runtime/public-api/index'
import { exploreFaults } from '#runtime/public-api/testing'

test.each([
  ['', 'passed'],
  ['--timeout=29s', 'failed'],
])('a search that holds a write for 30 s during kubectl wait %s has %s', (flag, status) => {
  const controller = defineController({
    for: { group: 'example.com', kind: 'Topic' },
    reconcile(topic, { client }) {
      if (topic.status === undefined) client.updateStatus({ ...topic, status: { phase: 'Ready' } })
    },
  })
  const ready = scenario('ready', { nodes: 0, controllers: [controller] }, ({ apply, kubectl }) => {
    apply({ apiVersion: 'example.com/v1', kind: 'Topic', metadata: { name: 'news' } })
    kubectl(`wait topic/news --for=jsonpath={.status.phase}=Ready ${flag}`)
    kubectl('delete topic/news')
  })
  expect(exploreFaults(ready, { depth: 1, faults: ['hold-request'], compareFinalState: false }).status).toBe(status)
})

const base = createCluster({ nodes: 1, cni: 'calico' })
base.kubectl('run web --image=nginx --port=80')
base.kubectl('expose pod web --port=80')
base.kubectl('run client --image=nginx')
base.run('30s')

function disturb(fault: Fault, owner: 'generated' | 'script' = 'generated'): Cluster {
  const cluster = base.fork()
  cluster.faults.inject(fault, { owner })
  return cluster
}

describe('a wait', () => {
  function holdUpPod(duration: '1m' | '11m', owner?: 'script'): Cluster {
    const cluster = disturb({ kind: 'pause', process: 'kube-scheduler/cp-1', duration }, owner)
    cluster.kubectl('run late --image=nginx')
    return cluster
  }
  const WAIT = 'wait pod/late --for=condition=Ready'

  test.each<[string, (cluster: Cluster, options: { within?: '40s' }) => unknown]>([
    ['runUntil', (cluster, options) => cluster.runUntil((c) => c.pod('late').ready, options)],
    ['waitForReady', (cluster, options) => cluster.waitForReady({ ...options, stableFor: 0 })],
  ])('by %s counts even a limit of its own from the end of a generated fault', (_, wait) => {
    expect(() => wait(holdUpPod('11m'), {})).not.toThrow()
    expect(() => wait(holdUpPod('1m'), { within: '40s' })).not.toThrow()
    expect(() => wait(holdUpPod('1m', 'script'), { within: '40s' })).toThrow('within')
  })

  test('gets no more than its own limit after a generated fault', () => {
    const cluster = holdUpPod('1m')
    const endsAtMs = Number(cluster.faults.list()[0]?.endsAtMs)
    expect(() => cluster.runUntil((c) => c.exists('pods', 'never'), { within: '40s' })).toThrow('within')
    expect(cluster.now - endsAtMs).toBeCloseTo(40_000, -3)
  })

  test.each<[string, (cluster: Cluster, options: { within?: '40s' }) => unknown]>([
    ['kubectl wait', (cluster, options) => cluster.kubectl(WAIT, options)],
    [
      'kubectl run -i',
      (cluster, options) => cluster.kubectl('run a -i --restart=Never --image=busybox -- true', options),
    ],
  ])('by %s outlasts a generated fault, unless it has a limit of its own', (_, wait) => {
    expect(() => wait(holdUpPod('11m'), {})).not.toThrow()
    expect(() => wait(holdUpPod('1m'), { within: '40s' })).toThrow(/within|timed out/)
  })

  test("is not extended by the script's own fault", () => {
    expect(() => holdUpPod('1m', 'script').kubectl(WAIT)).toThrow('timed out')
  })

  test('is extended by a fault that starts during it', () => {
    const cluster = disturb({ kind: 'pause', process: 'kubelet/node-1', start: { after: '10s' }, duration: '5s' })
    cluster.kubectl('run never --image=busybox -- false')
    expect(() => cluster.waitForReady()).toThrow('not ready')
    expect(cluster.now - base.now).toBeGreaterThanOrEqual(615_000)
  })

  test('inside a condition is refused rather than extended', () => {
    const cluster = holdUpPod('1m')
    expect(() => cluster.runUntil((c) => c.kubectl(WAIT) !== '')).toThrow('must return at once')
  })

  test('that cannot succeed fails five minutes after the fault', () => {
    const cluster = holdUpPod('1m')
    expect(() => cluster.kubectl('wait pod/late --for=condition=Never')).toThrow('timed out')
    expect(Math.floor((cluster.now - base.now) / 60_000)).toBe(6)
  })

  test('for quiet does not end during a generated fault', () => {
    const cluster = disturb({ kind: 'pause', process: 'kube-scheduler/cp-1', duration: '2m' })
    cluster.kubectl('run late --image=nginx')
    expect(cluster.kubectl('get pod late --watch')).toContain('Running')
  })
})

describe('a request', () => {
  const CRASH: Fault = { kind: 'crash', pods: 'pod/web' }
  const SLOW: Fault = { kind: 'slow-http', pods: 'pod/web', latency: '3s', duration: '20s' }

  test.each<Fault>([
    CRASH,
    SLOW,
    { kind: 'pause', pods: 'pod/web', duration: '20s' },
    { kind: 'power', host: 'node-1', duration: '20s' },
  ])('waits out a generated $kind, unless it has a timeout', (fault) => {
    expect(disturb(fault).request('http://web').failure).toBeUndefined()
    expect(disturb(fault).request('http://web', { timeout: '1s' }).failure).toBeDefined()
  })

  test('waits for a server whose node is off, while the name server and the client are running', () => {
    const cluster = createCluster({ nodes: 3 })
    const spec = { nodeName: 'node-3', containers: [{ name: 'web', image: 'nginx' }] }
    cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web', labels: { app: 'web' } }, spec })
    cluster.kubectl('expose pod web --port=80')
    cluster.run('30s')
    cluster.faults.inject({ kind: 'power', host: 'node-3', duration: '20s' }, { owner: 'generated' })
    expect(cluster.request('http://web').failure).toBeUndefined()
  })

  test('is not sent again once a server has accepted it', () => {
    const cluster = disturb(SLOW)
    cluster.faults.inject({ ...CRASH, start: { after: '2s' } }, { owner: 'generated' })
    expect(cluster.request('http://web').failure?.error).toBe('reset')
  })

  test.each<[string, (cluster: Cluster) => unknown]>([
    ['a lasting fault of the script', (cluster) => cluster.faults.inject(SLOW)],
    ['a crash by the script', (cluster) => cluster.faults.inject(CRASH)],
    [
      'a NetworkPolicy',
      (cluster) => {
        const spec = { podSelector: {} }
        cluster.apply({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name: 'deny' }, spec })
        cluster.run('5s')
      },
    ],
  ])('still fails within a second because of %s', (_, block) => {
    const cluster = disturb(SLOW)
    cluster.run('25s')
    block(cluster)
    const startMs = cluster.now
    expect(cluster.request('http://web', { from: 'pod/client' }).failure).toBeDefined()
    expect(cluster.now - startMs).toBeLessThan(1_100)
  })

  test('does not wait for a process of the control plane', () => {
    const cluster = disturb({ kind: 'crash', process: 'kube-scheduler/cp-1' })
    expect(cluster.request('http://missing').failure?.error).toBe('unknown-host')
    expect(cluster.now - base.now).toBeLessThan(1_100)
  })
})
