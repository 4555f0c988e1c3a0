/** Context, guards and actions of the PersistentVolumeClaim machine. */

import { type CallLostEvent, call, closeChannel, createActionHelpers } from '#actor-model/contract'
import { bindVolumeToClaim, STORAGE_PROVISIONER_ANNOTATION } from '#api/storage/binding'
import { finishSync, recordEvent } from '#client/controller/sync'
import { buildUpdateRequest, getErrorReason, isSuccessResponse, toObjectRequestTarget } from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { PersistentVolumeClaim as Claim, PersistentVolume as Volume } from '#protocol/objects'
import { withClaimStatus } from './claim-status.ts'
import {
  bindClaimToVolume,
  type ClaimBindingDecision,
  evaluateClaimBinding,
  type PvcEventDetails,
} from './evaluate-claim.ts'
import { formatExternalProvisioningMessage, setClaimProvisioner } from './provisioning.ts'
import { withVolumePhase } from './volume-phase.ts'

/** The `--pvclaimbinder-sync-period`. */
export const BINDER_RESYNC_PERIOD_MS = 15_000

export interface ClaimSyncContext extends ObjectReconcilerInput {
  /** The claim as last read or written. */
  readonly claim: Claim | undefined
  readonly decision: ClaimBindingDecision
  /** The resourceVersion of the last write. Older cached versions are ignored (`storeObjectUpdate`). */
  readonly lastWrittenVersion: string
}
export type ClaimSyncEvent = SyncRequested | ApiResponse | CallLostEvent

export const EMPTY_SYNC_STATE = { claim: undefined, decision: { is: 'waiting' } } as const
const { update, effect, when } = createActionHelpers<ClaimSyncContext, ClaimSyncEvent>()

const requireClaim = ({ claim }: ClaimSyncContext): Claim => {
  if (claim === undefined)
    throw new Error('Invariant violated: the PersistentVolumeClaim is missing from the sync context')
  return claim
}
const requireMatchedVolume = ({ decision }: ClaimSyncContext): Volume => {
  if (decision.is !== 'matched') throw new Error('Invariant violated: the claim being bound has no matched volume')
  return decision.volume
}
const getProvisioner = ({ decision }: ClaimSyncContext): string =>
  decision.is === 'needs-provisioning' ? decision.provisioner : ''
const isBound = ({ claim }: ClaimSyncContext): boolean => claim?.status?.phase === 'Bound'

export const claimBindingGuards = {
  'claim not found': when(({ claim }) => claim === undefined),
  'informer cache is stale': when(
    ({ claim, lastWrittenVersion }) => Number(claim?.metadata.resourceVersion) < Number(lastWrittenVersion),
  ),
  'matching volume found': when(({ decision }) => decision.is === 'matched'),
  'claim needs default class': when(({ decision }) => decision.is === 'needs-default-class'),
  'claim needs provisioning': when(({ decision }) => decision.is === 'needs-provisioning'),
  'provisioner annotation is set': when(
    (context) =>
      context.decision.is === 'needs-provisioning' &&
      requireClaim(context).metadata.annotations?.[STORAGE_PROVISIONER_ANNOTATION] === getProvisioner(context),
  ),
  'volume claimRef needs update': when(
    (context) =>
      bindVolumeToClaim(requireMatchedVolume(context), requireClaim(context)) !== requireMatchedVolume(context),
  ),
  'volume phase is not Bound': when((context) => requireMatchedVolume(context).status?.phase !== 'Bound'),
  'claim not bound to volume': when(
    (context) => bindClaimToVolume(requireClaim(context), requireMatchedVolume(context)) !== requireClaim(context),
  ),
  'status is up to date': when(
    (context) => withClaimStatus(requireClaim(context), context.decision) === requireClaim(context),
  ),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'update conflict': when('api.response', (_, reply) => getErrorReason(reply) === 'Conflict'),
}

const updateObject = ({ apiserver, user }: ClaimSyncContext, object: Claim | Volume, subresource?: 'status') =>
  call(
    apiserver,
    buildUpdateRequest(
      user,
      toObjectRequestTarget(
        object.kind === 'PersistentVolume' ? 'persistentvolumes' : 'persistentvolumeclaims',
        object,
        subresource,
      ),
      object,
    ),
  )
const recordClaimEvent = (context: ClaimSyncContext, event: PvcEventDetails | undefined) =>
  event === undefined ? [] : [recordEvent(context, requireClaim(context), event.kind, event.reason, event.message)]

export const claimBindingActions = {
  'evaluate claim': update('sync.requested', ({ key }, { view }) => {
    const claim = view.persistentvolumeclaims?.objects.get(key)
    return claim === undefined ? EMPTY_SYNC_STATE : { claim, decision: evaluateClaimBinding(claim, view) }
  }),
  'set volume claimRef': effect((context) =>
    updateObject(context, bindVolumeToClaim(requireMatchedVolume(context), requireClaim(context))),
  ),
  'set volume phase to Bound': effect((context) =>
    updateObject(context, withVolumePhase(requireMatchedVolume(context), 'Bound'), 'status'),
  ),
  'set claim volumeName': effect((context) =>
    updateObject(context, bindClaimToVolume(requireClaim(context), requireMatchedVolume(context))),
  ),
  'update claim status': effect((context) =>
    updateObject(context, withClaimStatus(requireClaim(context), context.decision), 'status'),
  ),
  'set default storage class': effect((context) => {
    const claim = requireClaim(context)
    const storageClassName = context.decision.is === 'needs-default-class' ? context.decision.default : ''
    return updateObject(context, { ...claim, spec: { ...claim.spec, storageClassName } })
  }),
  'set provisioner annotation': effect((context) =>
    updateObject(context, setClaimProvisioner(requireClaim(context), getProvisioner(context))),
  ),
  'store volume': update('api.response', (_, { object }) => ({
    decision: { is: 'matched', volume: object as Volume },
  })),
  'store claim': update('api.response', (_, { object }) => ({
    claim: object as Claim,
    lastWrittenVersion: object?.metadata.resourceVersion ?? '',
  })),
  'record event if claim is pending': effect((context) =>
    context.decision.is === 'waiting' ? recordClaimEvent(context, context.decision.event) : [],
  ),
  'record event if claim is lost': effect((context) =>
    context.decision.is === 'lost' ? recordClaimEvent(context, context.decision.event) : [],
  ),
  'record ExternalProvisioning event': effect((context) =>
    recordClaimEvent(context, {
      kind: 'Normal',
      reason: 'ExternalProvisioning',
      message: formatExternalProvisioningMessage(getProvisioner(context)),
    }),
  ),
  'record ProvisioningFailed event': effect('api.response', (context, { status }) =>
    recordClaimEvent(context, {
      kind: 'Warning',
      reason: 'ProvisioningFailed',
      message: `Error saving claim: ${status?.message}`,
    }),
  ),
  'cancel request': effect(() => closeChannel()),
  'finish sync': effect((context) => finishSync(context, 'done')),
  // After a failed write, even a claim that is Bound has work left, such as becoming Lost.
  'finish and resync': effect((context) => finishSync(context, 'done', 0, { round: BINDER_RESYNC_PERIOD_MS })),
  'finish and resync unless bound': effect((context) =>
    isBound(context) ? finishSync(context, 'done') : finishSync(context, 'done', 0, { round: BINDER_RESYNC_PERIOD_MS }),
  ),
  'requeue with backoff': effect((context) => finishSync(context, 'failed', BINDER_RESYNC_PERIOD_MS)),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => EMPTY_SYNC_STATE),
}
