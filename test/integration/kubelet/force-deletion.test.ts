/** A force-deleted pod keeps nothing from other pods, although its containers still run (kubernetes#104824). */

import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { makePod } from '#test/support/make-pod'

const base = createCluster({ nodes: 1, kubernetesVersion: '1.34' })
const FORCE_DELETE = 'delete pod old --force --grace-period=0'

const makeBoundPod = (name: string, container: object) =>
  makePod(name, { spec: { nodeName: 'node-1', containers: [{ name: 'c', image: 'nginx', ...container }] } })
const requesting = (cpu: string) => ({ resources: { requests: { cpu } } })

function startOldPod(container: object) {
  const cluster = base.fork()
  cluster.apply(makeBoundPod('old', { ...container, lifecycle: { preStop: { sleep: { seconds: 20 } } } }))
  cluster.waitForReady()
  return cluster
}

test.each([
  ['CPU', requesting('2500m'), 'OutOfcpu'],
  ['host port', { ports: [{ containerPort: 80, hostPort: 8080 }] }, 'NodePorts'],
])('its %s is free at once, and is freed only once', (_, container, reason) => {
  const cluster = startOldPod(container)
  cluster.kubectl(FORCE_DELETE)
  cluster.apply(makeBoundPod('new', container))
  cluster.run('1m')
  cluster.apply(makeBoundPod('third', container))
  cluster.run('5s')
  expect(['new', 'third'].map((name) => cluster.pod(name).statusText)).toEqual(['Running', reason])
})

test('its host port leads to the next pod after its sandbox has gone', () => {
  const container = { ports: [{ containerPort: 80, hostPort: 8080 }] }
  const cluster = startOldPod(container)
  cluster.kubectl(FORCE_DELETE)
  cluster.apply(makeBoundPod('new', container))
  cluster.run('1m')
  expect(cluster.request(`http://${cluster.get('pods', 'new')?.status?.hostIP}:8080`).pod).toBe('new')
})

test('a deferred resize gets its CPU at once', () => {
  const cluster = startOldPod(requesting('2500m'))
  cluster.apply(makeBoundPod('new', requesting('1')))
  cluster.waitForReady()
  const patch = JSON.stringify({ spec: { containers: [{ name: 'c', ...requesting('3') }] } })
  cluster.kubectl(['patch', 'pod', 'new', '--subresource=resize', '-p', patch])
  const isDeferred = () => cluster.get('pods', 'new')?.status?.conditions?.some(({ reason }) => reason === 'Deferred')
  cluster.run('5s')
  expect(isDeferred()).toBe(true)
  cluster.kubectl(FORCE_DELETE)
  // The old containers run for two more seconds.
  cluster.run('1500ms')
  expect(isDeferred()).toBe(false)
})
