import { expect, test } from 'vitest'
import type { Pod } from '#protocol/objects'
import { askAboutPodStatus, describePodState } from '#runtime/cluster-state/queries/pod-state'

const at = (second: number) => `2025-01-01T00:00:0${second}Z`
const running = { restartCount: 0, state: { running: { startedAt: at(5) } } }
const ready = { ...running, ready: true }
const waiting = (reason: string) => ({ restartCount: 0, state: { waiting: { reason } } })
const exited = (reason: string, exitCode: number) => ({ restartCount: 0, state: { terminated: { reason, exitCode } } })
const done = exited('Completed', 0)
const failed = exited('Error', 1)
const readiness = (status: string, second = 0) => ({
  conditions: [{ type: 'Ready', status, lastTransitionTime: at(second) }],
})
const unscheduled = (reason: string) => ({
  phase: 'Pending',
  nodeName: '',
  conditions: [{ type: 'PodScheduled', reason }],
})
const never = { restartPolicy: 'Never' }
const deleted = { deletionTimestamp: at(9) }

test.each<[string, string, object[], Record<string, unknown>]>([
  ['Pending', 'waiting', [], unscheduled('SchedulerError')],
  ['SchedulingGated', 'waiting', [], unscheduled('SchedulingGated')],
  ['Pending (unschedulable)', 'failed', [], unscheduled('Unschedulable')],
  ['Terminating', 'ending', [], { ...unscheduled('Unschedulable'), ...deleted }],
  ['Pending', 'starting', [], { phase: undefined, ...never }],
  ['ContainerCreating', 'starting', [waiting('ContainerCreating')], {}],
  ['PodInitializing', 'starting', [waiting('PodInitializing')], { initContainerStatuses: [done] }],
  ['Init:Error', 'failed', [waiting('PodInitializing')], { initContainerStatuses: [failed] }],
  ['InvalidImageName', 'failed', [waiting('InvalidImageName')], {}],
  ['Running', 'healthy', [{ ...ready, restartCount: 1 }], readiness('True', 6)],
  ['Running (not ready)', 'starting', [running], readiness('False', 5)],
  ['Running (not ready)', 'failed', [running], readiness('False', 6)],
  ['Running (not ready)', 'failed', [{ ...running, restartCount: 1 }], {}],
  ['Running (not ready)', 'starting', [{ restartCount: 0 }], readiness('False', 6)],
  ['ContainerCreating', 'starting', [running, waiting('ContainerCreating')], readiness('False', 5)],
  ['OOMKilled', 'failed', [ready, exited('OOMKilled', 137)], {}],
  ['Completed', 'failed', [done], {}],
  ['NotReady', 'failed', [done, ready], {}],
  ['Completed', 'completed', [done], { restartPolicy: 'OnFailure' }],
  ['NotReady (partly completed)', 'completed', [done, ready], never],
  ['Completed', 'starting', [done, running], never],
  ['Completed', 'failed', [done, failed], never],
  ['Init:Error', 'failed', [done, ready], { ...never, initContainerStatuses: [failed] }],
  ['Init:Error', 'completed', [done], { ...never, initContainerStatuses: [failed] }],
  ['Completed (phase Failed)', 'failed', [done], { phase: 'Failed', reason: 'Evicted' }],
  ['Evicted', 'failed', [], { phase: 'Failed', reason: 'Evicted' }],
  ['Terminating', 'ending', [ready], { ...readiness('True'), ...deleted }],
  ['Completed', 'completed', [done], { phase: 'Succeeded', ...deleted }],
  ['Error', 'ending', [failed], { phase: 'Failed', ...deleted }],
])('a pod is %s and %s with %j and %j', (label, severity, containerStatuses, fields) => {
  const { deletionTimestamp, restartPolicy, nodeName = 'node-1', ...status } = fields
  const pod: unknown = {
    metadata: { deletionTimestamp },
    spec: { restartPolicy, nodeName },
    status: { phase: 'Running', containerStatuses, ...status },
  }
  expect(describePodState(pod as Pod)).toMatchObject({ status: label.split(' ')[0], label, severity })
})

test.each([
  ['Running', 'Why is Pod a not ready?'],
  ['Pending', 'Why is Pod a Pending?'],
  ['Terminating', 'Why is Pod a Terminating?'],
  ['Error', 'Why does Pod a have the status Error?'],
  ['Init:0/1', 'Why does Pod a have the status Init:0/1?'],
])('the question about the status %s is "%s"', (status, question) => {
  expect(askAboutPodStatus('Pod a', status)).toBe(question)
})
