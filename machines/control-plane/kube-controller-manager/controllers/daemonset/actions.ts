/** Actions of the DaemonSet machine. */

import { call, closeChannel, createActionHelpers, getMonotonicTime, send } from '#actor-model/contract'
import { getFeatures } from '#api/versions/features'
import { NO_EXPECTATIONS, pruneExpectations, toExpectedDeletion } from '#client/controller/expectations'
import type { ControllerRevision } from '#client/controller/history'
import {
  handlePodCreateFailure,
  handlePodCreateResponse,
  handlePodDeleteFailure,
  handlePodDeleteResponse,
} from '#client/controller/pod-control'
import { buildOwnershipPatch, type OwnershipChange } from '#client/controller/ref-manager'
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
import type { DaemonSet, Pod } from '#protocol/objects'
import { objectKey } from '#protocol/objects'
import { buildDaemonPod } from './new-pod.ts'
import {
  applyOwnershipChange,
  CONTROLLER_REVISIONS_RESOURCE,
  DAEMON_SETS_RESOURCE,
  getOwnershipChangeResource,
  planOwnershipChanges,
  readDaemonSetState,
} from './observed-state.ts'
import { planDaemonPodChanges } from './plan.ts'
import { groupDaemonPodsByNode } from './pods-by-node.ts'
import { buildCurrentRevision, findRevisionsToPrune } from './revisions.ts'
import { computeDaemonSetStatus, countDaemonSetNodes, getAvailabilityRecheckMs } from './status.ts'
import {
  type DaemonSetSyncContext,
  type DaemonSetSyncEvent,
  EMPTY_SYNC_STATE,
  getCachedNodes,
  getCurrentRevisionHash,
  requireDaemonSet,
  shortestDelay,
} from './sync.ts'

const { update, effect, updateWithEffects } = createActionHelpers<DaemonSetSyncContext, DaemonSetSyncEvent>()

const syncActions = {
  'read state from caches': update('sync.requested', ({ key, expectations }, { view }, clock) => ({
    ...EMPTY_SYNC_STATE,
    ...readDaemonSetState(key, view),
    expectations: pruneExpectations(expectations, view.pods, getMonotonicTime(clock)),
  })),
  'get live daemonset': effect(({ apiserver, user, key }) =>
    call(apiserver, buildGetRequest(user, keyToObjectRequestTarget(DAEMON_SETS_RESOURCE, key))),
  ),
  'cancel request': effect(() => closeChannel('')),
  'finish sync': effect((context) => finishSync(context, 'done', context.requeueAfterMs)),
  'requeue with backoff': effect((context) => finishSync(context, 'failed', context.requeueAfterMs)),
  'report object deleted': effect((context) => finishSync(context, 'gone')),
  'clear sync state': update(() => EMPTY_SYNC_STATE),
}

const claimActions = {
  'find revisions to adopt or release': update((context) => ({
    claims: planOwnershipChanges(context.view?.[CONTROLLER_REVISIONS_RESOURCE], requireDaemonSet(context)),
  })),
  // Upstream reads the live DaemonSet again before it adopts a pod, even if it has just adopted a revision.
  'find pods to adopt or release': update((context) => ({
    claims: planOwnershipChanges(context.view?.pods, requireDaemonSet(context)),
    mayAdopt: false,
  })),
  'allow adoption': update(() => ({ mayAdopt: true })),
  'patch ownerReferences': effect((context) => {
    const claim = requireNextClaim(context)
    const target = toObjectRequestTarget(getOwnershipChangeResource(claim), claim.object)
    return call(
      context.apiserver,
      buildPatchRequest(context.user, target, 'strategic', buildOwnershipPatch(requireDaemonSet(context), claim)),
    )
  }),
  'record adoption or release': update('api.response', (context, reply) => ({
    ...applyOwnershipChange(context, requireNextClaim(context), isSuccessResponse(reply)),
    claims: context.claims.slice(1),
  })),
}

const revisionActions = {
  'create revision': effect((context, _, delivery) => {
    const revision = buildCurrentRevision(requireDaemonSet(context), context.revisions, getFeatures(delivery))
    return call(
      context.apiserver,
      buildCreateRequest(context.user, toObjectRequestTarget(CONTROLLER_REVISIONS_RESOURCE, revision), revision),
    )
  }),
  'get conflicting revision': effect((context, _, delivery) => {
    const revision = buildCurrentRevision(requireDaemonSet(context), context.revisions, getFeatures(delivery))
    return call(
      context.apiserver,
      buildGetRequest(context.user, toObjectRequestTarget(CONTROLLER_REVISIONS_RESOURCE, revision)),
    )
  }),
  'bump revision number': effect((context, _, delivery) => {
    const revision = buildCurrentRevision(requireDaemonSet(context), context.revisions, getFeatures(delivery))
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget(CONTROLLER_REVISIONS_RESOURCE, revision), revision),
    )
  }),
  'store revision': update('api.response', ({ revisions }, { object }) => {
    const revision = object as ControllerRevision
    return { revisions: [...revisions.filter(({ metadata }) => metadata.name !== revision.metadata.name), revision] }
  }),
  'increment collision count': effect('api.response', ({ apiserver, user }, { object }) => {
    const set = object as DaemonSet
    const status = { ...set.status, collisionCount: (set.status?.collisionCount ?? 0) + 1 }
    return call(
      apiserver,
      buildUpdateRequest(user, toObjectRequestTarget(DAEMON_SETS_RESOURCE, set, 'status'), { ...set, status }),
    )
  }),
  'find revisions to prune': update((context) => ({
    revisionsToPrune: findRevisionsToPrune(requireDaemonSet(context), context.revisions, context.pods),
  })),
  'delete next revision': effect(({ apiserver, user, revisionsToPrune: [next] }) =>
    next === undefined
      ? []
      : call(apiserver, buildDeleteRequest(user, toObjectRequestTarget(CONTROLLER_REVISIONS_RESOURCE, next))),
  ),
  'record revision deletion': update(({ revisionsToPrune }) => ({ revisionsToPrune: revisionsToPrune.slice(1) })),
}

const podActions = {
  'plan pod changes': updateWithEffects((context, _, clock) => {
    const { events, ...plan } = planDaemonPodChanges(context, clock)
    return [plan, events.map((event) => send(context.recorder, event))]
  }),
  'create next pod batch': updateWithEffects((context) => {
    const { apiserver, user, missing, batch } = context
    const [set, hash] = [requireDaemonSet(context), getCurrentRevisionHash(context)]
    const size = Math.min(batch === 0 ? 1 : batch * 2, missing.length)
    const target = { resource: 'pods', namespace: set.metadata.namespace, name: '' }
    const calls = missing
      .slice(0, size)
      .map((node, index) =>
        call(apiserver, buildCreateRequest(user, target, buildDaemonPod(set, hash, node)), `${index}`),
      )
    return [{ batch: size, missing: missing.slice(size), open: size }, calls]
  }),
  // Upstream's informer usually shows a new pod before the status is computed, so the created pod is counted in this
  // sync.
  'record create result': updateWithEffects('api.response', (context, reply, clock) => {
    const [change, effects] = handlePodCreateResponse(
      context,
      requireDaemonSet(context),
      reply,
      getMonotonicTime(clock),
    )
    const pod = isSuccessResponse(reply) ? (reply.object as Pod | undefined) : undefined
    return [{ ...change, pods: pod === undefined ? context.pods : context.pods.set(objectKey(pod), pod) }, effects]
  }),
  'record lost create request': updateWithEffects('call.lost', (context, { reason }) =>
    handlePodCreateFailure(context, requireDaemonSet(context), TRANSPORT_ERROR_MESSAGES[reason]),
  ),
  'delete surplus pods': updateWithEffects(({ apiserver, user, surplus, expectations }, _, clock) => {
    const calls = surplus.map((pod, index) =>
      call(apiserver, buildDeleteRequest(user, toObjectRequestTarget('pods', pod)), `${index}`),
    )
    return [
      {
        open: surplus.length,
        expectations: { ...expectations, deletions: surplus.map(toExpectedDeletion), since: getMonotonicTime(clock) },
      },
      calls,
    ]
  }),
  'record delete result': updateWithEffects('api.response', (context, reply, { channel }) =>
    handlePodDeleteResponse(context, requireDaemonSet(context), requirePodBeingDeleted(context, channel), reply),
  ),
  'record lost delete request': updateWithEffects('call.lost', (context, { reason, channel }) =>
    handlePodDeleteFailure(
      context,
      requireDaemonSet(context),
      requirePodBeingDeleted(context, channel),
      TRANSPORT_ERROR_MESSAGES[reason],
    ),
  ),
  'cancel pending requests': updateWithEffects(() => [
    { open: 0, failure: { message: TRANSPORT_ERROR_MESSAGES.late } },
    closeChannel(),
  ]),
  'clear deletion expectations': update(({ expectations }) => ({
    expectations: { ...NO_EXPECTATIONS, resourceVersion: expectations.resourceVersion, since: expectations.since },
  })),
}

const statusActions = {
  'compute status': update((context, _, { at }) => {
    const [set, pods] = [requireDaemonSet(context), groupDaemonPodsByNode(context.pods)]
    const counts = countDaemonSetNodes(set, getCachedNodes(context), pods, getCurrentRevisionHash(context), at)
    return {
      status: computeDaemonSetStatus(set, counts, context.observed),
      requeueAfterMs: shortestDelay(context.requeueAfterMs, getAvailabilityRecheckMs(set, counts)),
    }
  }),
  'update status': effect((context) => {
    const set = requireDaemonSet(context)
    const body = { ...set, status: context.status }
    return call(
      context.apiserver,
      buildUpdateRequest(context.user, toObjectRequestTarget(DAEMON_SETS_RESOURCE, set, 'status'), body),
    )
  }),
  'store live daemonset': update('api.response', ({ set }, { object }) => ({
    set: (object as DaemonSet | undefined) ?? set,
    isSecondTry: true,
  })),
}

export const daemonSetActions = { ...syncActions, ...claimActions, ...revisionActions, ...podActions, ...statusActions }

function requireNextClaim({ claims }: DaemonSetSyncContext): OwnershipChange {
  const claim = claims[0]
  if (claim === undefined) throw new Error('Invariant violated: there is no object left to adopt or release')
  return claim
}

function requirePodBeingDeleted({ surplus }: DaemonSetSyncContext, channel: string): Pod {
  const pod = surplus[Number(channel)]
  if (pod === undefined) throw new Error(`Invariant violated: no pod deletion is in flight on channel ${channel}`)
  return pod
}
