import { expect, test } from 'vitest'
import {
  createNodeResourcesFitPlugin,
  DEFAULT_NODE_RESOURCES_FIT_ARGS,
} from '#machines/control-plane/kube-scheduler/plugins/node-resources-fit'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'
import { runPluginFilter, runPluginScore } from './helpers.ts'

const nodeResourcesFit = createNodeResourcesFitPlugin(DEFAULT_NODE_RESOURCES_FIT_ARGS)
const withRequests = (requests: object) => ({ containers: [{ name: 'c', resources: { requests } }] })
const nodeWithAllocatable = (name: string, allocatable: object) => makeNode(name, { status: { allocatable } } as object)
const cache = makeSchedulerCache(
  [
    nodeWithAllocatable('a', { cpu: '2', memory: '4Gi', pods: '2' }),
    nodeWithAllocatable('b', { pods: '110' }),
    nodeWithAllocatable('c', { cpu: '1', pods: '0' }),
  ],
  [makePodWithRequests('p', { spec: { nodeName: 'a', ...withRequests({ cpu: '3' }) } } as object)],
)

test('reports every insufficient resource', () => {
  expect(
    runPluginFilter(
      nodeResourcesFit,
      withRequests({ cpu: '1', memory: '8Gi', 'x.com/b': '1', 'x.com/a': '1' }),
      cache,
      'a',
    ),
  ).toBe('Insufficient cpu, Insufficient memory, Insufficient x.com/a, Insufficient x.com/b')
  expect(runPluginFilter(nodeResourcesFit, withRequests({ 'ephemeral-storage': '1' }), cache, 'b')).toBe(
    'Insufficient ephemeral-storage',
  )
  expect(runPluginFilter(nodeResourcesFit, withRequests({}), cache, 'c')).toBe('Too many pods')
})
test('ignores overcommitted resources that the pod does not request', () => {
  expect(runPluginFilter(nodeResourcesFit, withRequests({ memory: '1Gi' }), cache, 'a')).toBe('')
})
test('prefers less allocated nodes, ignoring resources that a node lacks', () => {
  expect(runPluginScore(nodeResourcesFit, withRequests({ cpu: '500m', memory: '1Gi' }), cache).raw).toEqual([35, 0, 50])
})
