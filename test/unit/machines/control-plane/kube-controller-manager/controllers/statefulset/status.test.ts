import { expect, test } from 'vitest'
import { resolveFeatures } from '#api/versions/features'
import {
  calculateStatefulSetStatus,
  getAvailabilityCheckDelayMs,
  isStatefulSetStatusUpToDate,
} from '#machines/control-plane/kube-controller-manager/controllers/statefulset/status'
import type { StatefulSet } from '#protocol/objects'
import { FIRST_REVISION, makePods, makeStatefulPod, makeStatefulSet, SECOND_REVISION } from './fixtures.ts'

const NOW_MS = 86_400_000
const REVISIONS = { current: FIRST_REVISION.metadata.name, updated: SECOND_REVISION.metadata.name, collisions: 0 }
const status = (pods: ReturnType<typeof makePods>, replaced = 0, set: StatefulSet = makeStatefulSet()) =>
  calculateStatefulSetStatus(set, pods, REVISIONS, replaced, NOW_MS, resolveFeatures({ kubernetesVersion: '1.36' }))

test('counts pods by readiness, and non-terminating pods by revision', () => {
  const pods = [
    makeStatefulPod(0),
    makeStatefulPod(1, { ready: false }),
    makeStatefulPod(2, { revision: SECOND_REVISION }),
    makeStatefulPod(3, { deleted: true }),
  ]
  expect(status(pods)).toEqual({
    observedGeneration: 1,
    replicas: 4,
    readyReplicas: 3,
    availableReplicas: 3,
    currentReplicas: 2,
    updatedReplicas: 1,
    currentRevision: FIRST_REVISION.metadata.name,
    updateRevision: SECOND_REVISION.metadata.name,
    collisionCount: 0,
  })
})

test('a pod deleted for an update is excluded from currentReplicas', () => {
  expect(status(makePods(3), 1).currentReplicas).toBe(2)
})

test('the update revision becomes current once all pods are updated and ready', () => {
  const updatedPods = makePods(3, { revision: SECOND_REVISION })
  expect(status(updatedPods)).toMatchObject({ currentReplicas: 3, currentRevision: SECOND_REVISION.metadata.name })
  const onDelete = makeStatefulSet({ updateStrategy: { type: 'OnDelete' } })
  expect(status(updatedPods, 0, onDelete).currentRevision).toBe(FIRST_REVISION.metadata.name)
})

test('from 1.37, the update revision also becomes current with OnDelete', () => {
  const set = makeStatefulSet({ updateStrategy: { type: 'OnDelete' } })
  const pods = makePods(3, { revision: SECOND_REVISION })
  const features = resolveFeatures({ kubernetesVersion: '1.37' })
  expect(calculateStatefulSetStatus(set, pods, REVISIONS, 0, NOW_MS, features)).toMatchObject({
    currentReplicas: 3,
    currentRevision: SECOND_REVISION.metadata.name,
  })
})

test.each([0, 2, 4])('the current revision stays while there are %i updated pods for 3 replicas', (count) => {
  expect(status(makePods(count, { revision: SECOND_REVISION })).currentRevision).toBe(FIRST_REVISION.metadata.name)
})

test('the status is written only when a compared field changes', () => {
  const current = status(makePods(3))
  expect(isStatefulSetStatusUpToDate(makeStatefulSet({}, current), current)).toBe(true)
  expect(isStatefulSetStatusUpToDate(makeStatefulSet({}, { ...current, collisionCount: 5 }), current)).toBe(true)
  expect(isStatefulSetStatusUpToDate(makeStatefulSet({}, { ...current, readyReplicas: 2 }), current)).toBe(false)
  expect(isStatefulSetStatusUpToDate(makeStatefulSet({}, { ...current, observedGeneration: 0 }), current)).toBe(false)
  expect(
    isStatefulSetStatusUpToDate({ ...makeStatefulSet(), status: undefined } as unknown as StatefulSet, current),
  ).toBe(false)
})

test('unavailable replicas cause a requeue after minReadySeconds', () => {
  const waiting = { ...status(makePods(3)), availableReplicas: 2 }
  expect(getAvailabilityCheckDelayMs(makeStatefulSet({ minReadySeconds: 5 }), waiting)).toBe(5_000)
  expect(getAvailabilityCheckDelayMs(makeStatefulSet(), waiting)).toBeUndefined()
})
