import { expect, test } from 'vitest'
import { createCluster } from '#runtime/public-api/index'

test('a kubelet that has just started respects initialDelaySeconds', () => {
  const cluster = createCluster({ nodes: 1 })
  const livenessProbe = { exec: { command: ['false'] }, initialDelaySeconds: 100, periodSeconds: 60 }
  const containers = ['a', 'b', 'c'].map((name) => ({
    name,
    image: 'busybox',
    command: ['sleep', '999'],
    livenessProbe,
  }))
  cluster.apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'slow' }, spec: { containers } })
  cluster.runUntil((c) => c.events('pod/slow').some(({ reason }) => reason === 'Unhealthy'))
  expect(cluster.now).toBeGreaterThan(100_000)
})
