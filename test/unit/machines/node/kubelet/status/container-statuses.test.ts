import { expect, test } from 'vitest'
import {
  buildContainerStatuses,
  buildEphemeralContainerStatuses,
  buildInitContainerStatuses,
  type ContainerStatusInputs,
  needsImmediateReadinessProbe,
  parseContainerId,
} from '#machines/node/kubelet/status/container-statuses'
import {
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  makePendingPod,
} from '#test/support/fixtures/kubelet'

const createInputs = (overrides: Partial<ContainerStatusInputs> = {}): ContainerStatusInputs => ({
  pod: makePendingPod(),
  running: { sandboxes: [], containers: [] },
  old: {},
  startErrors: {},
  probes: {},
  probing: true,
  ...overrides,
})
const buildFirstStatus = (overrides: Partial<ContainerStatusInputs>) =>
  buildContainerStatuses(createInputs(overrides))[0]
const error = { c: { reason: 'CrashLoopBackOff', message: 'back-off' } } as const

test('a container that was never created is waiting', () => {
  expect(buildFirstStatus({})).toEqual({
    name: 'c',
    image: 'nginx:1',
    imageID: '',
    lastState: {},
    ready: false,
    restartCount: 0,
    started: false,
    state: { waiting: { reason: 'ContainerCreating' } },
  })
  expect(buildFirstStatus({ pod: makePendingPod({ initContainers: [{ name: 'i' }] }) })?.state).toEqual({
    waiting: { reason: 'PodInitializing' },
  })
})
test('a running container that the runtime lost counts as a restart', () => {
  const old = {
    containerStatuses: [{ name: 'c', image: '', imageID: '', ready: true, restartCount: 1, state: { running: {} } }],
  }
  expect(buildFirstStatus({ old })).toMatchObject({
    restartCount: 2,
    lastState: { terminated: { reason: 'ContainerStatusUnknown', exitCode: 137 } },
  })
})
test('the exit of the previous instance becomes lastState', () => {
  expect(
    buildFirstStatus({
      running: createPodRuntimeState(createContainerStatus({ attempt: 1 }), createExitedContainer(3)),
    }),
  ).toMatchObject({
    containerID: 'containerd://c1',
    restartCount: 1,
    ready: true,
    started: true,
    lastState: { terminated: { exitCode: 3, containerID: 'containerd://c0', reason: 'Error' } },
  })
})
test('a start error makes the container waiting and moves its exit to lastState', () => {
  expect(
    buildFirstStatus({ running: createPodRuntimeState(createExitedContainer(1)), startErrors: error }),
  ).toMatchObject({
    state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off' } },
    lastState: { terminated: { exitCode: 1 } },
  })
  expect(
    buildFirstStatus({
      pod: makePendingPod({ restartPolicy: 'Never' }),
      running: createPodRuntimeState(createExitedContainer(1)),
      startErrors: error,
    })?.state?.terminated?.exitCode,
  ).toBe(1)
})
test('the termination message falls back to the log tail', () => {
  const fallbackContainer = { name: 'c', image: 'x', terminationMessagePolicy: 'FallbackToLogsOnError' }
  const message = (overrides: object) =>
    buildFirstStatus({
      pod: makePendingPod({ containers: [fallbackContainer] }),
      running: createPodRuntimeState(createExitedContainer(1, overrides)),
    })?.state?.terminated?.message
  expect(message({ logTail: 'log' })).toBe('log')
  expect(message({ terminationMessage: 'own', logTail: 'log', message: 'why' })).toBe('why: own')
  expect(message({})).toBeUndefined()
})
test('started and ready follow probe results once the probe workers exist', () => {
  const testPod = makePendingPod({ containers: [{ name: 'c', image: 'x', readinessProbe: {}, startupProbe: {} }] })
  const statusWithProbes = (probes: ContainerStatusInputs['probes'], probing = true) =>
    buildFirstStatus({ pod: testPod, running: createPodRuntimeState(createContainerStatus()), probes, probing })
  expect(statusWithProbes({})).toMatchObject({ started: false, ready: false })
  expect(statusWithProbes({ c0: { startup: 'success' } })).toMatchObject({ started: true, ready: false })
  expect(statusWithProbes({ c0: { startup: 'success', readiness: 'success' } })).toMatchObject({
    started: true,
    ready: true,
  })
  expect(statusWithProbes({}, false)).toMatchObject({ started: true, ready: true })
  expect(
    needsImmediateReadinessProbe(
      testPod.spec.containers[0] as never,
      statusWithProbes({ c0: { startup: 'success' } }) as never,
      {},
    ),
  ).toBe(true)
})
test('an init container is ready when it succeeded, a sidecar while it runs', () => {
  const testPod = makePendingPod({ initContainers: [{ name: 'i' }, { name: 's', restartPolicy: 'Always' }] })
  const statuses = buildInitContainerStatuses(
    createInputs({
      pod: testPod,
      running: createPodRuntimeState(createExitedContainer(0, { name: 'i' }), createContainerStatus({ name: 's' })),
    }),
  )
  expect(statuses.map(({ ready }) => ready)).toEqual([true, true])
})
test('regular statuses are in the order of their names', () => {
  const testPod = makePendingPod({ containers: [{ name: 'b' }, { name: 'a' }] })
  expect(buildContainerStatuses(createInputs({ pod: testPod })).map(({ name }) => name)).toEqual(['a', 'b'])
  expect(parseContainerId('containerd://x')).toBe('x')
})
test('reports volume mounts with their read-only mode', () => {
  const testPod = makePendingPod({
    containers: [
      {
        name: 'c',
        volumeMounts: [
          { name: 'v', mountPath: '/v', readOnly: true },
          { name: 'w', mountPath: '/w' },
          { name: 'x', mountPath: '/x', readOnly: true, recursiveReadOnly: 'IfPossible' },
        ],
      },
    ],
  })
  expect(buildFirstStatus({ pod: testPod })?.volumeMounts).toEqual([
    { name: 'v', mountPath: '/v', readOnly: true, recursiveReadOnly: 'Disabled' },
    { name: 'w', mountPath: '/w' },
    { name: 'x', mountPath: '/x', readOnly: true, recursiveReadOnly: 'Enabled' },
  ])
})
test('ephemeral containers omit started and are never ready', () => {
  const debugged = makePendingPod({ ephemeralContainers: [{ name: 'z' }, { name: 'a' }] })
  const [first, second] = buildEphemeralContainerStatuses(
    createInputs({ pod: debugged, running: createPodRuntimeState(createContainerStatus({ name: 'z' })) }),
  )
  expect(first).toMatchObject({ name: 'a', ready: false, state: { waiting: { reason: 'ContainerCreating' } } })
  expect(second).toMatchObject({ name: 'z', ready: false, state: { running: {} } })
  expect(second).not.toHaveProperty('started')
})
