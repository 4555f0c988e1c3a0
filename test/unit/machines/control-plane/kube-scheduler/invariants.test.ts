import { expect, test } from 'vitest'
import { assumePod, forgetAssumedPod, upsertCachedNode } from '#machines/control-plane/kube-scheduler/cache/cache'
import { toPodInfo } from '#machines/control-plane/kube-scheduler/cache/pod-info'
import { schedulerInvariants } from '#machines/control-plane/kube-scheduler/invariants'
import { schedulerMachine } from '#machines/control-plane/kube-scheduler/scheduler'
import { createInitialSyncEvents, makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import { startMachine } from '#test/support/machine-harness'

const input = { apiserver: 'a', user: { name: 'u', groups: [] }, recorder: 'r' }
const before = createInitialSyncEvents({ nodes: [makeNode('n')], pods: [makePodWithRequests('web')] }).reduce(
  (actor, event) => actor.on(event),
  startMachine(schedulerMachine, input, 'scheduler/cp'),
)
const after = before.after('scheduling algorithm duration')
type Context = typeof before.context
const step = (previous: Context, current: Context) => ({
  ...{ self: 'scheduler/cp', at: 0, from: '', event: { type: 'any' }, effects: [], previousState: '', state: '' },
  before: previous,
  after: current,
})
const findViolations = (previous: Context, current: Context) =>
  schedulerInvariants.flatMap((invariant) => invariant.findViolation(step(previous, current)) ?? [])

test('the invariants hold when a pod is assumed on a feasible node', () => {
  expect(after.context.cache.podStates.get('default/web')?.node).toBe('n')
  expect(findViolations(before.context, after.context)).toEqual([])
  expect(findViolations(after.context, after.context)).toEqual([])
})
test('assuming a pod on an infeasible node is a violation', () => {
  const cordoned = { ...makeNode('n'), spec: { unschedulable: true } }
  const full = { ...before.context, cache: upsertCachedNode(before.context.cache, cordoned) }
  expect(findViolations(full, after.context)).toEqual([
    'default/web was placed on n, which NodeUnschedulable rejects: node(s) were unschedulable',
  ])
  const onUnknownNode = {
    ...after.context,
    cache: assumePod(forgetAssumedPod(after.context.cache, 'default/web'), toPodInfo(makePodWithRequests('web')), 'x'),
  }
  expect(findViolations(before.context, onUnknownNode)).toEqual(['default/web was placed on x, which is not known'])
})
test('a pod with two sub-queue entries is a violation', () => {
  const { queue } = before.context
  const twice = { ...before.context, queue: { ...queue, active: queue.active.set('a', 'x').set('b', 'x') } }
  expect(findViolations(before.context, twice)).toEqual([expect.stringMatching(/pods have \d sub-queue entries/)])
})
