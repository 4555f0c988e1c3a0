import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { SchedulerCache } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { findNodesThatFitPod, runPreFilterPlugins } from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { findHighestScoringNodes, runScorePlugins } from '#machines/control-plane/kube-scheduler/framework/scoring'
import { makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const nodeWithCpu = (name: string, cpu: string) =>
  makeNode(name, { status: { allocatable: { cpu, memory: '8Gi', pods: '110' } } } as object)
const info = toPodInfo(makePodWithRequests('web'))
const findFeasibleNodes = (cache: SchedulerCache) =>
  findNodesThatFitPod(info, cache, runPreFilterPlugins(info, cache), 0).feasible

test('returns all nodes with the highest score', () => {
  const cache = makeSchedulerCache([nodeWithCpu('a', '4'), nodeWithCpu('b', '8'), nodeWithCpu('c', '8')])
  const { totals, byPlugin } = runScorePlugins(info, cache, findFeasibleNodes(cache))
  expect(findHighestScoringNodes(findFeasibleNodes(cache), totals).map(({ name }) => name)).toEqual(['b', 'c'])
  expect(byPlugin['NodeResourcesFit']?.raw).toEqual([81, 87, 87])
})

test('scores do not depend on the order in which nodes were added', async () => {
  const cpus = fc.array(fc.integer({ min: 1, max: 8 }), { minLength: 2, maxLength: 12 })
  await fc.assert(
    fc.property(cpus, (list) => {
      const nodes = list.map((cpu, i) => nodeWithCpu(`n${i}`, `${cpu}`))
      const outcome = (cache: SchedulerCache) => {
        const fit = findFeasibleNodes(cache)
        const { totals } = runScorePlugins(info, cache, fit)
        return fit.map(({ name }, i) => `${name} ${totals[i]}`).sort()
      }
      expect(outcome(makeSchedulerCache(nodes))).toEqual(outcome(makeSchedulerCache(nodes.toReversed())))
    }),
    { numRuns: 30 },
  )
})
