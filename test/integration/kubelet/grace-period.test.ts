/** A pod with a grace period of 20 s is deleted, and a process of its node is down from 4 s to 25 s after that. */
import { expect, test } from 'vitest'
import type { core } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { createSingleNodeCluster, makeSleepingPod } from './helpers.ts'

function interruptDeletion(cluster: Cluster, program: string, container: Partial<core.Container>, behaviour?: string) {
  const pod = makeSleepingPod('web', container, { terminationGracePeriodSeconds: 20 }, behaviour)
  // The finalizer keeps the pod's last status.
  cluster.apply({ ...pod, metadata: { ...pod.metadata, finalizers: ['example.com/keep'] } })
  cluster.runUntil((c) => c.pod('web').ready)
  cluster.kubectl('delete pod web --wait=false')
  const deletedAtMs = Date.parse(cluster.pod('web').object?.metadata.deletionTimestamp ?? '') - 20_000
  cluster.run('4s')
  cluster.faults.stop(`${program}/node-1`)
  cluster.run('21s')
  cluster.faults.start(`${program}/node-1`)
  cluster.run('1m')
  const {
    exitCode,
    finishedAt = '',
    message,
  } = cluster.pod('web').object?.status?.containerStatuses?.[0]?.state?.terminated ?? {}
  return { exitCode, message, seconds: (Date.parse(finishedAt) - deletedAtMs) / 1_000 }
}

test.each(['kubelet', 'containerd'])('the grace period begins again when %s is back', (program) => {
  const { exitCode, seconds } = interruptDeletion(createSingleNodeCluster(), program, {})
  expect(exitCode).toBe(137)
  expect(seconds).toBeGreaterThanOrEqual(45)
  expect(seconds).toBeLessThan(50)
})

test('CRI-O kills the container without the kubelet', () => {
  const { seconds } = interruptDeletion(createCluster({ nodes: 1, runtime: 'cri-o' }), 'kubelet', {})
  expect(seconds).toBeLessThan(22)
})

test.each([
  ['kubelet', 'hook\nterm\nhook\n'],
  ['containerd', 'hook\nterm\nhook\nterm\n'],
])('when %s is back, preStop runs again, and only a new runtime repeats SIGTERM', (program, expected) => {
  const { message } = interruptDeletion(createSingleNodeCluster(), program, {
    command: ['sh', '-c', 'trap "echo term >> /dev/termination-log" TERM; while true; do sleep 1; done'],
    lifecycle: { preStop: { exec: { command: ['sh', '-c', 'echo hook >> /dev/termination-log'] } } },
  })
  expect(message).toBe(expected)
})

test('a second request to stop does not prolong the shutdown of a program', () => {
  const behaviour = 'termAfter: 35s'
  const { exitCode, seconds } = interruptDeletion(createSingleNodeCluster(), 'kubelet', {}, behaviour)
  expect(exitCode).toBe(0)
  expect(seconds).toBeLessThan(37)
})
