import { expect, test } from 'vitest'
import {
  doesRelistRaceWithSync,
  finishPodSync,
  formatGrpcError,
  getMountBackoffMs,
  handlePodRelisted,
  toCriError,
} from '#machines/node/kubelet/pod/sync-pod'
import { createPodWorkerContext } from '#machines/node/kubelet/pod/worker'
import {
  callLostEvent,
  createExitedContainer,
  createPodRuntimeState,
  createPodWorkerInput,
  criFailure,
  START_TIME_MS,
} from '#test/support/fixtures/kubelet'

const createContext = (overrides = {}) => ({
  ...createPodWorkerContext(createPodWorkerInput()),
  syncRequested: false,
  ...overrides,
})

test('a relist without changes does not request a sync', () => {
  expect(
    handlePodRelisted(createContext(), { type: 'pod.relisted', changed: { sandboxes: [], containers: [] } })[0]
      .syncRequested,
  ).toBe(false)
  expect(
    handlePodRelisted(createContext(), { type: 'pod.relisted', changed: createPodRuntimeState() })[0].syncRequested,
  ).toBe(true)
})
test('only a relist with several events can race with a sync', () => {
  const sampleRaces = (changed: ReturnType<typeof createPodRuntimeState>) =>
    Array.from({ length: 400 }, (_, seed) =>
      doesRelistRaceWithSync({ type: 'pod.relisted', changed } as never, seed, START_TIME_MS),
    )
  const raceCount = sampleRaces(createPodRuntimeState(createExitedContainer(1))).filter(Boolean).length
  expect(raceCount).toBeGreaterThan(60)
  expect(raceCount).toBeLessThan(140)
  expect(sampleRaces(createPodRuntimeState())).not.toContain(true)
  expect(doesRelistRaceWithSync({ type: 'pod.updated' }, 1, START_TIME_MS)).toBe(false)
})
test('queues an old exited container for removal but keeps it for one more status', () => {
  const [change, effects] = handlePodRelisted(
    createContext({ runtimeState: createPodRuntimeState(createExitedContainer(1)) }),
    {
      type: 'pod.relisted',
      changed: { sandboxes: [], containers: [createExitedContainer(1, { attempt: 1 })] },
    },
  )
  expect(change).toMatchObject({ removed: ['c0'], runtimeState: { containers: [{ id: 'c1' }, { id: 'c0' }] } })
  expect(effects).toMatchObject([{ event: { type: 'cleanup.request', containers: ['c0'] } }])
})
test('a full relist replaces the runtime state', () => {
  const [change] = handlePodRelisted(createContext({ runtimeState: createPodRuntimeState(createExitedContainer(1)) }), {
    type: 'pod.relisted',
    changed: createPodRuntimeState(),
    isFullList: true,
  })
  expect(change.runtimeState?.containers).toEqual([])
})
test('retries a failed sync after 10 to 15 s, rounded up to a tick', () => {
  expect(finishPodSync(createContext(), 1, START_TIME_MS)[0]).toMatchObject({ syncedAt: START_TIME_MS, retryAt: 0 })
  for (const seed of [1, 2, 3, 4, 5]) {
    const [{ retryAt = 0 }] = finishPodSync(createContext({ failed: true }), seed, START_TIME_MS + 300)
    expect(retryAt % 1_000).toBe(0)
    expect(retryAt - START_TIME_MS).toBeGreaterThanOrEqual(11_000)
    expect(retryAt - START_TIME_MS).toBeLessThanOrEqual(16_000)
  }
})
test('mount backoff doubles from 0.5 s up to 122 s', () => {
  expect([1, 2, 3, 20].map((mountAttempts) => getMountBackoffMs(createContext({ mountAttempts })))).toEqual([
    500, 1_000, 2_000, 122_000,
  ])
})
test('maps CRI failures, lost calls and timeouts to gRPC errors', () => {
  expect(formatGrpcError(toCriError(criFailure('x', 'NotFound'), 'containerd/n'))).toBe(
    'rpc error: code = NotFound desc = x',
  )
  expect(toCriError(callLostEvent('runtime'), 'cri-o/n')).toEqual({
    code: 'Unavailable',
    error: expect.stringContaining('crio.sock'),
  })
  expect(toCriError({ type: 'xstate.after' }, 'containerd/n').error).toBe('context deadline exceeded')
})
