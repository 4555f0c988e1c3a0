/**
 * The state machine that syncs one StatefulSet (`sync` in k8s.io/kubernetes/pkg/controller/statefulset). A sync adopts
 * and releases objects, makes the template the latest ControllerRevision, runs the pod operations from `plan.ts` and
 * updates the status.
 *
 * The controller needs no expectations: pod names are deterministic, so a duplicate create fails with AlreadyExists.
 *
 * Differences from upstream: With `Parallel`, one sync creates at most 500 pods. Only the first failure to create a
 * claim is reported. An update of a pod or a revision that meets a conflict is retried in the next sync.
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import { createClaimingState } from '#client/controller/claiming'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { declareWaits } from '#protocol/causes'
import { statefulSetActions } from './actions.ts'
import { statefulSetGuards } from './guards.ts'
import { EMPTY_SYNC_STATE, type StatefulSetSyncContext, type StatefulSetSyncEvent } from './sync.ts'

const onRequestTimeout = {
  'request timeout': { target: '#statefulset.backingOff', actions: ['cancel request', 'requeue with backoff'] },
} as const

export const statefulSetMachine = setup({
  types: {
    context: {} as StatefulSetSyncContext,
    events: {} as StatefulSetSyncEvent,
    input: {} as ObjectReconcilerInput,
  },
  delays: {
    'request timeout': REQUEST_TIMEOUT_MS,
    /** The interval of `retry.DefaultRetry`, in ms. */
    'conflict retry delay': 10,
  },
  guards: statefulSetGuards,
  actions: statefulSetActions,
}).createMachine({
  id: 'statefulset',
  context: initialContext((input: ObjectReconcilerInput) => ({ ...EMPTY_SYNC_STATE, ...input })),
  initial: 'idle',
  description:
    'Syncs one StatefulSet. Syncs never overlap. An unhandled API error or a timeout fails the sync, which is retried with backoff.',
  on: {
    'sync.requested': { target: '.startingSync', actions: 'read state from caches' },
    'api.response': { target: '.backingOff', actions: 'requeue with backoff' },
    'call.lost': { target: '.backingOff', actions: 'requeue with backoff' },
  },
  states: {
    idle: { entry: 'clear sync state' },
    backingOff: {
      description: 'The last sync failed. The work queue retries it with backoff, or when a watched object changes.',
      entry: 'clear sync state',
    },
    startingSync: {
      always: [{ guard: 'stateful set not found', target: 'deleted' }, { target: 'claimingPodsAndRevisions' }],
    },
    claimingPodsAndRevisions: createClaimingState({
      owner: 'StatefulSet',
      dependents: 'pods and ControllerRevisions',
      getLiveOwner: 'get live stateful set',
      onRequestTimeout,
      onDone: 'syncingRevision',
    }),
    syncingRevision: {
      description: 'Makes the pod template the latest ControllerRevision.',
      initial: 'choosingRevision',
      states: {
        choosingRevision: {
          entry: 'choose update revision',
          always: [
            { guard: 'template matches latest revision', target: 'done' },
            { guard: 'template matches older revision', target: 'renumberingRevision' },
            { target: 'creatingRevision' },
          ],
        },
        renumberingRevision: {
          description:
            'The template was rolled back, so its existing ControllerRevision gets the highest revision number.',
          entry: 'bump revision number',
          on: {
            'api.response': {
              guard: 'request succeeded',
              target: 'done',
              actions: 'store update revision',
            },
          },
          after: onRequestTimeout,
        },
        creatingRevision: {
          entry: 'create ControllerRevision',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'done', actions: 'store update revision' },
              { guard: 'revision already exists', target: 'checkingHashCollision' },
            ],
          },
          after: onRequestTimeout,
        },
        checkingHashCollision: {
          description:
            'Usually an earlier sync created the revision and the cache has not caught up. Otherwise another template has the same hash.',
          entry: 'get existing revision',
          on: {
            'api.response': [
              {
                guard: 'existing revision matches template',
                target: 'done',
                actions: 'store update revision',
              },
              { guard: 'request succeeded', target: 'creatingRevision', actions: 'increment collisionCount' },
            ],
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'managingPods',
    },
    managingPods: {
      description: 'Creates, updates and deletes pods, and maintains their PVCs, as podManagementPolicy allows.',
      initial: 'planning',
      states: {
        planning: {
          entry: 'plan pod and PVC operations',
          always: [{ guard: 'pod operations are planned', target: 'runningOperations' }, { target: 'done' }],
        },
        runningOperations: {
          entry: 'start next batch of operations',
          on: {
            'api.response': { actions: 'handle operation result' },
            'call.lost': { actions: 'mark operation as failed' },
          },
          always: [
            { guard: 'batch had a failed operation', target: 'done' },
            { guard: 'batch done and more batches remain', target: 'runningOperations', reenter: true },
            { guard: 'all responses received', target: 'done' },
          ],
          after: { 'request timeout': { target: 'done', actions: 'cancel pending requests' } },
        },
        done: { type: 'final' },
      },
      onDone: 'syncingStatus',
    },
    syncingStatus: {
      description: 'Writes the status if it changed, and retries on conflict.',
      initial: 'computingStatus',
      states: {
        computingStatus: {
          entry: 'compute status',
          always: [{ guard: 'status is up to date', target: 'done' }, { target: 'updatingStatus' }],
        },
        updatingStatus: {
          entry: 'update status',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'done' },
              {
                guard: 'conflict and retries remain',
                target: 'waitingToRetryStatus',
                actions: 'count status conflict',
              },
            ],
          },
          after: onRequestTimeout,
        },
        waitingToRetryStatus: { after: { 'conflict retry delay': 'gettingLatestVersion' } },
        gettingLatestVersion: {
          entry: 'request stateful set cache',
          on: {
            'cache.response': [
              { guard: 'stateful set still exists', target: 'updatingStatus', actions: 'store latest stateful set' },
              { target: '#statefulset.backingOff', actions: 'requeue with backoff' },
            ],
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'truncatingHistory',
    },
    truncatingHistory: {
      description: 'Enforces revisionHistoryLimit.',
      initial: 'planning',
      states: {
        planning: { entry: 'find revisions over history limit', always: 'checkingOldRevisions' },
        checkingOldRevisions: {
          always: [{ guard: 'old revisions to delete', target: 'deletingOldRevision' }, { target: 'done' }],
        },
        deletingOldRevision: {
          description: 'Deletes unused ControllerRevisions beyond revisionHistoryLimit.',
          entry: 'delete next old revision',
          on: {
            'api.response': {
              guard: 'revision deleted',
              target: 'checkingOldRevisions',
              actions: 'record revision deletion',
            },
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'finishingSync',
    },
    finishingSync: {
      always: [
        { guard: 'a pod operation failed', target: 'backingOff', actions: 'requeue with backoff' },
        { target: 'idle', actions: 'finish sync' },
      ],
    },
    deleted: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    ...declareWaits({ 'conflict retry delay': "the retry of an update of the StatefulSet's status" }),
    slide: {
      title: 'One sync of the StatefulSet controller (OrderedReady)',
      states: {
        idle: 'Idle',
        claimingPodsAndRevisions: 'Claim pods: adopt or release them by selector',
        syncingRevision: 'Record revision: of the pod template',
        runningOperations: 'Change pods: by default, create the first missing, or delete the last extra or outdated',
        syncingStatus: 'Write status: and prune history',
      },
      owns: { syncingStatus: ['truncatingHistory'] },
      arrows: {
        'idle > claimingPodsAndRevisions': 'watch event or requeue',
        'claimingPodsAndRevisions > syncingRevision': '',
        'syncingRevision > runningOperations': 'a pod is missing, extra or outdated',
        'syncingRevision > syncingStatus': 'done, or waiting for a pod',
        'runningOperations > syncingStatus > idle': '',
      },
      sidePaths: ['backingOff'],
    },
  },
})
