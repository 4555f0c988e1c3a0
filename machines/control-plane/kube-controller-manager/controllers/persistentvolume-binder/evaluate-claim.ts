/** Decides how to bind a PersistentVolumeClaim, without writing anything (`syncUnboundClaim`, `syncBoundClaim`). */
import {
  BIND_COMPLETED_ANNOTATION,
  BOUND_BY_CONTROLLER_ANNOTATION,
  getClaimRequestBytes,
  getStorageClassName,
  getVolumeCapacityBytes,
  hasMatchingVolumeMode,
  isVolumeBoundToClaim,
  SELECTED_NODE_ANNOTATION,
  specifiesStorageClass,
  volumeSupportsAccessModes,
} from '#api/storage/binding'
import { findDefaultStorageClass } from '#api/storage/default-class'
import type { InformerCaches, RecordEventMessage } from '#protocol/cache'
import type { PersistentVolumeClaim as Claim, PersistentVolume as Volume } from '#protocol/objects'
import { findUnscheduledPodsForClaim } from './consumers.ts'
import { findBestVolumeForClaim } from './matching.ts'
import { findClaimProvisioner } from './provisioning.ts'

export type ClaimBindingDecision =
  | { readonly is: 'matched'; readonly volume: Volume }
  /** The claim was bound, but its volume is missing or bound to another claim. */
  | { readonly is: 'lost'; readonly event: PvcEventDetails }
  | { readonly is: 'needs-default-class'; readonly default: string }
  | { readonly is: 'needs-provisioning'; readonly provisioner: string }
  | { readonly is: 'waiting'; readonly event?: PvcEventDetails }
/** An Event to record on the claim. */
export type PvcEventDetails = Pick<RecordEventMessage, 'kind' | 'reason' | 'message'>
const normal = (reason: string, message: string): PvcEventDetails => ({ kind: 'Normal', reason, message })
const warning = (reason: string, message: string): PvcEventDetails => ({ kind: 'Warning', reason, message })

export function evaluateClaimBinding(claim: Claim, view: InformerCaches): ClaimBindingDecision {
  const volumeName = claim.spec.volumeName ?? ''
  const volume = view.persistentvolumes?.objects.get(volumeName)
  if (claim.metadata.annotations?.[BIND_COMPLETED_ANNOTATION] !== undefined)
    return evaluateBoundClaim(claim, volumeName, volume)
  return volumeName === '' ? evaluateUnboundClaim(claim, view) : evaluatePreBoundClaim(claim, volume)
}

/** Models `syncBoundClaim`. `volume` is the one named `volumeName`, if it exists. */
export function evaluateBoundClaim(claim: Claim, volumeName: string, volume: Volume | undefined): ClaimBindingDecision {
  const lost = (reason: string, message: string): ClaimBindingDecision => ({
    is: 'lost',
    event: warning(reason, message),
  })
  if (volumeName === '')
    return lost('ClaimLost', 'Bound claim has lost reference to PersistentVolume. Data on the volume is lost!')
  if (volume === undefined)
    return lost('ClaimLost', 'Bound claim has lost its PersistentVolume. Data on the volume is lost!')
  const { claimRef } = volume.spec
  return claimRef === undefined || claimRef.uid === claim.metadata.uid
    ? { is: 'matched', volume }
    : lost('ClaimMisbound', 'Two claims are bound to the same volume, this one is bound incorrectly')
}

/** Handles a claim that sets `volumeName`. If that volume does not exist, the claim waits without an Event. */
function evaluatePreBoundClaim(claim: Claim, volume: Volume | undefined): ClaimBindingDecision {
  if (volume === undefined) return { is: 'waiting' }
  const { name } = volume.metadata
  if (isVolumeBoundToClaim(volume, claim)) return { is: 'matched', volume }
  if (volume.spec.claimRef !== undefined)
    return { is: 'waiting', event: warning('FailedBinding', `volume "${name}" already bound to a different claim.`) }
  const mismatch = checkVolumeSatisfyClaim(volume, claim)
  if (mismatch === undefined) return { is: 'matched', volume }
  return { is: 'waiting', event: warning('VolumeMismatch', `Cannot bind to requested volume "${name}": ${mismatch}`) }
}

/** Returns why the volume does not satisfy the claim, or `undefined` if it does. */
function checkVolumeSatisfyClaim(volume: Volume, claim: Claim): string | undefined {
  const { name, deletionTimestamp } = volume.metadata
  if (deletionTimestamp !== undefined) return `the volume is marked for deletion "${name}"`
  if (getVolumeCapacityBytes(volume) < getClaimRequestBytes(claim)) return 'requested PV is too small'
  if (getStorageClassName(volume) !== getStorageClassName(claim)) return 'storageClassName does not match'
  if (!hasMatchingVolumeMode(volume, claim)) return 'incompatible volumeMode'
  return volumeSupportsAccessModes(volume, claim) ? undefined : 'incompatible accessMode'
}

function evaluateUnboundClaim(claim: Claim, view: InformerCaches): ClaimBindingDecision {
  const classes = view['storageclasses.storage.k8s.io']?.objects
  const delayBinding = classes?.get(getStorageClassName(claim))?.volumeBindingMode === 'WaitForFirstConsumer'
  const volume = findBestVolumeForClaim(claim, view.persistentvolumes, delayBinding)
  if (volume !== undefined) return { is: 'matched', volume }
  const defaultClass =
    specifiesStorageClass(claim) || classes === undefined ? undefined : findDefaultStorageClass(classes)
  if (defaultClass !== undefined) return { is: 'needs-default-class', default: defaultClass.metadata.name }
  if (delayBinding && claim.metadata.annotations?.[SELECTED_NODE_ANNOTATION] === undefined)
    return { is: 'waiting', event: createDelayedBindingEvent(findUnscheduledPodsForClaim(claim, view)) }
  if (getStorageClassName(claim) === '') return { is: 'waiting', event: NO_VOLUME_EVENT }
  const provisioner = findClaimProvisioner(claim, view)
  if ('name' in provisioner) return { is: 'needs-provisioning', provisioner: provisioner.name }
  return { is: 'waiting', event: warning('ProvisioningFailed', provisioner.missing) }
}
const NO_VOLUME_EVENT = normal(
  'FailedBinding',
  'no persistent volumes available for this claim and no storage class is set',
)

/** Models `emitEventForUnboundDelayBindingClaim`. */
function createDelayedBindingEvent(pods: readonly string[]): PvcEventDetails {
  if (pods.length === 0)
    return normal('WaitForFirstConsumer', 'waiting for first consumer to be created before binding')
  const podList = pods.length === 1 ? `pod ${pods[0]}` : `pods ${pods.join(',')}`
  return normal('WaitForPodScheduled', `waiting for ${podList} to be scheduled`)
}

/** Sets the claim's `volumeName` and binding annotations. Returns the same object if they are already set. */
export function bindClaimToVolume(claim: Claim, { metadata: { name } }: Volume): Claim {
  const { annotations } = claim.metadata
  const isNamed = claim.spec.volumeName === name
  if (isNamed && annotations?.[BIND_COMPLETED_ANNOTATION] !== undefined) return claim
  const boundByController = isNamed ? {} : { [BOUND_BY_CONTROLLER_ANNOTATION]: 'yes' }
  const metadata = {
    ...claim.metadata,
    annotations: { ...annotations, ...boundByController, [BIND_COMPLETED_ANNOTATION]: 'yes' },
  }
  return { ...claim, metadata, spec: { ...claim.spec, volumeName: name } }
}
