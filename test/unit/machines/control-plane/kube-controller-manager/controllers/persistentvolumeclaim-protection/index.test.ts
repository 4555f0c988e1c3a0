import { expect, test } from 'vitest'
import { claimProtectionController } from '#machines/control-plane/kube-controller-manager/controllers/persistentvolumeclaim-protection/index'
import type { Pod } from '#protocol/objects'
import { makeClaim, makePodWithClaim, makeStorageCaches } from '../volume-fixtures.ts'

const terminatingClaim = makeClaim('a', {}, { deletionTimestamp: 'now', finalizers: ['kubernetes.io/pvc-protection'] })
const enqueuedKeys = (previous: Pod | undefined, now: Pod | undefined, cachedClaim = terminatingClaim) =>
  claimProtectionController.mapToKeys(
    'pods',
    { key: 'default/p', previous, current: now },
    makeStorageCaches(cachedClaim),
  )

test('enqueues a terminating claim when its pod is deleted, terminal or replaced', () => {
  const pod = makePodWithClaim('p', 'a')
  const [failedPod, replacement] = [
    { ...pod, status: { phase: 'Failed' } },
    { ...pod, metadata: { ...pod.metadata, uid: 'q' } },
  ]
  expect([enqueuedKeys(pod, undefined), enqueuedKeys(pod, failedPod), enqueuedKeys(pod, replacement)]).toEqual([
    ['default/a'],
    ['default/a'],
    ['default/a'],
  ])
  expect([enqueuedKeys(pod, pod), enqueuedKeys(undefined, pod)]).toEqual([[], []])
  expect(
    enqueuedKeys(pod, undefined, makeClaim('a', {}, { finalizers: terminatingClaim.metadata.finalizers })),
  ).toEqual([])
})
test('enqueues a claim when it starts terminating', () => {
  const delta = { key: 'default/a', previous: undefined, current: terminatingClaim }
  expect(claimProtectionController.mapToKeys('persistentvolumeclaims', delta, makeStorageCaches())).toEqual([
    'default/a',
  ])
  const deletion = { ...delta, current: undefined }
  expect(claimProtectionController.mapToKeys('persistentvolumeclaims', deletion, makeStorageCaches())).toEqual([])
})
