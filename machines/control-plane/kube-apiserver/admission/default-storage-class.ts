/**
 * Assigns the default StorageClass to a PVC that specifies none (plugin/pkg/admission/storage/storageclass/setdefault).
 */

import { specifiesStorageClass } from '#api/storage/binding'
import { findDefaultStorageClass } from '#api/storage/default-class'
import type { PersistentVolumeClaim } from '#protocol/objects'
import { getResourceCache } from '../watch-cache/watch-cache.ts'
import { isCreateRequestFor, type MutatingAdmissionPlugin } from './plugin.ts'

export const defaultStorageClassPlugin: MutatingAdmissionPlugin = (attempt, object) => {
  if (!isCreateRequestFor(attempt, 'persistentvolumeclaims')) return object
  const claim = object as PersistentVolumeClaim
  if (specifiesStorageClass(claim)) return object
  const defaultClass = findDefaultStorageClass(getResourceCache(attempt.cache, 'storageclasses.storage.k8s.io').objects)
  return defaultClass === undefined
    ? object
    : { ...object, spec: { ...claim.spec, storageClassName: defaultClass.metadata.name } }
}
