/** Adds the protection finalizer to new PVs and PVCs. A controller removes it once they are no longer in use. */
import { PVC_PROTECTION_FINALIZER } from '#api/storage/pod-claims'
import type { MutatingAdmissionPlugin } from './plugin.ts'

const PROTECTION_FINALIZERS: Readonly<Record<string, string>> = {
  persistentvolumeclaims: PVC_PROTECTION_FINALIZER,
  persistentvolumes: 'kubernetes.io/pv-protection',
}

export const storageObjectInUseProtectionPlugin: MutatingAdmissionPlugin = (
  { request, isNew, resourceInfo },
  object,
) => {
  const finalizer = PROTECTION_FINALIZERS[resourceInfo.name]
  if (finalizer === undefined || !isNew || request.subresource !== undefined) return object
  const finalizers = object.metadata.finalizers ?? []
  if (finalizers.includes(finalizer)) return object
  return { ...object, metadata: { ...object.metadata, finalizers: [...finalizers, finalizer] } }
}
