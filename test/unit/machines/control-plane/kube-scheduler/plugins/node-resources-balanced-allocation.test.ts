import { expect, test } from 'vitest'
import { createBalancedAllocationPlugin } from '#machines/control-plane/kube-scheduler/plugins/node-resources-balanced-allocation'
import { DEFAULT_RESOURCE_WEIGHTS } from '#machines/control-plane/kube-scheduler/plugins/node-resources-fit'
import { makeNode, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginScore } from './helpers.ts'

const nodeResourcesBalancedAllocation = createBalancedAllocationPlugin({ resources: DEFAULT_RESOURCE_WEIGHTS })
const nodeWithAllocatable = (name: string, allocatable: object) => makeNode(name, { status: { allocatable } } as object)
const spec = { containers: [{ name: 'c', resources: { requests: { cpu: '1', memory: '1Gi' } } }] }

test('prefers nodes whose resources would be utilized evenly', () => {
  const nodes = [
    nodeWithAllocatable('even', { cpu: '2', memory: '2Gi' }),
    nodeWithAllocatable('odd', { cpu: '2', memory: '10Gi' }),
    nodeWithAllocatable('full', { cpu: '500m', memory: '100Mi' }),
    nodeWithAllocatable('strange', { cpu: '1' }),
  ]
  expect(runPluginScore(nodeResourcesBalancedAllocation, spec, makeSchedulerCache(nodes)).raw).toEqual([
    100, 80, 100, 100,
  ])
})
