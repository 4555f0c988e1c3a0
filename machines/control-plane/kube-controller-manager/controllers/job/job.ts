/**
 * The state machine that syncs one Job (`syncJob` in k8s.io/kubernetes/pkg/controller/job). A sync creates or deletes
 * pods, records finished pods in `uncountedTerminatedPods`, removes their finalizers and then counts them, so that each
 * pod is counted exactly once.
 *
 * Differences from upstream: If the finalizer of an excess pod cannot be removed, the other deletions wait for the next
 * sync. There is no Event for an unknown completion mode.
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import { createClaimingState } from '#client/controller/claiming'
import { createCreatingPodsState } from '#client/controller/pod-batches'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { jobActions } from './actions.ts'
import { jobGuards } from './guards.ts'
import { EMPTY_SYNC_STATE, INITIAL_JOB_TRACKING_STATE, type JobSyncContext, type JobSyncEvent } from './sync.ts'

const onRequestTimeout = {
  'request timeout': { target: '#job.backingOff', actions: ['cancel request', 'requeue with backoff'] },
} as const

export const jobMachine = setup({
  types: { context: {} as JobSyncContext, events: {} as JobSyncEvent, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: jobGuards,
  actions: jobActions,
}).createMachine({
  id: 'job',
  context: initialContext((input: ObjectReconcilerInput) => ({
    ...INITIAL_JOB_TRACKING_STATE,
    ...EMPTY_SYNC_STATE,
    ...input,
  })),
  initial: 'idle',
  description:
    'Syncs one Job. Syncs never overlap. An unhandled API error or a timeout fails the sync, which is retried with backoff.',
  on: {
    'sync.requested': { target: '.startingSync', actions: 'read state from caches' },
    'api.response': { target: '.backingOff', actions: 'requeue with backoff' },
    'call.lost': { target: '.backingOff', actions: 'requeue with backoff' },
  },
  states: {
    idle: { entry: 'clear sync state' },
    backingOff: {
      description:
        'The last sync failed. The work queue retries it after 1, 2, 4 … 60 s, or when a watched object changes.',
      entry: 'clear sync state',
    },
    startingSync: {
      always: [
        { guard: 'job not found', target: 'deleted' },
        { guard: 'job is managed externally', target: 'idle', actions: 'finish sync' },
        { guard: 'job is finished', target: 'idle', actions: 'finish sync' },
        { target: 'claimingPods' },
      ],
    },
    claimingPods: createClaimingState({
      owner: 'Job',
      dependents: 'pods',
      getLiveOwner: 'get live job',
      onRequestTimeout,
      onDone: 'managingPods',
    }),
    managingPods: {
      description: 'Creates or deletes pods according to parallelism, the remaining completions and the outcome.',
      initial: 'planning',
      states: {
        planning: {
          entry: 'count pods and plan changes',
          always: [
            {
              guard: 'job is ending with active pods',
              target: 'deletingPods',
              description: 'All active pods are deleted, whether the Job failed or succeeded.',
            },
            { guard: 'success or failure criteria met', target: 'done' },
            {
              guard: 'expectations pending or job being deleted',
              target: 'done',
              description:
                'The Job is being deleted, or the cache does not yet show earlier pod creations and deletions.',
            },
            { guard: 'too many pods', target: 'untrackingExcessPods' },
            {
              guard: 'pod failure backoff is active',
              target: 'done',
              actions: 'count active pods during backoff',
              description:
                'Failed pods are replaced after 10, 20, 40 … 600 s. Before 1.37, status.active is 0 until then, even if some pods are running.',
            },
            { guard: 'too few pods', target: 'creatingPods' },
            { target: 'done' },
          ],
        },
        untrackingExcessPods: {
          description:
            'Excess pods lose their finalizer before deletion, so that the Job does not record them as failed.',
          entry: 'remove tracking finalizers',
          on: {
            'api.response': { actions: 'record finalizer patch result' },
            'call.lost': { actions: 'record lost patch request' },
          },
          always: [
            { guard: 'batch had a failed request', target: 'done' },
            { guard: 'all responses received', target: 'deletingPods' },
          ],
          after: { 'request timeout': { target: 'done', actions: 'cancel pending requests' } },
        },
        deletingPods: {
          entry: 'delete excess pods',
          on: {
            'api.response': { actions: 'record delete result' },
            'call.lost': { actions: 'record lost delete request' },
          },
          always: { guard: 'all responses received', target: 'done' },
          after: { 'request timeout': { target: 'done', actions: 'cancel pending requests' } },
        },
        creatingPods: createCreatingPodsState('done'),
        done: { type: 'final' },
      },
      onDone: 'trackingFinishedPods',
    },
    trackingFinishedPods: {
      description: 'Records finished pods before removing their finalizers, so that each is counted exactly once.',
      initial: 'computingStatus',
      states: {
        computingStatus: {
          entry: 'compute interim status',
          always: [
            { guard: 'status is up to date', target: 'removingFinalizers' },
            { target: 'recordingUncountedPods' },
          ],
        },
        recordingUncountedPods: {
          description:
            'Writes the UIDs of finished pods and any interim condition to the status before the pods can disappear.',
          entry: 'update status',
          on: {
            'api.response': [
              {
                guard: 'request succeeded',
                target: 'removingFinalizers',
                actions: ['store updated job', 'store pod failure backoff'],
              },
            ],
          },
          after: onRequestTimeout,
        },
        removingFinalizers: {
          entry: 'remove tracking finalizers',
          on: {
            'api.response': { actions: 'record finalizer patch result' },
            'call.lost': { actions: 'record lost patch request' },
          },
          always: { guard: 'all responses received', target: 'done' },
          after: { 'request timeout': { target: 'done', actions: 'cancel pending requests' } },
        },
        done: { type: 'final' },
      },
      onDone: 'syncingStatus',
    },
    syncingStatus: {
      description: 'Adds the recorded pods to status.succeeded and status.failed.',
      initial: 'countingFinishedPods',
      states: {
        countingFinishedPods: {
          entry: 'update succeeded and failed counts',
          always: [{ guard: 'status is up to date', target: 'done' }, { target: 'updatingStatus' }],
        },
        updatingStatus: {
          entry: 'update status',
          on: {
            'api.response': [
              {
                guard: 'request succeeded',
                target: 'done',
                actions: ['store updated job', 'remember if job finished', 'emit events if job finished'],
              },
            ],
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'finishingSync',
    },
    finishingSync: {
      always: [
        { guard: 'a pod request failed', target: 'backingOff', actions: 'requeue with backoff' },
        { target: 'idle', actions: 'finish sync' },
      ],
    },
    deleted: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the Job controller',
      states: {
        idle: 'Idle',
        claimingPods: 'Claim pods: adopt or release them by selector',
        creatingPods: 'Create pods: up to parallelism and the remaining completions',
        deletingPods: 'Delete pods: that are still active',
        trackingFinishedPods: 'Track pods: record finished ones, remove their finalizers',
        syncingStatus: 'Write status: counts, then Complete or Failed',
      },
      owns: { deletingPods: ['untrackingExcessPods'] },
      arrows: {
        'idle > claimingPods': 'watch event or requeue',
        'claimingPods > creatingPods': 'too few pods',
        'claimingPods > deletingPods': 'too many, or the Job is ending',
        'claimingPods > trackingFinishedPods': 'none to create or delete now',
        'creatingPods > trackingFinishedPods > syncingStatus > idle': '',
        'deletingPods > trackingFinishedPods': '',
      },
      sidePaths: ['backingOff'],
    },
  },
})
