/** Tests how a full cluster handles hosts that stop responding. */
import { describe, expect, test } from 'vitest'
import { DIAL_TIMEOUT_MS } from '#runtime/actor-system/messaging/connection-timeouts'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/cluster/create'
import { createWebDeployment } from '../../../../docs/examples/scenarios/web.ts'

const NODES = ['node-1', 'node-2', 'node-3']
/** Lists the calls and streams to a host that were opened before sequence number `since` and are still open. */
function listStaleChannels(cluster: Cluster, host: string, since: number): readonly string[] {
  const openChannels = [...cluster.system.internals.actors].flatMap(([opener, { channels }]) =>
    channels.all.map((channel) => ({ opener, ...channel })),
  )
  return openChannels
    .filter(({ to, number }) => to.split('/')[1] === host && number < since)
    .map(({ opener, to, kind }) => `${kind} of ${opener} to ${to}`)
}

describe('an unresponsive control plane host', () => {
  const running = createCluster({ nodes: 3, controlPlanes: 3, seed: 3 })
  running.run('40s')

  test.each([
    ['loses its power', (cluster: Cluster) => cluster.faults.powerOff('cp-2')],
    ['has its API server paused', (cluster: Cluster) => cluster.faults.pause('kube-apiserver/cp-2')],
  ])('%s: clients fail over and leave no requests waiting for it', (_, injectFault) => {
    const cluster = running.fork()
    injectFault(cluster)
    cluster.run('60s')
    const since = cluster.system.internals.seq
    cluster.run(`${DIAL_TIMEOUT_MS + 1_000}ms`)
    const { backends, watches } = cluster.system.snapshot('load-balancer/lb')?.context as {
      readonly backends: { readonly backendByClient: { values(): readonly string[] } }
      readonly watches: { values(): readonly { readonly backend: string }[] }
    }
    expect(backends.backendByClient.values()).not.toContain('kube-apiserver/cp-2')
    expect(watches.values().map(({ backend }) => backend)).not.toContain('kube-apiserver/cp-2')
    expect(
      listStaleChannels(cluster, 'cp-2', since).filter((channel) => channel.endsWith('kube-apiserver/cp-2')),
    ).toEqual([])
    cluster.run('60s')
    expect(NODES.map((node) => cluster.node(node).ready)).toEqual([true, true, true])
  })
})

test('a pod that becomes ready during a partition is reported Ready after the partition heals', () => {
  const cluster = createCluster({ nodes: 1, seed: 1 })
  cluster.apply(createWebDeployment({ replicas: 2, image: 'nginx:1.27' }))
  cluster.run('3s')
  cluster.faults.partition('cp-1', 'node-1')
  cluster.run('52s')
  expect(cluster.node('node-1').ready).toBe(false)
  cluster.faults.heal('cp-1', 'node-1')
  cluster.runUntil((c) => c.deployment('web').available, { within: '1m' })
})
