/** PersistentVolumeClaim, PersistentVolume and StorageClass fixtures. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { createInformerCache, replaceCacheContents } from '#client/cache/store'
import type { InformerCaches } from '#protocol/cache'
import {
  type ApiObject,
  type PersistentVolumeClaim as Claim,
  objectKey,
  type Pod,
  type StorageClass,
  type PersistentVolume as Volume,
} from '#protocol/objects'
import { makeObject, makeRunningPod } from '#test/support/fixtures/controllers'

export const accessModes = ['ReadWriteOnce']

/** Builds a Pending claim that requests 1Gi and has no storage class. */
export const makeClaim = (name: string, spec: object = {}, metadata: object = {}, status?: object): Claim =>
  makeObject('v1', 'PersistentVolumeClaim', name, {
    metadata: { namespace: 'default', resourceVersion: '5', ...metadata },
    spec: { accessModes, resources: { requests: { storage: '1Gi' } }, storageClassName: '', ...spec },
    status: { phase: 'Pending', ...status },
  }) as Claim
/** Builds a 1Gi volume, Available by default. */
export const makeVolume = (name: string, spec: object = {}, phase = 'Available', metadata: object = {}): Volume =>
  makeObject('v1', 'PersistentVolume', name, {
    metadata: { ...metadata },
    spec: { accessModes, capacity: { storage: '1Gi' }, hostPath: { path: '/tmp/d' }, ...spec },
    status: { phase },
  }) as Volume
export const makeStorageClass = (name: string, provisioner: string, overrides: object = {}): StorageClass =>
  ({ ...makeObject('storage.k8s.io/v1', 'StorageClass', name), provisioner, ...overrides }) as StorageClass

/** Builds the part of a volume's spec that references a claim. */
export const claimRefTo = ({ metadata: { name, uid } }: ApiObject) => ({
  claimRef: { namespace: 'default', name, uid },
})
/** The metadata of a claim that has been bound. */
export const BIND_COMPLETED_METADATA = { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } }

export const makePodWithClaim = (name: string, claimName: string, spec: object = {}): Pod =>
  makeRunningPod(name, { spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName } }], ...spec } })

const RESOURCES: Readonly<Record<string, string>> = {
  PersistentVolume: 'persistentvolumes',
  PersistentVolumeClaim: 'persistentvolumeclaims',
  Pod: 'pods',
  StorageClass: 'storageclasses.storage.k8s.io',
}
/** Builds informer caches that contain only the given objects. */
export const makeStorageCaches = (...objects: readonly ApiObject[]): InformerCaches =>
  Object.fromEntries(
    Object.entries(RESOURCES).map(([kind, resource]) => {
      const objectsByKey = SortedMap.of(
        objects.filter((item) => item.kind === kind).map((item) => [objectKey(item), item] as const),
      )
      const empty = createInformerCache(resource, kind === 'PersistentVolume' ? ['purpose'] : [])
      return [resource, replaceCacheContents(empty, { view: '@9', objects: objectsByKey, resourceVersion: '9' }).cache]
    }),
  ) as InformerCaches

export const CSI_CLAIM = makeClaim('data', { volumeName: 'disk' }, {}, { phase: 'Bound', capacity: { storage: '1Gi' } })
export const CSI_VOLUME = makeVolume(
  'disk',
  { hostPath: undefined, csi: { driver: 'a.io', volumeHandle: 'h' }, ...claimRefTo(CSI_CLAIM) },
  'Bound',
)
export const CSI_VOLUME_NAME = 'kubernetes.io/csi/a.io^h'
export const makeAttachment = (status: object = {}, metadata: object = {}): ApiObject =>
  makeObject('storage.k8s.io/v1', 'VolumeAttachment', 'va', {
    metadata: { ...metadata },
    spec: { attacher: 'a.io', nodeName: 'node-1', source: { persistentVolumeName: 'disk' } },
    status: { ...status },
  })
