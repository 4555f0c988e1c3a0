/**
 * Finds the PVCs that a pod uses, including those of generic ephemeral volumes
 * (k8s.io/component-helpers/storage/ephemeral).
 */

import type { PersistentVolumeClaim as Claim, Pod } from '#protocol/objects'
import { listUsedVolumes } from './used-volumes.ts'

/** Keeps a deleted claim until no pod uses it. */
export const PVC_PROTECTION_FINALIZER = 'kubernetes.io/pvc-protection'

/** A PVC that a pod references by name or through a generic ephemeral volume. */
export interface PodClaimReference {
  readonly name: string
  readonly ephemeral: boolean
}
export function getPodClaims({ metadata, spec }: Pod): readonly PodClaimReference[] {
  return (spec.volumes ?? []).flatMap(({ name, persistentVolumeClaim, ephemeral }): readonly PodClaimReference[] => {
    if (persistentVolumeClaim !== undefined) return [{ name: persistentVolumeClaim.claimName, ephemeral: false }]
    return ephemeral === undefined ? [] : [{ name: `${metadata.name}-${name}`, ephemeral: true }]
  })
}

/** Lists the claims for which the kubelet waits. */
export const getMountedClaims = (pod: Pod): readonly PodClaimReference[] =>
  getPodClaims({ ...pod, spec: { ...pod.spec, volumes: [...listUsedVolumes(pod.spec)] } })

/** Whether the pod uses any PVC. This cheap check runs on every pod change, and most pods use none. */
export const podHasClaims = ({ spec }: Pod): boolean =>
  spec?.volumes?.some((volume) => volume.persistentVolumeClaim !== undefined || volume.ephemeral !== undefined) === true

/** Returns an error message if the PVC of an ephemeral volume is not owned by the pod (`ephemeral.VolumeIsForPod`). */
export function checkEphemeralClaimOwner({ metadata: pod }: Pod, { metadata: claim }: Claim): string | undefined {
  const owned = (claim.ownerReferences ?? []).some(({ uid, controller }) => controller === true && uid === pod.uid)
  return owned && claim.namespace === pod.namespace
    ? undefined
    : `PVC ${claim.namespace}/${claim.name} was not created for pod ${pod.namespace}/${pod.name} (pod is not owner)`
}
