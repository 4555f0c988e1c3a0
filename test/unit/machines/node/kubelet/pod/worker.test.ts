import { expect, test } from 'vitest'
import {
  calculateEffectiveGracePeriod,
  createPodWorkerContext,
  getDelayToActiveDeadlineMs,
  hasRelistedSinceLastSync,
  setPodStatus,
  shouldPodTerminate,
} from '#machines/node/kubelet/pod/worker'
import { probeWorkerActor } from '#protocol/kubelet'
import { createPodWorkerInput, makePendingPod, POD_WORKER_ADDRESS, START_TIME_MS } from '#test/support/fixtures/kubelet'

const createContext = (workerPod = makePendingPod(), overrides = {}) => ({
  ...createPodWorkerContext(createPodWorkerInput(workerPod)),
  ...overrides,
})

test('derives per-pod actor addresses from the worker address', () => {
  expect(probeWorkerActor.beside(POD_WORKER_ADDRESS, 'c', 'liveness')).toBe(
    'probe-worker/node-1/default/web/c/liveness',
  )
})
test('a pod terminates when it is being deleted, removed or in a terminal phase', () => {
  expect(shouldPodTerminate(createContext())).toBe(false)
  expect(shouldPodTerminate(createContext(makePendingPod({}, { deletionTimestamp: 'x' })))).toBe(true)
  expect(shouldPodTerminate(createContext(makePendingPod(), { removedFromApi: true }))).toBe(true)
  expect(shouldPodTerminate(createContext({ ...makePendingPod(), status: { phase: 'Failed' } }))).toBe(true)
})
test('a relist counts when it came after the last sync', () => {
  expect(
    hasRelistedSinceLastSync(createContext(makePendingPod(), { syncedAt: START_TIME_MS }), START_TIME_MS + 999),
  ).toBe(false)
  expect(
    hasRelistedSinceLastSync(createContext(makePendingPod(), { syncedAt: START_TIME_MS + 1 }), START_TIME_MS + 1_000),
  ).toBe(true)
})
test('the grace period comes from the deletion or the spec, defaults to 30 s and is at least 1 s', () => {
  expect(calculateEffectiveGracePeriod(createContext())).toBe(30)
  expect(calculateEffectiveGracePeriod(createContext(makePendingPod({ terminationGracePeriodSeconds: 5 })))).toBe(5)
  expect(calculateEffectiveGracePeriod(createContext(makePendingPod({}, { deletionGracePeriodSeconds: 0 })))).toBe(1)
})
test('the deadline counts from the start of the pod', () => {
  const status = { startTime: '1970-01-02T00:00:00Z' }
  expect(
    getDelayToActiveDeadlineMs(
      createContext(makePendingPod({ activeDeadlineSeconds: 60 }), { status }),
      START_TIME_MS + 20_000,
    ),
  ).toBe(40_000)
  expect(getDelayToActiveDeadlineMs(createContext(makePendingPod(), { status }), START_TIME_MS)).toBeUndefined()
})
test('sends a cached status again only when forced', () => {
  const workerContext = createContext(makePendingPod(), { isStatusCached: true })
  expect(setPodStatus(workerContext, { phase: 'Pending' }, { mayRun: true })).toEqual([])
  expect(
    setPodStatus(workerContext, { phase: 'Pending' }, { mayRun: false, finished: true, force: true }),
  ).toMatchObject([{ event: { finished: true } }])
})
