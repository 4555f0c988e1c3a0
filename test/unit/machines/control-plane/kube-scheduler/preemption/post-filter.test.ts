import { describe, expect, test } from 'vitest'
import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { findNodesThatFitPod, runPreFilterPlugins } from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { DEFAULT_SCHEDULER_PROFILE } from '#machines/control-plane/kube-scheduler/framework/profile'
import { runPostFilterPlugins } from '#machines/control-plane/kube-scheduler/preemption/post-filter'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const big = { containers: [{ name: 'c', resources: { requests: { cpu: '4' } } }] }
const boundPod = (nodeName: string, priority = 0) =>
  makePodWithRequests(`on-${nodeName}`, { spec: { nodeName, priority } })
function runPostFilter(spec: object, cache: SchedulerCache, status: object = {}, profile = DEFAULT_SCHEDULER_PROFILE) {
  const info = toPodInfo(makePodWithRequests('web', { spec: { ...big, ...spec }, status } as object))
  const pre = runPreFilterPlugins(info, cache, profile)
  const result = pre.rejection === undefined ? findNodesThatFitPod(info, cache, pre, 0, profile) : undefined
  return runPostFilterPlugins({ pod: info, snapshot: cache, preFiltered: pre, filtered: result, profile }, (n) => n - 1)
}
const cordoned = { ...makeNode('b'), spec: { unschedulable: true } }

describe('PostFilter', () => {
  test('finds no candidate on unresolvable nodes or nodes without lower-priority pods', () => {
    const { message, nominate, clearNomination } = runPostFilter(
      {},
      makeSchedulerCache([makeNode('a'), cordoned], [boundPod('a')]),
    )
    expect(message).toBe(
      'preemption: 0/2 nodes are available: 1 No preemption victims found for incoming pod, 1 Preemption is not helpful for scheduling.',
    )
    expect([nominate, clearNomination]).toEqual(['', false])
  })
  test('finds no candidate if evictions would free too little', () => {
    const busy = [boundPod('a', 10), makePodWithRequests('small', { spec: { nodeName: 'a' } })]
    expect(runPostFilter({ priority: 5 }, makeSchedulerCache([makeNode('a')], busy)).message).toBe(
      'preemption: 0/1 nodes are available: 1 Insufficient cpu.',
    )
  })
  test('returns a candidate and no message if evictions would make room', () => {
    const result = runPostFilter({ priority: 5 }, makeSchedulerCache([makeNode('a')], [boundPod('a')]))
    expect(result).toMatchObject({ message: '', candidates: [{ node: 'a', violations: 0 }], nominate: undefined })
    expect(result.best[0]?.victims.map(({ key }) => key)).toEqual(['default/on-a'])
  })
  test('reports an ineligible pod and keeps its nomination', () => {
    const result = runPostFilter({ preemptionPolicy: 'Never' }, makeSchedulerCache([makeNode('a')], [boundPod('a')]))
    expect(result).toMatchObject({ message: 'preemption: not eligible due to preemptionPolicy=Never.' })
    expect(result.nominate).toBeUndefined()
  })
  test('clears the nomination if preemption can help on no node', () => {
    const result = runPostFilter({}, makeSchedulerCache([cordoned]), { nominatedNodeName: 'b' })
    expect(result).toMatchObject({ nominate: '', clearNomination: true })
  })
  test('does nothing if the profile disables preemption', () => {
    const plugins = { ...DEFAULT_SCHEDULER_PROFILE.plugins, postFilter: [] }
    const result = runPostFilter(
      { priority: 5 },
      makeSchedulerCache([makeNode('a')], [boundPod('a')]),
      {},
      { ...DEFAULT_SCHEDULER_PROFILE, plugins },
    )
    expect(result).toMatchObject({ message: '', candidates: [], nominate: undefined })
  })
})
