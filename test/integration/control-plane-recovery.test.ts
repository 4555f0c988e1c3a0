/** How long the control plane takes to notice a fault, and to recover from it. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { sampleRows } from '#test/support/soak'

const SEEDS = [1, 2, 3, 4, 5]

function start(kind: string, options: ClusterOptions) {
  const cluster = createCluster({ nodes: 2, ...options })
  cluster.apply(`
apiVersion: apps/v1
kind: ${kind}
metadata: { name: app }
spec:
  selector: { matchLabels: { app: app } }
  template:
    metadata: { labels: { app: app } }
    spec:
      nodeSelector: { kubernetes.io/hostname: node-2 }
      containers: [{ name: main, image: 'nginx:1.27' }]
`)
  cluster.waitForReady()
  return cluster
}

function measureSeconds(cluster: ReturnType<typeof start>, isDone: () => boolean): number {
  const startMs = cluster.now
  cluster.runUntil(isDone)
  return (cluster.now - startMs) / 1_000
}

test.each(sampleRows(SEEDS, 2))(
  'a kubelet hears of a deletion at the retransmission after a partition (seed %i)',
  (seed) => {
    const cluster = start('StatefulSet', { seed })
    const getUid = () => cluster.get('pods', 'app-0')?.metadata.uid
    const uid = getUid()
    cluster.faults.inject({ kind: 'partition', from: 'node-2', duration: '20s' })
    cluster.run('5s')
    cluster.kubectl('delete pod app-0 --wait=false')
    cluster.run('15s')
    const seconds = measureSeconds(cluster, () => getUid() !== uid)
    expect(seconds).toBeGreaterThan(5)
    expect(seconds).toBeLessThan(17)
  },
)

test.each([1, 3])(
  'the health check keeps a node Ready after a partition of 35 s (%i control planes)',
  (controlPlanes) => {
    for (const seed of sampleRows(SEEDS, 2)) {
      const cluster = createCluster({ nodes: 2, controlPlanes, seed })
      cluster.run('15s')
      cluster.faults.inject({ kind: 'partition', from: 'node-2', duration: '35s' })
      cluster.run('70s')
      expect(cluster.kubectl('get events')).not.toContain('NodeNotReady')
    }
  },
)

test("the controllers resume after gRPC's back-off and a new election", () => {
  const waits = SEEDS.map((seed) => {
    const cluster = start('Deployment', { seed })
    cluster.faults.inject({ kind: 'stop', process: 'etcd/cp-1', duration: '50s' })
    cluster.run('50s')
    const endMs = cluster.now
    // The command waits for the connection instead of failing.
    cluster.kubectl('scale deployment/app --replicas=2')
    cluster.runUntil(() => cluster.deployment('app').readyReplicas === 2)
    return (cluster.now - endMs) / 1_000
  })
  expect(Math.max(...waits)).toBeGreaterThan(30)
  expect(Math.max(...waits)).toBeLessThan(90)
})

test('a write that has timed out without a connection to etcd is never executed', () => {
  const cluster = createCluster({ nodes: 2 })
  cluster.faults.inject({ kind: 'stop', process: 'etcd/cp-1', duration: '36s' })
  cluster.run('1s')
  expect(cluster.kubectl.attempt('create configmap late').exitCode).toBe(1)
  cluster.run('1m')
  expect(cluster.kubectl('get configmaps')).not.toContain('late')
})

test('the seed decides when a lost node is noticed', () => {
  const waits = Array.from({ length: 12 }, (_, seed) => {
    const cluster = createCluster({ nodes: 2, seed })
    cluster.run('20s')
    cluster.faults.powerOff('node-2')
    return Math.round(measureSeconds(cluster, () => !cluster.node('node-2').ready))
  })
  expect(new Set(waits).size).toBeGreaterThan(4)
  expect(Math.min(...waits)).toBeGreaterThanOrEqual(40)
  expect(Math.max(...waits)).toBeLessThanOrEqual(55)
})

test.each([
  ['1.32', 0],
  ['1.33', 1],
] as const)(
  'in %s, a DaemonSet wants %i pods after a NoSchedule taint, until its next sync',
  (kubernetesVersion, desired) => {
    const cluster = start('DaemonSet', { kubernetesVersion })
    const getDesiredAfter = (command: string) => {
      cluster.kubectl(command)
      cluster.run('2s')
      return Number(cluster.kubectl('get daemonset app -o jsonpath={.status.desiredNumberScheduled}'))
    }
    expect(getDesiredAfter('taint node node-2 busy:NoSchedule')).toBe(desired)
    expect(getDesiredAfter('annotate pods --all touched=yes')).toBe(0)
    expect(getDesiredAfter('taint node node-2 busy-')).toBe(1)
  },
)
