import { expect, test } from 'vitest'
import { removeCachedNode, upsertCachedNode, upsertCachedPod } from '#machines/control-plane/kube-scheduler/cache/cache'
import {
  findNodeIndexes,
  getNodesAtIndexes,
  listNodesInOrder,
  NO_NODE_INDEX,
} from '#machines/control-plane/kube-scheduler/cache/node-list'
import { listNodeNamesRoundRobin } from '#machines/control-plane/kube-scheduler/cache/node-tree'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const nodeInZone = (name: string, zone: string) =>
  makeNode(name, { metadata: { labels: { 'topology.kubernetes.io/zone': zone } } } as object)
const listNames = (cache: Parameters<typeof listNodesInOrder>[0]) => listNodesInOrder(cache).map(({ name }) => name)

test('lists existing nodes in evaluation order', () => {
  let cache = makeSchedulerCache([nodeInZone('c', 'x'), nodeInZone('a', 'x'), nodeInZone('b', 'y')])
  cache = upsertCachedPod(cache, makePodWithRequests('early', { spec: { nodeName: 'aa' } }))
  expect(listNames(cache)).toEqual(['c', 'b', 'a'])
  expect(listNames(cache)).toEqual(listNodeNamesRoundRobin(cache.order))
  expect(listNodesInOrder(cache)).toBe(listNodesInOrder(cache))
})
test('the list reflects node and pod changes', () => {
  let cache = makeSchedulerCache(Array.from({ length: 100 }, (_, i) => nodeInZone(`n${i}`, `${i % 3}`)))
  expect(listNodesInOrder(cache)[5]?.pods.size).toBe(0)
  cache = upsertCachedPod(
    cache,
    makePodWithRequests('p', { spec: { nodeName: listNodesInOrder(cache)[5]?.name as string } }),
  )
  expect(listNodesInOrder(cache)[5]?.pods.size).toBe(1)
  cache = removeCachedNode(upsertCachedNode(cache, nodeInZone('new', '1')), 'n0')
  expect(listNames(cache)).toEqual(listNodeNamesRoundRobin(cache.order))
})

test('finds node indexes in any order and returns NO_NODE_INDEX for other nodes', () => {
  const list = listNodesInOrder(makeSchedulerCache(Array.from({ length: 5 }, (_, i) => makeNode(`n${i}`))))
  const pickNodes = (...indexes: number[]) => indexes.map((index) => list[index] as (typeof list)[0])
  for (const indexes of [[], [0, 1, 2, 3, 4], [3, 4, 0], [1, 3], [4, 2, 0]])
    expect(findNodeIndexes(list, pickNodes(...indexes))).toEqual(indexes)
  expect(findNodeIndexes(list, getNodesAtIndexes(list, [3, 1]))).toEqual([3, 1])
  const [other] = listNodesInOrder(makeSchedulerCache([makeNode('n1')]))
  expect(findNodeIndexes(list, [other as (typeof list)[0], ...pickNodes(2)])).toEqual([NO_NODE_INDEX, 2])
  expect(findNodeIndexes([], pickNodes(0))).toEqual([NO_NODE_INDEX])
})
