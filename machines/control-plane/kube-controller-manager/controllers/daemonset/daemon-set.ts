/**
 * Reconciles one DaemonSet (`syncDaemonSet` in k8s.io/kubernetes/pkg/controller/daemon). A sync claims its revisions
 * and records the template as one (`constructHistory`). It then claims its pods, ensures one pod per eligible node,
 * advances the rollout and updates the status.
 *
 * Differences from upstream: Of duplicate ControllerRevisions, the newest is used and the others remain. A missing hash
 * label is not added to a revision. A rollout continues in the next sync even if its deletions have already been
 * observed. A new revision also triggers a sync.
 */
import { setup } from 'xstate'
import { initialContext } from '#actor-model/contract'
import { createClaimingState } from '#client/controller/claiming'
import { NO_EXPECTATIONS } from '#client/controller/expectations'
import { createCreatingPodsState } from '#client/controller/pod-batches'
import { REQUEST_TIMEOUT_MS } from '#client/requests'
import type { ObjectReconcilerInput } from '#protocol/cache'
import { daemonSetActions } from './actions.ts'
import { daemonSetGuards } from './guards.ts'
import { type DaemonSetSyncContext, type DaemonSetSyncEvent, EMPTY_SYNC_STATE } from './sync.ts'
import { NO_FAILED_POD_BACKOFFS } from './terminated-pods.ts'

const onRequestTimeout = {
  'request timeout': { target: '#daemonset.backingOff', actions: ['cancel request', 'requeue with backoff'] },
} as const

export const daemonSetMachine = setup({
  types: { context: {} as DaemonSetSyncContext, events: {} as DaemonSetSyncEvent, input: {} as ObjectReconcilerInput },
  delays: { 'request timeout': REQUEST_TIMEOUT_MS },
  guards: daemonSetGuards,
  actions: daemonSetActions,
}).createMachine({
  id: 'daemonset',
  context: initialContext((input: ObjectReconcilerInput) => ({
    ...EMPTY_SYNC_STATE,
    expectations: NO_EXPECTATIONS,
    backOffs: NO_FAILED_POD_BACKOFFS,
    ...input,
  })),
  initial: 'idle',
  description:
    'Syncs one DaemonSet. Syncs never overlap. An unhandled API error or a timeout fails the sync, which is retried with backoff.',
  on: {
    'sync.requested': { target: '.startingSync', actions: 'read state from caches' },
    'api.response': { target: '.backingOff', actions: 'requeue with backoff' },
    'call.lost': { target: '.backingOff', actions: 'requeue with backoff' },
  },
  states: {
    idle: { entry: 'clear sync state' },
    backingOff: {
      description: 'The last sync failed. The controller retries after a backoff or on the next change.',
      entry: 'clear sync state',
    },
    startingSync: {
      always: [
        { guard: 'daemonset not found', target: 'deleted' },
        {
          guard: 'daemonset is being deleted',
          target: 'idle',
          actions: 'finish sync',
          description: 'Revisions may be deleted before the pods, so the status cannot be computed.',
        },
        { target: 'claimingRevisions', actions: 'find revisions to adopt or release' },
      ],
    },
    claimingRevisions: createClaimingState({
      owner: 'DaemonSet',
      dependents: 'ControllerRevisions',
      getLiveOwner: 'get live daemonset',
      onRequestTimeout,
      onDone: 'syncingRevision',
    }),
    syncingRevision: {
      description: 'Makes the pod template the latest ControllerRevision.',
      initial: 'checkingRevision',
      states: {
        checkingRevision: {
          always: [
            { guard: 'template has no revision', target: 'creating' },
            { guard: 'template matches older revision', target: 'renumbering' },
            { target: 'done' },
          ],
        },
        creating: {
          entry: 'create revision',
          on: {
            'api.response': [
              { guard: 'request succeeded', target: 'done', actions: 'store revision' },
              { guard: 'revision already exists', target: 'comparing' },
            ],
          },
          after: onRequestTimeout,
        },
        comparing: {
          description: 'The revision name is taken: either the cache is stale or two templates have the same hash.',
          entry: 'get conflicting revision',
          on: {
            'api.response': [
              {
                guard: 'revision matches template',
                target: 'done',
                actions: 'store revision',
              },
              { guard: 'request succeeded', target: 'confirmingCollision' },
            ],
          },
          after: onRequestTimeout,
        },
        confirmingCollision: {
          description: 'Checks that the cached collisionCount is current, so that a collision is counted only once.',
          entry: 'get live daemonset',
          on: {
            'api.response': {
              guard: 'collision count is current',
              target: 'updatingCollisionCount',
              actions: 'increment collision count',
            },
          },
          after: onRequestTimeout,
        },
        updatingCollisionCount: {
          description:
            'Any response fails the sync. The retry derives a different revision name from the new collisionCount.',
          after: onRequestTimeout,
        },
        renumbering: {
          description: 'The template was rolled back, so its revision gets the highest number.',
          entry: 'bump revision number',
          on: {
            'api.response': {
              guard: 'request succeeded',
              target: 'done',
              actions: 'store revision',
            },
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: { target: 'claimingPods', actions: 'find pods to adopt or release' },
    },
    // Upstream claims pods in `getDaemonPods`, which both `manage` and the update of the status call. So pods are
    // claimed whether or not the expectations are satisfied.
    claimingPods: createClaimingState({
      owner: 'DaemonSet',
      dependents: 'pods',
      getLiveOwner: 'get live daemonset',
      onRequestTimeout,
      onDone: 'managingPods',
    }),
    managingPods: {
      description: 'Ensures one pod per eligible node and advances the rolling update.',
      initial: 'checkingExpectations',
      states: {
        checkingExpectations: {
          always: [
            {
              guard: 'expectations not satisfied',
              target: '#daemonset.syncingStatus',
              description: 'The cache does not show the previous writes yet; acting on it would repeat them.',
            },
            { target: 'planning' },
          ],
        },
        planning: {
          entry: 'plan pod changes',
          always: [
            { guard: 'rollout is blocked', target: '#daemonset.syncingStatus' },
            { guard: 'nodes need pods', target: 'creatingPods' },
            { guard: 'pods need deleting', target: 'deletingPods' },
            { target: 'done' },
          ],
        },
        creatingPods: createCreatingPodsState('checkingDeletions'),
        checkingDeletions: {
          always: [{ guard: 'pods need deleting', target: 'deletingPods' }, { target: 'checkingFailures' }],
        },
        deletingPods: {
          entry: 'delete surplus pods',
          on: {
            'api.response': { actions: 'record delete result' },
            'call.lost': { actions: 'record lost delete request' },
          },
          always: { guard: 'all responses received', target: 'checkingFailures' },
          after: {
            'request timeout': {
              target: 'checkingFailures',
              actions: ['cancel pending requests', 'clear deletion expectations'],
            },
          },
        },
        checkingFailures: {
          always: [{ guard: 'sync failed', target: '#daemonset.syncingStatus' }, { target: 'done' }],
        },
        done: { type: 'final' },
      },
      onDone: 'truncatingHistory',
    },
    truncatingHistory: {
      description: 'Deletes unused ControllerRevisions beyond revisionHistoryLimit.',
      initial: 'planning',
      states: {
        planning: {
          entry: 'find revisions to prune',
          always: [{ guard: 'revisions need pruning', target: 'deletingOldRevision' }, { target: 'done' }],
        },
        deletingOldRevision: {
          entry: 'delete next revision',
          on: {
            'api.response': {
              guard: 'revision deleted',
              target: 'checkingOldRevisions',
              actions: 'record revision deletion',
            },
          },
          after: onRequestTimeout,
        },
        checkingOldRevisions: {
          always: [{ guard: 'revisions need pruning', target: 'deletingOldRevision' }, { target: 'done' }],
        },
        done: { type: 'final' },
      },
      onDone: 'syncingStatus',
    },
    syncingStatus: {
      description: 'Writes the status if it changed.',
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
              { guard: 'first status update attempt', target: 'gettingLatestVersion' },
            ],
            'call.lost': { guard: 'first status update attempt', target: 'gettingLatestVersion' },
          },
          after: onRequestTimeout,
        },
        gettingLatestVersion: {
          description: 'The status update failed, usually with a conflict. Reads the live DaemonSet to retry once.',
          entry: 'get live daemonset',
          on: {
            'api.response': { guard: 'request succeeded', target: 'updatingStatus', actions: 'store live daemonset' },
          },
          after: onRequestTimeout,
        },
        done: { type: 'final' },
      },
      onDone: 'finishingSync',
    },
    finishingSync: {
      always: [
        { guard: 'sync failed', target: 'backingOff', actions: 'requeue with backoff' },
        { target: 'idle', actions: 'finish sync' },
      ],
    },
    deleted: { entry: 'report object deleted', type: 'final' },
  },
  meta: {
    slide: {
      title: 'One sync of the DaemonSet controller',
      states: {
        idle: 'Idle',
        syncingRevision: 'Record revision: of the pod template',
        claimingPods: 'Claim pods: adopt or release them by selector',
        creatingPods: 'Create pods: one on each eligible node',
        deletingPods: 'Delete pods: any misplaced, and a few outdated ones',
        syncingStatus: 'Write status: and prune history',
      },
      owns: { syncingRevision: ['claimingRevisions'], syncingStatus: ['truncatingHistory'] },
      optional: ['deletingPods'],
      arrows: {
        'idle > syncingRevision': 'watch event or requeue',
        'syncingRevision > claimingPods': '',
        'claimingPods > creatingPods': 'a node has no pod',
        'claimingPods > deletingPods': 'a pod must go',
        'claimingPods > syncingStatus': 'done, or changes are pending',
        'creatingPods > deletingPods > syncingStatus > idle': '',
      },
      sidePaths: ['backingOff'],
    },
  },
})
