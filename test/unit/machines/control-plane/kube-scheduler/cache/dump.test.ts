import { expect, test } from 'vitest'
import { buildSchedulerCache } from '#machines/control-plane/kube-scheduler/cache/dump'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

test('caches only the nodes and the bound, non-terminal pods of a dump', () => {
  const boundPod = (name: string, status: object = {}) =>
    makePodWithRequests(name, { spec: { nodeName: 'a' }, status } as object)
  const cache = buildSchedulerCache([
    { resource: 'pods', object: boundPod('runs') },
    { resource: 'pods', object: boundPod('over', { phase: 'Succeeded' }) },
    { resource: 'pods', object: makePodWithRequests('waits', { status: { nominatedNodeName: 'a' } } as object) },
    { resource: 'nodes', object: makeNode('a') },
    { resource: 'secrets', object: makeNode('ignored') },
  ])
  expect([cache.podStates.keys(), cache.order.positions.keys()]).toEqual([['default/runs'], ['a']])
})
