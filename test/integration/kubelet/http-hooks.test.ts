import { expect, test } from 'vitest'
import type { core } from '#protocol/objects'
import type { Cluster } from '#runtime/cluster/cluster'
import { createSingleNodeCluster, getPodStatus, listEvents, makeSleepingPod } from './helpers.ts'

const SERVER = { image: 'nginx', command: ['nginx', '-g', 'daemon off;'] }

function startHandler(behaviour?: string): { cluster: Cluster; host: string } {
  const cluster = createSingleNodeCluster()
  cluster.apply(makeSleepingPod('handler', SERVER, {}, behaviour))
  cluster.run('15s')
  return { cluster, host: getPodStatus(cluster, 'handler').podIP ?? '' }
}

/** Starts and deletes a pod, and returns the reasons of its failed hooks. */
function runHooks(cluster: Cluster, container: Partial<core.Container>): string[] {
  cluster.apply(makeSleepingPod('app', container, { terminationGracePeriodSeconds: 100 }))
  cluster.run('15s')
  cluster.kubectl('delete pod app --wait=false')
  cluster.run('2m')
  return ['FailedPostStartHook', 'FailedPreStopHook'].filter((reason) => listEvents(cluster, reason).length > 0)
}

test('both hooks reach the pod that `host` names', () => {
  const { cluster, host } = startHandler()
  const hook = { httpGet: { host, port: 80 } }
  expect(runHooks(cluster, { lifecycle: { postStart: hook, preStop: hook } })).toEqual([])
  expect(cluster.logs('handler').match(/"GET \/ .*kube-lifecycle/g)).toHaveLength(2)
})

test('a hook waits for a slow handler beyond the limit of a probe', () => {
  const { cluster, host } = startHandler('requestTime: 80s')
  expect(runHooks(cluster, { lifecycle: { preStop: { httpGet: { host, port: 80 } } } })).toEqual([])
})

test.each([
  ["the node's loopback address", { host: '127.0.0.1', port: 80 }],
  ["a Service's name, which the node cannot resolve", { host: 'kubernetes', port: 80 }],
  ['a port name that the container lacks', { port: 'web' }],
])('a hook fails for %s, although its own container listens', (_, httpGet) => {
  const container = { image: 'app', command: ['/server'], lifecycle: { preStop: { httpGet } } }
  expect(runHooks(createSingleNodeCluster(), container)).toEqual(['FailedPreStopHook'])
})
