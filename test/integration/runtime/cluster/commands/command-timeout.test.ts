import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'

const base = createCluster({ nodes: 1 })
base.apply(`
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec: { containers: [{ name: db, image: nginx }] }
---
{ apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: { name: db }, spec: { minAvailable: 1, selector: {} } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: held, finalizers: [example.com/hold] } }`)
base.runUntil((c) => c.statefulSet('db').available)

const HOOK = `
apiVersion: v1
kind: Pod
metadata: { name: migrate, annotations: { helm.sh/hook: pre-install } }
spec: { restartPolicy: Never, containers: [{ name: c, image: busybox, command: [sleep, '9999'] }] }`
const within = '90s'

test.each([0, undefined])('delete does not wait for a replacement of the same name (grace period %s)', (seconds) => {
  const cluster = base.fork()
  const uid = cluster.pod('db-0').object?.metadata.uid
  cluster.faults.inject({ kind: 'delay-request', verb: 'list', resource: 'pods', delay: '40s', times: 1 })
  cluster.kubectl.delete('pod/db-0', {
    within,
    ...(seconds !== undefined && { gracePeriod: `${seconds}s` as const, force: seconds === 0 }),
  })
  expect(cluster.pod('db-0').object?.metadata.uid).toSatisfy((now) => now !== undefined && now !== uid)
})

test.each<[string, (cluster: Cluster) => unknown, RegExp]>([
  ['delete', (c) => c.kubectl.delete('cm/held', { within }), /after 1m30s.*"within".*finalizer example.com\/hold/s],
  [
    'delete on a lost node',
    (c) => [c.faults.powerOff('node-1'), c.kubectl.delete('pod/db-0', { within })],
    /Pod default\/db-0 is still Terminating: the kubelet on node-1 cannot confirm/,
  ],
  ['drain', (c) => c.kubectl.drain('node-1', { within }), /disruption budget.*db-0 still exists/s],
  ['removeNode', (c) => c.removeNode('node-1', { within }), /pods to leave node-1/],
  ['scaleNodePool', (c) => c.scaleNodePool('default', 0, { within }), /pods to leave node-1/],
  [
    'rolloutStatus',
    (c) => [c.kubectl.cordon('node-1'), c.kubectl.scale('sts/db', 2), c.kubectl.rolloutStatus('sts/db', { within })],
    /rollout of statefulsets.apps\/db.*db-1.*unschedulable/s,
  ],
  ['exec', (c) => c.exec('db-0', 'sleep 9999', { within }), /waiting for the command to exit/],
  ['a hook', (c) => c.apply(HOOK, { within }), /hook did not finish within 90s/],
  [
    'request',
    (c) => [c.faults.partition('node-1', '*'), c.request('http://10.244.1.99', { timeout: '1h', within })],
    /did not end within 90s/,
  ],
])('%s gives up at its limit, and says why', (_name, command, message) => {
  const cluster = base.fork()
  expect(() => command(cluster)).toThrow(message)
  expect(Math.round((cluster.now - base.now) / 1_000)).toBe(90)
})

test('the default limit is ten minutes', () => {
  const cluster = base.fork()
  expect(() => cluster.kubectl.delete('cm/held')).toThrow(expect.objectContaining({ reason: 'WaitTimeout' }))
  expect(cluster.now - base.now).toBeCloseTo(600_000)
})

test('a drain that has timed out evicts nothing later', () => {
  const cluster = base.fork()
  expect(() => cluster.kubectl.drain('node-1', { within: '10s' })).toThrow('timed out')
  cluster.kubectl.delete('pdb/db')
  cluster.run('30s')
  expect(cluster.pod('db-0').object?.metadata.uid).toBe(base.pod('db-0').object?.metadata.uid)
})

test('an unknown option is an error', () => {
  expect(() => base.fork().kubectl.drain('node-1', { timeOut: '1m' } as never)).toThrow('did you mean --timeout?')
})
