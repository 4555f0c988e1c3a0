import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import {
  buildClearNominationPatch,
  buildDisruptionTargetPatch,
  buildSchedulingFailurePatch,
  createFailedSchedulingEvent,
  createPreemptedEvent,
  createScheduledEvent,
  hasPreemptionCondition,
  needsFailureStatusUpdate,
} from '#machines/control-plane/kube-scheduler/report'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const user = { name: 'system:kube-scheduler', groups: [] }
const failure = { reason: 'Unschedulable', message: 'why' } as const
const condition = { type: 'PodScheduled', status: 'False', ...failure, lastTransitionTime: '2026-01-01T00:00:00Z' }
const podWithCondition = makePodWithRequests('web', { status: { conditions: [condition] } } as object)
const getPatchedCondition = (request: { body?: unknown }) =>
  (request.body as { status: { conditions: { lastTransitionTime: string }[] } }).status.conditions[0]

test('a status update is needed only if the condition or nomination changes', () => {
  expect([
    needsFailureStatusUpdate(makePodWithRequests('web'), failure, undefined),
    needsFailureStatusUpdate(podWithCondition, failure, undefined),
  ]).toEqual([true, false])
  expect(needsFailureStatusUpdate(podWithCondition, { ...failure, message: 'something else' }, undefined)).toBe(true)
  expect([
    needsFailureStatusUpdate(podWithCondition, failure, ''),
    needsFailureStatusUpdate(podWithCondition, failure, 'node-1'),
  ]).toEqual([false, true])
})
test('lastTransitionTime changes only with the condition status', () => {
  const first = buildSchedulingFailurePatch(user, makePodWithRequests('web'), failure, undefined, 0, resolveFeatures())
  expect(getPatchedCondition(first)?.lastTransitionTime).toBe('1970-01-01T00:00:00Z')
  const again = buildSchedulingFailurePatch(
    user,
    podWithCondition,
    { ...failure, message: 'new' },
    undefined,
    0,
    resolveFeatures(),
  )
  expect(getPatchedCondition(again)?.lastTransitionTime).toBe('2026-01-01T00:00:00Z')
})
test('the patch contains only the changed fields', () => {
  expect(buildSchedulingFailurePatch(user, podWithCondition, failure, 'node-1', 0, resolveFeatures()).body).toEqual({
    status: { nominatedNodeName: 'node-1' },
  })
  const waiting = makePodWithRequests('web', {
    status: { nominatedNodeName: 'node-1', conditions: [condition] },
  } as object)
  expect(buildSchedulingFailurePatch(user, waiting, failure, '', 0, resolveFeatures()).body).toEqual({
    status: { nominatedNodeName: null },
  })
  expect(buildClearNominationPatch(user, waiting).body).toEqual({ status: { nominatedNodeName: null } })
})
test('a victim gets the DisruptionTarget condition and a Preempted event', () => {
  const preemptor = makePodWithRequests('high', { spec: { schedulerName: 'mine' } })
  const patch = buildDisruptionTargetPatch(user, makePodWithRequests('low'), preemptor, 0, resolveFeatures())
  expect(getPatchedCondition(patch)).toMatchObject({
    type: 'DisruptionTarget',
    status: 'True',
    reason: 'PreemptionByScheduler',
    message: 'mine: preempting to accommodate a higher priority pod',
  })
  const marked = makePodWithRequests('low', { status: { conditions: [getPatchedCondition(patch)] } } as object)
  expect([
    hasPreemptionCondition(makePodWithRequests('low'), preemptor),
    hasPreemptionCondition(marked, preemptor),
  ]).toEqual([false, true])
  expect(createPreemptedEvent(makePodWithRequests('low'), preemptor, 'n').message).toBe(
    'Preempted by pod uid-high on node n',
  )
})
test('events reference the pod', () => {
  expect(createScheduledEvent(makePodWithRequests('web'), 'node-1')).toMatchObject({
    kind: 'Normal',
    reason: 'Scheduled',
    message: 'Successfully assigned default/web to node-1',
    involvedObject: { kind: 'Pod', namespace: 'default', name: 'web', uid: 'uid-web' },
  })
  expect(createFailedSchedulingEvent(makePodWithRequests('web'), 'why')).toMatchObject({
    kind: 'Warning',
    reason: 'FailedScheduling',
    message: 'why',
  })
})
