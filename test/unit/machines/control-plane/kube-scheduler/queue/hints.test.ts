import { expect, test } from 'vitest'
import { EMPTY_SCHEDULER_CACHE } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { isPodWorthRequeuing, runQueueingHint } from '#machines/control-plane/kube-scheduler/queue/hints'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'

const web = toPodInfo(makePodWithRequests('web'))
const queued = (...rejectedBy: string[]) =>
  ({
    key: 'default/web',
    pod: makePodWithRequests('web'),
    subQueue: 'unschedulable',
    since: 0,
    arrival: 0,
    attempts: 1,
    rejectedBy,
  }) as const

test('requeues a pod if the hint of any rejecting plugin returns true', () => {
  const small = {
    event: 'NodeAdd',
    current: makeNode('n', { status: { allocatable: { cpu: '1m', pods: '1' } } } as object),
  } as const
  expect(isPodWorthRequeuing(queued('NodeResourcesFit'), small, EMPTY_SCHEDULER_CACHE)).toBe(false)
  expect(isPodWorthRequeuing(queued('NodeResourcesFit', 'NodeName'), small, EMPTY_SCHEDULER_CACHE)).toBe(true)
  expect(isPodWorthRequeuing(queued(), small, EMPTY_SCHEDULER_CACHE)).toBe(false)
})
test('a plugin that does not evaluate taints requeues on every taint update', () => {
  const change = { event: 'NodeUpdateNodeTaint', previous: makeNode('n'), current: makeNode('n') } as const
  expect(runQueueingHint('NodeAffinity', web, change, EMPTY_SCHEDULER_CACHE)).toBe(true)
  expect(runQueueingHint('TaintToleration', web, change, EMPTY_SCHEDULER_CACHE)).toBe(false)
})
test('a plugin without a hint function always requeues', () => {
  expect(
    runQueueingHint(
      'SchedulingGates',
      web,
      { event: 'UnschedulablePodUpdatePodSchedulingGatesEliminated' },
      EMPTY_SCHEDULER_CACHE,
    ),
  ).toBe(true)
  expect(runQueueingHint('NodePorts', web, { event: 'NodeAdd', current: makeNode('n') }, EMPTY_SCHEDULER_CACHE)).toBe(
    true,
  )
})
test('an added node requeues a pod that a custom plugin rejected, before any update of that node', () => {
  const change = { event: 'NodeAdd', current: makeNode('n') } as const
  expect(isPodWorthRequeuing(queued('Custom'), change, EMPTY_SCHEDULER_CACHE)).toBe(true)
})
