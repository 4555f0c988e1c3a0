/** Context, guards and actions of the PersistentVolume machine. */

import { type CallLostEvent, call, closeChannel, createActionHelpers } from '#actor-model/contract'
import { finishSync, recordEvent } from '#client/controller/sync'
import {
  buildDeleteRequest,
  buildGetRequest,
  buildUpdateRequest,
  getErrorReason,
  isSuccessResponse,
  keyToObjectRequestTarget,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { PersistentVolumeClaim as Claim, PersistentVolume as Volume } from '#protocol/objects'
import { BINDER_RESYNC_PERIOD_MS } from './claim-actions.ts'
import {
  evaluateVolumeBinding,
  getClaimRefKey,
  isVolumeReleasedOrFailed,
  needsLivePvcCheck,
  unbindVolume,
  type VolumeBindingState,
} from './evaluate-volume.ts'
import { getVolumeReclaimAction } from './reclaiming.ts'
import { type PersistentVolumePhase, withVolumePhase } from './volume-phase.ts'

export interface VolumeSyncContext extends ObjectReconcilerInput {
  /** The volume as last read or written. */
  readonly volume: Volume | undefined
  /** The claim that `claimRef` names, from the cache or a live read. */
  readonly claim: Claim | undefined
  /** The desired `status.phase`. */
  readonly phase: PersistentVolumePhase | undefined
}
export type VolumeSyncEvent = SyncRequested | ApiResponse | CallLostEvent

export const EMPTY_SYNC_STATE = { volume: undefined, claim: undefined, phase: undefined } as const
const { update, effect, when } = createActionHelpers<VolumeSyncContext, VolumeSyncEvent>()

const requireVolume = ({ volume }: VolumeSyncContext): Volume => {
  if (volume === undefined) throw new Error('Invariant violated: the PersistentVolume is missing from the sync context')
  return volume
}
const hasBindingState = (state: VolumeBindingState) =>
  when((context) => evaluateVolumeBinding(requireVolume(context), context.claim) === state)
const needsNoReclaim = (context: VolumeSyncContext): boolean =>
  getVolumeReclaimAction(requireVolume(context)).is === 'none'
/** Returns whether the volume needs no resync until it or its claim changes. */
const isSettled = (context: VolumeSyncContext): boolean =>
  context.volume?.status?.phase === context.phase &&
  (context.phase !== 'Released' || needsNoReclaim(context)) &&
  context.phase !== undefined

export const persistentVolumeGuards = {
  'volume not found': when(({ volume }) => volume === undefined),
  'claim needs live check': when((context) => needsLivePvcCheck(requireVolume(context), context.claim)),
  'volume is unclaimed': hasBindingState('unclaimed'),
  'claim is bound to volume': hasBindingState('bound'),
  'claim not bound yet': hasBindingState('awaiting-claim'),
  'volumeMode mismatch': hasBindingState('mismatched'),
  'claim bound to another volume': hasBindingState('misbound'),
  'volume is Released or Failed': when((context) => isVolumeReleasedOrFailed(requireVolume(context))),
  'phase is up to date': when((context) => requireVolume(context).status?.phase === context.phase),
  'volume is Released': when(({ phase }) => phase === 'Released'),
  'provisioner deletes the volume': when(
    (context) => needsNoReclaim(context) && requireVolume(context).spec.persistentVolumeReclaimPolicy === 'Delete',
  ),
  'volume is retained': when(needsNoReclaim),
  'volume can be deleted': when((context) => getVolumeReclaimAction(requireVolume(context)).is === 'deleted'),
  'volume can be recycled': when((context) => getVolumeReclaimAction(requireVolume(context)).is === 'recycled'),
  'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  'claim not found': when('api.response', (_, reply) => getErrorReason(reply) === 'NotFound'),
  'update conflict': when('api.response', (_, reply) => getErrorReason(reply) === 'Conflict'),
}

const setDesiredPhase = (phase: PersistentVolumePhase) => update(() => ({ phase }))
const warn = (context: VolumeSyncContext, about: Volume | Claim, reason: string, message: string) =>
  recordEvent(context, about, 'Warning', reason, message)
/** Returns why the volume cannot be recycled or deleted, if its desired phase is Failed. */
const getReclaimFailure = (context: VolumeSyncContext) => {
  const reclaim = getVolumeReclaimAction(requireVolume(context))
  return context.phase === 'Failed' && reclaim.is === 'impossible' ? reclaim : undefined
}

export const persistentVolumeActions = {
  'read volume and claim from cache': update('sync.requested', ({ key }, { view }) => {
    const volume = view.persistentvolumes?.objects.get(key)
    return { volume, claim: volume && view.persistentvolumeclaims?.objects.get(getClaimRefKey(volume)) }
  }),
  'get live claim': effect((context) =>
    call(
      context.apiserver,
      buildGetRequest(
        context.user,
        keyToObjectRequestTarget('persistentvolumeclaims', getClaimRefKey(requireVolume(context))),
      ),
    ),
  ),
  'store claim': update('api.response', (_, reply) => ({
    claim: isSuccessResponse(reply) ? (reply.object as Claim) : undefined,
  })),
  'set desired phase Available': setDesiredPhase('Available'),
  'set desired phase Bound': setDesiredPhase('Bound'),
  'set desired phase Released': setDesiredPhase('Released'),
  'set desired phase Failed': setDesiredPhase('Failed'),
  'update volume phase': effect((context) => {
    const next = withVolumePhase(
      requireVolume(context),
      context.phase as PersistentVolumePhase,
      getReclaimFailure(context)?.message,
    )
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget('persistentvolumes', next, 'status'), next),
    )
  }),
  'store volume': update('api.response', (_, { object }) => ({ volume: object as Volume })),
  'record event if reclaim failed': effect((context) => {
    const failure = getReclaimFailure(context)
    return failure === undefined ? [] : warn(context, requireVolume(context), failure.reason, failure.message)
  }),
  'record VolumeMismatch events': effect((context) => {
    const [volume, claim] = [requireVolume(context), context.claim as Claim]
    const reason = 'due to incompatible volumeMode.'
    const [claimName, volumeName] = [claim.metadata.name, volume.metadata.name]
    return [
      warn(
        context,
        volume,
        'VolumeMismatch',
        `Cannot bind PersistentVolume to requested PersistentVolumeClaim "${claimName}" ${reason}`,
      ),
      warn(
        context,
        claim,
        'VolumeMismatch',
        `Cannot bind PersistentVolume "${volumeName}" to requested PersistentVolumeClaim ${reason}`,
      ),
    ]
  }),
  'unbind volume': effect((context) => {
    const next = unbindVolume(requireVolume(context))
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget('persistentvolumes', next), next),
    )
  }),
  'record VolumeRecycled event': effect((context) =>
    recordEvent(context, requireVolume(context), 'Normal', 'VolumeRecycled', 'Volume recycled'),
  ),
  'delete volume': effect((context) => {
    const { uid = '' } = requireVolume(context).metadata
    const target = toObjectRequestTarget('persistentvolumes', requireVolume(context))
    return call(context.apiserver, buildDeleteRequest(context.user, target, { preconditions: { uid } }))
  }),
  'cancel request': effect(() => closeChannel()),
  'finish sync and requeue if volume needs more work': effect((context) =>
    finishSync(context, 'done', isSettled(context) ? undefined : 0),
  ),
  'requeue with backoff': effect((context) => finishSync(context, 'failed', BINDER_RESYNC_PERIOD_MS)),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => EMPTY_SYNC_STATE),
}
