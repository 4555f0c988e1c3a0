/** The scheduler's cache of PVCs, PVs, StorageClasses and CSI objects, used by the volume plugins. */

import { SortedMap } from '#actor-model/base/sorted-map'
import { BIND_COMPLETED_ANNOTATION, getStorageClassName, SELECTED_NODE_ANNOTATION } from '#api/storage/binding'
import type { CacheDelta } from '#protocol/cache'
import type {
  ApiObject,
  CsiDriver,
  PersistentVolume,
  PersistentVolumeClaim,
  StorageClass,
  storage,
  VolumeAttachment,
} from '#protocol/objects'
import type { PodInfo } from './pod-info.ts'

export type CachedPvc = PersistentVolumeClaim
export type CachedPv = PersistentVolume
export interface CsiNode extends ApiObject {
  readonly spec: { readonly drivers?: readonly storage.CSINodeDriver[] | null }
}
export type CsiStorageCapacity = ApiObject & storage.CSIStorageCapacity

export interface SchedulerStorageCache {
  readonly claims: SortedMap<CachedPvc>
  readonly volumes: SortedMap<CachedPv>
  /** Volumes by their class, then name. */
  readonly volumesByClass: SortedMap<SortedMap<CachedPv>>
  readonly classes: SortedMap<StorageClass>
  readonly csiNodes: SortedMap<CsiNode>
  readonly csiDrivers: SortedMap<CsiDriver>
  readonly capacities: SortedMap<CsiStorageCapacity>
  /** VolumeAttachments by node, then name. */
  readonly attachments: SortedMap<SortedMap<VolumeAttachment>>
  /** The number of pods on known nodes that reference each PVC. */
  readonly inUse: SortedMap<number>
  /**
   * PVCs and PVs as they will be once a pod's volume binding is written. An entry is dropped when the informer reports
   * a change to the object (`AssumeCache`).
   */
  readonly assumed: AssumedVolumeBindings
}
export interface AssumedVolumeBindings {
  readonly claims: SortedMap<CachedPvc>
  readonly volumes: SortedMap<CachedPv>
}
export const EMPTY_STORAGE_CACHE: SchedulerStorageCache = {
  claims: SortedMap.of(),
  volumes: SortedMap.of(),
  volumesByClass: SortedMap.of(),
  classes: SortedMap.of(),
  csiNodes: SortedMap.of(),
  csiDrivers: SortedMap.of(),
  capacities: SortedMap.of(),
  attachments: SortedMap.of(),
  inUse: SortedMap.of(),
  assumed: { claims: SortedMap.of(), volumes: SortedMap.of() },
}

/** The watched resources that populate the storage cache. */
export const STORAGE_RESOURCES = [
  'persistentvolumes',
  'persistentvolumeclaims',
  'storageclasses.storage.k8s.io',
  'csinodes.storage.k8s.io',
  'csidrivers.storage.k8s.io',
  'csistoragecapacities.storage.k8s.io',
  'volumeattachments.storage.k8s.io',
] as const

export function applyStorageChange(
  storage: SchedulerStorageCache,
  resource: string,
  delta: CacheDelta,
): SchedulerStorageCache {
  const { key, current } = delta
  const { assumed } = storage
  switch (resource) {
    case 'persistentvolumeclaims':
      return {
        ...storage,
        claims: storage.claims.update(key, () => current as CachedPvc | undefined),
        assumed: { ...assumed, claims: assumed.claims.delete(key) },
      }
    case 'persistentvolumes':
      return {
        ...storage,
        volumes: storage.volumes.update(key, () => current as CachedPv | undefined),
        volumesByClass: updateVolumesByClass(storage.volumesByClass, delta),
        assumed: { ...assumed, volumes: assumed.volumes.delete(key) },
      }
    case 'storageclasses.storage.k8s.io':
      return { ...storage, classes: storage.classes.update(key, () => current as StorageClass | undefined) }
    case 'csinodes.storage.k8s.io':
      return { ...storage, csiNodes: storage.csiNodes.update(key, () => current as CsiNode | undefined) }
    case 'csidrivers.storage.k8s.io':
      return { ...storage, csiDrivers: storage.csiDrivers.update(key, () => current as CsiDriver | undefined) }
    case 'csistoragecapacities.storage.k8s.io':
      return { ...storage, capacities: storage.capacities.update(key, () => current as CsiStorageCapacity | undefined) }
    default:
      return { ...storage, attachments: updateAttachments(storage.attachments, delta) }
  }
}

function updateVolumesByClass(
  volumesByClass: SortedMap<SortedMap<CachedPv>>,
  { key, previous, current }: CacheDelta,
): SortedMap<SortedMap<CachedPv>> {
  const withoutPrevious =
    previous === undefined
      ? volumesByClass
      : setInGroup(volumesByClass, getStorageClassName(previous as CachedPv), key, undefined)
  return current === undefined
    ? withoutPrevious
    : setInGroup(withoutPrevious, getStorageClassName(current as CachedPv), key, current as CachedPv)
}
function updateAttachments(
  attachments: SchedulerStorageCache['attachments'],
  { key, previous, current }: CacheDelta,
): SchedulerStorageCache['attachments'] {
  const getNodeName = (attachment: unknown): string => (attachment as VolumeAttachment).spec.nodeName ?? ''
  const withoutPrevious =
    previous === undefined ? attachments : setInGroup(attachments, getNodeName(previous), key, undefined)
  return current === undefined
    ? withoutPrevious
    : setInGroup(withoutPrevious, getNodeName(current), key, current as VolumeAttachment)
}
const setInGroup = <T>(
  groups: SortedMap<SortedMap<T>>,
  group: string,
  key: string,
  value: T | undefined,
): SortedMap<SortedMap<T>> =>
  groups.update(group, (members) => {
    const updated = (members ?? SortedMap.of<T>()).update(key, () => value)
    return updated.size === 0 ? undefined : updated
  })

/** Updates the PVC reference counts when a pod is added to (`delta` 1) or removed from (-1) a node. */
export function updatePvcRefCounts(
  storage: SchedulerStorageCache,
  { claimNames, namespace }: PodInfo,
  delta: 1 | -1,
): SchedulerStorageCache {
  if (claimNames.length === 0) return storage
  let { inUse } = storage
  for (const name of claimNames)
    inUse = inUse.update(`${namespace}/${name}`, (uses = 0) => (uses + delta === 0 ? undefined : uses + delta))
  return { ...storage, inUse }
}

/** Returns the assumed version of a PVC if there is one, otherwise the observed version (`PVCAssumeCache.GetPVC`). */
export const getCachedPvc = ({ claims, assumed }: SchedulerStorageCache, key: string): CachedPvc | undefined =>
  assumed.claims.get(key) ?? claims.get(key)
export const getCachedPv = ({ volumes, assumed }: SchedulerStorageCache, name: string): CachedPv | undefined =>
  assumed.volumes.get(name) ?? volumes.get(name)

export const withSelectedNode = (claim: CachedPvc, node: string): CachedPvc => ({
  ...claim,
  metadata: { ...claim.metadata, annotations: { ...claim.metadata.annotations, [SELECTED_NODE_ANNOTATION]: node } },
})
export const isPvcFullyBound = ({ metadata, spec }: CachedPvc): boolean =>
  (spec.volumeName ?? '') !== '' && metadata.annotations?.[BIND_COMPLETED_ANNOTATION] !== undefined
