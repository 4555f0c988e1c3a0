/** Queueing hints by event type: whether a storage event may make a rejected pod schedulable. */
import { getPodClaims } from '#api/storage/pod-claims'
import type { ApiObject, CsiDriver, Pod, StorageClass } from '#protocol/objects'
import type { CachedPv, CsiStorageCapacity } from '../cache/storage.ts'
import { getPvTopologies } from '../plugins/volume-zone.ts'
import { getMaxVolumeSize } from '../volumes/pod-volumes.ts'
import type { SchedulingEventType } from './cluster-events.ts'

type StorageHintFn = (
  plugin: string,
  pendingPod: Pod,
  previous: ApiObject | undefined,
  current: ApiObject | undefined,
) => boolean

const alwaysQueue: StorageHintFn = () => true
const isClaimUsedByPod: StorageHintFn = (plugin, pendingPod, _, current) =>
  current?.metadata.namespace === pendingPod.metadata.namespace &&
  getPodClaims(pendingPod).some(
    ({ name, ephemeral }) =>
      name === current?.metadata.name && (!ephemeral || plugin === 'VolumeBinding' || plugin === 'NodeVolumeLimits'),
  )

export const storageQueueingHints: Readonly<Partial<Record<SchedulingEventType, StorageHintFn>>> = {
  PersistentVolumeAdd: alwaysQueue,
  /** VolumeZone reacts only to a change of the volume's topology labels. */
  PersistentVolumeUpdate: (plugin, _, previous, current) =>
    plugin !== 'VolumeZone' || differ(getPvTopologies(previous as CachedPv), getPvTopologies(current as CachedPv)),
  PersistentVolumeClaimAdd: isClaimUsedByPod,
  PersistentVolumeClaimUpdate: isClaimUsedByPod,
  /** VolumeZone reacts only to a StorageClass with WaitForFirstConsumer. */
  'storage.k8s.io/StorageClassAdd': (plugin, _, __, current) =>
    plugin !== 'VolumeZone' || (current as StorageClass).volumeBindingMode === 'WaitForFirstConsumer',
  'storage.k8s.io/StorageClassUpdate': (_, __, previous, current) =>
    differ((previous as StorageClass).allowedTopologies, (current as StorageClass).allowedTopologies),
  'storage.k8s.io/CSINodeAdd': alwaysQueue,
  'storage.k8s.io/CSINodeUpdate': (_, __, previous, current) =>
    getMigratedPlugins(previous) !== getMigratedPlugins(current),
  /** The driver stopped publishing storage capacity, so the capacity check no longer applies. */
  'storage.k8s.io/CSIDriverUpdate': (_, { spec }, previous, current) =>
    (previous as CsiDriver).spec.storageCapacity === true &&
    (current as CsiDriver).spec.storageCapacity !== true &&
    (spec.volumes ?? []).some(({ csi }) => csi?.driver === current?.metadata.name),
  'storage.k8s.io/CSIStorageCapacityAdd': alwaysQueue,
  'storage.k8s.io/CSIStorageCapacityUpdate': (_, __, previous, current) =>
    getMaxVolumeSize(current as CsiStorageCapacity) > getMaxVolumeSize(previous as CsiStorageCapacity),
  'storage.k8s.io/VolumeAttachmentDelete': alwaysQueue,
}

const getMigratedPlugins = (node: ApiObject | undefined): string | undefined =>
  node?.metadata.annotations?.['storage.alpha.kubernetes.io/migrated-plugins']
const differ = (a: unknown, b: unknown): boolean => JSON.stringify(a ?? []) !== JSON.stringify(b ?? [])
