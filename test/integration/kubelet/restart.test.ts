import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'
import { listEvents, makeSleepingPod } from './helpers.ts'

const exec = { command: ['test', '!', '-e', '/tmp/broken'] }
const probes = {
  startupProbe: { exec, initialDelaySeconds: 6, periodSeconds: 7 },
  readinessProbe: { exec, periodSeconds: 5 },
}
const sidecar = {
  name: 'sidecar',
  image: 'busybox',
  command: ['sleep', '1d'],
  restartPolicy: 'Always' as const,
  ...probes,
}

function start(options: ClusterOptions = {}): Cluster {
  const cluster = createCluster({ nodes: 1, ...options })
  cluster.apply(makeSleepingPod('web', probes, { initContainers: [sidecar] }))
  cluster.waitForReady()
  cluster.run('15s')
  return cluster
}
let started: Cluster | undefined
const fork = (): Cluster => (started ??= start()).fork()
const restartKubelet = ({ faults }: Cluster) => faults.inject({ kind: 'restart', process: 'kubelet/node-1' })

/** Lists the successive values of the pod's readiness during one minute. */
function listReadiness(cluster: Cluster): boolean[] {
  const values = Array.from({ length: 600 }, () => {
    cluster.run(100)
    return cluster.pod('web').ready
  })
  return values.filter((value, i) => value !== values[i - 1])
}

test.each<[ClusterOptions, boolean]>([
  [{ kubernetesVersion: '1.34' }, false],
  [{ kubernetesVersion: '1.35' }, true],
  [{ featureGates: { ChangeContainerStatusOnKubeletRestart: true } }, false],
])('with %j, a pod stays ready during a kubelet restart: %s', (options, staysReady) => {
  const cluster = start(options)
  restartKubelet(cluster)
  expect(listReadiness(cluster)).toEqual(staysReady ? [true] : [true, false, true])
  expect(cluster.assumptions).toEqual([])
})

test('a probe that fails after the restart needs its failure threshold', () => {
  const cluster = fork()
  cluster.exec('web', 'touch /tmp/broken')
  restartKubelet(cluster)
  cluster.runUntil((c) => !c.pod('web').ready)
  cluster.run('1s')
  expect(listEvents(cluster, 'Unhealthy').at(-1)?.count).toBeGreaterThanOrEqual(3)
  restartKubelet(cluster)
  expect(listReadiness(cluster)).toEqual([false])
})

test('a reboot resets readiness', () => {
  const cluster = fork()
  cluster.faults.inject({ kind: 'power', host: 'node-1', duration: '1s' })
  expect(listReadiness(cluster)).toEqual([true, false, true])
})

test('only a kubelet that starts later than the cluster delays the first probe at random', () => {
  const cluster = createCluster({ nodes: 2 })
  restartKubelet(cluster)
  const nodes = ['node-1', 'node-2', cluster.addNode()]
  cluster.run('30s')
  const readinessProbe = { exec, periodSeconds: 86_400 }
  for (const nodeName of nodes) cluster.apply(makeSleepingPod(nodeName, { readinessProbe }, { nodeName }))
  cluster.run('10s')
  expect(nodes.map((name) => cluster.pod(name).ready)).toEqual([false, true, false])
})

test('the kubelet of a node in a cluster dump probes at once', () => {
  const dump = createCluster({ nodes: 1 }).kubectl('get nodes -o json')
  const cluster = createCluster({ objects: JSON.parse(dump).items })
  cluster.apply(makeSleepingPod('web', { readinessProbe: { exec, periodSeconds: 86_400 } }))
  cluster.run('10s')
  expect(cluster.pod('web').ready).toBe(true)
})
