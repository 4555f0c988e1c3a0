import { expect, test } from 'vitest'
import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { upsertCachedPod } from '#machines/control-plane/kube-scheduler/cache/cache'
import { listNodesInOrder } from '#machines/control-plane/kube-scheduler/cache/node-list'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  countMatchingPodsPerNode,
  getNodeTopologyValues,
} from '#machines/control-plane/kube-scheduler/topology/spread-scores'
import { HOSTNAME_TOPOLOGY_KEY } from '#machines/control-plane/kube-scheduler/topology/tally'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const web = (name: string, nodeName?: string) =>
  makePodWithRequests(name, {
    metadata: { labels: { app: 'web' } },
    spec: nodeName === undefined ? {} : { nodeName },
  } as object)
const constraint = {
  maxSkew: 1,
  topologyKey: HOSTNAME_TOPOLOGY_KEY,
  selector: { matchLabels: { app: 'web' } },
  minDomains: 1,
  honorsAffinity: true,
  honorsTaints: false,
}
const nodeWithLabels = (name: string, labels: object) => makeNode(name, { metadata: { labels } } as object)
const nodes = [
  nodeWithLabels('a', { zone: 'x' }),
  nodeWithLabels('b', {}),
  nodeWithLabels('c', { zone: 'y', [HOSTNAME_TOPOLOGY_KEY]: undefined }),
]
const countPerNode = (cache: SchedulerCache) =>
  countMatchingPodsPerNode(toPodInfo(web('new')), constraint, listNodesInOrder(cache), cache)

test('returns the topology value of each node, or null if the label is missing', () => {
  const cache = makeSchedulerCache(nodes)
  for (const _ of ['first', 'remembered'])
    expect(getNodeTopologyValues(listNodesInOrder(cache), 'zone', cache)).toEqual(['x', null, 'y'])
})
test('counts the matching pods per node and reflects later additions', () => {
  let cache = makeSchedulerCache(nodes, [
    web('p', 'a'),
    makePodWithRequests('other', { spec: { nodeName: 'a' } } as object),
    web('q', 'c'),
  ])
  for (const _ of ['first', 'remembered']) expect(countPerNode(cache)).toEqual([1, 0, null])
  cache = upsertCachedPod(upsertCachedPod(cache, web('r', 'a')), web('s', 'b'))
  expect(countPerNode(cache)).toEqual([2, 1, null])
})
