/**
 * Finalizes one CustomResourceDefinition by deleting its custom resources (pkg/controller/finalizer in
 * apiextensions-apiserver).
 */
import { setup } from 'xstate'
import { type CallLostEvent, call, createActionHelpers, getMonotonicTime, initialContext } from '#actor-model/contract'
import {
  CRD_CLEANUP_FINALIZER,
  CRD_RESOURCE,
  type CrdCondition,
  type CustomResourceDefinition,
  isCrdConditionTrue,
  withCrdCondition,
} from '#api/crd/crd'
import { finishSync } from '#client/controller/sync'
import {
  buildDeleteCollectionRequest,
  buildListRequest,
  buildUpdateRequest,
  getErrorReason,
  isSuccessResponse,
  toObjectRequestTarget,
} from '#client/requests'
import type { ApiResponse } from '#protocol/api'
import type { ObjectReconcilerInput, SyncRequested } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'

interface Context extends ObjectReconcilerInput {
  /** The latest known version of the CRD; undefined if it needs no cleanup. */
  readonly crd: CustomResourceDefinition | undefined
  readonly exists: boolean
  /** The namespaces whose custom resources have yet to be deleted; `''` for a cluster-scoped resource. */
  readonly remainingNamespaces: readonly string[]
  /** When the controller started waiting for the deleted custom resources to disappear. */
  readonly waitStartedAt: number
  /** The Terminating condition to write when the finalizer is removed. */
  readonly finalCondition: CrdCondition
}
type Events = SyncRequested | ApiResponse | CallLostEvent
const { update, effect, when } = createActionHelpers<Context, Events>()

const createTerminatingCondition = (status: CrdCondition['status'], reason: string, message: string): CrdCondition => ({
  type: 'Terminating',
  status,
  reason,
  message,
})
const IN_PROGRESS = createTerminatingCondition(
  'True',
  'InstanceDeletionInProgress',
  'CustomResource deletion is in progress',
)
const COMPLETED = createTerminatingCondition('False', 'InstanceDeletionCompleted', 'removed all instances')
const NEVER_ESTABLISHED = createTerminatingCondition('False', 'NeverEstablished', 'resource was never established')
const NOT_CONFIRMED = createTerminatingCondition(
  'True',
  'InstanceDeletionCheck',
  'could not confirm zero CustomResources remaining: timed out waiting for the condition',
)
/** How long one sync waits for custom resources that are blocked by their own finalizers. */
const DELETION_TIMEOUT_MS = 60_000

/** Whether the CRD is being deleted and still has the cleanup finalizer. */
export const needsCrdCleanup = ({ metadata }: CustomResourceDefinition): boolean =>
  metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(CRD_CLEANUP_FINALIZER) === true

const getResourceName = ({ crd }: Context): string => crd?.metadata.name ?? ''
const buildStatusUpdate = ({ user, crd }: Context, condition: CrdCondition, at: number, removeFinalizer = false) => {
  const updated = withCrdCondition(crd as CustomResourceDefinition, condition, at)
  const finalizers = updated.metadata.finalizers?.filter((name) => name !== CRD_CLEANUP_FINALIZER) ?? []
  const next = removeFinalizer ? { ...updated, metadata: { ...updated.metadata, finalizers } } : updated
  return buildUpdateRequest(user, toObjectRequestTarget(CRD_RESOURCE, next, 'status'), next)
}

export const definitionDeletionMachine = setup({
  types: { context: {} as Context, events: {} as Events, input: {} as ObjectReconcilerInput },
  delays: { 'deletion poll interval': 5_000 },
  guards: {
    'CRD not found': when(({ exists }) => !exists),
    'CRD needs no cleanup': when(({ crd }) => crd === undefined),
    'CRD is established': when(({ crd }) => isCrdConditionTrue(crd as CustomResourceDefinition, 'Established')),
    'request succeeded': when('api.response', (_, reply) => isSuccessResponse(reply)),
    'CRD changed or was deleted': when('api.response', (_, reply) =>
      ['Conflict', 'NotFound'].includes(getErrorReason(reply)),
    ),
    'namespaces remain': when(({ remainingNamespaces }) => remainingNamespaces.length > 0),
    'no custom resources remain': when('api.response', (_, { list: listing }) => (listing?.objects.size ?? 0) === 0),
    'deletion timed out': when(
      ({ waitStartedAt }, _, clock) => getMonotonicTime(clock) - waitStartedAt >= DELETION_TIMEOUT_MS,
    ),
  },
  actions: {
    'read CRD from cache': update('sync.requested', ({ key }, { view }) => {
      const cached = view[CRD_RESOURCE]?.objects.get(key) as CustomResourceDefinition | undefined
      return { exists: cached !== undefined, crd: cached !== undefined && needsCrdCleanup(cached) ? cached : undefined }
    }),
    'set Terminating condition': effect((context, _, { at }) =>
      call(context.apiserver, buildStatusUpdate(context, IN_PROGRESS, at)),
    ),
    'store updated CRD': update('api.response', (_, { object }) => ({
      crd: object as CustomResourceDefinition,
    })),
    'list custom resources': effect((context) =>
      call(context.apiserver, buildListRequest(context.user, { resource: getResourceName(context) })),
    ),
    'record namespaces to clean up': update('api.response', (_, { list: listing }) => ({
      remainingNamespaces: [
        ...new Set((listing?.objects.values() ?? []).map(({ metadata }) => metadata.namespace ?? '')),
      ],
    })),
    'delete custom resources in namespace': effect((context) => {
      const { apiserver, user, remainingNamespaces } = context
      const namespace = remainingNamespaces[0] === '' ? undefined : remainingNamespaces[0]
      return call(apiserver, buildDeleteCollectionRequest(user, { resource: getResourceName(context), namespace }))
    }),
    'advance to next namespace': update(({ remainingNamespaces }) => ({
      remainingNamespaces: remainingNamespaces.slice(1),
    })),
    'start deletion timeout': update((_, __, clock) => ({
      waitStartedAt: getMonotonicTime(clock),
      finalCondition: COMPLETED,
    })),
    'record NeverEstablished': update(() => ({ finalCondition: NEVER_ESTABLISHED })),
    'report remaining custom resources': effect((context, _, { at }) =>
      call(context.apiserver, buildStatusUpdate(context, NOT_CONFIRMED, at)),
    ),
    'remove cleanup finalizer': effect((context, _, { at }) =>
      call(context.apiserver, buildStatusUpdate(context, context.finalCondition, at, true)),
    ),
    'finish sync': effect((context) => finishSync(context, 'done')),
    'requeue with backoff': effect((context) => finishSync(context, 'failed')),
    'report object deleted': effect((context) => finishSync(context, 'gone')),
  },
}).createMachine({
  id: 'definition-deletion',
  description: 'Deletes the custom resources of one deleted CustomResourceDefinition, and then removes its finalizer.',
  context: initialContext((input: ObjectReconcilerInput) => ({
    ...input,
    crd: undefined,
    exists: true,
    remainingNamespaces: [],
    waitStartedAt: 0,
    finalCondition: COMPLETED,
  })),
  initial: 'idle',
  states: {
    idle: { on: { 'sync.requested': { target: 'checkingCrd', actions: 'read CRD from cache' } } },
    checkingCrd: {
      always: [
        { guard: 'CRD not found', target: 'notFound' },
        { guard: 'CRD needs no cleanup', target: 'idle', actions: 'finish sync' },
        { target: 'cleaningUp' },
      ],
    },
    cleaningUp: {
      initial: 'markingTerminating',
      on: { 'call.lost': { target: 'idle', actions: 'requeue with backoff' } },
      states: {
        markingTerminating: {
          entry: 'set Terminating condition',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'checkingEstablished', actions: 'store updated CRD' },
              { guard: 'CRD changed or was deleted', target: '#definition-deletion.idle', actions: 'finish sync' },
              { target: '#definition-deletion.idle', actions: 'requeue with backoff' },
            ],
          },
        },
        checkingEstablished: {
          always: [
            { guard: 'CRD is established', target: 'listingResources' },
            { target: 'removingFinalizer', actions: 'record NeverEstablished' },
          ],
        },
        listingResources: {
          entry: 'list custom resources',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'selectingNamespace', actions: 'record namespaces to clean up' },
              { target: '#definition-deletion.idle', actions: 'requeue with backoff' },
            ],
          },
        },
        selectingNamespace: {
          always: [
            { guard: 'namespaces remain', target: 'deletingResources' },
            { target: 'checkingRemaining', actions: 'start deletion timeout' },
          ],
        },
        deletingResources: {
          entry: 'delete custom resources in namespace',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'selectingNamespace', actions: 'advance to next namespace' },
              { target: '#definition-deletion.idle', actions: 'requeue with backoff' },
            ],
          },
        },
        checkingRemaining: {
          entry: 'list custom resources',
          on: {
            'api.response': [
              { guard: 'no custom resources remain', target: 'removingFinalizer' },
              { guard: 'deletion timed out', target: 'reportingTimeout' },
              { target: 'waiting', description: 'The remaining custom resources are blocked by their own finalizers.' },
            ],
          },
        },
        waiting: { after: { 'deletion poll interval': 'checkingRemaining' } },
        reportingTimeout: {
          entry: 'report remaining custom resources',
          on: { 'api.response': { target: '#definition-deletion.idle', actions: 'requeue with backoff' } },
        },
        removingFinalizer: {
          entry: 'remove cleanup finalizer',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: '#definition-deletion.idle', actions: 'finish sync' },
              { guard: 'CRD changed or was deleted', target: '#definition-deletion.idle', actions: 'finish sync' },
              { target: '#definition-deletion.idle', actions: 'requeue with backoff' },
            ],
          },
        },
      },
    },
    notFound: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    ...declareWaits({ 'deletion poll interval': 'the next check that the custom resources are gone' }),
    slide: {
      title: 'One sync of the CRD finalizer',
      states: {
        idle: 'Idle',
        markingTerminating: 'Mark the CRD: as Terminating',
        deletingResources: 'Delete its custom resources: one namespace at a time',
        checkingRemaining: 'Check what is left',
        waiting: 'Wait 5 s',
        removingFinalizer: 'Remove the finalizer: so that the CRD disappears',
      },
      owns: { deletingResources: ['listingResources', 'selectingNamespace'] },
      optional: ['deletingResources', 'checkingRemaining'],
      arrows: {
        'idle > markingTerminating': 'a CRD is being deleted',
        'markingTerminating > deletingResources > checkingRemaining': '',
        'checkingRemaining > waiting': 'some may remain',
        'waiting > checkingRemaining': '',
        'checkingRemaining > removingFinalizer': 'all are gone',
        'removingFinalizer > idle': '',
      },
      sidePaths: ['reportingTimeout'],
    },
  },
})
