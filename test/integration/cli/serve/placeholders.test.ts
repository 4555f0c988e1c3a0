import { expect, test } from 'vitest'
import { supplyPlaceholders } from '#cli/serve/placeholders'
import { createCluster } from '#runtime/cluster/create'

test('a pending pod gets its Secret at the second check', () => {
  const cluster = createCluster({ nodes: 1 })
  const containers = [{ name: 'app', image: 'nginx', envFrom: [{ secretRef: { name: 'db' } }] }]
  cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'app' }, spec: { containers } })
  const timers: (() => void)[] = []
  supplyPlaceholders(cluster, {
    setSimulatedTimeout: (_, callback) => {
      timers.push(callback)
      return () => undefined
    },
  })
  cluster.run('15s')
  expect(cluster.get('secrets', 'db')).toBeUndefined()
  timers[0]?.()
  cluster.run('30s')
  expect(cluster.pod('app').ready).toBe(true)
})
