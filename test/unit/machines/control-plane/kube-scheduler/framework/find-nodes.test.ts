import { describe, expect, test } from 'vitest'
import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  findNodesThatFitPod,
  getActiveFilterPlugins,
  runPreFilterPlugins,
} from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const nodeWithCpu = (name: string, cpu: string) =>
  makeNode(name, { status: { allocatable: { cpu, memory: '8Gi', pods: '110' } } } as object)
function findNodes(spec: object, cache: SchedulerCache, start = 0, percentageOfNodesToScore = 0) {
  const info = toPodInfo(makePodWithRequests('web', { spec } as object))
  const pre = runPreFilterPlugins(info, cache)
  return findNodesThatFitPod(info, cache, pre, start, { ...DEFAULT_SCHEDULER_PROFILE, percentageOfNodesToScore })
}
const affinityForNodeNames = (...values: string[]) => ({
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values }] }],
    },
  },
})

describe('finding feasible nodes', () => {
  test('records the first plugin that rejects a node', () => {
    const cordoned = { ...nodeWithCpu('b', '0'), spec: { unschedulable: true } }
    const { feasible: fit, rejected } = findNodes({}, makeSchedulerCache([nodeWithCpu('a', '4'), cordoned]))
    expect(fit.map(({ name }) => name)).toEqual(['a'])
    expect(rejected['b']).toMatchObject({ plugin: 'NodeUnschedulable', code: 'UnschedulableAndUnresolvable' })
  })
  test('evaluates only the nodes that the pod names in its affinity', () => {
    const { feasible: fit, rejected } = findNodes(
      { affinity: affinityForNodeNames('b') },
      makeSchedulerCache([nodeWithCpu('a', '4'), nodeWithCpu('b', '4')]),
    )
    expect([fit.map(({ name }) => name), rejected]).toEqual([['b'], {}])
  })
  test('records the rejection of the nominated node even if the search skips that node', () => {
    const cache = makeSchedulerCache([nodeWithCpu('a', '4'), nodeWithCpu('b', '4'), nodeWithCpu('c', '0')])
    const [spec, status] = [{ affinity: affinityForNodeNames('c') }, { nominatedNodeName: 'b' }]
    const info = toPodInfo(makePodWithRequests('web', { spec, status } as object))
    const pre = runPreFilterPlugins(info, cache)
    const result = findNodesThatFitPod(info, cache, pre, 0)
    expect(Object.keys(result.rejected).sort()).toEqual(['b', 'c'])
    expect([result.nominatedNodeRejectedBy, result.nextStartNodeIndex]).toEqual(['NodeAffinity', 2])
  })
  test('stops when enough nodes are feasible and resumes there in the next attempt', () => {
    const many = makeSchedulerCache(
      Array.from({ length: 200 }, (_, i) => nodeWithCpu(`n${String(i).padStart(3, '0')}`, '4')),
    )
    const first = findNodes({}, many)
    expect([first.feasible.length, first.nextStartNodeIndex]).toEqual([100, 100])
    expect(findNodes({}, many, first.nextStartNodeIndex).feasible[0]?.name).toBe('n100')
    expect(findNodes({}, many, 150).nextStartNodeIndex).toBe(50)
    expect(findNodes({}, many, 0, 100).feasible).toHaveLength(200)
  })
  test('skips the Filter of plugins whose PreFilter returned Skip', () => {
    const pre = runPreFilterPlugins(toPodInfo(makePodWithRequests('web')), makeSchedulerCache([nodeWithCpu('a', '4')]))
    expect(pre.active).toEqual(['NodeResourcesFit'])
    expect(getActiveFilterPlugins(pre).map(({ name }) => name)).toEqual([
      'NodeUnschedulable',
      'NodeName',
      'TaintToleration',
      'NodeResourcesFit',
    ])
  })
})
