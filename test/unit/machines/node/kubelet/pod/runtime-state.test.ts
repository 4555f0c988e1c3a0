import { expect, test } from 'vitest'
import {
  checkPodSandboxChanged,
  getContainerByName,
  getContainerFieldPath,
  getContainersToDeleteInPod,
  mergePodRuntimeState,
  shouldContainerBeRestarted,
} from '#machines/node/kubelet/pod/runtime-state'
import {
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  createSandboxStatus,
  makePendingPod,
} from '#test/support/fixtures/kubelet'

const testPod = makePendingPod({ initContainers: [{ name: 'i' }] })
test('returns the field path of regular and init containers', () => {
  expect(getContainerFieldPath(testPod, 'c')).toBe('spec.containers{c}')
  expect(getContainerFieldPath(testPod, 'i')).toBe('spec.initContainers{i}')
  expect(getContainerByName(testPod, 'i').name).toBe('i')
})
test.each([
  ['Always', 0, true],
  ['Always', 1, true],
  ['OnFailure', 0, false],
  ['OnFailure', 1, true],
  ['Never', 1, false],
])('restartPolicy %s, exit code %i: restarts = %s', (restartPolicy, code, expected) => {
  expect(
    shouldContainerBeRestarted(
      { name: 'c' },
      makePendingPod({ restartPolicy }),
      createPodRuntimeState(createExitedContainer(code)),
    ),
  ).toBe(expected)
})
test('starts missing and created containers, but not running ones or those of a deleted pod', () => {
  expect(shouldContainerBeRestarted({ name: 'c' }, testPod, createPodRuntimeState(createContainerStatus()))).toBe(false)
  expect(
    shouldContainerBeRestarted({ name: 'c' }, makePendingPod({}, { deletionTimestamp: 'x' }), createPodRuntimeState()),
  ).toBe(false)
  expect(shouldContainerBeRestarted({ name: 'c' }, testPod, createPodRuntimeState())).toBe(true)
  expect(
    shouldContainerBeRestarted(
      { name: 'c' },
      testPod,
      createPodRuntimeState(createContainerStatus({ state: 'CREATED' })),
    ),
  ).toBe(true)
})
test('recreates a stopped sandbox with the next attempt number', () => {
  expect(checkPodSandboxChanged({ sandboxes: [], containers: [] })).toEqual({ changed: true, attempt: 0 })
  expect(checkPodSandboxChanged(createPodRuntimeState())).toEqual({ changed: false, attempt: 0 })
  expect(checkPodSandboxChanged({ sandboxes: [createSandboxStatus('NOTREADY', 1)], containers: [] })).toEqual({
    changed: true,
    attempt: 2,
  })
})
test('merging sorts newest first, replaces by ID and drops removed IDs', () => {
  const current = createPodRuntimeState(createContainerStatus(), createExitedContainer(1, { attempt: 1 }))
  const after = mergePodRuntimeState(
    current,
    { sandboxes: [], containers: [createContainerStatus({ attempt: 2 }), createExitedContainer(0)] },
    ['c1'],
  )
  expect(after.containers.map(({ id, state }) => `${id} ${state}`)).toEqual(['c2 RUNNING', 'c0 EXITED'])
})
test('keeps only the newest exited instance of each container', () => {
  expect(
    getContainersToDeleteInPod(
      createPodRuntimeState(
        createExitedContainer(1, { attempt: 2 }),
        createExitedContainer(1, { attempt: 1 }),
        createExitedContainer(1, { name: 'b' }),
      ),
    ),
  ).toEqual(['c1'])
})
