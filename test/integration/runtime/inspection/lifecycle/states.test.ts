import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import { observeLifecycle } from '#runtime/testing/lifecycle/observe'

test("a Deployment's lifecycle shows its rollout", () => {
  const cluster = createCluster({ nodes: 1 })
  cluster.kubectl('create deployment web --image=nginx:1.26 --replicas=2')
  cluster.waitForReady({ stableFor: 0 })
  const lifecycle = observeLifecycle(cluster, 'deployments', { namespace: 'default' })
  cluster.kubectl.setImage('deployment/web', { nginx: 'nginx:1.27' })
  cluster.waitForReady({ stableFor: 0 })
  expect(lifecycle.transitions).toMatchObject([
    { from: 'Available', to: 'RollingOut', count: 1 },
    { from: 'RollingOut', to: 'Available', count: 1 },
  ])
})
