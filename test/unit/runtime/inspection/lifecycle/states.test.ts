import { expect, test } from 'vitest'
import type { ApiObject } from '#protocol/objects'
import { getStateNames } from '#runtime/inspection/lifecycle/states'

const nameState = (apiVersion: string, kind: string, spec: object, status?: object): string =>
  getStateNames({ apiVersion, kind, metadata: { name: 'web' }, spec, status } as ApiObject).join(' ')

const SETTLED = { observedGeneration: 1, replicas: 2, updatedReplicas: 2, availableReplicas: 2 }
const progressing = (reason: string) => ({ conditions: [{ type: 'Progressing', reason }] })

test.each([
  [{}, {}, 'Available'],
  [{}, { observedGeneration: 0 }, 'NoStatus'],
  [{}, progressing('NewReplicaSetAvailable'), 'Available'],
  [{}, progressing('DeploymentResumed'), 'Available'],
  [{}, progressing('NewReplicaSetCreated'), 'RollingOut'],
  [{}, progressing('FoundNewReplicaSet'), 'RollingOut'],
  [{}, progressing('ReplicaSetUpdated'), 'RollingOut'],
  [{}, progressing('ReplicaSetCreateError'), 'RollingOut'],
  [{}, progressing('ProgressDeadlineExceeded'), 'ProgressDeadlineExceeded'],
  [{}, { updatedReplicas: 1 }, 'RollingOut'],
  [{}, { updatedReplicas: 1, availableReplicas: 0 }, 'RollingOut+Unavailable RollingOut Unavailable'],
  [{}, { availableReplicas: 1 }, 'PartlyAvailable'],
  [{}, { availableReplicas: 0 }, 'Unavailable'],
  [{ paused: true }, { updatedReplicas: 1 }, 'Paused'],
  [{ replicas: 1 }, {}, 'ScalingDown'],
  [{ replicas: 0 }, { replicas: 0, updatedReplicas: 0, availableReplicas: 0 }, 'ScaledToZero'],
])('a Deployment of two pods with the changes %j and %j is %s', (spec, status, names) => {
  expect(nameState('apps/v1', 'Deployment', { replicas: 2, ...spec }, { ...SETTLED, ...status })).toBe(names)
})

test.each([
  [{ updateRevision: 'a', availableReplicas: 1 }, 'PartlyAvailable'],
  [{ updateRevision: 'b', updatedReplicas: 1 }, 'RollingOut'],
  [{ updateRevision: 'b', availableReplicas: 1 }, 'RollingOut'],
  [{ updateRevision: 'b' }, 'Available'],
])('a StatefulSet of two pods at the revision "a" with %j is %s', (changes, names) => {
  const status = { ...SETTLED, currentRevision: 'a', ...changes }
  expect(nameState('apps/v1', 'StatefulSet', { replicas: 2, updateStrategy: { type: 'OnDelete' } }, status)).toBe(names)
})

test.each([
  [0, 'RollingOut'],
  [1, 'Available'],
])('a StatefulSet of two pods with the partition 1 and %i updated pods is %s', (updatedReplicas, names) => {
  const spec = { replicas: 2, updateStrategy: { rollingUpdate: { partition: 1 } } }
  const status = { ...SETTLED, currentRevision: 'a', updateRevision: 'b', updatedReplicas }
  expect(nameState('apps/v1', 'StatefulSet', spec, status)).toBe(names)
})

test.each([
  [{ currentNumberScheduled: 2, updatedNumberScheduled: 1, numberAvailable: 2 }, 'RollingOut'],
  [{ currentNumberScheduled: 1, updatedNumberScheduled: 1, numberAvailable: 1 }, 'PartlyAvailable'],
  [{ currentNumberScheduled: 2, updatedNumberScheduled: 2, numberAvailable: 2 }, 'Available'],
])('a DaemonSet for two nodes with %j is %s', (counts, names) => {
  const status = { observedGeneration: 1, desiredNumberScheduled: 2, ...counts }
  expect(nameState('apps/v1', 'DaemonSet', {}, status)).toBe(names)
})

test.each([
  ['apps/v1', 'ReplicaSet'],
  ['v1', 'ReplicationController'],
])('a %s %s has no rollouts', (apiVersion, kind) => {
  expect(nameState(apiVersion, kind, { replicas: 2 }, { ...SETTLED, updatedReplicas: undefined })).toBe('Available')
})

test.each(['Deployment', 'StatefulSet', 'DaemonSet', 'ReplicaSet'])('a new %s has no state yet', (kind) => {
  expect(nameState('apps/v1', kind, {})).toBe('NoStatus')
})

test.each([
  [{}, undefined, 'Idle'],
  [{ suspend: true }, {}, 'Suspended'],
  [{ suspend: true }, { active: [{ name: 'report-1' }] }, 'Active'],
])('a CronJob with %j and %j is %s', (spec, status, names) => {
  expect(nameState('batch/v1', 'CronJob', spec, status)).toBe(names)
})

test.each([
  [undefined, 'ContainerCreating', 'ContainerCreating'],
  [undefined, 'ErrImagePull', 'ErrImagePull ImagePullBackOff'],
  [undefined, 'ImagePullBackOff', 'ImagePullBackOff'],
  [undefined, 'InvalidImageName', 'InvalidImageName ContainerCreating'],
  [undefined, 'ErrImageNeverPull', 'ErrImageNeverPull ContainerCreating'],
  [undefined, 'CreateContainerError', 'CreateContainerError ContainerCreating'],
  [undefined, 'CrashLoopBackOff', 'CrashLoopBackOff (ContainerCreating) ContainerCreating'],
  ['PodInitializing', 'PodInitializing', 'Init:0/2 Initializing'],
  ['ErrImagePull', 'PodInitializing', 'Init:ErrImagePull ErrImagePull ImagePullBackOff'],
  [
    'CreateContainerConfigError',
    'PodInitializing',
    'Init:CreateContainerConfigError CreateContainerConfigError Initializing',
  ],
  ['CrashLoopBackOff', 'PodInitializing', 'Init:CrashLoopBackOff Initializing'],
])('a pending pod whose init container waits with %s and whose container with %s is %s', (init, main, names) => {
  const status = {
    conditions: [{ type: 'Initialized', status: init === undefined ? 'True' : 'False' }],
    initContainerStatuses: init && [{ state: { waiting: { reason: init } } }],
    containerStatuses: [{ state: { waiting: { reason: main } } }],
  }
  expect(nameState('v1', 'Pod', { nodeName: 'node-1', initContainers: [{}, {}] }, status)).toBe(
    `${names} Starting Pending`,
  )
})

test.each([
  [0, 'Init:1/2 Initializing'],
  [1, 'Init:ExitCode:1 Init:Error Initializing'],
])('a pending pod whose first init container has exited with %i is %s', (exitCode, names) => {
  const status = {
    conditions: [{ type: 'Initialized', status: 'False' }],
    initContainerStatuses: [{ state: { terminated: { exitCode } } }, {}],
  }
  expect(nameState('v1', 'Pod', { nodeName: 'node-1', initContainers: [{}, {}] }, status)).toBe(
    `${names} Starting Pending`,
  )
})

const runningWith = (state: object) => ({ phase: 'Running', containerStatuses: [{ state }] })

test.each([
  [{}, { phase: 'Pending' }, 'Pending (unscheduled) Created Unscheduled Pending'],
  [{ nodeName: 'a' }, { phase: 'Pending' }, 'Pending (scheduled) Scheduled Starting Pending'],
  [{}, { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }, 'Running (ready) Ready Running'],
  [{}, runningWith({ running: {} }), 'Running (not ready) NotReady Running'],
  [{}, runningWith({ terminated: { reason: 'OOMKilled' } }), 'OOMKilled NotReady Running'],
  [{}, runningWith({ waiting: { reason: 'CrashLoopBackOff' } }), 'CrashLoopBackOff Running'],
  [{}, { phase: 'Failed', reason: 'Evicted' }, 'Evicted Failed'],
])('a pod with %j and %j is %s', (spec, status, names) => {
  expect(nameState('v1', 'Pod', spec, status)).toBe(names)
})

const waiting = (reason: string) => ({ state: { waiting: { reason } } })
const exited = (reason: string, exitCode = 1) => ({ state: { terminated: { reason, exitCode } } })
const crashLooping = waiting('CrashLoopBackOff')
const ready = { ready: true, state: { running: {} } }

test.each([
  ['Unknown (phase Running) NotReady', 'Running', [], [exited('Unknown')]],
  ['ErrImagePull (phase Running) NotReady', 'Running', [], [waiting('ErrImagePull')]],
  ['ImagePullBackOff (phase Running) NotReady', 'Running', [], [waiting('ImagePullBackOff')]],
  ['InvalidImageName (phase Running) NotReady', 'Running', [], [waiting('InvalidImageName')]],
  ['Error CrashLoopBackOff', 'Running', [], [exited('Error'), crashLooping]],
  ['NotReady (phase Running) CrashLoopBackOff', 'Running', [], [exited('Completed', 0), crashLooping, ready]],
  ['Init:CrashLoopBackOff (phase Running) CrashLoopBackOff', 'Running', [crashLooping], []],
  ['Init:Error (phase Failed)', 'Failed', [exited('Error')], []],
  [
    'ContainerCreating (ImagePullBackOff) ImagePullBackOff Starting',
    'Pending',
    [],
    [waiting('ContainerCreating'), waiting('ImagePullBackOff')],
  ],
])(
  'the STATUS does not move a pod to another group or phase: %s %s',
  (names, phase, initContainerStatuses, containerStatuses) => {
    const status = { phase, initContainerStatuses, containerStatuses }
    expect(nameState('v1', 'Pod', { nodeName: 'a' }, status)).toBe(`${names} ${phase}`)
  },
)

test.each(['SuccessCriteriaMet', 'FailureTarget'])('a Job with the condition %s also counts as Running', (type) => {
  expect(nameState('batch/v1', 'Job', {}, { conditions: [{ type, status: 'True' }] })).toBe(`${type} Running`)
})

test.each([
  ['Unschedulable', 'Pending (unschedulable) Unschedulable Unscheduled Pending'],
  ['SchedulingGated', 'SchedulingGated Unscheduled Pending'],
])('a pod that has no node for the reason %s is %s', (reason, names) => {
  const conditions = [{ type: 'PodScheduled', status: 'False', reason }]
  expect(nameState('v1', 'Pod', {}, { phase: 'Pending', conditions })).toBe(names)
})

test.each([
  ['PersistentVolumeClaim', 'Bound'],
  ['Pod', 'Running'],
])('a terminating %s also counts as its phase', (kind, phase) => {
  const metadata = { name: 'web', deletionTimestamp: '2026-01-01T00:00:00Z' }
  const object = { apiVersion: 'v1', kind, metadata, spec: {}, status: { phase } }
  expect(getStateNames(object as ApiObject)).toEqual(['Terminating', phase])
})
