/** Actions of the StatefulSet state machine. */

import { call, closeChannel, createActionHelpers } from '#actor-model/contract'
import { getFeatures, isEnabled } from '#api/versions/features'
import type { ControllerRevision } from '#client/controller/history'
import { buildOwnershipPatch } from '#client/controller/ref-manager'
import { finishSync, TRANSPORT_ERROR_MESSAGES } from '#client/controller/sync'
import {
  buildCreateRequest,
  buildDeleteRequest,
  buildGetRequest,
  buildPatchRequest,
  buildUpdateRequest,
  isSuccessResponse,
  keyToObjectRequestTarget,
  toObjectRequestTarget,
} from '#client/requests'
import { getSharedReflectorAddress } from '#protocol/cache'
import type { StatefulSet } from '#protocol/objects'
import { failStatefulPodTask, handlePodOrPvcOperationResponse, startNextStatefulPodBatch } from './batch.ts'
import {
  applyStatefulSetPodOwnershipChange,
  getCachedStatefulSet,
  getStatefulSetPods,
  planAdoptionsAndReleases,
} from './observed-state.ts'
import { planStatefulSetSync } from './plan.ts'
import {
  chooseUpdateRevision,
  findRevisionsToDelete,
  listStatefulSetRevisions,
  renameCollidingRevision,
} from './revisions.ts'
import { calculateStatefulSetStatus, getAvailabilityCheckDelayMs, getExactAvailabilityCheckDelayMs } from './status.ts'
import {
  EMPTY_SYNC_STATE,
  getCurrentAndUpdateRevisions,
  requireStatefulSet,
  requireUpdateRevisionChoice,
  type StatefulSetSyncContext,
  type StatefulSetSyncEvent,
} from './sync.ts'

const { update, effect, updateWithEffects } = createActionHelpers<StatefulSetSyncContext, StatefulSetSyncEvent>()
const STATEFUL_SETS = 'statefulsets.apps'
const REVISIONS = 'controllerrevisions.apps'

export const statefulSetActions = {
  'read state from caches': update('sync.requested', ({ key }, { view }) => {
    const set = getCachedStatefulSet(key, view)
    if (set === undefined) return EMPTY_SYNC_STATE
    const history = listStatefulSetRevisions(set, view[REVISIONS])
    return {
      ...EMPTY_SYNC_STATE,
      view,
      set,
      pods: getStatefulSetPods(set, view),
      history,
      claims: planAdoptionsAndReleases(set, history, view),
    }
  }),
  'get live stateful set': effect(({ apiserver, user, key }) =>
    call(apiserver, buildGetRequest(user, keyToObjectRequestTarget(STATEFUL_SETS, key))),
  ),
  'allow adoption': update(() => ({ mayAdopt: true })),
  'patch ownerReferences': effect((context) => {
    const [claim] = context.claims
    if (claim === undefined)
      throw new Error('Invariant violated: the StatefulSet has no object left to adopt or release')
    const resource = claim.object.kind === 'Pod' ? 'pods' : REVISIONS
    const body = buildOwnershipPatch(requireStatefulSet(context), claim)
    return call(
      context.apiserver,
      buildPatchRequest(context.user, toObjectRequestTarget(resource, claim.object), 'strategic', body),
    )
  }),
  'record adoption or release': update('api.response', ({ claims: [claim, ...claims], pods }, reply) => ({
    claims,
    pods: claim === undefined ? pods : applyStatefulSetPodOwnershipChange(pods, claim, isSuccessResponse(reply)),
  })),
  'choose update revision': update((context) => ({
    revisionChoice: chooseUpdateRevision(requireStatefulSet(context), context.history),
    collisions: requireStatefulSet(context).status?.collisionCount ?? 0,
  })),
  'bump revision number': effect((context) => {
    const { revision } = requireUpdateRevisionChoice(context)
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget(REVISIONS, revision), revision),
    )
  }),
  'create ControllerRevision': effect((context) => {
    const { revision } = requireUpdateRevisionChoice(context)
    return call(
      context.apiserver,
      buildCreateRequest(context.user, toObjectRequestTarget(REVISIONS, revision), revision),
    )
  }),
  'get existing revision': effect((context) =>
    call(
      context.apiserver,
      buildGetRequest(context.user, toObjectRequestTarget(REVISIONS, requireUpdateRevisionChoice(context).revision)),
    ),
  ),
  'store update revision': update('api.response', (context, { object }) => ({
    revisionChoice: { ...requireUpdateRevisionChoice(context), revision: object as ControllerRevision },
  })),
  'increment collisionCount': update((context) => {
    const collisions = context.collisions + 1
    const { action, revision } = requireUpdateRevisionChoice(context)
    return {
      collisions,
      revisionChoice: { action, revision: renameCollidingRevision(requireStatefulSet(context), revision, collisions) },
    }
  }),
  'plan pod and PVC operations': update((context, _, delivery) => {
    const { user, pods, view } = context
    const set = requireStatefulSet(context)
    return planStatefulSetSync(
      { user, set, pods, claims: view?.persistentvolumeclaims, ...getCurrentAndUpdateRevisions(context) },
      delivery.at,
      getFeatures(delivery),
    )
  }),
  'start next batch of operations': updateWithEffects(startNextStatefulPodBatch),
  'handle operation result': updateWithEffects('api.response', (context, reply, { channel }) =>
    handlePodOrPvcOperationResponse(context, reply, channel),
  ),
  'mark operation as failed': updateWithEffects('call.lost', (context, { channel, reason }) =>
    failStatefulPodTask(context, channel, '', TRANSPORT_ERROR_MESSAGES[reason]),
  ),
  'cancel pending requests': updateWithEffects(() => [{ inFlight: [], hasFailed: true }, closeChannel()]),
  'compute status': update((context, _, delivery) => {
    const { current, updated } = getCurrentAndUpdateRevisions(context)
    const revisions = {
      current: current.metadata.name,
      updated: updated.metadata.name,
      collisions: context.collisions,
    }
    const replaced = context.hasFailed ? 0 : context.outdatedPodCount
    const set = requireStatefulSet(context)
    return {
      status: calculateStatefulSetStatus(set, context.pods, revisions, replaced, delivery.at, getFeatures(delivery)),
    }
  }),
  'update status': effect((context) => {
    const set = requireStatefulSet(context)
    const body = { ...set, status: context.status }
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget(STATEFUL_SETS, set, 'status'), body),
    )
  }),
  'count status conflict': update(({ conflicts }) => ({ conflicts: conflicts + 1 })),
  'request stateful set cache': effect(({ reflectors }) =>
    call(getSharedReflectorAddress(reflectors, STATEFUL_SETS), {
      type: 'cache.request',
    }),
  ),
  'store latest stateful set': update('cache.response', ({ key }, { cache }) => ({
    set: cache.objects.get(key) as StatefulSet,
  })),
  'find revisions over history limit': update((context) => {
    const { current, updated } = getCurrentAndUpdateRevisions(context)
    return {
      revisionsToDelete: findRevisionsToDelete(
        requireStatefulSet(context),
        context.pods,
        context.history,
        current,
        updated,
      ),
    }
  }),
  'delete next old revision': effect(({ apiserver, user, revisionsToDelete: [next] }) => {
    if (next === undefined) throw new Error('Invariant violated: the StatefulSet has no revision left to delete')
    return call(apiserver, buildDeleteRequest(user, toObjectRequestTarget(REVISIONS, next)))
  }),
  'record revision deletion': update(({ revisionsToDelete }) => ({ revisionsToDelete: revisionsToDelete.slice(1) })),
  'cancel request': effect(() => closeChannel('')),
  'finish sync': effect((context, _, delivery) => {
    const { status, pods } = context
    if (status === undefined) return finishSync(context, 'done')
    const set = requireStatefulSet(context)
    const delayMs = isEnabled(getFeatures(delivery), 'ExactStatefulSetAvailabilityCheck')
      ? getExactAvailabilityCheckDelayMs(set, status, pods, delivery.at)
      : getAvailabilityCheckDelayMs(set, status)
    return finishSync(context, 'done', delayMs)
  }),
  'requeue with backoff': effect((context) => finishSync(context, 'failed')),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => EMPTY_SYNC_STATE),
}
