import { expect, test } from 'vitest'
import { ForcedRestarts } from '#cli/testing/operator/wake-up'
import { createCluster } from '#runtime/cluster/create'

test.each([
  ['the operator', 1],
  ['another controller', 0],
])('after a restart, a change by %s counts as %i changes of the operator', (author, count) => {
  const cluster = createCluster({ apiOnly: true })
  cluster.kubectl('create configmap a --from-literal=size=1')
  const restarts = new ForcedRestarts(cluster, {
    read: (each, kinds) =>
      kinds.map((kind) => JSON.stringify({ kind, metadata: { name: 'a' }, data: each.get('configmaps', 'a')?.data })),
    mask: (state) => state,
  })
  restarts.beginRestart()
  const unchanged = cluster.get('configmaps', 'a')
  cluster.kubectl.patch('configmap/a', { data: { size: '2' } })
  const written = author === 'the operator' ? cluster.get('configmaps', 'a') : unchanged
  restarts.noteWrite({ name: 'configmaps', kind: 'ConfigMap' }, written)
  restarts.reset()
  expect(restarts.changes).toHaveLength(count)
})
