import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

test.each([
  ['1.34', ['Created container: a', 'Started container a'], /^NAME +SECRETS +AGE\ndefault +0 +\d+s\n$/],
  ['1.35', ['Container created', 'Container started'], /^NAME +AGE\ndefault +\d+s\n$/],
] as const)('Events and tables have the wording of %s', (kubernetesVersion, messages, table) => {
  const cluster = createCluster({ nodes: 1, kubernetesVersion })
  cluster.kubectl('run a --image=nginx')
  cluster.run('10s')
  for (const message of messages) expect(cluster.kubectl('events')).toContain(message)
  expect(cluster.kubectl('get sa')).toMatch(table)
})
