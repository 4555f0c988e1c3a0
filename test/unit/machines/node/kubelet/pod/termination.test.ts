import { expect, test } from 'vitest'
import {
  handleStoppedContainers,
  removePodFromRuntime,
  stopProbeWorkers,
  syncTerminatedPod,
} from '#machines/node/kubelet/pod/termination'
import { createPodWorkerContext } from '#machines/node/kubelet/pod/worker'
import {
  createContainerStatus,
  createExitedContainer,
  createPodRuntimeState,
  createPodWorkerInput,
  makePendingPod,
  POD_WORKER_ADDRESS,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'

const createContext = (overrides = {}) => ({
  ...createPodWorkerContext(createPodWorkerInput()),
  runtimeState: createPodRuntimeState(createContainerStatus()),
  ...overrides,
})

test('applies the final container list immediately and marks the sandbox not ready', () => {
  const [change, effects] = handleStoppedContainers(createContext(), [createExitedContainer(0)], {
    at: START_TIME_MS,
    skewMs: 0,
  })
  expect(change.runtimeState?.sandboxes[0]?.state).toBe('NOTREADY')
  expect(change.status).toMatchObject({ phase: 'Succeeded' })
  expect(effects).toMatchObject([{ to: 'kubelet/node-1' }, { event: { couldHaveRunningContainers: false } }])
})
test('reports termination but no status for a deleted pod', () => {
  const [, effects] = syncTerminatedPod(createContext({ removedFromApi: true }), { at: START_TIME_MS, skewMs: 0 })
  expect(effects).toMatchObject([{ to: 'kubelet/node-1', event: { type: 'pod.terminated', uid: 'u1' } }])
})
test('stops only started probes and removes only existing containers', () => {
  const testPod = makePendingPod({ containers: [{ name: 'c', livenessProbe: {}, readinessProbe: {} }] })
  expect(
    stopProbeWorkers(createContext({ pod: testPod, probesStarted: true }), POD_WORKER_ADDRESS, ['liveness', 'startup']),
  ).toMatchObject([{ do: 'stop', address: 'probe-worker/node-1/default/web/c/liveness' }])
  expect(stopProbeWorkers(createContext({ pod: testPod }), POD_WORKER_ADDRESS, ['liveness'])).toEqual([])
  expect(removePodFromRuntime(createContext({ runtimeState: { sandboxes: [], containers: [] } }))).toEqual([])
})
