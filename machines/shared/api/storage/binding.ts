/**
 * Rules for matching PersistentVolumes to claims, shared by the binder, the scheduler and provisioners
 * (k8s.io/component-helpers/storage/volume).
 */
import type { ApiObject, PersistentVolumeClaim as Claim, PersistentVolume as Volume } from '#protocol/objects'
import { parseQuantityValue } from '../meta/quantity.ts'
import { matchesLabelSelector } from '../selectors/selector.ts'

/** Marks a PVC whose binding is complete. It never binds to another volume, even if its own is lost. */
export const BIND_COMPLETED_ANNOTATION = 'pv.kubernetes.io/bind-completed'
/** Marks a binding made by a controller rather than the user, so the controller may undo it. */
export const BOUND_BY_CONTROLLER_ANNOTATION = 'pv.kubernetes.io/bound-by-controller'
export const PROVISIONED_BY_ANNOTATION = 'pv.kubernetes.io/provisioned-by'
/** Marks a PersistentVolume from a dump, which has the object but not the files. */
export const RESTORED_ANNOTATION = 'orrery.dev/restored'

/** Provisioners name a volume after the UID of its claim. A claim that is applied again from an export has a new UID. */
export const hasOwnVolume = ({ metadata, spec }: Claim): boolean => spec.volumeName === `pvc-${metadata.uid}`
/** Names the provisioner that should create a volume for the PVC. */
export const STORAGE_PROVISIONER_ANNOTATION = 'volume.kubernetes.io/storage-provisioner'
/** Names the node for which the scheduler wants the volume provisioned. */
export const SELECTED_NODE_ANNOTATION = 'volume.kubernetes.io/selected-node'

/**
 * The deprecated annotation takes precedence over `storageClassName` (`GetPersistentVolumeClaimClass`,
 * `GetPersistentVolumeClass`).
 */
const BETA_STORAGE_CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class'
type VolumeOrClaim = Pick<Claim, 'metadata'> & { readonly spec?: { readonly storageClassName?: string } }
export const getStorageClassName = ({ metadata, spec }: VolumeOrClaim): string =>
  metadata.annotations?.[BETA_STORAGE_CLASS_ANNOTATION] ?? spec?.storageClassName ?? ''
/**
 * Whether a storage class is set, including `''`, which explicitly requests no class (`PersistentVolumeClaimHasClass`).
 */
export const specifiesStorageClass = ({ metadata, spec }: VolumeOrClaim): boolean =>
  metadata.annotations?.[BETA_STORAGE_CLASS_ANNOTATION] !== undefined || spec?.storageClassName !== undefined

/**
 * Returns a volume's index key: `for <namespace>/<claim>` if it has a `claimRef`, and `of <storage class>` otherwise.
 */
export function getVolumeIndexKey(volume: Volume): string {
  const { claimRef } = volume.spec
  return claimRef === undefined
    ? toUnclaimedVolumeIndexKey(getStorageClassName(volume))
    : toClaimedVolumeIndexKey(`${claimRef.namespace ?? ''}/${claimRef.name ?? ''}`)
}
export const toUnclaimedVolumeIndexKey = (name: string): string => `of ${name}`
export const toClaimedVolumeIndexKey = (key: string): string => `for ${key}`

/** Whether the volume is bound to the claim, or pre-bound to it by the user (`IsVolumeBoundToClaim`). */
export function isVolumeBoundToClaim({ spec: { claimRef } }: Volume, { metadata }: Claim): boolean {
  const { uid = '' } = claimRef ?? {}
  return (
    claimRef?.name === metadata.name &&
    claimRef.namespace === metadata.namespace &&
    (uid === '' || uid === metadata.uid)
  )
}

/**
 * Returns the volume with `claimRef` set to the claim, or the same object if it is already set
 * (`GetBindVolumeToClaim`).
 */
export function bindVolumeToClaim(volume: Volume, claim: Claim): Volume {
  const { name, namespace, uid, resourceVersion } = claim.metadata
  const { claimRef: previous } = volume.spec
  if (previous?.uid === uid && previous?.name === name && previous?.namespace === namespace) return volume
  const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid, resourceVersion }
  const annotations = { ...volume.metadata.annotations, [BOUND_BY_CONTROLLER_ANNOTATION]: 'yes' }
  const metadata = isVolumeBoundToClaim(volume, claim) ? volume.metadata : { ...volume.metadata, annotations }
  return { ...volume, metadata, spec: { ...volume.spec, claimRef } } as Volume
}

/** The checks that `FindMatchingVolume` applies even to pre-bound volumes: capacity, volume mode and deletion. */
export const volumeFitsClaim = (volume: Volume, claim: Claim): boolean =>
  getVolumeCapacityBytes(volume) >= getClaimRequestBytes(claim) &&
  hasMatchingVolumeMode(volume, claim) &&
  volume.metadata.deletionTimestamp === undefined

/** The additional checks that `FindMatchingVolume` applies to unbound volumes: phase, selector and storage class. */
export const isVolumeAvailableForClaim = (volume: Volume, claim: Claim): boolean =>
  volume.status?.phase === 'Available' &&
  (claim.spec.selector === undefined || matchesLabelSelector(claim.spec.selector, volume.metadata.labels ?? {})) &&
  getStorageClassName(volume) === getStorageClassName(claim)

/** Whether the volume supports every access mode that the claim requests (`CheckAccessModes`). */
export const volumeSupportsAccessModes = (volume: Volume, claim: Claim): boolean =>
  (claim.spec.accessModes ?? []).every((mode) => (volume.spec.accessModes ?? []).includes(mode))
/** The negation of upstream's `CheckVolumeModeMismatches`. */
export const hasMatchingVolumeMode = (volume: Volume, claim: Claim): boolean =>
  (volume.spec.volumeMode ?? 'Filesystem') === (claim.spec.volumeMode ?? 'Filesystem')

type ResourceList = Readonly<Record<string, string>> | undefined
export const getVolumeCapacityBytes = ({ spec }: Volume): number =>
  parseQuantityValue((spec.capacity as ResourceList)?.['storage'] ?? 0)
export const getClaimRequestBytes = ({ spec }: Claim): number =>
  parseQuantityValue((spec.resources?.requests as ResourceList)?.['storage'] ?? 0)

export const getClaimSelectedNode = ({ metadata }: Pick<ApiObject, 'metadata'>): string | undefined =>
  metadata.annotations?.[SELECTED_NODE_ANNOTATION]
