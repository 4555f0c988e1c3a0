import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'

test('a unit test cannot boot a cluster', () => {
  expect(() => createCluster({ nodes: 0 })).toThrow('A unit test boots no cluster')
})
