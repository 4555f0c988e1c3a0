import { expect, test } from 'vitest'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import {
  runFilterPlugins,
  runFilterPluginsWithNominatedPods,
  simulatePodAddOrRemove,
} from '#machines/control-plane/kube-scheduler/framework/filtering'
import {
  getActiveFilterPlugins,
  runPreFilterPlugins,
} from '#machines/control-plane/kube-scheduler/framework/find-nodes'
import { addNominatedPod } from '#machines/control-plane/kube-scheduler/queue/nominations'
import { getNodeInfo, makeNode, makePodWithRequests, makeSchedulerCache } from '#test/support/fixtures/scheduler'

const podWithCpu = (name: string, cpu: string, spec: object = {}) =>
  toPodInfo(
    makePodWithRequests(name, {
      spec: { containers: [{ name: 'c', resources: { requests: { cpu } } }], ...spec },
    } as object),
  )
const cache = makeSchedulerCache([makeNode('a')])
const web = podWithCpu('web', '3')
const pre = runPreFilterPlugins(web, cache)
const filters = getActiveFilterPlugins(pre)
const nodeState = { node: getNodeInfo(cache, 'a'), states: pre.states }
const rejectionWithNominee = (other: ReturnType<typeof podWithCpu>) =>
  runFilterPluginsWithNominatedPods(filters, web, nodeState, {
    nominations: addNominatedPod(cache.nominations, other.pod, 'a'),
  })?.reasons

test('a pod must fit alongside nominated pods of equal or higher priority', () => {
  expect(rejectionWithNominee(podWithCpu('other', '2'))).toEqual(['Insufficient cpu'])
  expect(rejectionWithNominee(podWithCpu('small', '1'))).toBeUndefined()
  expect(rejectionWithNominee(podWithCpu('humble', '2', { priority: -1 }))).toBeUndefined()
  expect(rejectionWithNominee(web)).toBeUndefined()
})
test('a pod must also fit without the nominated pods', () => {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'x' } } }
  const podWithAffinity = toPodInfo(
    makePodWithRequests('web', {
      spec: { affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } } },
    } as object),
  )
  const preFilter = runPreFilterPlugins(podWithAffinity, cache)
  const matchingPod = makePodWithRequests('friend', { metadata: { labels: { app: 'x' } } } as object)
  const nominations = addNominatedPod(cache.nominations, matchingPod, 'a')
  const affinityState = { node: getNodeInfo(cache, 'a'), states: preFilter.states }
  expect(
    runFilterPlugins(
      getActiveFilterPlugins(preFilter),
      podWithAffinity,
      simulatePodAddOrRemove(
        getActiveFilterPlugins(preFilter),
        podWithAffinity,
        affinityState,
        toPodInfo(matchingPod),
        1,
      ),
    ),
  ).toBe(undefined)
  expect(
    runFilterPluginsWithNominatedPods(getActiveFilterPlugins(preFilter), podWithAffinity, affinityState, {
      nominations,
    })?.plugin,
  ).toBe('InterPodAffinity')
})
test('simulating the addition and removal of a pod restores the node', () => {
  const afterAdd = simulatePodAddOrRemove(filters, web, nodeState, podWithCpu('other', '2'), 1)
  expect(afterAdd.node.pods.size).toBe(1)
  const afterRemove = simulatePodAddOrRemove(filters, web, afterAdd, podWithCpu('other', '2'), -1)
  expect(afterRemove.node.requested).toEqual(nodeState.node.requested)
})
