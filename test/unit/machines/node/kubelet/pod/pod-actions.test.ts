import { describe, expect, test } from 'vitest'
import {
  computePodActions,
  getAllContainersToKill,
  getContainersThatMustStopFirst,
} from '#machines/node/kubelet/pod/pod-actions'
import type { PodRuntimeState } from '#protocol/kubelet'
import {
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  createSandboxStatus,
  makePendingPod,
} from '#test/support/fixtures/kubelet'

const emptyState: PodRuntimeState = { sandboxes: [], containers: [] }
const withStoppedSandbox = (...containers: ReturnType<typeof createContainerStatus>[]): PodRuntimeState => ({
  sandboxes: [createSandboxStatus('NOTREADY')],
  containers,
})

describe('without a sandbox', () => {
  test('creates a sandbox and starts the first container', () => {
    expect(computePodActions(makePendingPod(), emptyState, {})).toMatchObject({
      killPod: true,
      createSandbox: true,
      attempt: 0,
      start: ['c'],
    })
    const init = makePendingPod({ initContainers: [{ name: 'i' }] })
    expect(computePodActions(init, emptyState, {}).start).toEqual(['i'])
  })
  test('does not recreate the sandbox with restartPolicy Never', () => {
    expect(
      computePodActions(makePendingPod({ restartPolicy: 'Never' }), withStoppedSandbox(createExitedContainer(1)), {}),
    ).toMatchObject({
      killPod: true,
      createSandbox: false,
    })
  })
  test('does not recreate the sandbox with OnFailure when all containers succeeded', () => {
    const testPod = makePendingPod({ restartPolicy: 'OnFailure' })
    expect(computePodActions(testPod, withStoppedSandbox(createExitedContainer(0)), {}).createSandbox).toBe(false)
    expect(computePodActions(testPod, withStoppedSandbox(createExitedContainer(1)), {}).createSandbox).toBe(true)
  })
})

describe('init containers', () => {
  const testPod = makePendingPod({
    initContainers: [{ name: 'i' }, { name: 's', restartPolicy: 'Always', startupProbe: {} }, { name: 'j' }],
  })
  const start = (...containers: ReturnType<typeof createContainerStatus>[]) =>
    computePodActions(testPod, createPodRuntimeState(...containers), { s0: { startup: 'success' } }).start
  const sidecar = createContainerStatus({ name: 's' })
  test('starts init containers in order, and proceeds once a sidecar has started', () => {
    expect(start()).toEqual(['i'])
    expect(start(createContainerStatus({ name: 'i' }))).toEqual([])
    expect(start(createExitedContainer(0, { name: 'i' }))).toEqual(['s'])
    expect(start(createExitedContainer(0, { name: 'i' }), sidecar)).toEqual(['j'])
    expect(start(createExitedContainer(0, { name: 'i' }), sidecar, createExitedContainer(0, { name: 'j' }))).toEqual([
      'c',
    ])
    expect(
      computePodActions(testPod, createPodRuntimeState(createExitedContainer(0, { name: 'i' }), sidecar), {}).start,
    ).toEqual([])
  })
  test('restarts a failed init container, or kills the pod with restartPolicy Never', () => {
    expect(start(createExitedContainer(1, { name: 'i' }))).toEqual(['i'])
    expect(
      computePodActions(
        { ...testPod, spec: { ...testPod.spec, restartPolicy: 'Never' } },
        createPodRuntimeState(createExitedContainer(1, { name: 'i' })),
        {},
      ).killPod,
    ).toBe(true)
  })
  test('restarts sidecars that exit or fail a probe', () => {
    expect(
      start(
        createExitedContainer(0, { name: 'i' }),
        createExitedContainer(1, { name: 's' }),
        createContainerStatus({ name: 'j' }),
      ),
    ).toEqual(['s'])
    expect(start(createExitedContainer(1, { name: 's' }), createContainerStatus())).toEqual(['s'])
    const failed = computePodActions(testPod, createPodRuntimeState(sidecar, createContainerStatus()), {
      s0: { liveness: 'failure', startup: 'success' },
    })
    expect(failed.kill).toMatchObject([{ message: 'Init container s failed liveness probe' }])
    expect(failed.start).toEqual(['s'])
  })
})

describe('containers', () => {
  test('does nothing when all containers are running', () => {
    expect(computePodActions(makePendingPod(), createPodRuntimeState(createContainerStatus()), {})).toMatchObject({
      killPod: false,
      kill: [],
      start: [],
    })
  })
  test('restarts a container after a failed startup probe, or kills the pod with restartPolicy Never', () => {
    const probes = { c0: { startup: 'failure' as const } }
    expect(
      computePodActions(makePendingPod(), createPodRuntimeState(createContainerStatus()), probes).kill,
    ).toMatchObject([{ message: 'Container c failed startup probe, will be restarted' }])
    expect(
      computePodActions(
        makePendingPod({ restartPolicy: 'Never' }),
        createPodRuntimeState(createContainerStatus()),
        probes,
      ).killPod,
    ).toBe(true)
  })
})

test('sidecars stop after regular containers and later sidecars', () => {
  const testPod = makePendingPod({
    initContainers: [
      { name: 's', restartPolicy: 'Always' },
      { name: 't', restartPolicy: 'Always' },
    ],
  })
  const kills = getAllContainersToKill(
    testPod,
    createPodRuntimeState(
      createContainerStatus(),
      createContainerStatus({ name: 't' }),
      createContainerStatus({ name: 's' }),
      createExitedContainer(0, { name: 'x' }),
    ),
  )
  expect(kills.map(({ name }) => name)).toEqual(['s', 't', 'c'])
  expect(getContainersThatMustStopFirst(testPod, 's', kills)).toEqual(['t', 'c'])
  expect(getContainersThatMustStopFirst(testPod, 't', kills)).toEqual(['c'])
  expect(getContainersThatMustStopFirst(testPod, 'c', kills)).toEqual([])
})

describe('ephemeral containers', () => {
  const debugged = makePendingPod({ initContainers: [{ name: 'i' }], ephemeralContainers: [{ name: 'dbg' }] })
  test('starts an ephemeral container once, as soon as the sandbox is ready', () => {
    expect(computePodActions(debugged, createPodRuntimeState(), {}).start).toEqual(['dbg', 'i'])
    expect(
      computePodActions(debugged, createPodRuntimeState(createExitedContainer(0, { name: 'i' })), {}).start,
    ).toEqual(['dbg', 'c'])
    expect(
      computePodActions(
        debugged,
        createPodRuntimeState(createContainerStatus(), createExitedContainer(1, { name: 'dbg' })),
        {},
      ).start,
    ).toEqual([])
    expect(computePodActions(debugged, emptyState, {}).start).toEqual(['i'])
  })
  test('kills an ephemeral container when the pod completes', () => {
    const completed = createPodRuntimeState(createExitedContainer(0), createContainerStatus({ name: 'dbg' }))
    const testPod = makePendingPod({ restartPolicy: 'Never', ephemeralContainers: [{ name: 'dbg' }] })
    expect(computePodActions(testPod, completed, {})).toMatchObject({ killPod: true, start: [] })
    expect(getAllContainersToKill(testPod, completed).map(({ name }) => name)).toEqual(['dbg'])
  })
})

test('replaces a container whose image changed, regardless of restartPolicy', () => {
  const old = { userSpecifiedImage: 'nginx:0' }
  const never = makePendingPod({ restartPolicy: 'Never' })
  expect(computePodActions(never, createPodRuntimeState(createContainerStatus(old)), {})).toMatchObject({
    kill: [{ name: 'c', message: 'Container c definition changed, will be restarted' }],
    start: ['c'],
  })
  expect(
    computePodActions(never, createPodRuntimeState(createContainerStatus({ userSpecifiedImage: 'nginx:1' })), {}).kill,
  ).toEqual([])
  const sidecar = { name: 's', image: 'envoy:2', restartPolicy: 'Always' }
  const withSidecar = createPodRuntimeState(
    createContainerStatus(),
    createContainerStatus({ name: 's', userSpecifiedImage: 'envoy:1' }),
  )
  expect(computePodActions(makePendingPod({ initContainers: [sidecar] }), withSidecar, {})).toMatchObject({
    kill: [{ name: 's', message: 'Init container s definition changed' }],
    start: ['s'],
  })
})
