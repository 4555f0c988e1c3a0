import { expect, test } from 'vitest'
import { createMachine } from 'xstate'
import { createCluster } from '#runtime/cluster/create'
import type { ClusterOptions } from '#runtime/cluster-state/options/options'

const listTaintKeys = (options: ClusterOptions): string[] =>
  createCluster(options)
    .nodes()
    .flatMap(({ taints }) => taints.map(({ key }) => key))

test.each<[string, ClusterOptions]>([
  ['the default nodes', {}],
  ['the nodes of a cloud', { nodes: 1, cloud: 'aws' }],
  ['fake nodes', { nodes: 0, fakeNodes: 40 }],
])('createCluster returns when %s have lost their not-ready taint', (_, options) => {
  expect(listTaintKeys(options)).toEqual([])
})

test('createCluster returns although no controller removes the not-ready taint', () => {
  const machines = [createMachine({ id: 'node-lifecycle-controller' })]
  const cluster = createCluster({ nodes: 0, fakeNodes: 1, machines })
  expect(cluster.nodes()[0]?.taints).toMatchObject([{ key: 'node.kubernetes.io/not-ready' }])
  expect(cluster.now).toBeLessThan(20_000)
})
