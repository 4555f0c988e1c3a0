import { expect, test } from 'vitest'
import {
  applyProbeResultToPodStatus,
  buildRejectedPodStatus,
  buildTerminatedPodStatus,
  generateApiPodStatus,
  type PodStatusInputs,
} from '#machines/node/kubelet/status/pod-status'
import {
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  makePendingPod,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'

const createInputs = (overrides: Partial<PodStatusInputs> = {}): PodStatusInputs => ({
  pod: makePendingPod(),
  running: { sandboxes: [], containers: [] },
  old: {},
  startErrors: {},
  probes: {},
  probing: true,
  hostIP: '192.168.1.1',
  terminal: false,
  failure: undefined,
  ...overrides,
})

test('preserves startTime and the lastTransitionTime of unchanged conditions', () => {
  const first = generateApiPodStatus(createInputs(), START_TIME_MS)
  const second = generateApiPodStatus(
    createInputs({ old: first, running: createPodRuntimeState(createContainerStatus()) }),
    START_TIME_MS + 5_000,
  )
  expect(second).toMatchObject({
    phase: 'Running',
    startTime: '1970-01-02T00:00:00Z',
    podIP: '10.0.0.1',
    podIPs: [{ ip: '10.0.0.1' }],
  })
  expect(
    second.conditions?.map(({ type, lastTransitionTime }) => `${type} ${lastTransitionTime?.slice(17, 19)}`),
  ).toEqual(['PodReadyToStartContainers 05', 'Initialized 00', 'Ready 05', 'ContainersReady 05', 'PodScheduled 00'])
})
test('generating the status again gives the same result', () => {
  const once = generateApiPodStatus(
    createInputs({ running: createPodRuntimeState(createContainerStatus()) }),
    START_TIME_MS,
  )
  expect(
    generateApiPodStatus(
      createInputs({ running: createPodRuntimeState(createContainerStatus()), old: once }),
      START_TIME_MS + 9_000,
    ),
  ).toEqual(once)
})
test('keeps a terminal phase, and a kubelet failure reason forces Failed', () => {
  expect(
    generateApiPodStatus(
      createInputs({
        old: { phase: 'Failed', reason: 'Evicted' },
        running: createPodRuntimeState(createContainerStatus()),
      }),
      START_TIME_MS,
    ),
  ).toMatchObject({
    phase: 'Failed',
    reason: 'Evicted',
  })
  const failure = { reason: 'DeadlineExceeded', message: 'late' }
  expect(
    generateApiPodStatus(
      createInputs({ running: createPodRuntimeState(createContainerStatus()), failure }),
      START_TIME_MS,
    ),
  ).toMatchObject({
    phase: 'Failed',
    ...failure,
  })
})
test('a hostNetwork pod uses the host IP, and other pods keep their IP after the sandbox is removed', () => {
  expect(generateApiPodStatus(createInputs({ pod: makePendingPod({ hostNetwork: true }) }), START_TIME_MS).podIP).toBe(
    '192.168.1.1',
  )
  expect(generateApiPodStatus(createInputs({ old: { podIPs: [{ ip: '10.0.0.9' }] } }), START_TIME_MS).podIP).toBe(
    '10.0.0.9',
  )
})
test('keeps conditions of other clients and lists them first', () => {
  const gate = { type: 'x/g', status: 'True' }
  const testPod = { ...makePendingPod(), status: { conditions: [gate] } }
  expect(generateApiPodStatus(createInputs({ pod: testPod }), START_TIME_MS).conditions?.[0]).toEqual(gate)
})
test('a probe result updates one container and the readiness conditions', () => {
  const testPod = makePendingPod({ containers: [{ name: 'c', image: 'x', readinessProbe: {} }] })
  const before = generateApiPodStatus(
    createInputs({ pod: testPod, running: createPodRuntimeState(createContainerStatus()) }),
    START_TIME_MS,
  )
  const after = applyProbeResultToPodStatus(testPod, before, 'containerd://c0', { ready: true }, START_TIME_MS + 1_000)
  expect(after.containerStatuses?.[0]?.ready).toBe(true)
  expect(after.conditions?.filter(({ status }) => status === 'True')).toHaveLength(5)
})
test('the final status marks unterminated containers ContainerStatusUnknown unless the pod never initialized', () => {
  const neverStarted = generateApiPodStatus(createInputs(), START_TIME_MS)
  expect(buildTerminatedPodStatus(makePendingPod(), neverStarted, START_TIME_MS)).toMatchObject({
    phase: 'Failed',
    containerStatuses: [{ state: { terminated: { exitCode: 137, reason: 'ContainerStatusUnknown' } } }],
  })
  const init = makePendingPod({ initContainers: [{ name: 'i' }] })
  expect(
    buildTerminatedPodStatus(init, generateApiPodStatus(createInputs({ pod: init }), START_TIME_MS), START_TIME_MS)
      .containerStatuses?.[0]?.state?.waiting,
  ).toBeDefined()
  const done = {
    ...init,
    status: {
      initContainerStatuses: [
        { name: 'i', image: '', imageID: '', ready: true, restartCount: 0, state: { terminated: { exitCode: 0 } } },
      ],
    },
  }
  const initializedStatus = generateApiPodStatus(
    createInputs({ pod: done, running: createPodRuntimeState(createExitedContainer(0, { name: 'i' })) }),
    START_TIME_MS,
  )
  expect(
    buildTerminatedPodStatus(done, initializedStatus, START_TIME_MS).containerStatuses?.[0]?.state?.terminated
      ?.exitCode,
  ).toBe(137)
})
test('a rejected pod has only phase, reason, message and startTime', () => {
  expect(buildRejectedPodStatus(makePendingPod(), 'OutOfcpu', 'no', START_TIME_MS)).toEqual({
    phase: 'Failed',
    reason: 'OutOfcpu',
    message: 'Pod was rejected: no',
    startTime: '1970-01-02T00:00:00Z',
  })
})
test.each([
  ['Failed', 0, 'Failed'],
  ['Succeeded', 1, 'Succeeded'],
  ['Running', 0, 'Succeeded'],
] as const)(
  'a pod that is %s in the API, and whose container has exited with %i, is %s',
  (phase, exitCode, expected) => {
    const pod = { ...makePendingPod(), status: { phase } }
    const running = createPodRuntimeState(createExitedContainer(exitCode))
    expect(generateApiPodStatus(createInputs({ pod, running, terminal: true }), START_TIME_MS).phase).toBe(expected)
  },
)
