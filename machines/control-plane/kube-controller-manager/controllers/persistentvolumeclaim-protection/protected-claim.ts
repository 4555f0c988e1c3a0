/**
 * Adds or removes the protection finalizer of one PersistentVolumeClaim (`processPVC` in
 * pkg/controller/volume/pvcprotection).
 */
import { setup } from 'xstate'
import { type CallLostEvent, call, closeChannel, createActionHelpers, initialContext } from '#actor-model/contract'
import { PVC_PROTECTION_FINALIZER } from '#api/storage/pod-claims'
import { isDeletionCandidate, needsFinalizerSync, toggleFinalizer } from '#client/controller/protection'
import { finishSync } from '#client/controller/sync'
import { getObjectsInNamespace } from '#client/namespace-objects'
import {
  buildListRequest,
  buildUpdateRequest,
  isSuccessResponse,
  REQUEST_TIMEOUT_MS,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import type { ApiObject, PersistentVolumeClaim as Claim, Pod } from '#protocol/objects'
import { isClaimUsedByPod } from './usage.ts'

interface Context extends ObjectReconcilerInput {
  readonly claim: Claim | undefined
  /** Whether a pod uses the claim, according to the cache or a live list. */
  readonly isUsed: boolean
}
type Events = SyncRequested | ApiResponse | CallLostEvent

const { update, effect, when } = createActionHelpers<Context, Events>()
const getListedPods = ({ list }: ApiResponse) =>
  (list?.objects.values() ?? []) as readonly ApiObject[] as readonly Pod[]
const isUsedByAnyPod = (claim: Claim, pods: readonly Pod[]): boolean => pods.some((pod) => isClaimUsedByPod(claim, pod))

export const protectedClaimMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: {
    'finalizer needs no change': when(({ claim }) => !needsFinalizerSync(claim, PVC_PROTECTION_FINALIZER)),
    'claim is being deleted': when(
      ({ claim }) => claim !== undefined && isDeletionCandidate(claim, PVC_PROTECTION_FINALIZER),
    ),
    'claim is in use': when(({ isUsed }) => isUsed),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
  },
  actions: {
    'read claim and pods from cache': update('sync.requested', ({ key }, { view }) => {
      const claim = view.persistentvolumeclaims?.objects.get(key)
      if (claim === undefined || !isDeletionCandidate(claim, PVC_PROTECTION_FINALIZER)) return { claim, isUsed: false }
      const pods = getObjectsInNamespace(view.pods, claim.metadata.namespace)?.values() ?? []
      return { claim, isUsed: isUsedByAnyPod(claim, pods) }
    }),
    'list live pods': effect(({ apiserver, user, claim }) =>
      call(apiserver, buildListRequest(user, { resource: 'pods', namespace: claim?.metadata.namespace })),
    ),
    'check claim usage': update('api.response', ({ claim }, reply) => ({
      isUsed: isUsedByAnyPod(claim as Claim, getListedPods(reply)),
    })),
    'add or remove finalizer': effect(({ apiserver, user, claim }) => {
      const next = toggleFinalizer(claim as Claim, PVC_PROTECTION_FINALIZER)
      return call(apiserver, buildUpdateRequest(user, toObjectRequestTarget('persistentvolumeclaims', next), next))
    }),
    'cancel request': effect(() => closeChannel()),
    'requeue with backoff': effect((context) => finishSync(context, 'failed')),
    'finish sync': effect((context) => finishSync(context, 'gone')),
  },
}).createMachine({
  id: 'protected-claim',
  description: 'Keeps a finalizer on one PersistentVolumeClaim, so that it does not disappear while a pod uses it.',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...input, claim: undefined, isUsed: false })),
  initial: 'idle',
  states: {
    idle: { on: { 'sync.requested': { target: 'deciding', actions: 'read claim and pods from cache' } } },
    deciding: {
      always: [
        { guard: 'finalizer needs no change', target: 'done' },
        {
          guard: 'claim is in use',
          target: 'done',
          description: 'The claim is enqueued again when the pod is deleted.',
        },
        { guard: 'claim is being deleted', target: 'listingPods' },
        { target: 'updatingFinalizer', description: 'The claim lacks the protection finalizer.' },
      ],
    },
    listingPods: {
      description: 'Lists live pods, because a pod that is not cached yet may use the claim.',
      entry: 'list live pods',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'checkingUsage', actions: 'check claim usage' },
          { target: 'idle', actions: 'requeue with backoff' },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    checkingUsage: { always: [{ guard: 'claim is in use', target: 'done' }, { target: 'updatingFinalizer' }] },
    updatingFinalizer: {
      description: 'Removes the finalizer from a terminating claim, or adds it to any other.',
      entry: 'add or remove finalizer',
      on: {
        'api.response': [
          { guard: 'request succeeded', target: 'done' },
          { target: 'idle', actions: 'requeue with backoff' },
        ],
        'call.lost': { target: 'idle', actions: 'requeue with backoff' },
      },
      after: { 'request timeout': { target: 'idle', actions: ['cancel request', 'requeue with backoff'] } },
    },
    done: { entry: 'finish sync', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the claim protection controller',
      states: {
        idle: 'Idle',
        deciding: 'Check the claim: it must not disappear while a pod uses it',
        listingPods: 'List the pods: from the API server, in case the cache missed one',
        updatingFinalizer: 'Update the finalizer: which holds back the deletion of the claim',
        done: 'Done',
      },
      arrows: {
        'idle > deciding': 'a claim or its pod changes',
        'deciding > updatingFinalizer': 'unprotected: add the finalizer',
        'deciding > listingPods': 'being deleted, and seems unused',
        'deciding > done': 'in use, or already protected',
        'listingPods > updatingFinalizer': 'unused: remove the finalizer',
        'listingPods > done': 'in use',
        'updatingFinalizer > done': '',
      },
      sidePaths: ['call.lost', 'request timeout'],
    },
  },
})
