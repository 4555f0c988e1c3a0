import { expect, test } from 'vitest'
import {
  claimBinderController,
  persistentVolumeController,
} from '#machines/control-plane/kube-controller-manager/controllers/persistentvolume-binder/index'
import type { PersistentVolume as Volume } from '#protocol/objects'
import { claimRefTo, makeClaim, makeStorageCaches, makeVolume } from '../volume-fixtures.ts'

const a = makeClaim('a')
const enqueuedKeys = (previous: Volume | undefined, now: Volume | undefined, cachedClaim = a) =>
  claimBinderController.mapToKeys(
    'persistentvolumes',
    { key: 'v', previous, current: now },
    makeStorageCaches(cachedClaim),
  )

test('a volume that references a claim enqueues it, and an available volume does not', () => {
  const [free, reserved] = [makeVolume('v'), makeVolume('v', claimRefTo(a))]
  expect([enqueuedKeys(undefined, reserved), enqueuedKeys(undefined, free)]).toEqual([['default/a'], []])
  expect(enqueuedKeys(undefined, reserved, makeClaim('a', { volumeName: 'v' }))).toEqual([])
  expect(enqueuedKeys(reserved, undefined)).toEqual(['default/a'])
  expect(enqueuedKeys(reserved, free)).toEqual([{ key: 'default/a', afterMs: 0 }])
})
test('claims and volumes are enqueued when they change, and a volume also when its claim is deleted', () => {
  const delta = { key: 'default/a', previous: makeClaim('a', { volumeName: 'v' }), current: undefined }
  expect(claimBinderController.mapToKeys('persistentvolumeclaims', delta, makeStorageCaches())).toEqual(['default/a'])
  expect(claimBinderController.mapToKeys('pods', delta, makeStorageCaches())).toEqual([])
  expect(persistentVolumeController.mapToKeys('persistentvolumeclaims', delta, makeStorageCaches())).toEqual(['v'])
  expect(
    persistentVolumeController.mapToKeys('persistentvolumeclaims', { ...delta, current: a }, makeStorageCaches()),
  ).toEqual([])
  expect(
    persistentVolumeController.mapToKeys('persistentvolumes', { ...delta, key: 'v' }, makeStorageCaches()),
  ).toEqual(['v'])
})
