import { expect, test } from 'vitest'
import {
  generateContainersReadyCondition,
  generatePodConditions,
  generatePodReadyCondition,
  isKubeletOwnedCondition,
} from '#machines/node/kubelet/status/conditions'
import type { core } from '#protocol/objects'
import { makePendingPod } from '#test/support/fixtures/kubelet'

const createStatus = (name: string, isReady: boolean): core.ContainerStatus => ({
  name,
  image: '',
  imageID: '',
  ready: isReady,
  started: isReady,
  restartCount: 0,
  state: isReady ? { running: {} } : { waiting: {} },
})

test('ContainersReady lists unready containers, including sidecars', () => {
  const testPod = makePendingPod({
    containers: [{ name: 'a' }, { name: 'b' }],
    initContainers: [{ name: 's', restartPolicy: 'Always' }],
  })
  expect(
    generateContainersReadyCondition(
      testPod,
      [createStatus('s', false), createStatus('a', false), createStatus('b', true)],
      'Running',
    ),
  ).toMatchObject({
    reason: 'ContainersNotReady',
    message: 'containers with unready status: [s a]',
  })
  expect(generateContainersReadyCondition(testPod, [createStatus('a', true)], 'Running').message).toBe(
    'containers with unknown status: [s b]',
  )
})
test('ContainersReady has reason PodCompleted or PodFailed in a terminal phase', () => {
  expect(generateContainersReadyCondition(makePendingPod(), [createStatus('c', false)], 'Succeeded').reason).toBe(
    'PodCompleted',
  )
  expect(generateContainersReadyCondition(makePendingPod(), [createStatus('c', false)], 'Failed').reason).toBe(
    'PodFailed',
  )
})
test('Ready requires every readiness gate to be True', () => {
  const testPod = makePendingPod({ readinessGates: [{ conditionType: 'x/g' }, { conditionType: 'x/h' }] })
  expect(
    generatePodReadyCondition(testPod, [createStatus('c', true)], 'Running', [{ type: 'x/h', status: 'False' }]),
  ).toMatchObject({
    reason: 'ReadinessGatesNotReady',
    message:
      'corresponding condition of pod readiness gate "x/g" does not exist., ' +
      'the status of pod readiness gate "x/h" is not "True", but False',
  })
  const satisfiedGates = [
    { type: 'x/g', status: 'True' },
    { type: 'x/h', status: 'True' },
  ]
  expect(generatePodReadyCondition(testPod, [createStatus('c', true)], 'Running', satisfiedGates).status).toBe('True')
})
test('Initialized reflects the init container statuses', () => {
  const testPod = makePendingPod({ initContainers: [{ name: 'i' }, { name: 'j' }] })
  const [, initialized] = generatePodConditions(
    testPod,
    [createStatus('i', false), createStatus('c', false)],
    'Pending',
    false,
    [],
  )
  expect(initialized).toMatchObject({
    reason: 'ContainersNotInitialized',
    message: 'containers with unknown status: [j], containers with incomplete status: [i]',
  })
  expect(
    generatePodConditions(
      testPod,
      [createStatus('i', true), createStatus('j', true), createStatus('c', false)],
      'Succeeded',
      false,
      [],
    )[1]?.reason,
  ).toBe('PodCompleted')
  expect(
    generatePodConditions(testPod, [createStatus('c', true)], 'Running', true, []).map((condition) => condition.status),
  ).toEqual(['True', 'True', 'True', 'True', 'True'])
  expect(isKubeletOwnedCondition({ type: 'DisruptionTarget', status: 'True' })).toBe(false)
})
