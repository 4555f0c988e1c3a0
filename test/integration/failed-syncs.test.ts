/** Timers that upstream's controllers set regardless of errors fire before a long retry backoff ends. */
import { expect, test } from 'vitest'
import type { DaemonSet } from '#protocol/objects'
import { createCluster } from '#runtime/cluster/create'

const base = createCluster({ nodes: 3 })

test('a DaemonSet counts both pods as available although its third is refused', () => {
  const cluster = base.fork()
  cluster.kubectl('create quota two --hard=pods=2')
  cluster.run('2s')
  cluster.apply(`{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent},
    spec: {minReadySeconds: 20, selector: {matchLabels: {app: agent}},
      template: {metadata: {labels: {app: agent}}, spec: {containers: [{name: c, image: 'busybox:1.36',
        command: [sleep, 1d], readinessProbe: {exec: {command: [cat, /tmp/ok]}, periodSeconds: 2}}]}}}}`)
  cluster.run('3m')
  // The queue keeps only the timer of the first pod, so the second depends on the timer of a failing sync.
  for (const { metadata } of cluster.get('pods', { namespace: 'default' })) {
    cluster.exec(metadata.name, 'touch /tmp/ok')
    cluster.run('10s')
  }
  cluster.run('35s')
  expect(cluster.get<DaemonSet>('daemonsets', { namespace: 'default' })[0]?.status?.numberAvailable).toBe(2)
})

test('a quota is counted within its resync period after a long outage', () => {
  const cluster = base.fork()
  cluster.faults.inject({ kind: 'fail-request', resource: 'resourcequotas', subresource: 'status', duration: '12m' })
  cluster.kubectl('create quota two --hard=pods=2')
  cluster.run('17m')
  expect(cluster.get('resourcequotas', { namespace: 'default' })).toMatchObject([{ status: { used: { pods: '0' } } }])
})

test('a claim is bound within the resync period after a long series of conflicts', () => {
  const cluster = base.fork()
  const common = 'accessModes: [ReadWriteOnce], storageClassName: manual'
  cluster.faults.inject({
    kind: 'fail-request',
    status: 409,
    verb: 'update',
    resource: 'persistentvolumes',
    duration: '4m',
  })
  cluster.apply(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk},
    spec: {${common}, capacity: {storage: 1Gi}, hostPath: {path: /data}}}`)
  cluster.apply(`{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data},
    spec: {${common}, resources: {requests: {storage: 1Gi}}}}`)
  cluster.run('4m31s')
  expect(cluster.get('persistentvolumeclaims', { namespace: 'default' })).toMatchObject([
    { status: { phase: 'Bound' } },
  ])
})
