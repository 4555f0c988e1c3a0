/** Context, guards and actions of the garbage collection attempt machine. */

import { setup } from 'xstate'
import { type CallLostEvent, call, createActionHelpers, send } from '#actor-model/contract'
import type { KubernetesVersion } from '#api/versions/releases'
import { deepEqual } from '#base/collections/equality'
import { type DiscoveredResource, resolveKind } from '#client/discovery'
import {
  buildDeleteRequest,
  buildGetRequest,
  buildPatchRequest,
  getErrorReason,
  isSuccessOrNotFound,
  isSuccessResponse,
  type ObjectRequestTarget,
  REQUEST_TIMEOUT_MS,
} from '#client/requests'
import type { ApiResponse, RequestOptions } from '#protocol/api'
import type { ApiObject, OwnerReference } from '#protocol/objects'
import { getAbsentOwnerKeys, toAbsentOwnerKey } from './absent-owners.ts'
import { FOREGROUND_DELETION_FINALIZER, type GcObjectIdentity, ORPHAN_FINALIZER } from './graph.ts'
import { isCustomResourceKind } from './kinds.ts'
import type { GcAttemptFinishedEvent, GcAttemptInput } from './messages.ts'
import {
  buildDeleteOwnerRefsMergePatch,
  buildDeleteOwnerRefsStrategicPatch,
  buildRemoveFinalizerPatch,
  buildUnblockOwnersMergePatch,
  buildUnblockOwnersStrategicPatch,
} from './patches.ts'

export interface GcAttemptContext extends GcAttemptInput {
  readonly release: KubernetesVersion
  readonly latest: ApiObject | undefined
  /** Whether the deletion applies only to the resourceVersion of `latest`. */
  readonly hasVersionPrecondition: boolean
  /** The owners that are not classified yet. */
  readonly owners: readonly OwnerReference[]
  /**
   * UIDs of the classified owners: `solid` ones exist, `dangling` ones do not, and `waiting` ones are in foreground
   * deletion.
   */
  readonly solid: readonly string[]
  readonly dangling: readonly string[]
  readonly waiting: readonly string[]
  readonly foundAbsent: readonly string[]
  /** The number of dependents with a request in flight. */
  readonly pendingDependents: number
  readonly isIncomplete: boolean
}
type Events = ApiResponse | CallLostEvent

const { update, effect, when } = createActionHelpers<GcAttemptContext, Events>()

/** @internal */
export const garbageCollectionAttemptSetup = setup({
  types: { context: {} as GcAttemptContext, events: {} as Events, input: {} as GcAttemptInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'object kind is unknown': when(
      ({ item, customResources, release }) =>
        resolveKind(customResources, item.apiVersion, item.kind, release) === undefined,
    ),
    'task is to orphan dependents': when(({ task }) => task === 'orphan'),
    'object exists': when(
      'api.response',
      ({ item }, reply) => isSuccessResponse(reply) && reply.object?.metadata.uid === item.uid,
    ),
    'object not found or replaced': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
    'object is in foreground deletion': when(({ isDeletingDependents }) => isDeletingDependents),
    'dependent blocks deletion': when(({ isDeletingDependents, isBlocked }) => isDeletingDependents && isBlocked),
    'object has no owners': when(({ latest }) => (latest?.metadata.ownerReferences ?? []).length === 0),
    'all owners classified': when(({ owners }) => owners.length === 0),
    'owner cached as absent': when(({ owners, absent, item }) => {
      const owner = owners[0]
      return owner !== undefined && getAbsentOwnerKeys(owner, item).some((key) => absent.includes(key))
    }),
    'owner kind is unknown': when((context) => getCurrentOwnerKind(context) === undefined),
    'namespaced owner of cluster-scoped object': when(
      (context) => getCurrentOwnerKind(context)?.namespaced === true && context.item.namespace === undefined,
    ),
    'owner is in foreground deletion': when(
      'api.response',
      ({ owners }, reply) => reply.object?.metadata.uid === owners[0]?.uid && isWaitingForDependents(reply.object),
    ),
    'owner exists': when('api.response', ({ owners }, reply) => reply.object?.metadata.uid === owners[0]?.uid),
    'owner not found or replaced': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
    'all owners exist': when(
      ({ solid, dangling, waiting }) => solid.length > 0 && dangling.length === 0 && waiting.length === 0,
    ),
    'some owner exists': when(({ solid }) => solid.length > 0),
    'possible ownership cycle': when(
      ({ waiting, hasDependents, hasWaitingDependents }) => waiting.length > 0 && hasDependents && hasWaitingDependents,
    ),
    'request succeeded or not found': when('api.response', (_, reply) => isSuccessOrNotFound(reply)),
    'update conflict': when('api.response', (_, reply) => getErrorReason(reply) === 'Conflict'),
    'version precondition may have failed': when(
      'api.response',
      ({ hasVersionPrecondition }, reply) => hasVersionPrecondition && getErrorReason(reply) === 'Conflict',
    ),
    'object changed but its owners did not': when(
      'api.response',
      ({ item, latest }, { object }) =>
        object?.metadata.uid === item.uid &&
        object.metadata.resourceVersion !== latest?.metadata.resourceVersion &&
        deepEqual(object.metadata.ownerReferences, latest?.metadata.ownerReferences),
    ),
    'object not found': when('api.response', (_, reply) => getErrorReason(reply) === 'NotFound'),
    'dependent still references owner': when(
      'api.response',
      ({ item }, { object }) => object?.metadata.ownerReferences?.some(({ uid }) => uid === item.uid) === true,
    ),
    'all dependents orphaned': when(({ pendingDependents, isIncomplete }) => pendingDependents === 0 && !isIncomplete),
    'no requests pending': when(({ pendingDependents }) => pendingDependents === 0),
  },
  actions: {
    'get live object': effect(({ apiserver, user, item, customResources }) =>
      call(apiserver, buildGetRequest(user, toRequestTarget(item, customResources))),
    ),
    'store live object': update('api.response', (_, { object }) => ({
      latest: object,
      owners: object?.metadata.ownerReferences ?? [],
    })),
    'get owner': effect((context) => {
      const { apiserver, user, owners, item } = context
      const kind = getCurrentOwnerKind(context)
      const namespace = kind?.namespaced === true ? item.namespace : undefined
      return call(
        apiserver,
        buildGetRequest(user, { resource: kind?.resource ?? '', namespace, name: owners[0]?.name ?? '' }),
      )
    }),
    'classify owner as existing': update(({ owners, solid }) => ({
      ...advanceOwner(owners),
      solid: [...solid, getCurrentOwnerUid(owners)],
    })),
    'classify owner as waiting for dependents deletion': update(({ owners, waiting }) => ({
      ...advanceOwner(owners),
      waiting: [...waiting, getCurrentOwnerUid(owners)],
    })),
    'classify owner as dangling': update(({ owners, dangling }) => ({
      ...advanceOwner(owners),
      dangling: [...dangling, getCurrentOwnerUid(owners)],
    })),
    'cache owner as absent': update((context) => {
      const { owners, item, foundAbsent } = context
      const owner = owners[0] as OwnerReference
      const namespace = getCurrentOwnerKind(context)?.namespaced === true ? item.namespace : undefined
      return { foundAbsent: [...foundAbsent, toAbsentOwnerKey(owner, namespace)] }
    }),
    'remove stale owner references': effect((context) => {
      const { item, latest, dangling, waiting } = context
      const ownerUids = [...dangling, ...waiting]
      return patchItem(
        context,
        buildDeleteOwnerRefsStrategicPatch(item.uid, ownerUids),
        buildDeleteOwnerRefsMergePatch(latest as ApiObject, ownerUids),
      )
    }),
    'clear blockOwnerDeletion': effect((context) => {
      const latest = context.latest as ApiObject
      const owners = latest.metadata.ownerReferences ?? []
      return patchItem(
        context,
        buildUnblockOwnersStrategicPatch(context.item.uid, owners),
        buildUnblockOwnersMergePatch(latest),
      )
    }),
    'delete object': effect((context) => {
      const { apiserver, user, item, customResources } = context
      return call(apiserver, buildDeleteRequest(user, toRequestTarget(item, customResources), toDeleteOptions(context)))
    }),
    'drop version precondition': update(() => ({ hasVersionPrecondition: false })),
    'orphan all dependents': effect(({ apiserver, user, item, customResources, dependents }) =>
      dependents.map((dependent) => {
        const target = toRequestTarget(dependent, customResources)
        const body = buildDeleteOwnerRefsStrategicPatch(dependent.uid, [item.uid])
        const request = isCustomResourceKind(customResources, dependent)
          ? buildGetRequest(user, target)
          : buildPatchRequest(user, target, 'strategic', body)
        return call(apiserver, request, dependent.uid)
      }),
    ),
    'remove owner reference': effect('api.response', (context, { object }, { channel }) => {
      const { apiserver, user, item, customResources } = context
      const body = buildDeleteOwnerRefsMergePatch(object as ApiObject, [item.uid])
      return call(
        apiserver,
        buildPatchRequest(
          user,
          toRequestTarget(getDependentForChannel(context, channel), customResources),
          'merge',
          body,
        ),
        channel,
      )
    }),
    'record orphaning result': update('api.response', (context, reply, { channel }) => ({
      pendingDependents: context.pendingDependents - 1,
      isIncomplete:
        context.isIncomplete ||
        !(isSuccessResponse(reply) || getIgnorableReasons(context, channel).includes(getErrorReason(reply))),
    })),
    'record lost request': update(({ pendingDependents }) => ({
      pendingDependents: pendingDependents - 1,
      isIncomplete: true,
    })),
    'remove the finalizer': effect(({ apiserver, user, item, customResources, task, latest }) => {
      const finalizer = task === 'orphan' ? ORPHAN_FINALIZER : FOREGROUND_DELETION_FINALIZER
      return call(
        apiserver,
        buildPatchRequest(
          user,
          toRequestTarget(item, customResources),
          'merge',
          buildRemoveFinalizerPatch(latest as ApiObject, finalizer),
        ),
      )
    }),
    'report success': effect((context) => reportOutcome(context, 'done')),
    'report failure': effect((context) => reportOutcome(context, 'failed')),
    'report object absent': effect((context) => reportOutcome(context, 'absent')),
    'report deletion blocked': effect((context) => reportOutcome(context, 'blocked')),
  },
})

const advanceOwner = (owners: readonly OwnerReference[]) => ({ owners: owners.slice(1) })
const getCurrentOwnerUid = (owners: readonly OwnerReference[]): string => owners[0]?.uid ?? ''
const getCurrentOwnerKind = ({
  owners,
  customResources,
  release,
}: GcAttemptContext): DiscoveredResource | undefined => {
  const owner = owners[0]
  return owner === undefined ? undefined : resolveKind(customResources, owner.apiVersion, owner.kind, release)
}

const isWaitingForDependents = (owner: ApiObject | undefined): boolean =>
  owner?.metadata.deletionTimestamp !== undefined &&
  owner.metadata.finalizers?.includes(FOREGROUND_DELETION_FINALIZER) === true

const getDependentForChannel = ({ dependents }: GcAttemptContext, channel: string): GcObjectIdentity =>
  dependents.find(({ uid }) => uid === channel) as GcObjectIdentity

/**
 * A custom resource is patched with a resourceVersion, so a conflict means that it may still have the owner reference.
 */
const getIgnorableReasons = ({ dependents, customResources }: GcAttemptContext, channel: string): readonly string[] =>
  dependents.some((dependent) => dependent.uid === channel && isCustomResourceKind(customResources, dependent))
    ? ['NotFound']
    : ['NotFound', 'Conflict', 'Invalid']

/** Resolves the kind again, because a graph node created before its kind was discovered has no resource name. */
function toRequestTarget(
  { apiVersion, kind, resource, namespace, name }: GcObjectIdentity,
  customKinds: readonly DiscoveredResource[],
): ObjectRequestTarget {
  const resolved = resolveKind(customKinds, apiVersion, kind)
  return {
    resource: resolved?.resource ?? resource,
    name,
    namespace: resolved?.namespaced === false ? undefined : namespace,
  }
}

/** Sends a strategic merge patch, or a JSON merge patch for a custom resource (`gc.patch`). */
const patchItem = (
  { apiserver, user, item, customResources }: GcAttemptContext,
  strategic: unknown,
  merge: unknown,
) => {
  const target = toRequestTarget(item, customResources)
  return call(
    apiserver,
    isCustomResourceKind(customResources, item)
      ? buildPatchRequest(user, target, 'merge', merge)
      : buildPatchRequest(user, target, 'strategic', strategic),
  )
}

function toDeleteOptions(context: GcAttemptContext): RequestOptions {
  const { uid } = context.item
  const resourceVersion = context.hasVersionPrecondition ? context.latest?.metadata.resourceVersion : undefined
  return {
    propagationPolicy: getPropagationPolicy(context),
    preconditions: resourceVersion === undefined ? { uid } : { uid, resourceVersion },
  }
}

function getPropagationPolicy({
  latest,
  waiting,
  hasDependents,
}: GcAttemptContext): 'Foreground' | 'Background' | 'Orphan' {
  if (waiting.length > 0 && hasDependents) return 'Foreground'
  const finalizers = latest?.metadata.finalizers ?? []
  if (finalizers.includes(ORPHAN_FINALIZER)) return 'Orphan'
  return finalizers.includes(FOREGROUND_DELETION_FINALIZER) ? 'Foreground' : 'Background'
}

const reportOutcome = (
  { collector, task, item, foundAbsent }: GcAttemptContext,
  outcome: GcAttemptFinishedEvent['outcome'],
) =>
  send(collector, {
    type: 'attempt.finished',
    task,
    uid: item.uid,
    outcome,
    absent: foundAbsent,
  })
