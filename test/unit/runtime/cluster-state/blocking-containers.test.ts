import { expect, test } from 'vitest'
import type { core, Pod } from '#protocol/objects'
import { hasOutlastedExit } from '#runtime/cluster-state/diagnosis/pods'
import { findBlockingPod } from '#runtime/cluster-state/diagnosis/workloads'
import { findBlockingExit, listBlockingContainers } from '#runtime/cluster-state/queries/workloads'
import { makePod } from '#test/support/make-pod'

const STATES = {
  ready: { ready: true, state: { running: {} } },
  unready: { state: { running: {} } },
  completed: { state: { terminated: { exitCode: 0 } } },
  failed: { state: { terminated: { exitCode: 1 } } },
  queued: { state: { waiting: { reason: 'PodInitializing' } } },
}
type State = keyof typeof STATES

/** Each container is named after its state. A sidecar is a restartable init container. */
function makePodInStates(
  restartPolicy: string,
  phase: string,
  states: readonly State[],
  sidecars: readonly State[] = [],
) {
  const containerStatuses = states.map((name) => ({ name, ...STATES[name] }))
  const initContainerStatuses = sidecars.map((name) => ({ name: `sidecar ${name}`, ...STATES[name] }))
  const spec = {
    restartPolicy,
    containers: containerStatuses.map(({ name }) => ({ name })),
    initContainers: initContainerStatuses.map(({ name }) => ({ name, restartPolicy: 'Always' })),
  }
  return makePod('web', { spec, status: { phase, containerStatuses, initContainerStatuses } })
}

test.each<[string, string, State[], State[], string[]]>([
  ['Always', 'Running', ['ready', 'unready', 'failed'], [], ['unready', 'failed']],
  ['Always', 'Running', ['completed', 'ready'], [], ['completed']],
  ['OnFailure', 'Running', ['completed', 'ready'], ['ready'], ['ready']],
  ['OnFailure', 'Running', ['failed', 'ready'], [], ['failed']],
  ['Never', 'Running', ['completed', 'unready'], [], ['unready']],
  ['Never', 'Running', ['ready', 'failed'], [], ['failed', 'ready']],
  ['Never', 'Running', ['ready', 'unready'], [], ['unready']],
  ['Never', 'Failed', ['completed', 'failed'], ['failed'], ['failed']],
  ['Always', 'Pending', ['queued'], ['unready'], ['sidecar unready']],
  ['Always', 'Pending', ['queued'], ['queued'], ['sidecar queued']],
])(
  'with the policy %s, a %s pod with %j and the sidecars %j is blocked by %j',
  (policy, phase, states, sidecars, names) => {
    expect(listBlockingContainers(makePodInStates(policy, phase, states, sidecars)).map(({ name }) => name)).toEqual(
      names,
    )
  },
)

test('an init container that has failed its pod is blamed, and not the sidecar before it', () => {
  const pod = makePodInStates('Never', 'Failed', ['queued'], ['completed', 'failed'])
  const initContainers = [{ name: 'sidecar completed', restartPolicy: 'Always' }, { name: 'sidecar failed' }]
  const [blocking] = listBlockingContainers({ ...pod, spec: { ...pod.spec, initContainers } } as Pod)
  expect(blocking?.name).toBe('sidecar failed')
})

test('a sidecar that has exited with 0 is restarted, so it has not completed', () => {
  const pod = makePodInStates('Never', 'Running', ['ready'], ['completed'])
  expect(listBlockingContainers(pod).map(({ name }) => name)).toEqual(['sidecar completed'])
})

test.each([
  ['CrashLoopBackOff', true],
  ['PreStartHookError', true],
  ['RunContainerError', true],
  ['PostStartHookError', true],
  ['ImagePullBackOff', false],
  ['CreateContainerConfigError', false],
  ['ContainerCreating', false],
])('whether a container that waits with %s is blocked by its last exit: %s', (reason, isBlocked) => {
  const status = { state: { waiting: { reason } }, lastState: { terminated: { exitCode: 1 } } } as core.ContainerStatus
  expect(findBlockingExit(status) !== undefined).toBe(isBlocked)
})

test.each([
  ['Error', 50_000, false],
  ['Error', 50_001, true],
  ['Unknown', 10_000, false],
  ['Unknown', 10_001, true],
  ['StartError', 10_001, true],
])('after a run of 20s that ended with %s, whether %i ms outlast it: %s', (reason, runMs, hasOutlasted) => {
  const startedAt = '2025-01-01T00:01:00Z'
  const terminated = { reason, startedAt: '2025-01-01T00:00:00Z', finishedAt: '2025-01-01T00:00:20Z' }
  const status = { state: { running: { startedAt } }, lastState: { terminated } } as core.ContainerStatus
  expect(hasOutlastedExit(status, Date.parse(startedAt) + runMs)).toBe(hasOutlasted)
  expect(hasOutlastedExit({ ...status, state: { waiting: {} } }, Infinity)).toBe(false)
})

test('a failed pod is blamed only if no other pod has a problem', () => {
  const succeeded = makePodInStates('Never', 'Succeeded', ['completed'])
  const failed = makePodInStates('Never', 'Failed', ['failed'])
  const pending = makePodInStates('Never', 'Pending', ['queued'])
  expect(findBlockingPod([succeeded, failed, pending])).toBe(pending)
  expect(findBlockingPod([succeeded, failed])).toBe(failed)
})
